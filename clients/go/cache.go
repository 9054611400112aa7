// SPDX-License-Identifier: MIT

package dynakv

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"math/rand"
	"sync"
	"time"
)

const (
	heartbeatTime = 2 * time.Second         // Of a watch.
	checkTime     = 1500 * time.Millisecond // A cache checks its node at the first event or heartbeat after this time.
	pauseMin      = 50 * time.Millisecond   // Between two refreshes. The pause doubles while changes keep coming.
	pauseMax      = time.Second
	settleTime    = 4 * time.Second // A cache lists all keys again if events and snapshots disagree for this time.
	eventsMax     = 256             // Received, but not yet handled.
)

// event is a server-sent event. A heartbeat has no name.
type event struct {
	name string
	answer
}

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

	// The entries are a snapshot, and an event is only a reason to ask for the changes since then. Even the event of a
	// plain write can carry a part of a transaction, if that write has built on it.
	snapshot  string               // The id of the last listing. Without one, events are applied key by key.
	missing   map[string]*event    // The newest event of each key, if the entries lack its change.
	unsettled map[string]time.Time // For each key on which events and entries disagree: when to list all keys again.
	refreshed time.Time            // The end of the last refresh.
	pause     time.Duration

	mutex   sync.RWMutex // For the fields below. Only the goroutine of the cache writes them.
	entries map[string]Entry
	err     error
}

// Watch returns a loaded cache that stays current until ctx ends. onChange may be nil. It is called for each key, then
// for each change. A deleted key has the zero Entry. Like List, it fails with the code "stale" if keys may be missing,
// unless options accept that.
func (c *Client) Watch(ctx context.Context, prefix string, onChange func(string, Entry),
	options ...Options) (*Cache, error) {
	cache := &Cache{client: c, prefix: prefix, onChange: onChange, entries: map[string]Entry{}, pause: pauseMin}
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

// follow handles events until the watch fails.
func (c *Cache) follow(ctx context.Context) error {
	events := make(chan *event, eventsMax)
	go readEvents(c.stream, events)
	defer func() {
		c.stream.cancel()
		for range events {
		}
		c.stream.Close()
	}()
	timer, timerDue := time.NewTimer(0), time.Time{}
	defer timer.Stop()
	for checked := time.Now(); ; {
		select {
		case next, isOpen := <-events:
			if !isOpen {
				return unavailable(c.watched, errors.New("the watch has ended"), false)
			}
			c.receive(next)
		case <-timer.C:
		}
		err := c.catchUp(ctx)
		if err == nil && time.Since(checked) >= checkTime {
			err = c.check(ctx, checked)
			checked = time.Now()
		}
		if err != nil {
			return err
		}
		if due, isWanted := c.nextRefresh(); isWanted && due != timerDue {
			timerDue = due
			timer.Reset(time.Until(due))
		}
	}
}

// readEvents closes the channel when the stream ends or is damaged.
func readEvents(stream io.Reader, events chan<- *event) {
	defer close(events)
	lines := bufio.NewScanner(stream)
	lines.Buffer(make([]byte, 1<<15), answerBytesMax)
	next, data := &event{}, []byte{}
	for lines.Scan() && len(data) < answerBytesMax {
		switch field, text, _ := bytes.Cut(lines.Bytes(), []byte(": ")); string(field) {
		case "event":
			next.name = string(text)
		case "data":
			data = append(append(data, text...), '\n')
		case "":
			if len(data) > 0 && json.Unmarshal(data, &next.answer) != nil {
				return
			}
			events <- next
			next, data = &event{}, data[:0]
		}
	}
}

// check returns an error if the watched node may lack writes, and another node does not.
func (c *Cache) check(ctx context.Context, checked time.Time) error {
	var problem error
	if isProven := c.snapshot != "" && c.err == nil && c.refreshed.After(checked); !isProven { // By a recent snapshot.
		problem = c.problemOf(ctx, c.watched)
	}
	if problem != nil {
		route, _ := c.client.currentRoute()
		c.setErr(problem)
		if other := route[rand.Intn(len(route))]; c.problemOf(ctx, other) == nil {
			c.client.use(other)
			return problem
		}
	} else if c.needsLoad(ctx) {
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
	return !found.Restored, err
}

// needsLoad returns whether to list all keys. A write that was still under way can fail after a snapshot or an event
// has shown it.
func (c *Cache) needsLoad(ctx context.Context) bool {
	for _, due := range c.unsettled {
		if time.Now().After(due) {
			return true
		}
	}
	if c.err != nil || c.snapshot != "" {
		return c.err != nil
	}
	first := firstKeyRequest(c.prefix)
	first.headers = snapshotHeaders
	page, _ := c.ask(ctx, c.watched, first) // The next check asks again.
	return page.snapshot != ""
}

// load replaces the entries, and sets Err to the problem of the watched node, which may be nil. It keeps the entries
// while a new cluster waits for its restore.
func (c *Cache) load(ctx context.Context, problem error) error {
	c.missing, c.unsettled = map[string]*event{}, map[string]time.Time{}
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
	listed, err := c.list(ctx, at, "", problem != nil && c.options.AcceptStale)
	if err != nil {
		return err
	}
	c.awaited = ""
	for key := range c.entries {
		// A restore writes the greatest key last.
		if _, isListed := listed.entries[key]; isNew && !isListed && key > c.awaited {
			c.awaited = key
		}
	}
	if c.awaited != "" {
		c.setErr(waiting)
		return nil
	}
	c.adopt(listed)
	c.cluster, c.isLoaded = status.ClusterID, true
	c.setErr(problem)
	return nil
}

func (c *Cache) list(ctx context.Context, at node, since string, acceptsStale bool) (listing, error) {
	return listAll(c.prefix, since, acceptsStale, func(r request) (answer, error) { return c.ask(ctx, at, r) })
}

func (c *Cache) receive(e *event) {
	if e.name == "reset" {
		c.setErr(&Error{Code: "reset", Detail: "changes are missing until the next listing", Status: 503})
	} else if (e.name == "put" || e.name == "delete" || e.name == "expire") && c.awaited == "" {
		c.note(e)
	}
}

// note compares an event with the entries. It applies only an expiry, which a list of changes lacks.
func (c *Cache) note(e *event) {
	key := e.key()
	if other := c.missing[key]; other != nil && e.Version < other.Version {
		return
	}
	delete(c.missing, key)
	if e.name == "expire" && e.Version == c.entries[key].Version {
		c.change(map[string]Entry{key: {}})
	}
	held := c.entries[key].Version
	if e.name == "put" && held == e.Version || e.name != "put" && held == "" {
		delete(c.unsettled, key)
		return
	}
	if _, isKnown := c.unsettled[key]; !isKnown {
		c.unsettled[key] = time.Now().Add(settleTime)
	}
	if e.Version >= held {
		c.missing[key] = e
	}
}

// catchUp gets the missing changes, if it is time for that.
func (c *Cache) catchUp(ctx context.Context) error {
	if due, isWanted := c.nextRefresh(); isWanted && time.Until(due) <= 0 {
		var refusal *Error
		if err := c.refresh(ctx); errors.As(err, &refusal) && refusal.Status == 503 {
			c.setErr(err)
		} else if err != nil {
			return err
		}
	}
	if c.err == nil && c.snapshot == "" || c.err != nil && codeOf(c.err) == "stale" {
		return c.applyMissing(ctx)
	}
	return nil
}

// nextRefresh hurries before the changes outgrow a page.
func (c *Cache) nextRefresh() (due time.Time, isWanted bool) {
	pause := c.pause
	if len(c.missing) >= pageKeysMax/2 {
		pause = pauseMin
	}
	return c.refreshed.Add(pause), len(c.missing) > 0 && c.snapshot != "" && c.err == nil
}

// refresh moves on to a new snapshot. That can lack a write which is under way, so its event stays missing.
func (c *Cache) refresh(ctx context.Context) error {
	if c.pause *= 2; time.Since(c.refreshed) >= c.pause {
		c.pause = pauseMin
	} else if c.pause > pauseMax {
		c.pause = pauseMax
	}
	defer func() { c.refreshed = time.Now() }()
	listed, err := c.list(ctx, node{c.watched.url, c.cluster}, c.snapshot, false)
	if err != nil {
		return err
	}
	for key, entry := range listed.entries {
		if entry.Version != "" && entry.Version < c.entries[key].Version {
			return nil // To keep only the newer values of the last snapshot could split a transaction.
		}
	}
	for _, key := range c.adopt(listed) {
		c.unsettled[key] = time.Now().Add(settleTime)
	}
	missing := c.missing
	c.missing = map[string]*event{}
	for _, e := range missing {
		c.note(e)
	}
	return nil
}

// applyMissing goes on without a snapshot. Without a majority, transactions wait for the next listing.
func (c *Cache) applyMissing(ctx context.Context) error {
	for key, e := range c.missing {
		delete(c.missing, key)
		if c.err != nil && e.Transaction {
			continue
		}
		found := e.answer
		if e.name != "put" {
			found = answer{}
		} else if e.Value == nil {
			get := keyRequest("GET", key, Options{AcceptStale: true}, "meta", "true")
			get.headers["DynaKV-At-Least"] = e.Version
			var err error
			var refusal *Error
			if found, err = c.ask(ctx, c.watched, get); errors.As(err, &refusal) && refusal.Code == "large_collection" {
				found = e.answer
			} else if err != nil && !errors.Is(err, ErrNotFound) {
				return err
			}
		}
		delete(c.unsettled, key)
		c.change(map[string]Entry{key: found.entry()})
	}
	return nil
}

func (c *Cache) adopt(listed listing) []string {
	c.snapshot = listed.snapshot
	if !listed.changesOnly {
		for key := range c.entries {
			if _, isListed := listed.entries[key]; !isListed {
				listed.entries[key] = Entry{}
			}
		}
	}
	return c.change(listed.entries)
}

// change makes all changes before it reports the first one. It returns the keys that have changed.
func (c *Cache) change(changes map[string]Entry) (changed []string) {
	c.mutex.Lock()
	for key, entry := range changes {
		if entry.Version != c.entries[key].Version {
			changed = append(changed, key)
		}
		if c.entries[key] = entry; entry.Version == "" {
			delete(c.entries, key)
		}
	}
	c.mutex.Unlock()
	if c.onChange != nil {
		for _, key := range changed {
			c.onChange(key, changes[key].clone())
		}
	}
	return changed
}
