package types

import (
	"bytes"
	"errors"

	"shoal/internal/causal"
	"shoal/ring"
)

// This file has the parts of a Keyspace that are the same for merging and strong databases.

// PartitionLister lists the keys of a node's partitions, as the engine does.
type PartitionLister interface {
	List(p ring.Partition, from ring.Cursor, limit, maxBytes int, now int64,
		fn func(at ring.Cursor, key []byte, kind causal.Kind)) (next ring.Cursor, done bool, err error)
}

// Limits of one page of stored keys. Reading it blocks the node.
const (
	MaxPageRows  = 1024
	MaxPageBytes = 256 << 10
)

// ListPartition is Keyspace.List for the keys that a partition has at the wall-clock time now.
func ListPartition(store PartitionLister, p ring.Partition, from ring.Cursor, limit int, now int64) (KeyPage, error) {
	var page KeyPage
	next, done, err := store.List(p, from, min(limit, MaxPageRows), MaxPageBytes, now,
		func(at ring.Cursor, key []byte, kind causal.Kind) {
			page.Keys = append(page.Keys, ListedKey{At: at, Name: bytes.Clone(key), Kind: kind})
		})
	if err != nil {
		return page, errors.Join(ErrCorruptKeys, err)
	}
	page.Next = next
	if done {
		page.Next = ring.CursorEnd
	}
	return page, nil
}

// SharedKeyspace is a Keyspace for a command that runs outside the node's tick.
type SharedKeyspace struct {
	Keys  Keyspace
	Read  func(f func()) // calls f while Keys may be used. If it does not, there are no keys
	Pause func() error   // waits a moment; an error ends the listing
}

// List waits while the replica sorts its keys.
func (s SharedKeyspace) List(from ring.Cursor, limit int) (page KeyPage, err error) {
	for err == nil {
		page = KeyPage{Next: ring.CursorEnd}
		s.Read(func() { page, err = s.Keys.List(from, limit) })
		if err != nil || page.Next != from {
			break
		}
		err = s.Pause()
	}
	return page, err
}

// Count implements Keyspace.
func (s SharedKeyspace) Count(db int) (n int64, err error) {
	s.Read(func() { n, err = s.Keys.Count(db) })
	return n, err
}
