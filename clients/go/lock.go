// SPDX-License-Identifier: MIT

package dynakv

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"sync"
	"time"
)

const (
	lockPollTime  = 300 * time.Millisecond // The longest time between two attempts of a waiting client.
	lockTurnTime  = 2 * time.Second        // A client that has held a lock this long without a pause must make one.
	lockPauseTime = 400 * time.Millisecond // Long enough for each waiting client to make an attempt.
)

// LockOptions configures WithLock. The zero value has the defaults.
type LockOptions struct {
	TTLSeconds int    // Others get the lock so long after this process has died. 0 means 15.
	NoWait     bool   // Fail with ErrConflict if the lock is taken.
	Holder     string // What `dynakv leader` prints. Empty means the name of this machine.
}

type lock struct {
	client     *Client
	key, token string
	ttl        time.Duration
	taken      time.Time
	heldUntil  time.Time
}

// WithLock waits for a lock, runs work, and releases the lock. work gets the fencing token: each later holder has a
// greater one. The context of work ends before another client can take the lock. The error is then ErrLockLost.
// A client that takes a lock again and again pauses every two seconds, so that others get it too.
func (c *Client) WithLock(ctx context.Context, key string, options LockOptions,
	work func(ctx context.Context, token string) error) error {
	if options.TTLSeconds == 0 {
		options.TTLSeconds = 15
	}
	if options.Holder == "" {
		options.Holder, _ = os.Hostname()
	}
	l := &lock{client: c, key: key, ttl: time.Duration(options.TTLSeconds) * time.Second}
	sleep(ctx, c.lockTurns.pauseLeft(key))
	if err := l.acquire(ctx, options); err != nil {
		return err
	}
	turnStart := c.lockTurns.begin(key, l.taken)
	defer c.lockTurns.record(key, turnStart)
	// Renewals go on until work has returned, also if the caller's context has ended.
	renewals, endRenewals := context.WithCancel(context.Background())
	held, endWork := context.WithCancel(ctx)
	wasKept := make(chan bool, 1)
	go func() {
		defer endWork()
		wasKept <- l.keep(renewals)
	}()
	defer l.send(context.Background(), "DELETE", 0) // If this fails, the lock expires.
	defer endRenewals()
	err := work(held, l.token)
	endRenewals()
	if !<-wasKept {
		return ErrLockLost
	}
	return err
}

// acquire trusts only a read that shows this client's id, so an unknown outcome needs no special care.
func (l *lock) acquire(ctx context.Context, options LockOptions) error {
	random := make([]byte, 16)
	if _, err := rand.Read(random); err != nil {
		return err
	}
	mine := map[string]string{"holder": options.Holder, "id": hex.EncodeToString(random)}
	for time.Now().After(l.heldUntil) {
		var found struct{ ID string }
		entry, err := l.client.Get(ctx, l.key, Options{R: "quorum"})
		switch {
		case errors.Is(err, ErrNotFound):
			l.taken = time.Now()
			_, err = l.client.Put(ctx, l.key, mine, Options{TTLSeconds: options.TTLSeconds, IfAbsent: true})
		case err != nil:
			return err
		case json.Unmarshal(entry.Value, &found) == nil && found.ID == mine["id"]:
			l.token = entry.Version
			err = l.renew(ctx)
		case options.NoWait:
			return &Error{Code: "lock_taken", Detail: "the lock " + l.key + " is taken", Status: 412}
		default:
			sleepUpTo(ctx, lockPollTime)
		}
		if err != nil && !errors.Is(err, ErrConflict) && !errors.Is(err, ErrOutcomeUnknown) {
			return err
		}
	}
	return nil
}

// keep renews the lock after each fifth of its TTL, until ctx ends. It returns whether the lock was held until then.
func (l *lock) keep(ctx context.Context) bool {
	for ctx.Err() == nil {
		sleep(ctx, time.Until(l.heldUntil)-l.ttl/2)
		limited, cancel := context.WithDeadline(ctx, l.heldUntil)
		err := l.renew(limited)
		cancel()
		if err != nil && ctx.Err() == nil {
			return false
		}
	}
	return time.Now().Before(l.heldUntil)
}

func (l *lock) renew(ctx context.Context) error {
	sent := time.Now()
	err := l.send(ctx, "PATCH", l.ttl)
	if err == nil {
		l.heldUntil = sent.Add(l.ttl * 7 / 10) // The rest is the time to stop the work.
	}
	return err
}

func (l *lock) send(ctx context.Context, method string, ttl time.Duration) error {
	r := keyRequest(method, l.key, Options{IfVersion: l.token, TTLSeconds: int(ttl / time.Second)})
	r.isRepeatable = true
	_, err := l.client.request(ctx, r)
	return err
}

// lockTurns makes a client pause if it takes a lock again and again, so that others get it too.
type lockTurns struct {
	mutex  sync.Mutex
	recent map[string]lockTurn // For each lock that was just released.
}

type lockTurn struct {
	released time.Time
	held     time.Duration // Since the last pause.
}

// pauseLeft returns how long the client must wait before it tries to take a lock.
func (t *lockTurns) pauseLeft(key string) time.Duration {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if last := t.recent[key]; last.held >= lockTurnTime {
		return lockPauseTime - time.Since(last.released)
	}
	return 0
}

// begin returns the start of the turn. The previous holds count too, unless there was a pause or their turn is over.
func (t *lockTurns) begin(key string, taken time.Time) time.Time {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	last := t.recent[key]
	delete(t.recent, key)
	if last.held < lockTurnTime && taken.Sub(last.released) < lockPauseTime {
		return taken.Add(-last.held)
	}
	return taken
}

func (t *lockTurns) record(key string, start time.Time) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	now := time.Now()
	for each, last := range t.recent {
		if now.Sub(last.released) >= lockPauseTime {
			delete(t.recent, each)
		}
	}
	if t.recent == nil {
		t.recent = map[string]lockTurn{}
	}
	t.recent[key] = lockTurn{now, now.Sub(start)}
}
