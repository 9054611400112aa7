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
func enqueue(c *Client, attempt func(*hurried) error) chan error {
	ctx, result := &hurried{Context: context.Background(), waits: make(chan struct{})}, make(chan error, 1)
	go func() { result <- c.atAnyNode(ctx, otherCall, func(string) error { return attempt(ctx) }) }()
	<-ctx.waits
	return result
}

func TestHurriedCallIsDroppedOnlyBehindExpiredCall(t *testing.T) {
	for _, firstError := range []error{nil, context.DeadlineExceeded} {
		c, turns := New("http://a", "http://b"), make(chan struct{}, 1)
		c.queues[otherCall].turns = turns
		turns <- struct{}{}
		var second chan error
		first := enqueue(c, func(ctx *hurried) error {
			second = enqueue(c, func(*hurried) error { return nil })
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
	c.atAnyNode(context.Background(), otherCall, func(node string) error {
		if node == "http://a" {
			c.choice.use(2) // Other calls have moved on meanwhile.
			return errors.New("timeout")
		}
		served = node
		return nil
	})
	if served != "http://c" {
		t.Errorf("the call went to %q", served)
	}
}

func TestCallThatExpiresInLateAttemptKeepsNode(t *testing.T) {
	c, attempts := New("http://a", "http://b"), 0
	ctx := &hurried{Context: context.Background(), waits: make(chan struct{}, 10)}
	c.atAnyNode(ctx, otherCall, func(node string) error {
		if attempts++; attempts > 5 && node == "http://a" {
			ctx.err = context.DeadlineExceeded
			return ctx.err
		}
		return &Error{Status: 503, Code: "not_ready"}
	})
	if c.choice.current != 0 {
		t.Error("new calls left a node that answers")
	}
}
