package antientropy

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// Sum hashes the live versions of a partition, a few rows at a time: equal on replicas that show the same. The rows'
// vectors are left out: which of their entries are forgotten differs from owner to owner at any moment.
type Sum struct {
	Keys int64 // rows with a live version
	Hash uint64

	store Rows
	p     ring.Partition
	walk  Walk
	at    int64
}

// NewSum begins with the rows as they are. at (unix ms) says which versions have expired.
func NewSum(store Rows, p ring.Partition, at int64) *Sum {
	return &Sum{store: store, p: p, at: at, walk: store.Walk(p, false)}
}

// Next looks at up to limit rows and reports whether there are no more.
func (s *Sum) Next(limit int) (done bool) {
	rep := s.store.Replica(s.p)
	return rep == nil || s.walk.Next(limit, func(_ ring.Slot, key []byte, row causal.Row, err error) {
		if err != nil {
			return
		}
		row.Vector = nil
		if h := Fingerprint(rep, key, row, s.at, nil); h != 0 {
			s.Keys++
			s.Hash += h
		}
	})
}
