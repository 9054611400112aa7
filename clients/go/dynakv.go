// SPDX-License-Identifier: GPL-3.0-or-later

// Package dynakv is a client for DynaKV with fail-over, safe retries and a watched cache.
// Keys are text, and values are JSON.
package dynakv

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"regexp"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"
)

const (
	answerTime       = 5 * time.Second         // A node gives up after 3 seconds.
	connectTime      = 7 * time.Second         // A look-up waits 5 seconds for a dead name server.
	staleTime        = 1800 * time.Millisecond // Then a connection stops waiting for a look-up.
	recheckTime      = 30 * time.Second        // For that long after such a look-up, connections do not wait at all.
	prefetchDelay    = time.Second             // A client that is used for longer looks up all its names.
	prefetchTime     = 30 * time.Second
	silenceTime      = 35 * time.Second // For a pause within an answer.
	watchSilenceTime = 10 * time.Second // A watch asks for a heartbeat every 2 seconds.
	slowTime         = 500 * time.Millisecond
	attemptTimeMin   = time.Second      // After a queue was too long, a waiting call with less time left is not sent.
	idleTime         = 30 * time.Second // A node closes an idle connection after 75 seconds.
	checkTime        = 3 * time.Second
	patienceTime     = time.Second / 4 // For a probe or an address, before the next one is tried (RFC 8305).
	probePauseTime   = time.Second     // Between the starts of two probes of a node that does not answer.
	pollTime         = time.Second / 100
	reconnectTime    = time.Second      // Refusals close the idle connections once in that time, on average.
	repeatTime       = time.Second / 10 // The same for the repeats of all calls. Each served call allows one more.
	burstMax         = 10               // Reconnects or repeats in a row.
	soonTime         = 10 * time.Second // The clock of this machine may be behind.
	rereadsMax       = 60               // How often a key is read again if it is missing after its `put`.
	nodesTriedMin    = 6                // Also after the time is up: an access file can name two networks.
	requestsMax      = 64               // Of one kind at the same time. Each needs one of the 1,024 connections of a node.
	addressesMax     = 16               // Of one name.
	answerBytesMax   = 32 << 20
	eventBytesMax    = 64 << 10
	batchKeysMax     = 500
	eventsWaitingMax = 10000
)

// Kinds of errors, for errors.Is.
var (
	ErrNotFound       = errors.New("the key does not exist")
	ErrConflict       = errors.New("a condition did not hold")
	ErrOutOfBounds    = errors.New("the counter would be outside its bounds")
	ErrOutcomeUnknown = errors.New("the write may have taken effect, or may still do so")
)

// Error is a failed request. Code is that of the REST API, or "unavailable" if no node answered.
type Error struct {
	Status                int
	Code, Detail, Outcome string
	RequestID             string `json:"request_id"`
	cause                 error
}

func (e *Error) Error() string { return e.Code + ": " + e.Detail }

// Unwrap returns the error of the network or of the context, if there was one.
func (e *Error) Unwrap() error { return e.cause }

func (e *Error) Is(kind error) bool {
	return kind == ErrNotFound && e.Code == "not_found" || kind == ErrConflict && e.Status == 412 ||
		kind == ErrOutOfBounds && e.Code == "out_of_bounds" || kind == ErrOutcomeUnknown && e.Outcome == "unknown"
}

// Entry is a value with its version. Both are empty for a missing key.
type Entry struct {
	Value   json.RawMessage
	Version string
}

// Options has the optional parts of a request.
type Options struct {
	R, W       string // A number, "quorum" or "all".
	TTLSeconds int
	IfVersion  string
	IfAbsent   bool
	Min, Max   *int64 // The bounds of the result of Add, see Bound.
	amount     *int64
	keepsTTL   bool
}

// Bound returns a value for Options.Min or Options.Max.
func Bound(number int64) *int64 { return &number }

// Client uses one node until it fails, then the next one. Set its fields before the first request.
// After that, goroutines can share it.
type Client struct {
	Nodes     []string
	Token     string
	Cluster   string // If it is set, nodes of other clusters are passed over.
	RetryTime time.Duration
	Transport *http.Transport // For the first node. Each other node gets a copy.
	choice    nodeChoice
	queues    [callKinds]queue
	names     names
	mutex     sync.Mutex // Guards known.
	known     []endpoint // Only grows.
}

// endpoint is an element of Nodes, or one address of such an element.
type endpoint struct {
	index     int
	url       string
	transport *http.Transport
}

func (e endpoint) String() string { return e.url }

func (c *Client) endpoints() []endpoint {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for index := len(c.known); index < len(c.Nodes); index++ {
		transport := c.Transport
		if index > 0 { // A transport can only close all its idle connections at once.
			transport = transport.Clone()
		}
		c.known = append(c.known, endpoint{index, strings.TrimSuffix(c.Nodes[index], "/"), transport})
	}
	return c.known
}

// CloseIdleConnections closes the idle connections to all nodes.
func (c *Client) CloseIdleConnections() {
	for _, node := range c.endpoints() {
		node.transport.CloseIdleConnections()
	}
}

// distinct returns each address once, and the number of address families.
// The highest address is first, because the name itself often leads to the lowest.
func distinct(found []net.IPAddr) (addresses []string, familyCount int) {
	seen, families := map[string]bool{}, map[bool]bool{}
	for _, each := range found {
		if !seen[each.String()] {
			addresses = append(addresses, each.String())
		}
		seen[each.String()], families[each.IP.To4() == nil] = true, true
	}
	sort.Sort(sort.Reverse(sort.StringSlice(addresses)))
	return addresses, len(families)
}

// addEndpoints gives each address of a name an endpoint.
func (c *Client) addEndpoints(url string, found []net.IPAddr) {
	addresses, familyCount := distinct(found)
	if len(addresses) == familyCount { // One IPv4 and one IPv6 address belong to one machine.
		return
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	count := 0
	for _, added := range c.known[len(c.Nodes):] {
		if added.url == url {
			count++
		}
	}
	for ; count < len(addresses) && count < addressesMax; count++ {
		c.known = append(c.known, endpoint{len(c.known), url, c.pin(count)})
	}
}

// pin returns a copy of a transport that uses only the address at one position. Each connection looks the name up.
func (c *Client) pin(position int) *http.Transport {
	transport, connect := c.Transport.Clone(), c.Transport.DialContext
	if connect == nil {
		connect = c.dial
	}
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, connectTime)
		defer cancel()
		name, port, _ := net.SplitHostPort(address)
		found, _ := c.resolve(ctx, name) // After an error, connect gets the name.
		if addresses, _ := distinct(found); len(addresses) > 0 {
			address = net.JoinHostPort(addresses[position%len(addresses)], port)
		}
		return connect(ctx, network, address)
	}
	return transport
}

// Each kind of call has its own queue, so that reads and renewals do not wait behind writes that hang.
type callKind int

const (
	otherCall callKind = iota
	plainRead          // Needs only one replica.
	renewal            // Is also repeated after an unknown outcome.
	cacheLoad          // Takes no turn, because the callback of a cache may call the client.
	callKinds
)

type nodeSet map[int]bool

// queue limits the running requests, and tells waiting calls how the calls before them have ended.
type queue struct {
	sync.Mutex
	turns   chan struct{} // Has an element for each running request. Nil means no limit.
	served  time.Time     // When a node last served a call.
	failed  nodeSet       // The nodes that have failed since then.
	expired time.Time     // When the context of a call last expired after it had waited for its turn.
}

func (q *queue) release() {
	if q.turns != nil {
		<-q.turns
	}
}

func (q *queue) noteExpired() {
	q.Lock()
	defer q.Unlock()
	q.expired = time.Now()
}

func (q *queue) note(node int, isServed bool) {
	q.Lock()
	defer q.Unlock()
	if isServed {
		q.served, q.failed = time.Now(), nil
	} else if q.failed == nil {
		q.failed = nodeSet{node: true}
	} else {
		q.failed[node] = true
	}
}

type nodeState struct {
	isAlive            bool      // The node has answered, and there was no reason for doubt since then.
	deadAt             time.Time // When its last probe failed, unless the node has answered since then.
	runningProbes      int
	failedAt, probedAt time.Time
}

// nodeChoice chooses the index of the node for each attempt. The set failed has the nodes at which a call has failed.
// A refusal may concern only one call. So new calls stay at their node until another node serves that call.
type nodeChoice struct {
	sync.Mutex
	current    int
	reading    int // The node for plain reads. They also stay if a node reports an unknown outcome.
	nodes      []nodeState
	reconnects rateLimit
	repeats    rateLimit
}

// rateLimit allows burstMax events in a row, and then one for each interval.
type rateLimit struct{ next time.Time }

func (r *rateLimit) take(interval time.Duration) bool {
	if ahead := time.Until(r.next); ahead > burstMax*interval {
		return false
	} else if ahead < 0 {
		r.next = time.Now()
	}
	r.next = r.next.Add(interval)
	return true
}

// takeRepeat returns whether a call that has tried enough nodes may try again now.
func (n *nodeChoice) takeRepeat() bool {
	n.Lock()
	defer n.Unlock()
	return n.repeats.take(repeatTime)
}

// sorted returns all indexes. Those in last come last. Otherwise first leads, and then the oldest failure.
func (n *nodeChoice) sorted(first int, last nodeSet) []int {
	order := make([]int, len(n.nodes))
	for index := range order {
		order[index] = index
	}
	sort.SliceStable(order, func(i, j int) bool {
		a, b := order[i], order[j]
		if last[a] != last[b] {
			return last[b]
		}
		return b != first && (a == first || n.nodes[a].failedAt.Before(n.nodes[b].failedAt))
	})
	return order
}

func (n *nodeChoice) grow(count int) {
	for len(n.nodes) < count {
		n.nodes = append(n.nodes, nodeState{isAlive: len(n.nodes) == 0})
	}
}

func (n *nodeChoice) noteAnswered(index int) {
	n.nodes[index].isAlive, n.nodes[index].deadAt = true, time.Time{}
}

func (n *nodeChoice) replaceUnlessAlive(old, next int) {
	for _, used := range []*int{&n.current, &n.reading} {
		if *used == old && !n.nodes[old].isAlive {
			*used = next
		}
	}
}

// choose returns the best node that is alive, if any, and whether the caller should rather wait for a probe.
func (n *nodeChoice) choose(now time.Time, count int, kind callKind, failed nodeSet, probe func(int)) (int, bool) {
	n.Lock()
	defer n.Unlock()
	n.grow(count)
	first := n.current
	if kind == plainRead {
		first = n.reading
	}
	if n.nodes[first].isAlive && !failed[first] {
		return first, false
	}
	order := n.sorted(first, failed)
	for _, index := range order {
		node := &n.nodes[index]
		if node.isAlive {
			n.replaceUnlessAlive(first, index)
			return index, false
		}
		if now.Sub(node.probedAt) >= probePauseTime || node.runningProbes == 0 && node.deadAt.IsZero() {
			node.probedAt = now
			node.runningProbes++
			go probe(index)
		}
		if node.deadAt.IsZero() && node.runningProbes == 1 && now.Sub(node.probedAt) < patienceTime {
			return index, true
		}
	}
	for _, index := range order {
		if n.nodes[index].runningProbes == 0 {
			return index, false // An attempt costs little at a node whose probe has failed at once.
		}
	}
	return order[0], true
}

// countFailed counts the nodes in tried, and those whose probe has failed since a time.
func (n *nodeChoice) countFailed(tried nodeSet, since time.Time) (count int) {
	n.Lock()
	defer n.Unlock()
	for index, node := range n.nodes {
		if tried[index] || node.deadAt.After(since) {
			count++
		}
	}
	return count
}

func (n *nodeChoice) noteProbed(index int, isAnswered bool) {
	n.Lock()
	defer n.Unlock()
	n.nodes[index].runningProbes--
	if isAnswered {
		n.noteAnswered(index)
	} else if !n.nodes[index].isAlive {
		n.nodes[index].deadAt = time.Now()
	}
}

func (n *nodeChoice) use(index int) {
	n.Lock()
	defer n.Unlock()
	n.grow(index + 1)
	n.noteAnswered(index)
	n.current = index
}

func (n *nodeChoice) noteServed(index int, failed nodeSet) {
	n.Lock()
	defer n.Unlock()
	n.noteAnswered(index)
	n.repeats.next = n.repeats.next.Add(-repeatTime)
	if failed[n.current] {
		n.current = index
	}
	if index == n.current || failed[n.reading] {
		n.reading = index
	}
}

// noteFailed returns whether to close the idle connections. A new one may lead to a new address or another node.
func (n *nodeChoice) noteFailed(index, count int, failure *Error) bool {
	n.Lock()
	defer n.Unlock()
	n.grow(count)
	n.nodes[index].failedAt = time.Now()
	isUsed := func(each int) bool { return each == n.current || each == n.reading }
	next := n.sorted(index, nodeSet{index: true})[0]
	if failure.Code == "unavailable" {
		for each := range n.nodes {
			if each == index || isUsed(index) && !isUsed(each) { // The same fault may have hit the other nodes.
				n.nodes[each].isAlive = false
			}
		}
		n.replaceUnlessAlive(index, next)
		return true
	}
	n.noteAnswered(index)
	if index == n.current && failure.Is(ErrOutcomeUnknown) {
		n.current = next
	}
	return failure.Code != "overload" && n.reconnects.take(reconnectTime)
}

// names keeps the last addresses of each host in use while the name server is slow or down (RFC 8767).
type names struct {
	sync.Mutex
	latest     map[string]lookup
	prefetchAt time.Time
}

// lookup has the last result for a host, and its running look-up.
type lookup struct {
	done               chan struct{} // Nil if no look-up runs.
	staleAt, slowUntil time.Time
	found              []net.IPAddr // Of the last look-up that has succeeded.
	isRemoved          bool
	err                error
}

// refresh returns the running look-up of a host, or starts one.
func (n *names) refresh(host string) lookup {
	n.Lock()
	defer n.Unlock()
	if n.latest == nil {
		n.latest = map[string]lookup{}
	}
	state := n.latest[host]
	if state.done == nil {
		state.done, state.staleAt = make(chan struct{}), time.Now()
		if state.staleAt.After(state.slowUntil) {
			state.staleAt = state.staleAt.Add(staleTime)
		}
		n.latest[host] = state
		go n.lookUp(host, state)
	}
	return state
}

func (n *names) lookUp(host string, last lookup) {
	began, next := time.Now(), lookup{}
	if next.found, next.err = net.DefaultResolver.LookupIPAddr(context.Background(), host); next.err != nil {
		failure, ok := next.err.(*net.DNSError)
		next.found, next.isRemoved = last.found, last.isRemoved || ok && failure.IsNotFound
	}
	if time.Since(began) >= staleTime {
		next.slowUntil = time.Now().Add(recheckTime)
	}
	n.Lock()
	defer n.Unlock()
	n.latest[host] = next
	close(last.done)
}

func (n *names) addresses(ctx context.Context, host string, isSecure bool) ([]net.IPAddr, error) {
	state := n.refresh(host)
	// An outage can look like a removed name. But only TLS notices if another machine gets the address.
	isUsable := func() bool { return state.found != nil && (isSecure || !state.isRemoved) }
	var overdue <-chan time.Time
	if isUsable() {
		overdue = time.After(time.Until(state.staleAt))
	}
	select {
	case <-state.done:
	case <-overdue:
	case <-ctx.Done():
		return nil, fmt.Errorf("lookup %s: %w", host, ctx.Err())
	}
	n.Lock()
	defer n.Unlock()
	if state = n.latest[host]; !isUsable() {
		return nil, state.err
	}
	return state.found, nil
}

// resolve also reports its result to the trace of the request, as the dialer of package net does.
func (c *Client) resolve(ctx context.Context, host string) ([]net.IPAddr, error) {
	if ip := net.ParseIP(host); ip != nil {
		return []net.IPAddr{{IP: ip}}, nil
	}
	trace := httptrace.ContextClientTrace(ctx)
	if trace != nil && trace.DNSStart != nil {
		trace.DNSStart(httptrace.DNSStartInfo{Host: host})
	}
	found, err := c.names.addresses(ctx, host, !strings.Contains(strings.Join(c.Nodes, " "), "http://"))
	if trace != nil && trace.DNSDone != nil {
		trace.DNSDone(httptrace.DNSDoneInfo{Addrs: found, Err: err})
	}
	return found, err
}

// prefetch looks up all names from time to time, because a name server can fail together with the node in use.
func (n *names) prefetch(nodes []string) {
	n.Lock()
	defer n.Unlock()
	if n.latest == nil || time.Now().Before(n.prefetchAt) { // Another dialer would not use the results.
		return
	}
	n.prefetchAt = time.Now().Add(prefetchTime)
	for _, node := range nodes {
		if parts, err := url.Parse(node); err == nil {
			go n.refresh(parts.Hostname())
		}
	}
}

// dial opens a connection that drops unsent data when it closes. An abandoned write must not arrive later.
func (c *Client) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	host, port, _ := net.SplitHostPort(address)
	if host == "" { // As in net.Dial.
		host = "localhost"
	}
	found, err := c.resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	connection, err := dialAny(ctx, network, alternate(found), port)
	if tcp, ok := connection.(*net.TCPConn); ok {
		tcp.SetLinger(0)
	}
	return connection, err
}

// alternate lets IPv4 and IPv6 addresses take turns.
func alternate(found []net.IPAddr) (ordered []net.IPAddr) {
	families := map[bool][]net.IPAddr{}
	for _, each := range found {
		isPreferred := len(each.IP.To4()) == len(found[0].IP.To4())
		families[isPreferred] = append(families[isPreferred], each)
	}
	for turn := 0; len(ordered) < len(found); turn++ {
		if family := families[turn%2 == 0]; turn/2 < len(family) {
			ordered = append(ordered, family[turn/2])
		}
	}
	return ordered
}

// dialAny returns the first connection that opens. The next address is tried after a failure, or after patienceTime.
func dialAny(ctx context.Context, network string, addresses []net.IPAddr, port string) (net.Conn, error) {
	opened, failed := make(chan net.Conn), make(chan error, len(addresses))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	try := func(address net.IPAddr) {
		connection, err := new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(address.String(), port))
		if err != nil {
			failed <- err
			return
		}
		select {
		case opened <- connection:
		case <-ctx.Done():
			connection.Close()
			failed <- ctx.Err()
		}
	}
	err := errors.New("the name has no address")
	for turn, failures := 0, 0; failures < len(addresses); turn++ {
		if turn < len(addresses) {
			go try(addresses[turn])
		}
		select {
		case connection := <-opened:
			return connection, nil
		case failure := <-failed:
			if failures++; failures == 1 {
				err = failure
			}
		case <-time.After(patienceTime):
		}
	}
	return nil, err
}

// New returns a client for addresses such as http://127.0.0.1:6660.
func New(nodes ...string) *Client {
	c := &Client{Nodes: nodes, RetryTime: 15 * time.Second, Transport: &http.Transport{
		TLSHandshakeTimeout:   answerTime,
		ResponseHeaderTimeout: answerTime,
		MaxIdleConnsPerHost:   2 * requestsMax,
		IdleConnTimeout:       idleTime,
	}}
	c.Transport.DialContext = c.dial
	c.names.prefetchAt = time.Now().Add(prefetchDelay)
	for _, kind := range []callKind{otherCall, plainRead, renewal} {
		c.queues[kind].turns = make(chan struct{}, requestsMax)
	}
	return c
}

// FromAccessFile takes token, certificate and nodes from a file of `dynakv token`.
func FromAccessFile(path string) (*Client, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	found := regexp.MustCompile(`^Authorization: Bearer (\S+)\s+DynaKV-Nodes: (.*\S)`).FindStringSubmatch(string(text))
	authority := x509.NewCertPool()
	if found == nil || !authority.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s was not made by `dynakv token`", path)
	}
	c := New()
	for _, node := range strings.Split(found[2], ", ") {
		c.Nodes = append(c.Nodes, "https://"+node)
	}
	c.Token = found[1]
	c.Transport.TLSClientConfig = &tls.Config{RootCAs: authority, ServerName: "node.dynakv.internal"}
	return c, nil
}

// Get returns the entry of a key, or ErrNotFound.
func (c *Client) Get(ctx context.Context, key string, options Options) (Entry, error) {
	answer, err := c.keyRequest(ctx, "GET", key, nil, options)
	return answer.Entry, err
}

// Put stores a value as JSON and returns its version.
func (c *Client) Put(ctx context.Context, key string, value any, options Options) (string, error) {
	body, err := encodeJSON(map[string]any{"value": value})
	if err != nil {
		return "", err
	}
	answer, err := c.keyRequest(ctx, "PUT", key, body, options)
	return answer.Version, err
}

// Delete deletes a key and returns whether it existed.
func (c *Client) Delete(ctx context.Context, key string, options Options) (bool, error) {
	answer, err := c.keyRequest(ctx, "DELETE", key, nil, options)
	return answer.Existed, err
}

// Touch lets a key expire options.TTLSeconds from now, and returns whether it exists.
func (c *Client) Touch(ctx context.Context, key string, options Options) (bool, error) {
	_, err := c.keyRequest(ctx, "PATCH", key, nil, options)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// Add adds to a counter and returns its new value. A missing counter is 0. options.TTLSeconds applies only
// when the call creates the counter.
// It fails with ErrOutOfBounds if the result would be below options.Min or above options.Max.
func (c *Client) Add(ctx context.Context, key string, amount int64, options Options) (sum int64, err error) {
	options.amount = &amount
	answer, err := c.keyRequest(ctx, "POST", key, nil, options)
	if err == nil {
		err = json.Unmarshal(answer.Value, &sum)
	}
	return sum, err
}

// Merge applies a JSON merge patch (RFC 7396) and returns the result. Without options.TTLSeconds, the expiry stays.
// It fails with ErrNotFound if the key does not exist.
func (c *Client) Merge(ctx context.Context, key string, patch any, options Options) (Entry, error) {
	body, err := encodeJSON(patch)
	if err != nil {
		return Entry{}, err
	}
	answer, err := c.keyRequest(ctx, "PATCH", key, body, options)
	return answer.Entry, err
}

// Update stores and returns change(old value or zero). It starts again if another client wrote in between.
// Numbers in a value of type any are float64, so declare a type for integers above 2^53.
func Update[T any](ctx context.Context, c *Client, key string, change func(T) T, options Options) (T, error) {
	for deadline := time.Now().Add(c.RetryTime); ; sleepUpTo(ctx, 50*time.Millisecond) {
		var value T
		old, err := c.Get(ctx, key, Options{R: "quorum"})
		if err == nil {
			err = json.Unmarshal(old.Value, &value)
		}
		if err != nil && !errors.Is(err, ErrNotFound) {
			return value, err
		}
		value = change(value)
		options.R, options.IfVersion, options.IfAbsent = "", old.Version, old.Version == ""
		options.keepsTTL = !options.IfAbsent
		if _, err = c.Put(ctx, key, value, options); !errors.Is(err, ErrConflict) || time.Now().After(deadline) {
			return value, err
		}
	}
}

// List returns all keys that begin with prefix.
func (c *Client) List(ctx context.Context, prefix string) (entries map[string]Entry, err error) {
	err = c.atAnyNode(ctx, plainRead, func(node endpoint) error {
		var isAnswered atomic.Bool
		trace := &httptrace.ClientTrace{GotFirstResponseByte: func() { isAnswered.Store(true) }}
		entries, err = c.list(httptrace.WithClientTrace(ctx, trace), node, "", prefix, func(string) {})
		if err != nil && ctx.Err() != nil && isAnswered.Load() { // The node is not at fault.
			return &Error{Status: 408, Code: "timeout", Detail: "the context ended during the listing", cause: ctx.Err()}
		}
		return err
	})
	return entries, err
}

type row struct {
	Entry
	Key     string
	Status  int
	Size    *int
	Existed bool
	Expiry  *time.Time `json:"expires_at"`
	Error   struct{ Code string }
	tries   int
}

func encodeJSON(value any) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return text.Bytes(), err
}

// escape avoids "+", which a node does not read as a space.
func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

func sleepUpTo(ctx context.Context, most time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(most/2 + time.Duration(rand.Int63n(int64(most/2)))):
	}
}

func (c *Client) keyRequest(ctx context.Context, method, key string, body []byte, o Options) (answer row, err error) {
	if !utf8.ValidString(key) {
		return answer, errors.New("the key is not UTF-8")
	}
	// Proxies change keys such as "a/../b" in a path.
	query := url.Values{"k64": {base64.RawURLEncoding.EncodeToString([]byte(key))}}
	header := map[string]string{}
	if method == "GET" {
		query.Set("meta", "true")
	}
	if o.R != "" {
		query.Set("r", o.R)
	}
	if o.W != "" {
		query.Set("w", o.W)
	}
	if o.TTLSeconds != 0 {
		query.Set("ttl", fmt.Sprint(o.TTLSeconds))
	} else if o.keepsTTL {
		query.Set("ttl", "keep")
	}
	for name, number := range map[string]*int64{"add": o.amount, "min": o.Min, "max": o.Max} {
		if number != nil {
			query.Set(name, fmt.Sprint(*number))
		}
	}
	if o.IfVersion != "" {
		header["If-Match"] = `"` + o.IfVersion + `"`
	}
	if o.IfAbsent {
		header["If-None-Match"] = "*"
	}
	kind := otherCall
	if method == "PATCH" && body != nil {
		header["Content-Type"] = "application/merge-patch+json"
	} else if method == "PATCH" {
		kind = renewal
	} else if method == "GET" && (o.R == "" || o.R == "1") {
		kind = plainRead
	}
	err = c.atAnyNode(ctx, kind, func(node endpoint) error {
		var maybeSent atomic.Bool
		traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
			GotConn: func(httptrace.GotConnInfo) { maybeSent.Store(true) },
		})
		err := c.send(traced, method, node, "/key?"+query.Encode(), header, body, &answer)
		if _, isOfNode := err.(*Error); err != nil && !isOfNode && method != "GET" && maybeSent.Load() {
			return &Error{Status: 503, Code: "unavailable", Detail: err.Error(), Outcome: "unknown", cause: err}
		}
		return err
	})
	return answer, err
}

func (c *Client) hasTriedEnough(failed int) bool {
	count := len(c.endpoints())
	return failed >= count || failed >= nodesTriedMin && failed > count/2
}

// retrySpan is the time in which a call is repeated.
type retrySpan struct{ called, deadline time.Time }

func (s retrySpan) isOver() bool { return !time.Now().Before(s.deadline) }

// givesUp returns whether a call ends after attempts at these nodes have failed.
func (c *Client) givesUp(tried nodeSet, span retrySpan) bool {
	return span.isOver() && c.hasTriedEnough(c.choice.countFailed(tried, span.called))
}

// takeTurn waits for room in q. It returns false if the call gives up.
// Waiting behind served calls is no retry time, so it moves the deadline.
func (c *Client) takeTurn(ctx context.Context, q *queue, span *retrySpan) bool {
	select {
	case q.turns <- struct{}{}:
		return true
	default:
	}
	queued := time.Now()
	select {
	case q.turns <- struct{}{}:
	case <-ctx.Done():
		return false
	}
	q.Lock()
	defer q.Unlock()
	if q.served.After(queued) {
		span.deadline = span.deadline.Add(q.served.Sub(queued))
	}
	// A request that expires costs its connection. If each call got its turn just before its end, none would succeed.
	end, hasEnd := ctx.Deadline()
	isHopeless := hasEnd && time.Until(end) < attemptTimeMin && !q.expired.Before(queued)
	if isHopeless || c.givesUp(q.failed, *span) {
		q.release()
		return false
	}
	return true
}

func (c *Client) probe(index int) {
	node := c.endpoints()[index]
	node.transport.CloseIdleConnections() // They may lead to an old address.
	err := c.send(context.Background(), "GET", node, "/livez", nil, nil)
	_, isOfNode := err.(*Error)
	c.choice.noteProbed(index, err == nil || isOfNode)
}

// choose returns the node for an attempt, or false if the call gives up. No round begins after the deadline.
func (c *Client) choose(ctx context.Context, kind callKind, failed, tried nodeSet, span retrySpan) (int, bool) {
	for pause := pollTime; ctx.Err() == nil; sleepUpTo(ctx, pause) {
		index, waits := c.choice.choose(time.Now(), len(c.endpoints()), kind, failed, c.probe)
		if !waits && !(failed[index] && span.isOver()) {
			return index, true
		}
		if c.givesUp(tried, span) {
			break
		}
		if pause < patienceTime {
			pause += pause / 10
		}
	}
	return 0, false
}

// isNodeAtFault is false if the caller cancels early, or if most of the time passed before the failed attempt.
func isNodeAtFault(contextError error, before, took time.Duration) bool {
	return contextError == nil || took > slowTime || contextError == context.DeadlineExceeded && took > before
}

// atAnyNode repeats attempt until a node answers.
func (c *Client) atAnyNode(ctx context.Context, kind callKind, attempt func(node endpoint) error) error {
	if len(c.Nodes) == 0 {
		return errors.New("the client has no nodes")
	}
	for _, node := range c.Nodes {
		if !strings.HasPrefix(node, "http://") && !strings.HasPrefix(node, "https://") {
			return fmt.Errorf("%q is not an address such as http://127.0.0.1:6660", node)
		}
	}
	called := time.Now()
	span := retrySpan{called, called.Add(c.RetryTime)}
	var last *Error // An unknown outcome stays.
	q, attempts, failed, tried := &c.queues[kind], 0, nodeSet{}, nodeSet{}
	for pause := 20 * time.Millisecond; ctx.Err() == nil; sleepUpTo(ctx, pause) {
		if pause < time.Second {
			pause *= 2
		}
		if kind != renewal && c.hasTriedEnough(attempts) && !c.choice.takeRepeat() {
			if c.givesUp(tried, span) {
				return last
			}
			continue
		}
		isFull := q.turns != nil && len(q.turns) == cap(q.turns)
		index, isChosen := 0, false
		if q.turns == nil || c.takeTurn(ctx, q, &span) {
			if index, isChosen = c.choose(ctx, kind, failed, tried, span); !isChosen {
				q.release()
			}
		}
		if !isChosen {
			if last == nil {
				last = &Error{Status: 503, Code: "unavailable", Detail: "the request was not sent: earlier ones hang or fail"}
			}
			break
		}
		began := time.Now()
		if failed[index] {
			failed = nodeSet{} // The next round begins.
		}
		node := c.endpoints()[index]
		err := attempt(node)
		if isFull && err != nil && ctx.Err() == context.DeadlineExceeded {
			q.noteExpired()
		}
		q.release()
		var failure *Error
		if err == nil || errors.As(err, &failure) && failure.Status != 503 && failure.Code != "other_cluster" {
			q.note(index, true)
			c.choice.noteServed(index, failed)
			return err
		}
		if failure == nil {
			failure = &Error{Status: 503, Code: "unavailable", Detail: err.Error(), cause: err}
		}
		if isNodeAtFault(ctx.Err(), began.Sub(called), time.Since(began)) {
			failed[index] = true
			q.note(index, false)
			if c.choice.noteFailed(index, len(c.endpoints()), failure) {
				node.transport.CloseIdleConnections()
			}
		}
		if last == nil || !last.Is(ErrOutcomeUnknown) && (ctx.Err() == nil || failure.Is(ErrOutcomeUnknown)) {
			last = failure
		}
		tried[index] = true
		attempts++
		if last.Is(ErrOutcomeUnknown) && kind != renewal || c.givesUp(tried, span) {
			return last
		}
	}
	if last == nil {
		return ctx.Err()
	}
	last.cause = ctx.Err()
	return last
}

// uploadTime allows for a slow line, because a socket does not tell how far an upload is.
func uploadTime(body []byte) time.Duration { return time.Duration(len(body)/16) * time.Millisecond }

func (c *Client) open(ctx context.Context, method string, node endpoint, path string, header map[string]string,
	body []byte) (*answerBody, error) {
	if c.Transport.Proxy == nil {
		c.names.prefetch(c.Nodes)
	}
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		DNSDone: func(lookup httptrace.DNSDoneInfo) { c.addEndpoints(node.url, lookup.Addrs) },
	})
	request, err := http.NewRequestWithContext(ctx, method, node.url+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	for name, value := range header {
		request.Header.Set(name, value)
	}
	if c.Token != "" {
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(c.Token))
	}
	if c.Cluster != "" {
		request.Header.Set("DynaKV-Cluster", strings.TrimSpace(c.Cluster))
	}
	transport := node.transport
	if extra := uploadTime(body); extra > answerTime && transport.ResponseHeaderTimeout != 0 {
		transport = transport.Clone()
		transport.ResponseHeaderTimeout += extra
		transport.DisableKeepAlives = true
	}
	answer, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode == 200 {
		return &answerBody{answer.Body, answer.Header.Get("DynaKV-Node")}, nil
	}
	defer answer.Body.Close()
	refusal := &Error{Status: answer.StatusCode}
	if json.NewDecoder(io.LimitReader(answer.Body, eventBytesMax)).Decode(refusal) != nil || refusal.RequestID == "" {
		return nil, fmt.Errorf("status %d did not come from a node", answer.StatusCode)
	}
	return nil, refusal
}

// progressReader restarts a timer whenever bytes arrive.
type progressReader struct {
	io.Reader
	silence *time.Timer
}

func (r progressReader) Read(part []byte) (int, error) {
	defer r.silence.Reset(silenceTime)
	return r.Reader.Read(part)
}

// send decodes one JSON value of the answer into each of the results.
func (c *Client) send(ctx context.Context, method string, node endpoint, path string, header map[string]string,
	body []byte, results ...any) (err error) {
	inner, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(silenceTime+uploadTime(body), cancel)
	defer func() {
		silence.Stop()
		if errors.Is(err, context.Canceled) && ctx.Err() == nil {
			err = os.ErrDeadlineExceeded
		}
	}()
	answer, err := c.open(inner, method, node, path, header, body)
	if err != nil {
		return err
	}
	defer answer.Close()
	decoder := json.NewDecoder(io.LimitReader(progressReader{answer, silence}, answerBytesMax))
	for i := 0; i < len(results) && err == nil; i++ {
		err = decoder.Decode(results[i])
	}
	if err == nil {
		io.CopyN(io.Discard, answer, eventBytesMax) // Only then is the connection used again.
	}
	return err
}

func (c *Client) getFrom(ctx context.Context, node endpoint, member, path string, results ...any) error {
	get := func(path string) error { return c.send(ctx, "GET", node, path, nil, nil, results...) }
	return atMember(node, member, path, get)
}

// atMember asks a load balancer until the member with this id answers. In the end, any member will do.
func atMember(node endpoint, member, path string, get func(path string) error) error {
	const triesMax = 32
	for tries := 0; member != "" && tries < triesMax; tries++ {
		err := get(path + "&node=" + escape(member))
		if refusal, ok := err.(*Error); !ok || refusal.Code != "other_node" {
			return err
		}
		node.transport.CloseIdleConnections()
	}
	return get(path)
}

func (c *Client) list(ctx context.Context, node endpoint, member, prefix string,
	onExpiring func(string)) (map[string]Entry, error) {
	entries := map[string]Entry{}
	first := "/v1/keys?values=true&limit=1000&prefix=" + escape(prefix)
	for next := first; ; {
		var page struct {
			Keys []row
			Next string
		}
		if err := c.getFrom(ctx, node, member, next, &page); err != nil {
			return nil, err
		}
		for _, each := range page.Keys {
			if each.Key == "" {
				continue
			}
			entries[each.Key] = each.Entry
			if each.Expiry != nil && time.Until(*each.Expiry) < soonTime {
				onExpiring(each.Key)
			}
		}
		if page.Next == "" {
			return entries, nil
		}
		next = first + "&after=" + escape(page.Next)
	}
}

// read asks for a key with at least a version, if there is one.
type read struct {
	Op      string `json:"op"`
	Key     string `json:"key"`
	AtLeast string `json:"at_least,omitempty"`
}

// readMany adds an entry to found for each read that succeeds. The entry of a missing key is empty.
func (c *Client) readMany(ctx context.Context, node endpoint, member, r string, reads []read,
	found map[string]Entry) error {
	var gone []read
	for len(reads) > 0 {
		var body bytes.Buffer
		var rows []any
		for ; len(reads) > 0 && len(rows) < batchKeysMax; reads = reads[1:] {
			json.NewEncoder(&body).Encode(reads[0])
			rows = append(rows, &row{})
		}
		header := map[string]string{"Content-Type": "application/x-ndjson"}
		post := func(path string) error { return c.send(ctx, "POST", node, path, header, body.Bytes(), rows...) }
		if err := atMember(node, member, "/v1/batch?r="+r, post); err != nil {
			return err
		}
		for _, each := range rows {
			if line := each.(*row); line.Status == 200 || line.Status == 404 {
				found[line.Key] = line.Entry
			} else if line.Error.Code == "version_not_reached" && r != "quorum" {
				gone = append(gone, read{"get", line.Key, ""})
			}
		}
	}
	if len(gone) == 0 {
		return nil
	}
	// A version may be gone, for example after a restore. Then the majority decides.
	return c.readMany(ctx, node, "", "quorum", gone, found)
}

// problemOf returns the id of the node that answers, and why that node may lack recent writes.
func (c *Client) problemOf(ctx context.Context, node endpoint, watchedID string) (string, error) {
	var cluster struct {
		NodeID  string `json:"node_id"`
		Members []struct {
			ID       string
			State    string
			Self     bool
			Problems []struct{ Code string }
		}
	}
	err := c.send(ctx, "GET", node, "/readyz?reads&current", nil, nil)
	if err == nil {
		err = c.send(ctx, "GET", node, "/v1/cluster", nil, nil, &cluster)
	}
	for _, member := range cluster.Members {
		// The watch may be at another machine of the node's name.
		isCutOff := member.ID == watchedID && (member.State == "down" || member.State == "left")
		for _, problem := range member.Problems {
			isCutOff = isCutOff || member.Self && problem.Code == "no_majority"
			if member.ID == watchedID && !member.Self && problem.Code == "behind" {
				err = &Error{Status: 503, Code: "catching_up", Detail: "the watched node lacks recent writes"}
			}
		}
		if isCutOff {
			node.transport.CloseIdleConnections() // A new one may lead to another node.
			return cluster.NodeID, &Error{Status: 503, Code: "no_majority", Detail: node.url + " reaches too few members"}
		}
	}
	return cluster.NodeID, err
}

type answerBody struct {
	io.ReadCloser
	nodeID string // Only a watch has one.
}

// Cache is a copy of all keys with a prefix, which a goroutine keeps current.
// An event only says which key to read again, so a late event cannot bring back an old value.
type Cache struct {
	client   *Client
	onChange func(string, Entry)
	watched  string         // The id of the node that sends the events.
	healthy  atomic.Value   // The id of the member for the next watch.
	newest   string         // The greatest version that the cache has seen.
	floor    string         // The same before the last load. A new key below it may be one that was deleted.
	rereads  map[string]row // Keys to read again in a second.
	mutex    sync.RWMutex
	entries  map[string]Entry
	err      error
}

// Watch returns a loaded cache, which stays current until ctx ends.
// It calls onChange, which may be nil, for each key and then for each change.
func (c *Client) Watch(ctx context.Context, prefix string, onChange func(string, Entry)) (*Cache, error) {
	cache := &Cache{client: c, onChange: onChange, entries: map[string]Entry{}}
	var node endpoint
	var stream *answerBody
	load := func(next endpoint) (err error) {
		node = next
		stream, err = cache.load(ctx, node, prefix)
		return err
	}
	if err := c.atAnyNode(ctx, cacheLoad, load); err != nil {
		return nil, err
	}
	go func() {
		for err := error(nil); ctx.Err() == nil; err = c.atAnyNode(ctx, cacheLoad, load) {
			if err == nil {
				err = cache.follow(ctx, node, prefix, stream)
			}
			cache.setErr(err)
			sleepUpTo(ctx, time.Second)
		}
		cache.setErr(ctx.Err())
	}()
	return cache, nil
}

// Get returns a value from memory, or nil. The caller must not change it.
func (c *Cache) Get(key string) json.RawMessage {
	c.mutex.RLock()
	defer c.mutex.RUnlock()
	return c.entries[key].Value
}

// Snapshot returns all keys and values.
func (c *Cache) Snapshot() map[string]json.RawMessage {
	c.mutex.RLock()
	defer c.mutex.RUnlock()
	values := map[string]json.RawMessage{}
	for key, entry := range c.entries {
		values[key] = entry.Value
	}
	return values
}

// Err returns why the values may be old, or nil. The cache recovers by itself.
func (c *Cache) Err() error {
	c.mutex.RLock()
	defer c.mutex.RUnlock()
	return c.err
}

func (c *Cache) setErr(err error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.err = err
}

// load begins the watch before it lists the keys, so no change is missed.
func (c *Cache) load(ctx context.Context, node endpoint, prefix string) (*answerBody, error) {
	var stream *answerBody
	member, _ := c.healthy.Swap("").(string)
	watch := "/v1/watch?after=list&heartbeat=2&prefix=" + escape(prefix)
	err := atMember(node, member, watch, func(path string) (err error) {
		stream, err = c.client.open(ctx, "GET", node, path, nil, nil)
		return err
	})
	if err != nil {
		return nil, err
	}
	c.watched = stream.nodeID
	if err := c.list(ctx, node, prefix); err != nil {
		stream.Close()
		return nil, err
	}
	return stream, nil
}

// list replaces all keys.
func (c *Cache) list(ctx context.Context, node endpoint, prefix string) error {
	// A node that is behind answers listings through other nodes, but its events are late.
	if err := c.client.getFrom(ctx, node, c.watched, "/readyz?reads&current"); err != nil {
		return err
	}
	// A listed key may have had its `expire` before the watch. Read it again.
	c.rereads = map[string]row{}
	listed, err := c.client.list(ctx, node, c.watched, prefix, func(key string) { c.rereads[key] = row{Key: key} })
	if err != nil {
		return err
	}
	c.floor = c.newest
	keys := map[string]row{}
	for key := range c.Snapshot() {
		keys[key] = row{}
	}
	for key := range listed {
		keys[key] = row{}
	}
	c.apply(ctx, node, keys, listed, true)
	return nil
}

// monitor checks the watched node. After an error, it returns as soon as any node is healthy.
func (c *Cache) monitor(ctx context.Context, node endpoint, watchedID string) {
	for sleepUpTo(ctx, checkTime); ctx.Err() == nil; sleepUpTo(ctx, checkTime) {
		if _, err := c.client.problemOf(ctx, node, watchedID); err != nil && ctx.Err() == nil {
			c.setErr(err)
		}
		if c.Err() != nil && c.useHealthy(ctx, node) {
			return
		}
	}
}

// useHealthy returns whether it has found a node for the next watch. A silent node does not hold up the next check.
func (c *Cache) useHealthy(ctx context.Context, last endpoint) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type check struct {
		index int
		id    string
		err   error
	}
	count := len(c.client.endpoints())
	checks := make(chan check, count)
	for started, ended := 0, 0; ended < count && c.Err() != nil; {
		if started < count {
			started++
			go func(index int) {
				id, err := c.client.problemOf(ctx, c.client.endpoints()[index], "")
				checks <- check{index, id, err}
			}((last.index + started) % count)
		}
		select {
		case <-time.After(patienceTime):
		case result := <-checks:
			if ended++; result.err == nil {
				c.healthy.Store(result.id)
				c.client.choice.use(result.index)
				return true
			}
		}
	}
	return false
}

func (c *Cache) follow(ctx context.Context, node endpoint, prefix string, stream *answerBody) error {
	defer stream.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		c.monitor(ctx, node, stream.nodeID)
		cancel()
		stream.Close()
	}()
	events := make(chan row, eventsWaitingMax)
	go readEvents(ctx, stream, events)
	interrupted := fmt.Errorf("%s: the watch was interrupted", node)
	recheck := time.NewTicker(time.Second)
	defer recheck.Stop()
	for {
		keys := map[string]row{}
		select {
		case <-recheck.C:
			keys, c.rereads = c.rereads, keys
		case event, isOpen := <-events:
			if !isOpen {
				return interrupted
			}
			keys[event.Key] = event
		}
		// One request for each event would be too slow, so take all that have arrived.
		for waiting := len(events); waiting > 0; waiting-- {
			event := <-events
			keys[event.Key] = event
		}
		if err := c.refresh(ctx, node, prefix, keys); ctx.Err() != nil {
			return interrupted
		} else if err != nil {
			return err
		}
		// Nodes can disagree whether a value has expired, and no further event comes. So read it again.
		for key, event := range keys {
			delete(c.rereads, key)
			event.tries++
			entry, isHeld := c.entries[key]
			if event.Size == nil && isHeld && entry.Version == event.Version ||
				event.Size != nil && !isHeld && event.tries <= rereadsMax {
				c.rereads[key] = event
			}
		}
	}
}

// readEvents sends the changes of a watch to events, and closes events when the watch ends.
// An event without a key means that changes are missing.
func readEvents(ctx context.Context, stream io.ReadCloser, events chan<- row) {
	defer close(events)
	silence := time.AfterFunc(watchSilenceTime, func() { stream.Close() })
	defer silence.Stop()
	for reader := bufio.NewReaderSize(stream, eventBytesMax); ctx.Err() == nil; silence.Reset(watchSilenceTime) {
		line, err := reader.ReadSlice('\n')
		if err != nil {
			return
		}
		var event row
		if string(line) == "event: reset\n" ||
			bytes.HasPrefix(line, []byte("data:")) && json.Unmarshal(line[5:], &event) == nil && event.Key != "" {
			select {
			case events <- event:
			case <-ctx.Done():
			}
		}
	}
}

func (c *Cache) refresh(ctx context.Context, node endpoint, prefix string, events map[string]row) error {
	if _, isReset := events[""]; isReset {
		delete(events, "")
		if err := c.list(ctx, node, prefix); err != nil {
			return err
		}
	}
	var reads []read
	for key := range events {
		reads = append(reads, read{"get", key, ""})
	}
	found := map[string]Entry{}
	if err := c.client.readMany(ctx, node, "", "1", reads, found); err != nil {
		return err
	}
	c.apply(ctx, node, events, found, false)
	return nil
}

func greater(a, b string) string {
	if a < b {
		return b
	}
	return a
}

func (c *Cache) apply(ctx context.Context, node endpoint, events map[string]row, found map[string]Entry, isListing bool) {
	var doubts []read
	for key, event := range events {
		version, needed := found[key].Version, c.entries[key].Version
		if version == "" && event.Size == nil { // Only a put has a size.
			version = event.Version
		}
		c.newest = greater(c.newest, greater(version, event.Version))
		if needed == "" {
			needed = c.floor
		}
		// The node that answered may lack a change that the cache knows, or the read may have failed.
		_, isRead := found[key]
		if needed = greater(needed, event.Version); version < needed || event.Key != "" && !isRead {
			doubts = append(doubts, read{"get", key, needed})
		} else {
			c.store(key, found[key])
		}
	}
	if c.Err() != nil && !isListing {
		return
	}
	found = map[string]Entry{}
	member := ""
	if isListing { // Another member may lack a delete that is older than the watch.
		member = c.watched
	}
	err := c.client.readMany(ctx, node, member, "1", doubts, found)
	for key, entry := range found {
		c.store(key, entry)
	}
	if err != nil {
		c.setErr(err)
	} else if len(found) < len(doubts) {
		c.setErr(fmt.Errorf("%s did not return all values", node))
	} else if isListing {
		_, err = c.client.problemOf(ctx, node, c.watched)
		c.setErr(err)
	}
}

func (c *Cache) store(key string, entry Entry) {
	old := c.entries[key]
	c.mutex.Lock()
	if entry.Version == "" {
		delete(c.entries, key)
	} else {
		c.entries[key] = entry
	}
	c.mutex.Unlock()
	if entry.Version != old.Version && c.onChange != nil {
		c.onChange(key, entry)
	}
}
