// SPDX-License-Identifier: MIT

package dynakv

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"time"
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
	heldUntil  time.Time
}

// WithLock waits for a lock, runs work, and releases the lock. work gets the fencing token: each later holder has a
// greater one. The context of work ends before another client can take the lock. The error is then ErrLockLost.
func (c *Client) WithLock(ctx context.Context, key string, options LockOptions,
	work func(ctx context.Context, token string) error) error {
	if options.TTLSeconds == 0 {
		options.TTLSeconds = 15
	}
	if options.Holder == "" {
		options.Holder, _ = os.Hostname()
	}
	l := &lock{client: c, key: key, ttl: time.Duration(options.TTLSeconds) * time.Second}
	if err := l.acquire(ctx, options); err != nil {
		return err
	}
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
			_, err = l.client.Put(ctx, l.key, mine, Options{TTLSeconds: options.TTLSeconds, IfAbsent: true})
		case err != nil:
			return err
		case json.Unmarshal(entry.Value, &found) == nil && found.ID == mine["id"]:
			l.token = entry.Version
			err = l.renew(ctx)
		case options.NoWait:
			return &Error{Code: "lock_taken", Detail: "the lock " + l.key + " is taken", Status: 412}
		default:
			sleepUpTo(ctx, 300*time.Millisecond)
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
