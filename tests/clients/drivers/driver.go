// SPDX-License-Identifier: GPL-3.0-or-later

// Lets tst_clients.py call the Go client.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	dynakv "example.org/dynakv/clients/go"
)

// atOnce runs a task in several goroutines, and returns one of their errors.
func atOnce(count any, task func() error) (failure error) {
	ends := make(chan error, int(count.(float64)))
	for i := 0; i < cap(ends); i++ {
		go func() { ends <- task() }()
	}
	for i := 0; i < cap(ends); i++ {
		if err := <-ends; err != nil {
			failure = err
		}
	}
	return failure
}

func valuesOf(cache *dynakv.Cache) map[string]json.RawMessage {
	values := map[string]json.RawMessage{}
	for key, entry := range cache.Snapshot() {
		values[key] = entry.Value
	}
	return values
}

func main() {
	client := dynakv.New(os.Args[1:]...)
	if strings.HasSuffix(os.Args[1], ".access") {
		client, _ = dynakv.FromAccessFile(os.Args[1])
	}
	client.Timeout = 2 * time.Minute
	if timeout, err := time.ParseDuration(os.Getenv("TIMEOUT") + "s"); err == nil {
		client.Timeout = timeout
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var cache *dynakv.Cache
	var changes [][]any
	states := []any{}
	var mutex sync.Mutex
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var call struct {
			Op, Key    string
			Value      any
			TTL        int
			Amount     int64 `json:",string"`
			Operations []struct {
				dynakv.Operation
				TTL int
			}
			dynakv.Options
		}
		var result any
		err := input.Decode(&call)
		call.TTLSeconds = call.TTL
		switch call.Op {
		case "get":
			entry, failure := client.Get(ctx, call.Key, dynakv.Options{R: "quorum"})
			result, err = []any{entry.Value, entry.Version}, failure
		case "read":
			entry, failure := client.Get(ctx, call.Key, call.Options)
			result, err = entry.Value, failure
		case "putCopies":
			var receipt dynakv.Receipt
			_, err = client.Put(ctx, call.Key, call.Value, dynakv.Options{Receipt: &receipt})
			result = []any{receipt.Copies, receipt.HasMajority}
		case "deleteCopies":
			var receipt dynakv.Receipt
			existed, failure := client.Delete(ctx, call.Key, dynakv.Options{Receipt: &receipt})
			result, err = []any{receipt.Copies, receipt.HasMajority, existed}, failure
		case "isStale":
			entry, failure := client.Get(ctx, call.Key, dynakv.Options{})
			result, err = entry.Stale, failure
		case "errorText":
			if _, failure := client.Get(ctx, call.Key, call.Options); failure != nil {
				result = failure.Error()
			}
		case "put":
			result, err = client.Put(ctx, call.Key, call.Value, call.Options)
		case "putWithDeadline":
			hurried, end := context.WithTimeout(ctx, 2*time.Second)
			_, failure := client.Put(hurried, call.Key, 1, call.Options)
			end()
			var reason *dynakv.Error
			result = errors.Is(failure, context.DeadlineExceeded) && errors.As(failure, &reason)
		case "refuseLossy":
			_, failure := client.Put(ctx, "k", "\xff", call.Options)
			result = failure != nil && strings.Contains(failure.Error(), "UTF-8")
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
		case "transaction":
			var operations []dynakv.Operation
			for _, each := range call.Operations {
				each.TTLSeconds = each.TTL
				operations = append(operations, each.Operation)
			}
			entries, failure := client.Transaction(ctx, operations, call.Options)
			results := make([]any, len(entries))
			for i, entry := range entries {
				if entry.Version != "" {
					results[i] = []any{entry.Value, entry.Version}
				}
			}
			result, err = results, failure
		case "copyAtomically":
			var entries []dynakv.Entry
			entries, err = client.Transaction(ctx, []dynakv.Operation{{Op: "get", Key: call.Key}}, call.Options)
			if err == nil {
				put := dynakv.Operation{Op: "put", Key: call.Value.(string), Value: entries[0].Value}
				if entries[0].ContentType != "" {
					put.Value = dynakv.Raw{Data: entries[0].Value, ContentType: entries[0].ContentType}
				}
				_, err = client.Transaction(ctx, []dynakv.Operation{put}, call.Options)
			}
		case "increment":
			result, err = dynakv.Update(ctx, client, call.Key, func(old int) int { return old + 1 }, call.Options)
		case "addMember":
			add := func(old map[string]any) map[string]any { old["new"] = 1; return old }
			_, err = dynakv.Update(ctx, client, call.Key, add, call.Options)
		case "updatePart":
			type part struct{ Logins int }
			_, err = dynakv.Update(ctx, client, call.Key, func(old part) part { return old }, call.Options)
		case "countChanges":
			calls := 0 // The updates take turns.
			err = atOnce(call.Value, func() error {
				_, failure := dynakv.Update(ctx, client, call.Key, func(old int) int { calls++; return old + 1 }, call.Options)
				return failure
			})
			result = calls
		case "count":
			entries, failure := client.List(ctx, call.Key, call.Options)
			result, err = len(entries), failure
		case "copy":
			entries, failure := client.List(ctx, call.Key, call.Options)
			err = failure
			for key, entry := range entries {
				var value any = entry.Value
				if entry.ContentType != "" {
					value = dynakv.Raw{Data: entry.Value, ContentType: entry.ContentType}
				}
				if _, failure := client.Put(ctx, call.Value.(string)+key, value, call.Options); failure != nil {
					err = failure
				}
			}
		case "countUnderLock":
			var tokens []string
			step := func(ctx context.Context, token string) error {
				tokens = append(tokens, token)
				var count int
				old, _ := client.Get(ctx, call.Key+"-count", dynakv.Options{R: "quorum"})
				json.Unmarshal(old.Value, &count)
				_, failure := client.Put(ctx, call.Key+"-count", count+1, dynakv.Options{W: "quorum"})
				return failure
			}
			err = atOnce(call.Value, func() error {
				return client.WithLock(ctx, call.Key, dynakv.LockOptions{TTLSeconds: 120}, step)
			})
			result = tokens
		case "lockRepeatedly":
			work := func(context.Context, string) error { return nil }
			for count := 0.0; count < call.Value.(float64) && err == nil; count++ {
				err = client.WithLock(ctx, call.Key, dynakv.LockOptions{TTLSeconds: 120}, work)
			}
		case "holdUntilLost":
			options := dynakv.LockOptions{TTLSeconds: call.TTL, NoWait: true, Holder: "driver"}
			err = client.WithLock(ctx, call.Key, options, func(held context.Context, _ string) error {
				<-held.Done()
				return nil
			})
		case "changeCopy":
			cache.Get(call.Key).Value[1], cache.Snapshot()[call.Key].Value[1] = '0', '0'
		case "watch":
			cache, err = client.Watch(ctx, call.Key, func(key string, entry dynakv.Entry) {
				mutex.Lock()
				defer mutex.Unlock()
				changes = append(changes, []any{key, entry.Value})
			}, call.Options)
		case "watchStates":
			loaded, failure := client.Watch(ctx, call.Key, func(string, dynakv.Entry) {
				mutex.Lock()
				defer mutex.Unlock()
				if cache != nil {
					states = append(states, valuesOf(cache))
				}
			})
			mutex.Lock()
			cache, err = loaded, failure
			mutex.Unlock()
		case "states":
			mutex.Lock()
			result = states
			mutex.Unlock()
		case "snapshot":
			result = valuesOf(cache)
		case "changes":
			mutex.Lock()
			result = changes
			mutex.Unlock()
		case "failed":
			result = cache.Err() != nil
		case "errorCode":
			err = cache.Err()
		case "close":
			cancel()
		}
		var refusal *dynakv.Error
		switch {
		case errors.Is(err, dynakv.ErrNotFound) && call.Op != "transaction":
			result = nil
		case errors.Is(err, dynakv.ErrConflict):
			result = "conflict"
		case errors.Is(err, dynakv.ErrOutOfBounds):
			result = "bounds"
		case errors.Is(err, dynakv.ErrOutcomeUnknown):
			result = "unknown"
		case errors.Is(err, dynakv.ErrLockLost):
			result = "lock_lost"
		case errors.As(err, &refusal):
			result = refusal.Code
		case err != nil:
			result = err.Error()
		}
		if errors.As(err, &refusal) && refusal.Line != 0 {
			result = map[string]any{"error": result, "line": refusal.Line, "key": refusal.Key}
		}
		json.NewEncoder(os.Stdout).Encode(result)
	}
}
