// SPDX-License-Identifier: GPL-3.0-or-later

// Lets clients repeat one request, and prints their rate and times as JSON. The first failed request
// ends the program.
//
//	transactions [OPTION...] redis ADDRESS:PORT,... WORD_OF_THE_COMMAND...
//	transactions [OPTION...] etcd ADDRESS:PORT KEY_TO_PUT...
//
// A # at the end of a word is a new random number each time, and the word VALUE is 100 bytes. EVAL is
// sent as EVALSHA. The clients are spread over the addresses.
package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"flag"
	"io"
	"log"
	"math/rand"
	"net"
	"os"
	"runtime"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

var (
	seconds  = flag.Float64("seconds", 2, "duration of the run")
	clients  = flag.Int("clients", 64, "number of clients, each of which waits for its reply")
	limit    = flag.Int("range", 100_000, "limit of the random numbers")
	pipeline = flag.Int("pipeline", 1, "Redis commands that a client sends at a time")
	probe    = flag.String("probe", "", "a Redis command that one more client at each address repeats")

	value  = strings.Repeat("v", 100)
	random = rand.New(rand.NewSource(time.Now().UnixNano()))
	// Guards random.
	randomMutex sync.Mutex
)

const patience = 30 * time.Second

// The time of each round trip of one client.
type times []time.Duration

type summary struct {
	Rate       float64 `json:"rate"`
	LeastShare float64 `json:"least_share"` // What the slowest client has of the mean.
	MedianMs   float64 `json:"median_ms"`
	LongestMs  float64 `json:"longest_ms"`
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](result T, err error) T {
	check(err)
	return result
}

func duration() time.Duration {
	return time.Duration(*seconds * float64(time.Second))
}

func connect(address string) net.Conn {
	connection := must(net.Dial("tcp", address))
	check(connection.SetDeadline(time.Now().Add(duration() + patience)))
	return connection
}

func appendWord(out []byte, word string) []byte {
	if word == "VALUE" {
		return append(out, value...)
	}
	if !strings.HasSuffix(word, "#") {
		return append(out, word...)
	}
	randomMutex.Lock()
	defer randomMutex.Unlock()
	return strconv.AppendInt(append(out, word[:len(word)-1]...), int64(random.Intn(*limit)), 10)
}

func summarize(all []times, requestsOfTrip int, elapsed time.Duration) summary {
	var joined times
	least := len(all[0])
	for _, own := range all {
		if joined = append(joined, own...); len(own) < least {
			least = len(own)
		}
	}
	if len(joined) == 0 {
		log.Fatal("the run was too short for a request")
	}
	sort.Slice(joined, func(a, b int) bool { return joined[a] < joined[b] })
	return summary{
		Rate:       float64(len(joined)*requestsOfTrip) / elapsed.Seconds(),
		LeastShare: float64(least*len(all)) / float64(len(joined)),
		MedianMs:   float64(joined[len(joined)/2].Microseconds()) / 1000,
		LongestMs:  float64(joined[len(joined)-1].Microseconds()) / 1000,
	}
}

type redisClient struct {
	connection net.Conn
	replies    *bufio.Reader
	command    []string
	pipeline   int
	out, word  []byte
}

func newRedisClient(address string, command []string, pipeline int) *redisClient {
	connection := connect(address)
	client := &redisClient{connection: connection, replies: bufio.NewReader(connection), pipeline: pipeline}
	if command[0] == "EVAL" {
		client.send([]string{"SCRIPT", "LOAD", command[1]}, 1)
		client.readLine()
		command = append([]string{"EVALSHA", string(client.readLine())}, command[2:]...)
	}
	client.command = command
	return client
}

func appendLength(out []byte, kind byte, length int) []byte {
	return append(strconv.AppendInt(append(out, kind), int64(length), 10), "\r\n"...)
}

func (c *redisClient) send(command []string, count int) {
	c.out = c.out[:0]
	for i := 0; i < count; i++ {
		c.out = appendLength(c.out, '*', len(command))
		for _, word := range command {
			c.word = appendWord(c.word[:0], word)
			c.out = append(append(appendLength(c.out, '$', len(c.word)), c.word...), "\r\n"...)
		}
	}
	must(c.connection.Write(c.out))
}

func (c *redisClient) readLine() []byte {
	line := bytes.TrimSpace(must(c.replies.ReadSlice('\n')))
	if line[0] == '-' {
		log.Fatal(string(line[1:]))
	}
	return line
}

func (c *redisClient) skipReplies(count int) {
	for i := 0; i < count; i++ {
		switch line := c.readLine(); line[0] {
		case '*':
			c.skipReplies(must(strconv.Atoi(string(line[1:]))))
		case '$':
			if size := must(strconv.Atoi(string(line[1:]))); size >= 0 {
				must(c.replies.Discard(size + 2))
			}
		}
	}
}

func (c *redisClient) repeatUntil(end time.Time) (own times) {
	for sent := time.Now(); sent.Before(end); sent = time.Now() {
		c.send(c.command, c.pipeline)
		c.skipReplies(c.pipeline)
		own = append(own, time.Since(sent))
	}
	return own
}

func loadRedis(addresses, command []string) map[string]summary {
	var senders []*redisClient
	for i := 0; i < *clients; i++ {
		senders = append(senders, newRedisClient(addresses[i%len(addresses)], command, *pipeline))
	}
	if *probe != "" {
		for _, address := range addresses {
			senders = append(senders, newRedisClient(address, strings.Fields(*probe), 1))
		}
	}
	all, begin := make([]times, len(senders)), time.Now()
	var running sync.WaitGroup
	running.Add(len(senders))
	for i := range senders {
		go func(i int) {
			defer running.Done()
			all[i] = senders[i].repeatUntil(begin.Add(duration()))
		}(i)
	}
	running.Wait()
	elapsed := time.Since(begin)
	result := map[string]summary{"load": summarize(all[:*clients], *pipeline, elapsed)}
	if *probe != "" {
		result["probe"] = summarize(all[*clients:], 1, elapsed)
	}
	return result
}

// Appends a field of a protobuf message that has a length.
func appendField(out []byte, number byte, content []byte) []byte {
	return append(binary.AppendUvarint(append(out, number<<3|2), uint64(len(content))), content...)
}

// Returns the gRPC message of a TxnRequest that puts the keys without a condition.
func etcdTransaction(keys []string) []byte {
	message := make([]byte, 5, 5+len(keys)*(len(value)+32))
	var key, put, operation []byte
	for _, word := range keys {
		key = appendWord(key[:0], word)
		put = appendField(appendField(put[:0], 1, key), 2, []byte(value))
		operation = appendField(operation[:0], 2, put)
		message = appendField(message, 2, operation)
	}
	binary.BigEndian.PutUint32(message[1:], uint32(len(message)-5))
	return message
}

type call struct {
	client  int
	sent    time.Time
	message []byte
}

// An etcdConnection carries the calls of all clients as streams of HTTP/2, as h2load does. The
// official client needs so much processor time that it slows a server on the same machine.
type etcdConnection struct {
	address    string
	input      *bufio.Reader
	output     *bufio.Writer
	framer     *http2.Framer
	headers    bytes.Buffer
	encoder    *hpack.Encoder
	window     int
	nextStream uint32
	waiting    []call
	open       map[uint32]call
}

func newEtcdConnection(address string) *etcdConnection {
	socket := connect(address)
	c := &etcdConnection{address: address, window: 65535, nextStream: 1, open: map[uint32]call{},
		input: bufio.NewReaderSize(socket, 1<<16), output: bufio.NewWriterSize(socket, 1<<16)}
	c.encoder, c.framer = hpack.NewEncoder(&c.headers), http2.NewFramer(c.output, c.input)
	c.framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	must(io.WriteString(c.output, http2.ClientPreface))
	check(c.framer.WriteSettings())
	check(c.framer.WriteWindowUpdate(0, 1<<30)) // Enough for millions of responses.
	return c
}

func (c *etcdConnection) sendWaiting() {
	for len(c.waiting) > 0 && len(c.waiting[0].message) <= c.window {
		next := c.waiting[0]
		c.headers.Reset()
		for _, field := range [][2]string{{":method", "POST"}, {":scheme", "http"}, {":authority", c.address},
			{":path", "/etcdserverpb.KV/Txn"}, {"content-type", "application/grpc"}, {"te", "trailers"}} {
			check(c.encoder.WriteField(hpack.HeaderField{Name: field[0], Value: field[1]}))
		}
		check(c.framer.WriteHeaders(http2.HeadersFrameParam{
			StreamID: c.nextStream, BlockFragment: c.headers.Bytes(), EndHeaders: true}))
		check(c.framer.WriteData(c.nextStream, true, next.message))
		c.open[c.nextStream] = next
		c.waiting, c.window, c.nextStream = c.waiting[1:], c.window-len(next.message), c.nextStream+2
	}
}

func hasSucceeded(trailers *http2.MetaHeadersFrame) bool {
	for _, field := range trailers.Fields {
		if field.Name == "grpc-status" {
			return field.Value == "0"
		}
	}
	return false
}

// Sends the waiting calls, and returns the next call that ends.
func (c *etcdConnection) nextFinished() call {
	for {
		if c.sendWaiting(); c.input.Buffered() == 0 {
			check(c.output.Flush())
		}
		switch frame := must(c.framer.ReadFrame()).(type) {
		case *http2.SettingsFrame:
			if !frame.IsAck() {
				check(c.framer.WriteSettingsAck())
			}
		case *http2.PingFrame:
			check(c.framer.WritePing(true, frame.Data))
		case *http2.WindowUpdateFrame:
			if frame.StreamID == 0 {
				c.window += int(frame.Increment)
			}
		case *http2.GoAwayFrame:
			log.Fatal("etcd has closed the connection: ", frame.ErrCode)
		case *http2.RSTStreamFrame:
			if _, isOpen := c.open[frame.StreamID]; isOpen {
				log.Fatal("etcd has reset a stream: ", frame.ErrCode)
			}
		case *http2.MetaHeadersFrame:
			if frame.StreamEnded() {
				if !hasSucceeded(frame) {
					log.Fatal("etcd has refused a transaction: ", frame.Fields)
				}
				finished := c.open[frame.StreamID]
				delete(c.open, frame.StreamID)
				return finished
			}
		}
	}
}

func loadEtcd(addresses, keys []string) map[string]summary {
	c := newEtcdConnection(addresses[0])
	all, begin := make([]times, *clients), time.Now()
	enqueue := func(client int) { c.waiting = append(c.waiting, call{client, time.Now(), etcdTransaction(keys)}) }
	for client := range all {
		enqueue(client)
	}
	for len(c.waiting)+len(c.open) > 0 {
		finished := c.nextFinished()
		all[finished.client] = append(all[finished.client], time.Since(finished.sent))
		if time.Since(begin) < duration() {
			enqueue(finished.client)
		}
	}
	return map[string]summary{"load": summarize(all, 1, time.Since(begin))}
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	load := map[string]func(_, _ []string) map[string]summary{"redis": loadRedis, "etcd": loadEtcd}[flag.Arg(0)]
	if load == nil || flag.NArg() < 3 || *clients < 1 || *limit < 1 || *pipeline < 1 {
		log.Fatal("usage: transactions [OPTION...] redis|etcd ADDRESS:PORT,... WORD...; -help lists the options")
	}
	runtime.GOMAXPROCS(1) // Idle threads of Go spin, and would take time from the servers.
	check(json.NewEncoder(os.Stdout).Encode(load(strings.Split(flag.Arg(1), ","), flag.Args()[2:])))
}
