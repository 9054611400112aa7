// SPDX-License-Identifier: MIT

package dynakv

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"net/http"
	"net/http/httptrace"
	"sort"
	"strings"
	"sync/atomic"
	"time"
)

const (
	idleTime       = 30 * time.Second // A node closes an idle connection after 75 seconds.
	membersTime    = 10 * time.Second // A client in use asks for the members again after this time.
	requestsMax    = 64               // Further calls wait for their turn.
	pageKeysMax    = 1000
	listAttempts   = 5 // A list begins again if its snapshot ends.
	answerBytesMax = 32 << 20
)

// node is an address. Learned members have the id of their cluster.
type node struct{ url, cluster string }

type request struct {
	method, target string
	key            string // Or the prefix of a list.
	token          string // Set by open.
	body           []byte
	headers        map[string]string
	isRepeatable   bool // A renewal or a release. These do not wait behind other requests.
	onlyReads      bool // A transaction without changes, which can be repeated.
	acceptsStale   bool
	receipt        *Receipt
	extraTime      time.Duration // In addition to the Timeout of the client.
}

// request returns the answer that the safety policy allows. It leaves a node without a majority.
func (c *Client) request(ctx context.Context, r request) (result answer, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout+r.extraTime)
	defer cancel()
	silence := timeLeft(ctx) / 3
	if !r.isRepeatable {
		select {
		case c.turns <- struct{}{}:
			defer func() { <-c.turns }()
		case <-ctx.Done():
			return result, unsent(ctx)
		}
	}
	attempt := func(at node) (err error) {
		result, err = c.send(ctx, silence, at, r)
		return err
	}
	err = c.call(ctx, silence, r.isRepeatable || r.onlyReads, attempt)
	if r.receipt != nil {
		*r.receipt = result.receipt
	}
	lacksMajority := result.isStale || result.receipt.Copies > 0 && !result.receipt.HasMajority
	if lacksMajority && c.findMajority(ctx, r.key, r.refusal(result, err) != nil) && r.method == "GET" {
		err = c.call(ctx, silence, false, attempt)
	}
	return r.checked(result, err)
}

// call applies the retry rule of clients/README.md to attempt.
func (c *Client) call(ctx context.Context, silence time.Duration, isRepeatable bool, attempt func(node) error) error {
	route, place := c.currentRoute()
	if len(route) == 0 {
		return errors.New("the client has no nodes")
	}
	var failure *Error
	for pause := 10 * time.Millisecond; ctx.Err() == nil; {
		at := route[place%len(route)]
		err := attempt(at)
		if err == nil || errors.Is(err, ErrNotFound) {
			c.learnMembers(ctx, silence, at)
		}
		var latest *Error
		if !errors.As(err, &latest) || latest.Status != 503 && latest.Code != "other_cluster" {
			return err
		}
		// A node that reports an unknown outcome is up. The next one may be the cause.
		if latest.Outcome == "" || latest.Code != "too_few_replicas" {
			c.mutex.Lock()
			if c.place == place {
				c.place++
			}
			c.mutex.Unlock()
			place++
		}
		// The answer of a node says more than a dead address.
		if failure == nil || failure.Outcome == "" && (latest.Outcome != "" || latest.Code != "unavailable") {
			failure = latest
		}
		if failure.Outcome != "" && !isRepeatable {
			break
		}
		sleepUpTo(ctx, pause)
		if pause < 300*time.Millisecond {
			pause *= 2
		}
		if timeLeft(ctx) < silence/4 {
			<-ctx.Done() // So errors.Is finds the error of the context.
		}
	}
	if failure == nil {
		return unsent(ctx)
	}
	failure.cause = ctx.Err()
	return failure
}

func (c *Client) currentRoute() ([]node, int) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.route == nil {
		c.route = c.given()
	}
	return c.route, c.place
}

func (c *Client) given() (nodes []node) {
	for _, url := range c.Nodes {
		nodes = append(nodes, node{strings.TrimSuffix(url, "/"), c.Cluster})
	}
	return nodes
}

// use makes the next call begin at a node of the route.
func (c *Client) use(wanted node) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.place = 0
	for place := len(c.route) - 1; place >= 0; place-- {
		if c.route[place] == wanted {
			c.place = place
		}
	}
}

func (c *Client) areMembersDue() bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return time.Since(c.asked) >= membersTime
}

// learnMembers asks for the members if they are due, or if the node was not in use. Each member follows the given
// nodes in the route: behind a load balancer, no member may be reachable.
func (c *Client) learnMembers(ctx context.Context, silence time.Duration, informant node) {
	c.mutex.Lock()
	isKnown := c.informant == informant && time.Since(c.asked) < membersTime
	if !isKnown {
		c.informant, c.asked = informant, time.Now()
	}
	c.mutex.Unlock()
	if isKnown {
		return
	}
	defer c.use(informant)
	status, err := c.send(ctx, silence, informant, request{method: "GET", target: "/v1/cluster"})
	members := status.Members
	if err != nil || len(members) < 2 {
		return
	}
	isBest := func(i int) bool { return !members[i].Self && members[i].State == "alive" }
	sort.SliceStable(members, func(a, b int) bool { return isBest(a) && !isBest(b) })
	scheme, _, _ := strings.Cut(informant.url, "://")
	given, isGiven := c.given(), map[string]bool{}
	for _, each := range given {
		isGiven[each.url] = true
	}
	var route []node
	for _, member := range members {
		if url := scheme + "://" + member.Address; member.State != "left" && !isGiven[url] {
			route = append(append(route, given...), node{url, status.ClusterID})
		}
	}
	if route == nil {
		route = given
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.route = route
}

// send makes one attempt, and returns the JSON of the answer with the marks of its headers.
func (c *Client) send(ctx context.Context, silence time.Duration, at node, r request) (result answer, err error) {
	response, err := c.open(ctx, silence, at, r)
	if err != nil {
		var refusal *Error
		return answer{isStale: errors.As(err, &refusal) && refusal.isStale}, err
	}
	defer response.Body.Close()
	var buffer bytes.Buffer
	if length := response.ContentLength; length > 0 && length <= answerBytesMax {
		buffer.Grow(int(length) + bytes.MinRead)
	}
	_, err = buffer.ReadFrom(io.LimitReader(response.Body, answerBytesMax))
	text := buffer.Bytes()
	if err == nil && response.Header.Get("Content-Type") == linesType {
		result.lines, err = parseLines(text)
	} else if err == nil && string(bytes.TrimSpace(text)) != "ok" {
		err = json.Unmarshal(text, &result)
	}
	if err != nil {
		return answer{}, unavailable(at, err, r.method != "GET")
	}
	result.isStale = response.Header.Get("DynaKV-Stale") != ""
	result.snapshot = response.Header.Get("DynaKV-Snapshot")
	var copies, replicas int
	_, counts, _ := strings.Cut(response.Header.Get("DynaKV-Durability"), "replicas=")
	if _, err := fmt.Sscanf(counts, "%d/%d", &copies, &replicas); err == nil {
		result.receipt = Receipt{copies, 2*copies > replicas}
	}
	return result, nil
}

// open sends a request, and returns a response with the status 200. After a 401, it repeats the request once if the
// access file has another token.
func (c *Client) open(ctx context.Context, silence time.Duration, at node, r request) (*http.Response, error) {
	r.token = c.currentToken()
	response, err := c.openOnce(ctx, silence, at, r)
	var refusal *Error
	if errors.As(err, &refusal) && refusal.Status == 401 {
		if renewed := c.reloadToken(); renewed != r.token {
			r.token = renewed
			return c.openOnce(ctx, silence, at, r)
		}
	}
	return response, err
}

func (c *Client) openOnce(ctx context.Context, silence time.Duration, at node, r request) (*http.Response, error) {
	var isSent atomic.Bool
	ctx, cancel := context.WithCancel(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { isSent.Store(false) }, // net/http starts again only if it has written nothing.
		GotConn: func(httptrace.GotConnInfo) { isSent.Store(r.method != "GET") },
	}))
	body := &guardedBody{silence: silence, timer: time.AfterFunc(silence, cancel), cancel: cancel}
	message, err := r.toHTTP(ctx, at)
	if err != nil {
		body.Close()
		return nil, err
	}
	response, err := c.Transport.RoundTrip(message)
	if err != nil {
		body.Close()
		c.Transport.CloseIdleConnections() // Each of them could cost another third of a deadline.
		return nil, unavailable(at, err, isSent.Load())
	}
	body.timer.Stop()
	body.inner, response.Body = response.Body, body
	if response.StatusCode == 200 {
		return response, nil
	}
	defer body.Close()
	var problem struct {
		Code, Detail, Outcome string
		RequestID             string `json:"request_id"`
		Line                  int
	}
	text, _ := io.ReadAll(io.LimitReader(body, answerBytesMax))
	if json.Unmarshal(text, &problem) != nil || problem.RequestID == "" { // A proxy may answer with HTML.
		return nil, unavailable(at, fmt.Errorf("status %d did not come from a node", response.StatusCode), isSent.Load())
	}
	if response.StatusCode == 421 || response.StatusCode == 503 {
		c.Transport.CloseIdleConnections() // Behind a load balancer, a new connection can lead to another node.
	}
	return nil, &Error{Code: problem.Code, Detail: problem.Detail, Outcome: problem.Outcome, Status: response.StatusCode,
		Line: problem.Line, isStale: response.Header.Get("DynaKV-Stale") != ""}
}

func (r request) toHTTP(ctx context.Context, at node) (*http.Request, error) {
	message, err := http.NewRequestWithContext(ctx, r.method, at.url+r.target, bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	headers := map[string]string{"DynaKV-Cluster": strings.TrimSpace(at.cluster)}
	if r.token != "" {
		headers["Authorization"] = "Bearer " + strings.TrimSpace(r.token)
	}
	for name, text := range r.headers {
		headers[name] = text
	}
	for name, text := range headers {
		if strings.ContainsAny(text, "\r\n") {
			return nil, fmt.Errorf("the header %s cannot hold a line break", name)
		} else if text != "" {
			message.Header.Set(name, text)
		}
	}
	return message, nil
}

// guardedBody ends a request whose node is silent for too long.
type guardedBody struct {
	inner   io.ReadCloser
	silence time.Duration
	timer   *time.Timer
	cancel  func()
}

func (b *guardedBody) Read(part []byte) (int, error) {
	b.timer.Reset(b.silence)
	defer b.timer.Stop()
	return b.inner.Read(part)
}

func (b *guardedBody) Close() (err error) {
	b.timer.Stop()
	if b.inner != nil {
		err = b.inner.Close()
	}
	b.cancel()
	return err
}

func unavailable(at node, cause error, mayBeWritten bool) *Error {
	if errors.Is(cause, context.Canceled) {
		cause = errors.New("no answer in time")
	}
	failure := &Error{Code: "unavailable", Detail: at.url + ": " + cause.Error(), Status: 503}
	if mayBeWritten {
		failure.Outcome = "unknown"
	}
	return failure
}

func unsent(ctx context.Context) *Error {
	return &Error{Code: "unavailable", Detail: "the time is up; nothing was sent", Status: 503, cause: ctx.Err()}
}

func timeLeft(ctx context.Context) time.Duration {
	deadline, _ := ctx.Deadline()
	return time.Until(deadline)
}

// sleepUpTo sleeps for at least half of the time, unless the context ends.
func sleepUpTo(ctx context.Context, most time.Duration) {
	sleep(ctx, most/2+time.Duration(rand.Int63n(int64(most/2))))
}

func sleep(ctx context.Context, pause time.Duration) {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
