package antientropy

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// Sum incrementally hashes the live versions of a partition. Replicas with the same visible data have the same sum. It
// omits the rows' vectors, because owners trim those at different times.
type Sum struct {
	Keys int64 // rows with a live version
	Hash uint64

	store Rows
	p     ring.Partition
	walk  Walk
	at    int64
}

// NewSum starts a sum over the current rows. at (Unix ms) decides which versions have expired.
func NewSum(store Rows, p ring.Partition, at int64) *Sum {
	return &Sum{store: store, p: p, at: at, walk: store.Walk(p, false)}
}

// Next hashes up to limit rows and reports whether the scan is done.
func (s *Sum) Next(limit int) (done bool) {
	rep := s.store.Replica(s.p)
	return rep == nil || s.walk.Next(limit, func(_ ring.Slot, key []byte, row causal.Row, err error) {
		if err != nil || row.HasTrees() && causal.Try(func() { row = row.Flat() }) != nil {
			return
		}
		row.Vector = nil
		if h := Fingerprint(rep, key, row, s.at, nil); h != 0 {
			s.Keys++
			s.Hash += h
		}
	})
}
