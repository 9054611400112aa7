// SPDX-License-Identifier: GPL-3.0-or-later

// The clients of caches.py.
//
//	caches transfer CLIENTS ACCOUNTS SECONDS URL...
//	caches watch CACHES URL...
//
// `transfer` moves amounts between random accounts, and prints its rate. `watch` prints a line when its caches are
// loaded, and fails if one shows a wrong sum or an older value. After the end of its input, it waits until they equal
// the cluster, and prints how many states a cache has shown on average.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"reflect"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	dynakv "example.org/dynakv/clients/go"
)

const (
	prefix   = "accounts/"
	patience = 30 * time.Second
)

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func transfer(clients, accounts int, duration time.Duration, urls []string) {
	var done atomic.Int64
	var running sync.WaitGroup
	start := time.Now()
	for i := 0; i < clients; i++ {
		running.Add(1)
		go func(client *dynakv.Client, random *rand.Rand) {
			defer running.Done()
			for ; time.Since(start) < duration; done.Add(1) {
				from, amount := random.Intn(accounts), 1+random.Int63n(1000)
				to := (from + 1 + random.Intn(accounts-1)) % accounts
				must(client.Transaction(ctx, []dynakv.Operation{
					{Op: "add", Key: fmt.Sprint(prefix, from), Amount: -amount},
					{Op: "add", Key: fmt.Sprint(prefix, to), Amount: amount},
				}, dynakv.Options{}))
			}
		}(dynakv.New(urls[i%len(urls)]), rand.New(rand.NewSource(start.UnixNano()+int64(i))))
	}
	running.Wait()
	fmt.Println(float64(done.Load()) / time.Since(start).Seconds())
}

// auditor checks each state of one cache.
type auditor struct {
	cache  atomic.Pointer[dynakv.Cache]
	last   map[string]dynakv.Entry
	states *atomic.Int64
}

func (a *auditor) onChange(key string, entry dynakv.Entry) {
	cache := a.cache.Load()
	if cache == nil || a.last[key].Version == entry.Version { // The second means that this state was checked.
		return
	}
	state, sum := cache.Snapshot(), 0
	for key, entry := range state {
		sum += must(strconv.Atoi(string(entry.Value)))
		if entry.Version < a.last[key].Version {
			log.Fatal("a cache went back to an older value of ", key)
		}
	}
	if sum != 0 {
		log.Fatal("a cache shows a part of a transaction: the sum is ", sum)
	}
	a.last = state
	a.states.Add(1)
}

func watch(count int, urls []string) {
	var states atomic.Int64
	caches := make([]*dynakv.Cache, count)
	for i := range caches {
		audit := &auditor{states: &states}
		caches[i] = must(dynakv.New(urls[i%len(urls)]).Watch(ctx, prefix, audit.onChange))
		audit.cache.Store(caches[i])
	}
	fmt.Println("loaded")
	must(io.ReadAll(os.Stdin))
	stored, start := must(dynakv.New(urls...).List(ctx, prefix, dynakv.Options{})), time.Now()
	for _, cache := range caches {
		for ; !reflect.DeepEqual(cache.Snapshot(), stored); time.Sleep(10 * time.Millisecond) {
			if time.Since(start) > patience {
				log.Fatal("a cache does not equal the cluster; its error is ", cache.Err())
			}
		}
	}
	fmt.Println(float64(states.Load()) / float64(count))
}

func main() {
	count := must(strconv.Atoi(os.Args[2]))
	if os.Args[1] == "watch" {
		watch(count, os.Args[3:])
	} else {
		transfer(count, must(strconv.Atoi(os.Args[3])), must(time.ParseDuration(os.Args[4]+"s")), os.Args[5:])
	}
}
