package executor

import (
	"cmp"
	"slices"
	"time"

	"shoal/antientropy"
	"shoal/internal/member"
	"shoal/ring"
)

// Divergences returns what hash-based anti-entropy has found with each peer.
func (s *Set) Divergences() (list []antientropy.Divergence) {
	for _, x := range s.all {
		x.locked(func() { list = antientropy.JoinDivergences(list, x.member.Comparer.Divergences(x.clock.Now())) })
	}
	return list
}

// Repair compares a partition with its other owners now, and gives up what is corrupt if it has none; see
// antientropy.Comparer.Repair and GiveUp.
func (s *Set) Repair(partition int) (started int) {
	for _, x := range s.all {
		x.tick(func(now int64) {
			x.member.Comparer.GiveUp(partition, x.repairs.hasOnlyCopy)
			started += x.member.Comparer.Repair(now, partition)
		})
	}
	return started
}

// Digest sums up the live keys of a replica.
type Digest struct {
	Shard ring.Partition // see member.Replica
	Keys  int64
	Hash  uint64
}

// Digests hashes this node's replicas, the given number of rows at a time so that clients do not wait long for the
// lock.
func (s *Set) Digests(rows int) (list []Digest) {
	for _, x := range s.all {
		list = append(list, x.digests(rows)...)
	}
	slices.SortFunc(list, func(a, b Digest) int { return cmp.Compare(a.Shard, b.Shard) })
	return list
}

func (x *Executor) digests(rows int) []Digest {
	var replicas []member.Replica
	x.locked(func() {
		if !x.service.closed {
			replicas = x.member.Replicas(x.store.Partitions())
		}
	})
	list := make([]Digest, len(replicas))
	for i, r := range replicas {
		list[i].Shard = r.Shard
		if sum := x.sum(r.Stored, rows); sum != nil {
			list[i].Keys, list[i].Hash = sum.Keys, sum.Hash
		}
	}
	return list
}

// sum returns nil if the node is stopping.
func (x *Executor) sum(p ring.Partition, rows int) (sum *antientropy.Sum) {
	for done := false; !done && !x.tasks.Stopping(); {
		reading := 0
		x.locked(func() {
			switch {
			case x.service.closed:
				done = true
			case sum == nil:
				sum = antientropy.NewSum(x.store, p, x.clock.Wall())
			default:
				done = sum.Next(rows)
				reading, _ = x.disk.loader.Reads()
			}
		})
		if reading > 0 { // the sum may be waiting for the disk
			x.tasks.Sleep(time.Millisecond)
		}
	}
	return sum
}
