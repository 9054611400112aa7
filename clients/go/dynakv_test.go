// SPDX-License-Identifier: GPL-3.0-or-later

package dynakv

import (
	"context"
	"errors"
	"testing"
	"time"
)

// hurried is a context that always has a millisecond left, until the test sets err.
type hurried struct {
	context.Context
	waits chan struct{}
	err   error
}

func (h *hurried) Deadline() (time.Time, bool) { return time.Now().Add(time.Millisecond), true }
func (h *hurried) Err() error                  { return h.err }

func (h *hurried) Done() <-chan struct{} {
	if h.err == nil {
		h.waits <- struct{}{}
	}
	return nil
}

// enqueue starts a call, and returns when the call waits for its turn.
func enqueue(c *Client, turns chan struct{}, attempt func(*hurried) error) chan error {
	ctx, result := &hurried{Context: context.Background(), waits: make(chan struct{})}, make(chan error, 1)
	go func() { result <- c.atAnyNode(ctx, turns, otherCall, func(string) error { return attempt(ctx) }) }()
	<-ctx.waits
	return result
}

func TestHurriedCallIsDroppedOnlyBehindExpiredCall(t *testing.T) {
	for _, firstError := range []error{nil, context.DeadlineExceeded} {
		c, turns := New("http://a", "http://b"), make(chan struct{}, 1)
		turns <- struct{}{}
		var second chan error
		first := enqueue(c, turns, func(ctx *hurried) error {
			second = enqueue(c, turns, func(*hurried) error { return nil })
			ctx.err = firstError
			return firstError
		})
		<-turns
		<-first
		if err := <-second; (err == nil) != (firstError == nil) {
			t.Errorf("after %v, the second call returned %v", firstError, err)
		}
	}
}

func TestLateFailureKeepsNodeThatTookOver(t *testing.T) {
	c := New("http://a", "http://b", "http://c")
	var served string
	c.atAnyNode(context.Background(), nil, otherCall, func(node string) error {
		if node == "http://a" {
			c.current.Store(2) // Other calls have moved on meanwhile.
			return errors.New("timeout")
		}
		served = node
		return nil
	})
	if served != "http://c" {
		t.Errorf("the call went to %q", served)
	}
}
