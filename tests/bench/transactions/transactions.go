// SPDX-License-Identifier: GPL-3.0-or-later

// Lets clients send transactions that put several keys. Prints the transactions a second, and the
// share that the slowest client has of the mean.
//
//	transactions etcd|rest|redis SECONDS CLIENTS KEYS_OF_ONE ALL_KEYS ADDRESS:PORT...
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
)

var value = strings.Repeat("v", 100)

// A sender puts the keys in one transaction.
type sender func(keys []string)

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}

func etcdSender(client *clientv3.Client) sender {
	return func(keys []string) {
		var puts []clientv3.Op
		for _, key := range keys {
			puts = append(puts, clientv3.OpPut(key, value))
		}
		must(client.Txn(context.Background()).Then(puts...).Commit())
	}
}

func restSender(address string) sender {
	client := &http.Client{Transport: &http.Transport{}}
	return func(keys []string) {
		lines := ""
		for _, key := range keys {
			lines += `{"op":"put","key":"` + key + `","value":"` + value + "\"}\n"
		}
		url := "http://" + address + "/v1/batch?atomic=true"
		response := must(client.Post(url, "application/x-ndjson", strings.NewReader(lines)))
		defer response.Body.Close()
		if body := must(io.ReadAll(response.Body)); response.StatusCode != http.StatusOK {
			log.Fatal(string(body))
		}
	}
}

func redisSender(address string) sender {
	connection := must(net.Dial("tcp", address))
	replies := bufio.NewReader(connection)
	return func(keys []string) {
		must(io.WriteString(connection, "MSET "+strings.Join(keys, " "+value+" ")+" "+value+"\r\n"))
		if reply := must(replies.ReadString('\n')); reply != "+OK\r\n" {
			log.Fatal(reply)
		}
	}
}

func differentKeys(random *rand.Rand, count, all int) []string {
	var keys []string
	for seen := map[int]bool{}; len(keys) < count; {
		if number := random.Intn(all); !seen[number] {
			seen[number] = true
			keys = append(keys, "key"+strconv.Itoa(number))
		}
	}
	return keys
}

func main() {
	kind, addresses := os.Args[1], os.Args[6:]
	seconds := must(strconv.ParseFloat(os.Args[2], 64))
	number := func(index int) int { return must(strconv.Atoi(os.Args[index])) }
	clients, keysOfOne, allKeys := number(3), number(4), number(5)
	newSender := map[string]func(string) sender{"rest": restSender, "redis": redisSender}[kind]
	if kind == "etcd" { // Its clients share one connection, as its documentation advises.
		shared := etcdSender(must(clientv3.New(clientv3.Config{Endpoints: addresses})))
		newSender = func(string) sender { return shared }
	}
	counts := make(chan int)
	begin := time.Now()
	for i := 0; i < clients; i++ {
		go func(send sender, random *rand.Rand) {
			count := 0
			for ; time.Since(begin).Seconds() < seconds; count++ {
				send(differentKeys(random, keysOfOne, allKeys))
			}
			counts <- count
		}(newSender(addresses[i%len(addresses)]), rand.New(rand.NewSource(begin.UnixNano()+int64(i))))
	}
	least := <-counts
	sum := least
	for i := 1; i < clients; i++ {
		count := <-counts
		if sum += count; count < least {
			least = count
		}
	}
	fmt.Println(float64(sum)/time.Since(begin).Seconds(), float64(least*clients)/float64(sum))
}
