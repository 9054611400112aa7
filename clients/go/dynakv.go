// SPDX-License-Identifier: MIT

// Package dynakv is a client for DynaKV, with fail-over, locks and a watched cache.
package dynakv

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"
)

// Kinds of errors, for errors.Is.
var (
	ErrNotFound       = errors.New("the key does not exist")
	ErrConflict       = errors.New("a condition did not hold, or a lock stayed taken; nothing was changed")
	ErrOutOfBounds    = errors.New("the result of Add would be outside its bounds; nothing was changed")
	ErrOutcomeUnknown = errors.New("the write may have taken effect, or may still do so")
	ErrLockLost       = errors.New("the lock was not held until the end of its work")
)

// Error says why a request failed. Code is that of the REST API, or "unavailable" if no node answered.
type Error struct {
	Code, Detail, Outcome string
	Status                int
	Line                  int    // The number of the operation that has failed in a transaction, from 1. Otherwise 0.
	Key                   string // The key of that operation.
	cause                 error
	isStale               bool
}

func (e *Error) Error() string { return e.Code + ": " + e.Detail }

// Unwrap returns the error of the caller's context, if that has ended the call.
func (e *Error) Unwrap() error { return e.cause }

func (e *Error) Is(kind error) bool {
	if e.Outcome == "unknown" {
		return kind == ErrOutcomeUnknown
	}
	return kind == ErrNotFound && e.Code == "not_found" || kind == ErrConflict && e.Status == 412 ||
		kind == ErrOutOfBounds && e.Code == "out_of_bounds"
}

// codeOf returns the Code of an Error, or "".
func codeOf(err error) string {
	var refusal *Error
	if errors.As(err, &refusal) {
		return refusal.Code
	}
	return ""
}

// Entry is a stored value. Value is JSON text if ContentType is empty, and raw bytes otherwise.
type Entry struct {
	Value                json.RawMessage
	ContentType, Version string
	Stale                bool // Too few members have answered, so a recent write may be missing.
}

// Raw is a value for Put that is not JSON.
type Raw struct {
	Data        []byte
	ContentType string // Empty means application/octet-stream.
}

// Options has the parameters of the REST API. The zero value sets none.
type Options struct {
	R, W        string // A number, "quorum" or "all".
	TTLSeconds  int
	IfVersion   string
	IfAbsent    bool
	Min, Max    *int64   // The bounds of the result of Add, see Bound.
	AcceptStale bool     // Lets Get, List and Watch go on although keys may be missing.
	Receipt     *Receipt // If it is set, a write stores there how many copies it got.
	keepsTTL    bool
}

// Bound returns a value for Options.Min or Options.Max.
func Bound(number int64) *int64 { return &number }

// Client uses one node until it fails, then the next one. Set its fields before the first request.
// After that, goroutines can share it.
type Client struct {
	Nodes     []string
	Token     string
	Cluster   string        // If it is set, the client refuses nodes of other clusters.
	Timeout   time.Duration // Limits each call, unless its context ends sooner.
	Transport *http.Transport
	turns     chan struct{}
	mutex     sync.Mutex
	route     []node    // The order of the attempts.
	place     int       // Where in the route the next call begins.
	informant node      // The node that has named the members.
	asked     time.Time // When the client last asked for them.
	searched  time.Time // When it last looked for a node with a majority.
	lockTurns lockTurns

	accessFile string // The absolute path, if the client was made from an access file.
	firstToken string // The token that the file had then.
	newToken   string // The token that the file had after the last 401.
}

// New returns a client for addresses such as http://127.0.0.1:6660.
func New(nodes ...string) *Client {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		connection, err := (&net.Dialer{Timeout: idleTime}).DialContext(ctx, network, address)
		if tcp, ok := connection.(*net.TCPConn); ok {
			tcp.SetLinger(0) // Closing drops unsent data, so an abandoned write does not arrive later.
		}
		return connection, err
	}
	return &Client{Nodes: nodes, Timeout: 15 * time.Second, turns: make(chan struct{}, requestsMax),
		Transport: &http.Transport{DialContext: dial, TLSHandshakeTimeout: idleTime,
			MaxIdleConnsPerHost: requestsMax, IdleConnTimeout: idleTime}}
}

// Get returns the entry of a key, or ErrNotFound. The error has the code "stale" if no majority confirms that the key
// is missing, unless options accept that.
func (c *Client) Get(ctx context.Context, key string, options Options) (Entry, error) {
	found, err := c.request(ctx, keyRequest("GET", key, options, "meta", "true"))
	return found.entry(), err
}

// Put stores a value that json.Marshal takes, or Raw bytes. It returns the version.
func (c *Client) Put(ctx context.Context, key string, value any, options Options) (version string, err error) {
	put := keyRequest("PUT", key, options)
	if raw, ok := value.(Raw); ok {
		put = keyRequest("PUT", key, options, "raw", "true")
		put.body, put.headers["Content-Type"] = raw.Data, raw.ContentType
	} else if put.body, err = toJSON(value); err != nil {
		return "", err
	} else {
		put.body = []byte(`{"value":` + string(put.body) + "}")
	}
	stored, err := c.request(ctx, put)
	return stored.Version, err
}

// Delete deletes a key and returns whether it existed.
func (c *Client) Delete(ctx context.Context, key string, options Options) (bool, error) {
	deleted, err := c.request(ctx, keyRequest("DELETE", key, options))
	return deleted.Existed, err
}

// Touch lets a key expire TTLSeconds from now. It returns whether the key exists.
func (c *Client) Touch(ctx context.Context, key string, options Options) (bool, error) {
	touch := keyRequest("PATCH", key, options)
	touch.isRepeatable = true
	_, err := c.request(ctx, touch)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// Add adds to a counter and returns its new value. A missing counter is 0. TTLSeconds applies only when the call
// creates the counter. The error is ErrOutOfBounds if the result would be below Min or above Max.
func (c *Client) Add(ctx context.Context, key string, amount int64, options Options) (sum int64, err error) {
	added, err := c.request(ctx, keyRequest("POST", key, options, "add", fmt.Sprint(amount)))
	if err == nil {
		err = json.Unmarshal(added.Value, &sum)
	}
	return sum, err
}

// Merge applies a JSON merge patch (RFC 7396) and returns the result, or ErrNotFound. Without TTLSeconds, the expiry
// stays. The value and the patch must be JSON objects. Otherwise the error has the code not_an_object.
func (c *Client) Merge(ctx context.Context, key string, patch any, options Options) (entry Entry, err error) {
	merge := keyRequest("PATCH", key, options)
	merge.headers["Content-Type"] = "application/merge-patch+json"
	if merge.body, err = toJSON(patch); err != nil {
		return entry, err
	}
	merged, err := c.request(ctx, merge)
	return merged.entry(), err
}

// Update stores and returns the result of change, which gets the zero value if the key does not exist. It starts again
// if another client wrote in between. It refuses a value with members that T lacks, because they would be lost.
// In an `any`, numbers are json.Number. Of the options, only TTLSeconds counts.
func Update[T any](ctx context.Context, c *Client, key string, change func(T) T, options Options) (T, error) {
	var none T
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	whole := timeLeft(ctx)
	release, err := takeUpdateTurn(ctx, key)
	if err != nil {
		return none, err
	}
	defer release()
	for {
		var value T
		old, err := c.Get(ctx, key, Options{R: "quorum"})
		if err == nil {
			err = old.decodeExactly(&value)
		}
		if err != nil && !errors.Is(err, ErrNotFound) {
			return none, err
		}
		value = change(value)
		_, err = c.Put(ctx, key, value, Options{TTLSeconds: options.TTLSeconds, IfVersion: old.Version,
			IfAbsent: old.Version == "", keepsTTL: old.Version != ""})
		if err == nil {
			return value, nil
		}
		// A write that runs out of time has an unknown outcome.
		if !errors.Is(err, ErrConflict) || timeLeft(ctx) < whole/3 {
			return none, err
		}
		sleepUpTo(ctx, 50*time.Millisecond)
	}
}

// List returns all keys that begin with prefix, from one snapshot. Each page has its own Timeout. The error has the
// code "stale" if keys may be missing, unless options accept that.
func (c *Client) List(ctx context.Context, prefix string, options Options) (map[string]Entry, error) {
	listed, err := listAll(prefix, "", options.AcceptStale, func(r request) (answer, error) { return c.request(ctx, r) })
	return listed.entries, err
}

var snapshotHeaders = map[string]string{"DynaKV-Snapshot": "true"}

type listing struct {
	entries     map[string]Entry // A deleted key has the zero Entry.
	snapshot    string           // Its id, if the node gave one.
	changesOnly bool
}

// listAll may get only the changes, if since is the id of an earlier snapshot.
func listAll(prefix, since string, acceptsStale bool, readPage func(request) (answer, error)) (listing, error) {
	for attempt := 1; ; attempt++ {
		listed, err := listOnce(prefix, since, acceptsStale, readPage)
		if codeOf(err) != "snapshot_ended" || attempt == listAttempts {
			return listed, err
		}
	}
}

func listOnce(prefix, since string, acceptsStale bool, readPage func(request) (answer, error)) (listing, error) {
	entries := map[string]Entry{}
	r := request{method: "GET", key: prefix, headers: snapshotHeaders, acceptsStale: acceptsStale}
	for after := ""; ; since = "" {
		r.target = target("/v1/keys", "prefix", prefix, "values", "true", "limit", fmt.Sprint(pageKeysMax),
			"after", after, "changed_since", since)
		page, err := readPage(r)
		if err != nil {
			return listing{}, err
		}
		for _, row := range page.Keys {
			row.isStale = page.isStale
			entries[row.key()] = row.entry()
		}
		for _, row := range page.Deleted {
			entries[row.key()] = Entry{}
		}
		if after = page.Next; after == "" {
			return listing{entries, page.snapshot, page.ChangesOnly}, nil
		}
	}
}

// updateTurns has a channel for each key that this process updates. It is closed when the update ends.
var updateTurns sync.Map

func takeUpdateTurn(ctx context.Context, key string) (release func(), err error) {
	for mine := make(chan struct{}); ; {
		other, isTaken := updateTurns.LoadOrStore(key, mine)
		if !isTaken {
			return func() { updateTurns.Delete(key); close(mine) }, nil
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return nil, unsent(ctx)
		}
	}
}

// answer has the members of all answers and events that this client reads.
type answer struct {
	isStale                      bool
	snapshot                     string
	receipt                      Receipt
	lines                        []answer // Of a batch.
	Status                       int
	Key, Version, Encoding, Next string
	KeyBytes                     []byte `json:"key_b64"`
	ContentType                  string `json:"content_type"`
	Value                        json.RawMessage
	Existed, Restored            bool
	Transaction                  bool
	ChangesOnly                  bool `json:"changes_only"`
	Keys, Deleted                []answer
	ClusterID                    string `json:"cluster_id"`
	Members                      []struct {
		Address, State string
		Self           bool
	}
}

func (a answer) key() string { return a.Key + string(a.KeyBytes) }

func (a answer) entry() Entry {
	var data []byte
	if a.Encoding == "base64" && json.Unmarshal(a.Value, &data) == nil {
		return Entry{data, a.ContentType, a.Version, a.isStale}
	}
	return Entry{a.Value, "", a.Version, a.isStale}
}

func (e Entry) decodeExactly(into any) error {
	if e.ContentType != "" {
		return errors.New("the value is not JSON, but " + e.ContentType)
	}
	decoder := json.NewDecoder(bytes.NewReader(e.Value))
	decoder.UseNumber()
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

// toJSON refuses text that is not UTF-8, which json.Marshal replaces.
func toJSON(value any) ([]byte, error) {
	if text, ok := value.(json.RawMessage); ok && json.Valid(text) {
		return text, nil
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return nil, err
	}
	if strings.Contains(strings.ReplaceAll(text.String(), `\\`, ""), `\ufffd`) {
		return nil, errors.New("the value has a string that is not UTF-8")
	}
	return bytes.TrimSpace(text.Bytes()), nil
}

// target takes pairs of a name and a value, and leaves out those with an empty value.
func target(path string, pairs ...string) string {
	query := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			query.Set(pairs[i], pairs[i+1])
		}
	}
	return path + "?" + strings.ReplaceAll(query.Encode(), "+", "%20")
}

func keyRequest(method, key string, options Options, pairs ...string) request {
	// Proxies change keys such as "a/../b" in a path.
	pairs = append(pairs, "k64", base64.RawURLEncoding.EncodeToString([]byte(key)), "r", options.R, "w", options.W)
	if options.TTLSeconds != 0 {
		pairs = append(pairs, "ttl", fmt.Sprint(options.TTLSeconds))
	} else if options.keepsTTL {
		pairs = append(pairs, "ttl", "keep")
	}
	for name, bound := range map[string]*int64{"min": options.Min, "max": options.Max} {
		if bound != nil {
			pairs = append(pairs, name, fmt.Sprint(*bound))
		}
	}
	headers := map[string]string{}
	if options.IfVersion != "" {
		headers["If-Match"] = `"` + options.IfVersion + `"`
	}
	if options.IfAbsent {
		headers["If-None-Match"] = "*"
	}
	return request{method: method, key: key, target: target("/key", pairs...), headers: headers,
		acceptsStale: options.AcceptStale, receipt: options.Receipt}
}
