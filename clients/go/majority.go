// SPDX-License-Identifier: MIT

package dynakv

import (
	"context"
	"errors"
	"math/rand"
	"time"
)

const (
	searchTime      = 3 * time.Second // The longest search for a node with a majority.
	searchPauseTime = 5 * time.Second // After a search, calls that have their result do not search for this time.
)

// Receipt says what a Put or Delete has achieved.
type Receipt struct {
	Copies      int  // The number of members that have stored the write.
	HasMajority bool // Otherwise the loss of a node can lose the write, and Delete may not know that the key existed.
}

// refusal applies the safety policy to the result of send: a stale answer must not say that a key is missing, or that
// a list is complete. It returns nil if the result may be used.
func (r request) refusal(result answer, err error) error {
	if !result.isStale || r.acceptsStale || !errors.Is(err, ErrNotFound) && result.Keys == nil {
		return nil
	}
	return &Error{Code: "stale", Status: 503, Detail: "no majority of the members answers, so keys may be missing " +
		"or old; to go on anyway, set Options.AcceptStale"}
}

// checked returns the result of send, or its refusal.
func (r request) checked(result answer, err error) (answer, error) {
	if refusal := r.refusal(result, err); refusal != nil {
		return answer{}, refusal
	}
	return result, err
}

// findMajority makes the next call begin at a node that has a majority. It returns whether there is one. Unless it
// isUrgent, it pauses between its searches.
func (c *Client) findMajority(ctx context.Context, prefix string, isUrgent bool) bool {
	c.mutex.Lock()
	isDue := isUrgent || time.Since(c.searched) >= searchPauseTime
	if isDue {
		c.searched = time.Now()
	}
	c.mutex.Unlock()
	if !isDue {
		return false
	}
	limit := timeLeft(ctx) / 2
	if limit > searchTime {
		limit = searchTime
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	route, place := c.currentRoute()
	nodes, isListed := []node{route[place%len(route)]}, map[node]bool{}
	for _, at := range rand.Perm(len(route)) {
		if !isListed[route[at]] {
			nodes, isListed[route[at]] = append(nodes, route[at]), true
		}
	}
	for _, at := range nodes {
		if c.problemOf(ctx, limit/3, at, prefix) == nil {
			c.use(at)
			return true
		}
	}
	return false
}

// problemOf returns why a node may lack recent writes of a prefix, or nil.
func (c *Client) problemOf(ctx context.Context, silence time.Duration, at node, prefix string) error {
	page, err := c.send(ctx, silence, at, firstKeyRequest(prefix))
	if err == nil && !page.isStale {
		_, err = c.send(ctx, silence, at, request{method: "GET", target: "/readyz?reads&current"})
	}
	if !page.isStale {
		return err
	}
	c.Transport.CloseIdleConnections() // Behind a load balancer, a new connection can lead to another node.
	return &Error{Code: "stale", Status: 503, Detail: at.url + " reaches too few members, so keys may be missing or old"}
}

func firstKeyRequest(prefix string) request {
	return request{method: "GET", key: prefix, target: target("/v1/keys", "prefix", prefix, "limit", "1")}
}
