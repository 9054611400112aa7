// SPDX-License-Identifier: GPL-3.0-or-later

// Writes new keys with the official client of etcd. Its output is the same as that of writer.py.
//
//	etcd_writer [-keepalive] PREFIX ADDRESS:PORT...
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// The client has no timeouts by default. These are from the examples in its documentation.
const dialTimeout, requestTimeout = 5 * time.Second, 10 * time.Second

func main() {
	keepalive := flag.Bool("keepalive", false, "close silent connections, with the settings of etcdctl")
	flag.Parse()
	prefix := flag.Arg(0)
	config := clientv3.Config{Endpoints: flag.Args()[1:], DialTimeout: dialTimeout}
	if *keepalive {
		config.DialKeepAliveTime, config.DialKeepAliveTimeout = 2*time.Second, 6*time.Second
	}
	client, err := clientv3.New(config)
	if err != nil {
		log.Fatal(err)
	}
	for number := 0; ; number++ {
		key := fmt.Sprintf("%s%d", prefix, number)
		limit, cancel := context.WithTimeout(context.Background(), requestTimeout)
		if _, err := client.Put(limit, key, "1"); err == nil {
			fmt.Println("ok", key)
		} else {
			fmt.Println("error", err)
		}
		cancel()
		time.Sleep(50 * time.Millisecond)
	}
}
