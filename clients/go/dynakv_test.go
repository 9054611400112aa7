// SPDX-License-Identifier: GPL-3.0-or-later

package dynakv

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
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
	go func() { result <- c.atAnyNode(ctx, otherCall, func(endpoint) error { return attempt(ctx) }) }()
	<-ctx.waits
	return result
}

func TestHurriedCallIsDroppedOnlyBehindExpiredCall(t *testing.T) {
	for _, firstError := range []error{nil, context.DeadlineExceeded} {
		c, turns := New("http://a", "http://b"), make(chan struct{}, 1)
		c.queues[otherCall].turns = turns
		turns <- struct{}{}
		c.choice = nodeChoice{reading: 1, nodes: []nodeState{{isAlive: true}, {isAlive: true}}} // No probes.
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
	c.atAnyNode(context.Background(), otherCall, func(node endpoint) error {
		if node.url == "http://a" {
			c.choice.use(2) // Other calls have moved on meanwhile.
			return errors.New("timeout")
		}
		served = node.url
		return nil
	})
	if served != "http://c" {
		t.Errorf("the call went to %q", served)
	}
}

func TestCallThatExpiresInLateAttemptKeepsNode(t *testing.T) {
	const short, long = slowTime / 10, slowTime / 2
	if isNodeAtFault(context.DeadlineExceeded, long, short) || isNodeAtFault(context.Canceled, short, long) {
		t.Error("new calls leave a node that had no time to answer")
	}
	if !isNodeAtFault(context.DeadlineExceeded, short, long) || !isNodeAtFault(context.Canceled, 0, 2*slowTime) {
		t.Error("new calls stay at a silent node")
	}
}

func TestIdleConnectionsToAllNodesAreClosed(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer node.Close()
	c := New(node.URL, node.URL)
	expectReuse := func(wanted bool) {
		ctx := httptrace.WithClientTrace(context.Background(), &httptrace.ClientTrace{
			GotConn: func(connection httptrace.GotConnInfo) {
				if connection.Reused != wanted {
					t.Errorf("reused: %v", connection.Reused)
				}
			},
		})
		for _, each := range c.endpoints() {
			body, err := c.open(ctx, "GET", each, "/livez", nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			body.Close()
		}
	}
	expectReuse(false)
	expectReuse(true)
	c.CloseIdleConnections()
	expectReuse(false)
}

func TestAddressFamiliesTakeTurns(t *testing.T) {
	v4, v6 := net.IPAddr{IP: net.IPv4zero}, net.IPAddr{IP: net.IPv6zero}
	ordered := alternate([]net.IPAddr{v6, v6, v6, v4})
	if fmt.Sprint(ordered) != fmt.Sprint([]net.IPAddr{v6, v4, v6, v6}) {
		t.Error(ordered)
	}
}

func TestEmptyHostIsThisMachine(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	connection, err := New().dial(context.Background(), "tcp", ":"+port)
	if err != nil {
		t.Fatal(err)
	}
	connection.Close()
}

func ignoreProbe(int) {}

func TestEachSilentAddressCostsOnePatience(t *testing.T) {
	choice, now := nodeChoice{nodes: make([]nodeState, 3)}, time.Now()
	expect := func(pause time.Duration, node int, shouldWait bool) {
		t.Helper()
		now = now.Add(pause)
		if index, waits := choice.choose(now, 3, otherCall, nil, ignoreProbe); index != node || waits != shouldWait {
			t.Fatalf("node %d, waits: %v", index, waits)
		}
	}
	expect(0, 0, true)
	expect(patienceTime/2, 0, true)
	expect(patienceTime/2, 1, true)
	expect(patienceTime, 2, true)
	choice.noteProbed(1, true) // A late answer counts.
	expect(0, 1, false)
	choice.noteProbed(0, true)
	expect(time.Hour, 1, false)
}

func TestCallsDoNotWaitForDeadNodes(t *testing.T) {
	now := time.Now()
	choice := nodeChoice{nodes: []nodeState{{deadAt: now}, {deadAt: now}, {isAlive: true}}}
	if index, waits := choice.choose(now, 3, otherCall, nil, ignoreProbe); index != 2 || waits {
		t.Errorf("node %d, waits: %v", index, waits)
	}
}

func TestRefusedCallIsRepeatedWhileProbeHangs(t *testing.T) {
	now := time.Now()
	choice := nodeChoice{nodes: []nodeState{{isAlive: true}, {runningProbes: 1, probedAt: now.Add(-patienceTime)}}}
	if index, waits := choice.choose(now, 2, otherCall, nodeSet{0: true}, ignoreProbe); index != 0 || waits {
		t.Errorf("node %d, waits: %v", index, waits)
	}
}

func TestLateCallGivesUpUnsentIfAllNodesHang(t *testing.T) {
	c, later := New("http://a"), time.Now().Add(time.Hour)
	c.RetryTime = 0
	c.choice.nodes = []nodeState{{deadAt: later, runningProbes: 1, probedAt: later}}
	err := c.atAnyNode(context.Background(), otherCall, func(endpoint) error { return nil })
	if turns := len(c.queues[otherCall].turns); err == nil || turns != 0 {
		t.Errorf("the error is %v, and %d turns are taken", err, turns)
	}
}

func TestRefusalsReconnectOnlyAtFirst(t *testing.T) {
	choice := nodeChoice{nodes: make([]nodeState, 1)}
	count := 0
	for i := 0; i < 1000; i++ {
		if choice.noteFailed(0, 1, &Error{Code: "not_ready"}) {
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
