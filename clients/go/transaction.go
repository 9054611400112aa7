// SPDX-License-Identifier: MIT

package dynakv

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"time"
)

const linesType = "application/x-ndjson"

// Operation is one step of a transaction. Its fields mean the same as in the method that Op names.
type Operation struct {
	Op         string // "get", "put", "delete", "add", "merge" or "check". A check needs IfVersion or IfAbsent.
	Key        string
	Value      any    // Of a put.
	Patch      any    // Of a merge.
	Amount     int64  // Of an add.
	Min, Max   *int64 // Of an add, see Bound.
	TTLSeconds int
	IfVersion  string
	IfAbsent   bool
}

// Transaction runs the operations in their order, all or none of them. It returns an entry for each, which is zero if a
// get or a check finds no key. Only get, add and merge return a value. If an operation fails, the Error has its Line
// and Key. Of the options, only R, W and Receipt count.
func (c *Client) Transaction(ctx context.Context, operations []Operation, options Options) ([]Entry, error) {
	if len(operations) == 0 {
		return nil, nil
	}
	batch := request{method: "POST", target: target("/v1/batch", "atomic", "true", "r", options.R, "w", options.W),
		key: operations[0].Key, headers: map[string]string{"Content-Type": linesType}, receipt: options.Receipt,
		onlyReads: true}
	var body bytes.Buffer
	for _, operation := range operations {
		if err := operation.writeLine(&body); err != nil {
			return nil, err
		}
		batch.onlyReads = batch.onlyReads && (operation.Op == "get" || operation.Op == "check")
	}
	batch.body = body.Bytes()
	// A node takes more time for a large transaction, and may be silent for a third of the limit.
	batch.extraTime = 3 * time.Duration(len(operations)+body.Len()/1000) * time.Millisecond
	result, err := c.request(ctx, batch)
	if err != nil {
		var refusal *Error
		if errors.As(err, &refusal) && refusal.Line > 0 && refusal.Line <= len(operations) {
			refusal.Key = operations[refusal.Line-1].Key
		}
		return nil, err
	}
	var entries []Entry
	for _, line := range result.lines {
		if line.Status == 200 || line.Status == 404 {
			entries = append(entries, line.entry())
		}
	}
	if len(entries) != len(operations) {
		return nil, &Error{Code: "unavailable", Detail: "the response lacks the result of an operation",
			Outcome: "unknown", Status: 503}
	}
	return entries, nil
}

// writeLine appends the operation to the body of a batch.
func (o Operation) writeLine(body *bytes.Buffer) (err error) {
	line := struct {
		Op          string          `json:"op"`
		Key         []byte          `json:"key_b64"`
		Value       json.RawMessage `json:"value,omitempty"`
		Data        *[]byte         `json:"value_b64,omitempty"`
		ContentType string          `json:"content_type,omitempty"`
		Patch       json.RawMessage `json:"patch,omitempty"`
		Amount      *int64          `json:"amount,omitempty"`
		Min         *int64          `json:"min,omitempty"`
		Max         *int64          `json:"max,omitempty"`
		TTL         int             `json:"ttl,omitempty"`
		IfMatch     string          `json:"if_match,omitempty"`
		IfNoneMatch string          `json:"if_none_match,omitempty"`
	}{Op: o.Op, Key: []byte(o.Key), Min: o.Min, Max: o.Max, TTL: o.TTLSeconds, IfMatch: o.IfVersion}
	if o.IfAbsent {
		line.IfNoneMatch = "*"
	}
	switch raw, isRaw := o.Value.(Raw); {
	case isRaw:
		data := append([]byte{}, raw.Data...) // A nil slice would become null.
		line.Data, line.ContentType = &data, raw.ContentType
	case o.Op == "put" || o.Value != nil:
		line.Value, err = toJSON(o.Value)
	case o.Op == "merge":
		line.Patch, err = toJSON(o.Patch)
	case o.Op == "add":
		line.Amount = &o.Amount
	}
	if err != nil {
		return err
	}
	encoder := json.NewEncoder(body) // It removes the line breaks of a json.RawMessage.
	encoder.SetEscapeHTML(false)
	return encoder.Encode(line)
}

// parseLines reads the response to a batch.
func parseLines(text []byte) (lines []answer, err error) {
	for decoder := json.NewDecoder(bytes.NewReader(text)); err == nil && decoder.More(); {
		var line answer
		err = decoder.Decode(&line)
		lines = append(lines, line)
	}
	return lines, err
}
