package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

const (
	keysPerRead  = 200
	readAttempts = 10
)

// check reads the keys of a journal, and fails if one contradicts an acknowledgement.
func check(ctx context.Context, t *target, entries []entry) (summary string, err error) {
	values := map[string]string{}
	for batch := range slices.Chunk(entries, keysPerRead) {
		if err := readWithRetries(ctx, t, batch, values); err != nil {
			return "", err
		}
	}
	return compare(entries, values)
}

// readWithRetries repeats a read that got an error. It never repeats one that got an answer.
func readWithRetries(ctx context.Context, t *target, batch []entry, values map[string]string) (err error) {
	for range readAttempts {
		err = read(ctx, t, batch, values)
		if err == nil {
			return nil
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

// read adds the keys of a batch that exist to values.
func read(ctx context.Context, t *target, batch []entry, values map[string]string) error {
	client, err := t.client()
	if err != nil {
		return err
	}
	defer client.Close()
	keys := make([]string, len(batch))
	for i, e := range batch {
		keys[i] = e.key()
	}
	replies, err := client.MGet(ctx, keys...).Result()
	if err != nil {
		return err
	}
	for i, reply := range replies {
		if value, exists := reply.(string); exists {
			values[keys[i]] = value
		}
	}
	return nil
}

func compare(entries []entry, values map[string]string) (summary string, err error) {
	var wrong []string
	acknowledged := 0
	for _, e := range entries {
		if e.Outcome != unknown {
			acknowledged++
		}
		value, exists := values[e.key()]
		switch {
		case e.Outcome == stored && !exists:
			wrong = append(wrong, e.key()+" is lost")
		case e.Outcome == deleted && exists:
			wrong = append(wrong, e.key()+" has come back")
		case exists && value != e.value():
			wrong = append(wrong, e.key()+" has another value")
		}
	}
	switch {
	case acknowledged == 0:
		return "", errors.New("no write was acknowledged")
	case len(wrong) > 0:
		return "", fmt.Errorf("%d of %d keys are wrong: %q", len(wrong), len(entries), wrong[:min(len(wrong), 5)])
	}
	return fmt.Sprintf("all %d acknowledged writes are there", acknowledged), nil
}
