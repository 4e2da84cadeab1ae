package node

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
)

// These methods inject faults for tests of repair.

// LoseRow drops this node's replica of a key.
func (n *Node) LoseRow(key []byte) {
	n.exec.tick(func(int64) {
		if ref := wire.RefOf(n.exec.member.Map(), key); n.store.Replica(ref.Partition) != nil {
			n.store.Lose(ref)
		}
	})
}

// CorruptRow flips a bit in this node's replica of a key.
func (n *Node) CorruptRow(key []byte) (err error) {
	n.exec.tick(func(int64) {
		if ref := wire.RefOf(n.exec.member.Map(), key); n.store.Replica(ref.Partition) != nil {
			err = n.store.Corrupt(ref)
		}
	})
	return err
}

// ForgetLog trims the log of every replica up to the first gap in its clock, as if the log had reached its size limit.
func (n *Node) ForgetLog() {
	n.exec.tick(func(int64) {
		for _, p := range mergingPartitions(n.exec.member.Map(), n.store.Partitions()) {
			var to causal.Vector
			for _, e := range n.store.Replica(p).Clock.Entries() {
				if e.Base > 0 {
					to = append(to, causal.Dot{Actor: e.Actor, Seq: e.Base})
				}
			}
			n.store.Trim(p, to)
		}
	})
}
