// SPDX-License-Identifier: GPL-3.0-or-later

// Lets tst_clients.py call the Go client.
package main

import (
	"context"
	"dynakv"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"
)

func main() {
	client := dynakv.New(os.Args[1:]...)
	if strings.HasSuffix(os.Args[1], ".access") {
		client, _ = dynakv.FromAccessFile(os.Args[1])
	}
	client.RetryTime = 2 * time.Minute
	if os.Getenv("NO_RETRY") != "" {
		client.RetryTime = 0
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var cache *dynakv.Cache
	var changes [][]any
	var mutex sync.Mutex
	failures := make(chan error, 500)
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var call struct {
			Op, Key string
			Value   any
			TTL     int
			Amount  int64 `json:",string"`
			dynakv.Options
		}
		var result any
		err := input.Decode(&call)
		call.TTLSeconds = call.TTL
		switch call.Op {
		case "get":
			entry, failure := client.Get(ctx, call.Key, dynakv.Options{R: "quorum"})
			result, err = []any{entry.Value, entry.Version}, failure
		case "errorText":
			if _, failure := client.Get(ctx, call.Key, call.Options); failure != nil {
				result = failure.Error()
			}
		case "startMany":
			for i := 0; i < cap(failures); i++ {
				go func() {
					_, failure := client.Get(ctx, call.Key, call.Options)
					failures <- failure
				}()
			}
		case "countServed":
			served := 0
			for i := 0; i < cap(failures); i++ {
				if <-failures == nil {
					served++
				}
			}
			result = served
		case "put":
			result, err = client.Put(ctx, call.Key, call.Value, call.Options)
		case "putWithDeadline":
			hurried, end := context.WithTimeout(ctx, 2*time.Second)
			_, failure := client.Put(hurried, call.Key, 1, call.Options)
			end()
			var reason *dynakv.Error
			result = errors.Is(failure, context.DeadlineExceeded) && errors.As(failure, &reason)
		case "getUntilCancelled":
			hurried, end := context.WithCancel(ctx)
			time.AfterFunc(time.Second, end)
			_, failure := client.Get(hurried, call.Key, call.Options)
			result = failure == nil
		case "delete":
			result, err = client.Delete(ctx, call.Key, call.Options)
		case "touch":
			result, err = client.Touch(ctx, call.Key, call.Options)
		case "add":
			sum, failure := client.Add(ctx, call.Key, call.Amount, call.Options)
			result, err = fmt.Sprint(sum), failure
		case "merge":
			entry, failure := client.Merge(ctx, call.Key, call.Value, call.Options)
			if result, err = []any{entry.Value, entry.Version}, failure; errors.Is(err, dynakv.ErrNotFound) {
				result, err = "not_found", nil
			}
		case "increment":
			result, err = dynakv.Update(ctx, client, call.Key, func(old int) int { return old + 1 }, call.Options)
		case "count":
			entries, failure := client.List(ctx, call.Key)
			result, err = len(entries), failure
		case "watch":
			cache, err = client.Watch(ctx, call.Key, func(key string, entry dynakv.Entry) {
				mutex.Lock()
				defer mutex.Unlock()
				changes = append(changes, []any{key, entry.Value})
			})
		case "snapshot":
			result = cache.Snapshot()
		case "changes":
			mutex.Lock()
			result = changes
			mutex.Unlock()
		case "failed":
			result = cache.Err() != nil
		case "close":
			cancel()
		}
		switch {
		case errors.Is(err, dynakv.ErrNotFound):
			result = nil
		case errors.Is(err, dynakv.ErrConflict):
			result = "conflict"
		case errors.Is(err, dynakv.ErrOutOfBounds):
			result = "bounds"
		case errors.Is(err, dynakv.ErrOutcomeUnknown):
			result = "unknown"
		case err != nil:
			result = err.(*dynakv.Error).Code
		}
		json.NewEncoder(os.Stdout).Encode(result)
	}
}
