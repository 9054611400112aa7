// SPDX-License-Identifier: GPL-3.0-or-later

// Writes new keys that others watch, and prints how many events the watchers get in a second.
//
//	watchers dynakv|etcd SECONDS WRITERS WATCHERS BYTES ADDRESS...
//
// The writers use the first address. The watchers take the addresses in turn, from the last one.
package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

type store interface {
	put(key, value string)
	// watch returns when the watch has begun. Another goroutine calls take with the key of each event.
	watch(prefix string, take func(key string))
}

type dynakv string

func (address dynakv) put(key, value string) {
	url, body := "http://"+string(address)+"/key/"+key+"?w=quorum", strings.NewReader(`{"value":"`+value+`"}`)
	response := must(http.DefaultClient.Do(must(http.NewRequest("PUT", url, body))))
	defer response.Body.Close()
	if text := must(io.ReadAll(response.Body)); response.StatusCode != 200 {
		log.Fatal(string(text))
	}
}

func (address dynakv) watch(prefix string, take func(string)) {
	lines := bufio.NewScanner(must(http.Get("http://" + string(address) + "/v1/watch?values=true&prefix=" + prefix)).Body)
	for lines.Scan() && !strings.HasPrefix(lines.Text(), "data:") {
	}
	go func() {
		for lines.Scan() {
			if _, rest, isFound := bytes.Cut(lines.Bytes(), []byte(`"key":"`)); isFound {
				take(string(rest[:bytes.IndexByte(rest, '"')]))
			}
		}
	}()
}

type etcd struct{ *clientv3.Client }

func (client etcd) put(key, value string) { must(client.Put(context.Background(), key, value)) }

func (client etcd) watch(prefix string, take func(string)) {
	responses := client.Watch(context.Background(), prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	<-responses
	go func() {
		for response := range responses {
			for _, event := range response.Events {
				take(string(event.Kv.Key))
			}
		}
	}()
}

func connect(address string) store {
	if os.Args[1] == "etcd" {
		return etcd{must(clientv3.New(clientv3.Config{Endpoints: []string{address}}))}
	}
	return dynakv(address)
}

func main() {
	seconds := must(strconv.ParseFloat(os.Args[2], 64))
	writers, watchers := must(strconv.Atoi(os.Args[3])), must(strconv.Atoi(os.Args[4]))
	value, addresses := strings.Repeat("v", must(strconv.Atoi(os.Args[5]))), os.Args[6:]
	http.DefaultTransport = &http.Transport{MaxIdleConnsPerHost: writers}
	prefix := fmt.Sprint("watched", os.Getpid(), "/")
	var written, received atomic.Int64
	for i := 0; i < watchers; i++ {
		seen := map[string]bool{} // An event can come twice.
		connect(addresses[len(addresses)-1-i%len(addresses)]).watch(prefix, func(key string) {
			if !seen[key] {
				seen[key] = true
				received.Add(1)
			}
		})
	}
	var writing sync.WaitGroup
	target, start := connect(addresses[0]), time.Now()
	for i := 0; i < writers; i++ {
		writing.Add(1)
		go func() {
			defer writing.Done()
			for time.Since(start).Seconds() < seconds {
				target.put(fmt.Sprint(prefix, written.Add(1)), value)
			}
		}()
	}
	writing.Wait()
	for received.Load() < written.Load()*int64(watchers) {
		if time.Since(start).Seconds() > seconds+60 {
			log.Fatal("a watcher has not got each event")
		}
		time.Sleep(time.Millisecond)
	}
	fmt.Println(float64(received.Load()) / time.Since(start).Seconds())
}
