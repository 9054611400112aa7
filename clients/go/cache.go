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
	relistPause   = 50 * time.Millisecond   // After it has listed a transaction, a cache lets further ones gather.
	lagTime       = 2 * time.Second         // A listing can lack a write for this time after its event.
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

	pageKeys    int                  // With more entries than this, transactions are applied key by key.
	isAhead     bool                 // The next events may be older than the last listing.
	unconfirmed map[string]time.Time // For each key that waits for an event: when to list again if it does not come.

	mutex   sync.RWMutex // For the fields below. Only the goroutine of the cache writes them.
	entries map[string]Entry
	err     error
}

// Watch returns a loaded cache that stays current until ctx ends. onChange may be nil. It is called for each key, then
// for each change. A deleted key has the zero Entry. Like List, it fails with the code "stale" if keys may be missing,
// unless options accept that.
func (c *Client) Watch(ctx context.Context, prefix string, onChange func(string, Entry),
	options ...Options) (*Cache, error) {
	cache := &Cache{client: c, prefix: prefix, onChange: onChange, entries: map[string]Entry{},
		unconfirmed: map[string]time.Time{}}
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

// Snapshot returns all keys and their entries. Use it for keys that change together.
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
		c.watched, c.stream, c.isAhead = at, response.Body.(*guardedBody), false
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
	} else if c.fitsPage() && c.dropOverdueKeys() {
		return c.relist(ctx)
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
	listed, err := c.list(ctx, at, problem != nil && c.options.AcceptStale)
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
	c.swap(listed)
	c.cluster, c.isLoaded, c.unconfirmed = status.ClusterID, true, map[string]time.Time{}
	c.setErr(problem)
	return nil
}

func (c *Cache) list(ctx context.Context, at node, acceptsStale bool) (map[string]Entry, error) {
	listed, pageKeys, err := listAll(c.prefix, acceptsStale, func(r request) (answer, error) {
		r.headers = map[string]string{"DynaKV-Snapshot": "true"}
		return c.ask(ctx, at, r)
	})
	if err == nil {
		c.pageKeys = pageKeys
	}
	return listed, err
}

func (c *Cache) fitsPage() bool { return len(c.entries) <= c.pageKeys }

// dropOverdueKeys stops waiting for events that are overdue, and returns whether there were any. A listing must follow.
func (c *Cache) dropOverdueKeys() bool {
	count := len(c.unconfirmed)
	for key, due := range c.unconfirmed {
		if time.Now().After(due) {
			delete(c.unconfirmed, key)
		}
	}
	return len(c.unconfirmed) < count
}

// relist replaces the entries. The page can lack a write whose event has come. So newer values stay, and each change
// needs its event.
func (c *Cache) relist(ctx context.Context) error {
	c.dropOverdueKeys()
	listed, err := c.list(ctx, node{c.watched.url, c.cluster}, false)
	if err != nil {
		return err
	}
	for key, entry := range listed {
		if old := c.entries[key]; old.Version > entry.Version {
			listed[key] = old
		}
	}
	for key := range c.swap(listed) {
		c.unconfirmed[key] = time.Now().Add(lagTime)
	}
	sleep(ctx, relistPause)
	return nil
}

// apply lists all keys for a transaction. It reads the key again if the event may be old, or lacks its value.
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
	key, found, fitsPage := event.key(), event, c.fitsPage()
	old, isMarked := c.entries[key].Version, fitsPage && event.Transaction
	delete(c.unconfirmed, key)
	if isMarked && event.Version <= old {
		return nil
	}
	mayBeDeleted := fitsPage && c.isAhead && old == "" // A listing has no versions of deleted keys.
	mustRead := event.Version < old || name == "put" && (mayBeDeleted || event.Value == nil && !isMarked)
	if mustRead {
		get := keyRequest("GET", key, Options{AcceptStale: true}, "meta", "true")
		get.headers["DynaKV-At-Least"] = event.Version
		var err error
		if found, err = c.ask(ctx, c.watched, get); err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
	} else if name != "put" {
		found = answer{}
	}
	switch {
	case found.Version == old:
	case isMarked && c.err == nil:
		err := c.relist(ctx)
		if delete(c.unconfirmed, key); c.entries[key].Version == old {
			c.unconfirmed[key] = time.Now().Add(lagTime)
		}
		return err
	case isMarked || fitsPage && mustRead && found.Version != event.Version:
		c.unconfirmed[key] = time.Now() // A transaction may have made this change.
	default:
		c.store(key, found.entry())
	}
	return nil
}

// swap replaces all entries before it reports the first change. It returns the keys that have changed.
func (c *Cache) swap(entries map[string]Entry) map[string]bool {
	old, changed := c.entries, map[string]bool{}
	c.mutex.Lock()
	c.entries, c.isAhead = entries, true
	c.mutex.Unlock()
	for _, keys := range []map[string]Entry{old, entries} {
		for key := range keys {
			if old[key].Version != entries[key].Version && !changed[key] {
				changed[key] = true
				c.report(key, entries[key])
			}
		}
	}
	return changed
}

func (c *Cache) store(key string, entry Entry) {
	c.mutex.Lock()
	if c.entries[key] = entry; entry.Version == "" {
		delete(c.entries, key)
	}
	c.mutex.Unlock()
	c.isAhead = false // The last listing did not have this change, so the events have passed it.
	c.report(key, entry)
}

func (c *Cache) report(key string, entry Entry) {
	if c.onChange != nil {
		c.onChange(key, entry.clone())
	}
}
