package executor

import (
	"shoal/internal/wire"
)

// These methods inject faults for tests of repair.

// LoseRow drops this node's replica of a key.
func (x *Executor) LoseRow(key []byte) {
	x.tick(func(int64) {
		if ref := wire.RefOf(x.member.Map(), key); x.store.Replica(ref.Partition) != nil {
			x.store.Lose(ref)
		}
	})
}

// CorruptRow flips a bit in this node's replica of a key.
func (x *Executor) CorruptRow(key []byte) (err error) {
	x.tick(func(int64) {
		if ref := wire.RefOf(x.member.Map(), key); x.store.Replica(ref.Partition) != nil {
			err = x.store.Corrupt(ref)
		}
	})
	return err
}

// ForgetLog trims the log of every replica up to the first gap in its clock, as if the log had reached its size limit.
func (s *Set) ForgetLog() {
	for _, x := range s.all {
		x.forgetLog()
	}
}

func (x *Executor) forgetLog() {
	x.tick(func(int64) {
		for _, p := range x.member.MergingPartitions(x.store.Partitions()) {
			x.store.Trim(p, x.store.Replica(p).Clock.Bases())
		}
	})
}
