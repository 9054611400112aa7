// SPDX-License-Identifier: MIT

package dynakv

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"math/rand"
	"strings"
	"sync"
	"time"
)

const (
	heartbeatTime = 2 * time.Second         // Of a watch.
	checkTime     = 1500 * time.Millisecond // A cache checks its node at the first event or heartbeat after this time.
)

// Cache is a copy of all keys with a prefix, which a goroutine keeps current. It returns copies of its values.
type Cache struct {
	client   *Client
	prefix   string
	onChange func(string, Entry)
	isLoaded bool
	cluster  string // The id of the cluster that the entries were listed from.
	awaited  string // An old key that a new cluster lacks. While there is one, the entries do not change.
	options  Options
	watched  node
	stream   *guardedBody
	mutex    sync.RWMutex // For the fields below. Only the goroutine of the cache writes them.
	entries  map[string]Entry
	err      error
}

// Watch returns a loaded cache that stays current until ctx ends. onChange may be nil. It is called for each key, then
// for each change. A deleted key has the zero Entry. Like List, it fails with the code "stale" if keys may be missing,
// unless options accept that.
func (c *Client) Watch(ctx context.Context, prefix string, onChange func(string, Entry),
	options ...Options) (*Cache, error) {
	cache := &Cache{client: c, prefix: prefix, onChange: onChange, entries: map[string]Entry{}}
	for _, each := range options {
		cache.options = each
	}
	first := firstKeyRequest(prefix)
	first.acceptsStale = cache.options.AcceptStale
	if _, err := c.request(ctx, first); err != nil {
		return nil, err
	}
	if err := cache.open(ctx); err != nil {
		return nil, err
	}
	go func() {
		for err := cache.follow(ctx); ctx.Err() == nil; {
			cache.setErr(err)
			sleepUpTo(ctx, 700*time.Millisecond)
			if err = cache.open(ctx); err == nil {
				err = cache.follow(ctx)
			}
		}
		cache.setErr(ctx.Err())
	}()
	return cache, nil
}

// Get returns the entry of a key from memory. Its Value is nil if the key does not exist.
func (c *Cache) Get(key string) Entry {
	c.mutex.RLock()
	defer c.mutex.RUnlock()
	return c.entries[key].clone()
}

// Snapshot returns all keys and their entries.
func (c *Cache) Snapshot() map[string]Entry {
	c.mutex.RLock()
	defer c.mutex.RUnlock()
	entries := make(map[string]Entry, len(c.entries))
	for key, entry := range c.entries {
		entries[key] = entry.clone()
	}
	return entries
}

// Err returns nil, or why the values may be old. The cache recovers by itself.
func (c *Cache) Err() error {
	c.mutex.RLock()
	defer c.mutex.RUnlock()
	return c.err
}

func (e Entry) clone() Entry {
	e.Value = append(e.Value[:0:0], e.Value...)
	return e
}

func (c *Cache) setErr(err error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.err = err
}

// open begins the watch before the listing, so no change is missed.
func (c *Cache) open(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, c.client.Timeout)
	defer cancel()
	watch := target("/v1/watch", "prefix", c.prefix, "values", "true", "after", "list", "heartbeat", "2")
	return c.client.call(limited, c.client.Timeout/3, false, func(at node) error {
		response, err := c.client.open(ctx, c.client.Timeout/3, at, request{method: "GET", target: watch})
		if err != nil {
			return err
		}
		c.watched, c.stream = at, response.Body.(*guardedBody)
		c.stream.silence = 3 * heartbeatTime
		if problem := c.problemOf(ctx, at); problem != nil && c.isLoaded {
			c.setErr(problem)
		} else if err = c.load(ctx, problem); err != nil {
			c.stream.Close()
		}
		return err
	})
}

// follow applies server-sent events until the watch fails.
func (c *Cache) follow(ctx context.Context) error {
	defer c.stream.Close()
	lines := bufio.NewScanner(c.stream)
	lines.Buffer(nil, answerBytesMax)
	name, data, checked := "", "", time.Now()
	for lines.Scan() && len(data) < answerBytesMax {
		switch field, text, _ := strings.Cut(lines.Text(), ": "); field {
		case "event":
			name = text
		case "data":
			data += text + "\n"
		case "":
			err := c.apply(ctx, name, data)
			if name, data = "", ""; err == nil && time.Since(checked) >= checkTime {
				err = c.check(ctx)
				checked = time.Now()
			}
			if err != nil {
				return err
			}
		}
	}
	return unavailable(c.watched, errors.New("the watch has ended"), false)
}

// check returns an error if the watched node may lack writes, and another node does not.
func (c *Cache) check(ctx context.Context) error {
	problem := c.problemOf(ctx, c.watched)
	if problem != nil {
		route, _ := c.client.currentRoute()
		c.setErr(problem)
		if other := route[rand.Intn(len(route))]; c.problemOf(ctx, other) == nil {
			c.client.use(other)
			return problem
		}
	} else if c.err != nil {
		return c.load(ctx, nil)
	} else if c.client.areMembersDue() {
		c.client.learnMembers(ctx, c.client.Timeout/3, c.watched)
	}
	return nil
}

func (c *Cache) ask(ctx context.Context, at node, r request) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, c.client.Timeout)
	defer cancel()
	r.method = "GET"
	return r.checked(c.client.send(ctx, c.client.Timeout/3, at, r))
}

func (c *Cache) problemOf(ctx context.Context, at node) error {
	ctx, cancel := context.WithTimeout(ctx, c.client.Timeout)
	defer cancel()
	return c.client.problemOf(ctx, c.client.Timeout/3, at, c.prefix)
}

// needsOldKeys returns whether a node belongs to a new cluster in which no restore of the prefix has ended.
func (c *Cache) needsOldKeys(ctx context.Context, at node) (bool, error) {
	if len(c.entries) == 0 || at.cluster == c.cluster {
		return false, nil
	}
	found, err := c.ask(ctx, at, request{target: target("/v1/restored", "prefix", c.prefix)})
	var refusal *Error
	if errors.As(err, &refusal) && refusal.Code == "no_such_path" { // A node of an older release cannot tell.
		return true, nil
	}
	return !found.Restored, err
}

// load replaces the entries, and sets Err to the problem of the watched node, which may be nil. It keeps the entries
// while a new cluster waits for its restore.
func (c *Cache) load(ctx context.Context, problem error) error {
	status, err := c.ask(ctx, c.watched, request{target: "/v1/cluster"})
	if err != nil {
		return err
	}
	at := node{c.watched.url, status.ClusterID}
	waiting := &Error{Code: "new_cluster", Status: 503,
		Detail: at.url + " belongs to a new cluster that lacks keys; waiting for its restore"}
	// The listing must begin after the end of the restore.
	isNew, err := c.needsOldKeys(ctx, at)
	if err == nil && isNew && c.awaited != "" {
		_, err = c.ask(ctx, at, keyRequest("GET", c.awaited, Options{}))
	}
	if errors.Is(err, ErrNotFound) {
		c.setErr(waiting)
		return nil
	} else if err != nil {
		return err
	}
	listed, err := listAll(c.prefix, func(target string) (answer, error) {
		return c.ask(ctx, at, request{target: target, acceptsStale: problem != nil && c.options.AcceptStale})
	})
	if err != nil {
		return err
	}
	c.awaited = ""
	for key := range c.entries {
		if _, isListed := listed[key]; isNew && !isListed && key > c.awaited { // A restore writes the greatest key last.
			c.awaited = key
		}
	}
	if c.awaited != "" {
		c.setErr(waiting)
		return nil
	}
	for _, keys := range []map[string]Entry{c.entries, listed} {
		for key := range keys {
			c.store(key, listed[key])
		}
	}
	c.cluster, c.isLoaded = status.ClusterID, true
	c.setErr(problem)
	return nil
}

// apply reads the key again if the event is older than the cached value, or lacks its value.
func (c *Cache) apply(ctx context.Context, name, data string) error {
	if name == "reset" {
		c.setErr(&Error{Code: "reset", Detail: "changes are missing until the next listing", Status: 503})
	}
	if name != "put" && name != "delete" && name != "expire" || c.awaited != "" {
		return nil
	}
	var event answer
	if err := json.Unmarshal([]byte(data), &event); err != nil {
		return err
	}
	key, found := event.key(), event
	if event.Version < c.entries[key].Version || name == "put" && event.Value == nil {
		get := keyRequest("GET", key, Options{AcceptStale: true}, "meta", "true")
		get.headers["DynaKV-At-Least"] = event.Version
		var err error
		if found, err = c.ask(ctx, c.watched, get); err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
	} else if name != "put" {
		found = answer{}
	}
	c.store(key, found.entry())
	return nil
}

func (c *Cache) store(key string, entry Entry) {
	if entry.Version == c.entries[key].Version {
		return
	}
	c.mutex.Lock()
	if c.entries[key] = entry; entry.Version == "" {
		delete(c.entries, key)
	}
	c.mutex.Unlock()
	if c.onChange != nil {
		c.onChange(key, entry.clone())
	}
}
