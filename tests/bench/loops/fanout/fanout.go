// SPDX-License-Identifier: GPL-3.0-or-later

// Publishes to the subscribers of one channel, and prints how many messages they get in a second.
//
//	fanout SECONDS SUBSCRIBERS PIPELINE BYTES ADDRESS...
//
// The publisher uses the first address. The subscribers take the addresses in turn, from the last one.
package main

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func encode(words ...string) string {
	text := fmt.Sprintf("*%d\r\n", len(words))
	for _, word := range words {
		text += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
	}
	return text
}

// Reads up to the message that ends with "!", and returns the bytes.
func drain(subscriber net.Conn) int {
	buffer, total, tail := make([]byte, 1<<16), 0, ""
	for !strings.HasSuffix(tail, "!\r\n") {
		size := must(subscriber.Read(buffer))
		total += size
		tail = tail[max0(len(tail)-3):] + string(buffer[max0(size-3):size])
	}
	return total
}

func max0(number int) int {
	if number < 0 {
		return 0
	}
	return number
}

func main() {
	seconds := must(strconv.ParseFloat(os.Args[1], 64))
	count, pipeline := must(strconv.Atoi(os.Args[2])), must(strconv.Atoi(os.Args[3]))
	message, addresses := strings.Repeat("x", must(strconv.Atoi(os.Args[4]))), os.Args[5:]
	channel := fmt.Sprint("news", os.Getpid())
	received := make([]int, count)
	var readers sync.WaitGroup
	for i := range received {
		subscriber := must(net.Dial("tcp", addresses[len(addresses)-1-i%len(addresses)]))
		must(io.WriteString(subscriber, encode("subscribe", channel)))
		must(io.ReadFull(subscriber, make([]byte, len(encode("subscribe", channel)+":1\r\n"))))
		readers.Add(1)
		go func(bytes *int) {
			defer readers.Done()
			*bytes = drain(subscriber)
		}(&received[i])
	}
	publisher := must(net.Dial("tcp", addresses[0]))
	replies := bufio.NewReader(publisher)
	commands := strings.Repeat(encode("publish", channel, message), pipeline)
	sent, start := 0, time.Now()
	for ; time.Since(start).Seconds() < seconds; sent += pipeline {
		must(io.WriteString(publisher, commands))
		for i := 0; i < pipeline; i++ {
			if reply := must(replies.ReadString('\n')); reply != fmt.Sprintf(":%d\r\n", count) {
				log.Fatal("PUBLISH has answered ", reply)
			}
		}
	}
	must(io.WriteString(publisher, encode("publish", channel, "!")))
	readers.Wait()
	took := time.Since(start).Seconds()
	for _, bytes := range received {
		if bytes != sent*len(encode("message", channel, message))+len(encode("message", channel, "!")) {
			log.Fatal("a subscriber has not got each message once")
		}
	}
	fmt.Println(float64(sent*count) / took)
}
