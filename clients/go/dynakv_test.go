// SPDX-License-Identifier: GPL-3.0-or-later

package dynakv

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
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

func TestOnlyLongSilenceKeepsRepeatedCallsAway(t *testing.T) {
	for silence, expected := range map[time.Duration]int{0: 1, time.Minute: 0} {
		last := time.Now().Add(time.Hour)
		choice := nodeChoice{silent: map[int]time.Time{1: last.Add(-silence)}, failedAt: []time.Time{last, last}}
		if index := choice.choose(2, otherCall, nodeSet{0: true}); index != expected {
			t.Errorf("after a silence of %v, the call went to node %d", silence, index)
		}
	}
}

func TestRefusalsReconnectOnlyAtFirst(t *testing.T) {
	var choice nodeChoice
	count := 0
	for i := 0; i < 1000; i++ {
		if choice.noteFailed(choice.choose(1, otherCall, nil), &Error{Code: "not_ready"}) {
			count++
		}
	}
	if count < burstMax || count > 500 {
		t.Errorf("%d reconnects", count)
	}
}

func TestLongListingKeepsNode(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	node := httptest.NewServer(http.HandlerFunc(func(answer http.ResponseWriter, request *http.Request) {
		if request.URL.Query().Has("after") {
			time.Sleep(slowTime)
			cancel()
		}
		answer.Write([]byte(`{"next": "k"}`))
	}))
	defer node.Close()
	c := New(node.URL, "http://b")
	if _, err := c.List(ctx, ""); !errors.Is(err, context.Canceled) || c.choice.reading != 0 {
		t.Errorf("the error is %v, and reads go to node %d", err, c.choice.reading)
	}
}

func TestProbeBringsCallsBackFromSilentNode(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer node.Close()
	c := New("http://dead", node.URL)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	c.atAnyNode(ctx, plainRead, func(address string) error {
		if address == node.URL {
			time.Sleep(2 * slowTime)
			cancel()
		}
		return errors.New("no answer")
	})
	for began := time.Now(); c.choice.choose(2, plainRead, nil) != 1; time.Sleep(time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatal("reads stay at the dead node")
		}
	}
}
