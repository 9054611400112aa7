// SPDX-License-Identifier: GPL-3.0-or-later

// Repeats one call of the library, and prints the calls per second: loop URL SECONDS CALL KEY VALUE_BYTES
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	dynakv "example.org/dynakv/clients/go"
)

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}

func main() {
	ctx, client, key := context.Background(), dynakv.New(os.Args[1]), os.Args[4]
	seconds := must(strconv.ParseFloat(os.Args[2], 64))
	value := strings.Repeat("v", must(strconv.Atoi(os.Args[5])))
	call := map[string]func(){
		"get":  func() { must(client.Get(ctx, key, dynakv.Options{})) },
		"put":  func() { must(client.Put(ctx, key, value, dynakv.Options{})) },
		"list": func() { must(client.List(ctx, key, dynakv.Options{})) },
	}[os.Args[3]]
	call()
	count, begin := 0.0, time.Now()
	for ; time.Since(begin).Seconds() < seconds; count++ {
		call()
	}
	fmt.Println(count / time.Since(begin).Seconds())
}
