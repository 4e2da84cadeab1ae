package strongsim

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// This file has the clients and the checks of the merging database. Each write increments a field of its own by an
// amount of its own. Its reply is therefore known whatever the faults are, and no other operation has that reply.

// mergingKeys are hashes. In database 0 they are in several partitions.
var mergingKeys = []string{"b", "c", "d"}

// mergingClients is the number of clients that use only the merging database.
const mergingClients = 3

// increment is what the simulator knows about a write to the merging database.
type increment struct {
	*operation
	epoch      uint64 // of its node's ring map, when it was sent
	lostCopies int    // that faults have destroyed
}

func (x *increment) key() string    { return x.commands[0][1] }
func (x *increment) field() string  { return x.commands[0][2] }
func (x *increment) amount() string { return x.commands[0][3] }

func (x *increment) acknowledged() bool { return x.ended != (moment{}) && x.status == wire.OK }

// mayHaveEffect reports whether the write has been sent and not refused.
func (x *increment) mayHaveEffect() bool {
	return x.began != (moment{}) && (x.status == wire.OK || x.status == wire.Uncertain)
}

// drawMerging draws a write, or a read of an earlier one.
func (w *world) drawMerging() *operation {
	op := w.newOperation()
	op.merging = true
	if len(w.increments) > 0 && w.random.percent(30) {
		op.subject = w.increments[w.random.between(max(0, len(w.increments)-10), len(w.increments)-1)]
		op.commands = one([]string{"hget", op.subject.key(), op.subject.field()})
		return op
	}
	key := pick(w.random, mergingKeys[0], pick(w.random, mergingKeys...))
	op.commands = one([]string{"hincrby", key, valueOf(op.id), decimal(int64(1000 + op.id))})
	op.subject = &increment{operation: op}
	w.increments = append(w.increments, op.subject)
	return op
}

// withMerging inserts merging operations at random places of a batch.
func (w *world) withMerging(ops []*operation) []*operation {
	for range pick(w.random, 1, 1, 2, 3) {
		ops = slices.Insert(ops, w.random.between(0, len(ops)), w.drawMerging())
	}
	return ops
}

// burst has all idle merging clients send one operation each to the same node, which can then combine them.
func (w *world) burst(n *node) {
	for _, c := range w.clients {
		if c.db == nil && c.batch == nil {
			w.submit(c, n, []*operation{w.drawMerging()})
		}
	}
}

// checkMergingReply checks that a reply is that of its own operation. Without faults, a read also sees each write that
// was acknowledged before it began.
func (w *world) checkMergingReply(op *operation) {
	x := op.subject
	switch {
	case op.status == wire.Failed:
		require(op.reply == "-MISCONF" && len(w.config.faults) > 0, "a merging operation fails: %v", op)
	case op.status != wire.OK:
		w.coverage["failed merging operations"]++
	case x == nil: // an audit
	case op != x.operation && op.reply == null:
		stale := x.acknowledged() && x.ended.order < op.began.order
		require(!stale || len(w.config.faults) > 0, "without faults, %v misses %v", op, x.operation)
	default:
		require(op.reply == x.amount(), "%v has the reply to another operation, or is applied twice", op)
		w.coverage["answered merging operations"]++
	}
}

// destroy calls a function that takes data from a node's disk, and counts the copies of merging writes that are lost.
func (w *world) destroy(n *node, f func()) {
	lost := n.disk.merging.writes()
	f()
	for id := range n.disk.merging.writes() {
		delete(lost, id)
	}
	for _, x := range w.increments {
		if lost[x.id] {
			x.lostCopies++
		}
	}
}

// writes returns the IDs of the operations that the store has in a replica or a hint.
func (s *mergingStore) writes() map[int]bool {
	ids := map[int]bool{}
	note := func(row causal.Row) {
		for _, v := range row.Versions {
			valuesIn(v.Payload, func(id int) { ids[id] = true })
		}
	}
	for _, r := range s.replicas {
		for _, row := range r.rows {
			note(row)
		}
	}
	for _, h := range s.hints {
		note(h.row)
	}
	return ids
}

// leastCopies returns how many nodes have had an acknowledged write at all times, unless faults destroyed their copies.
func (w *world) leastCopies(x *increment) int {
	least := quorum
	for _, m := range w.maps[x.epoch-1:] {
		owners := slices.DeleteFunc(slices.Clone(m.OwnersOf(w.mergingRef(x.key()).Partition)), m.Lost)
		least = min(least, len(owners))
	}
	return least
}

func (w *world) mergingRef(key string) wire.Ref {
	return wire.RefOf(w.ring(), ring.InDatabase(w.config.mergingDatabase, []byte(key)))
}

// fieldsAt returns the hash that a node stores for a key.
func (w *world) fieldsAt(n *node, key string) map[string]string {
	ref := w.mergingRef(key)
	read := readerOf(w.config.mergingDatabase, func([]byte) causal.Row { return must(n.disk.merging.Row(ref)) })
	return fieldsOf(read("hgetall", key))
}

func fieldsOf(words []string) map[string]string {
	fields := map[string]string{}
	for ; len(words) >= 2; words = words[2:] {
		fields[words[0]] = words[1]
	}
	return fields
}

// divergence returns an error unless only the owners have data, all replicas are in sync, and they agree on each key.
func (w *world) divergence() error {
	m := w.ring()
	for _, x := range m.Members {
		n := w.node(x.ID)
		if !n.member.CaughtUp() || len(n.disk.merging.hints) > 0 {
			return fmt.Errorf("node %d has hints, or replicas that are not in sync", n.id)
		}
		for _, p := range slices.Sorted(maps.Keys(n.disk.merging.replicas)) {
			if m.Position(p, n.id) < 0 {
				return fmt.Errorf("node %d has a retired replica of partition %d", n.id, p)
			}
		}
	}
	for _, key := range mergingKeys {
		owners := m.OwnersOf(w.mergingRef(key).Partition)
		first := w.fieldsAt(w.node(owners[0]), key)
		for _, id := range owners[1:] {
			if !maps.Equal(first, w.fieldsAt(w.node(id), key)) {
				return fmt.Errorf("nodes %d and %d differ in merging key %s", owners[0], id, key)
			}
		}
	}
	return nil
}

// checkMerging checks what the owners converge to, and that every node then returns it.
func (w *world) checkMerging() {
	w.await("the merging partitions do not converge", w.divergence)
	for _, key := range mergingKeys {
		stored := w.fieldsAt(w.node(w.ring().OwnersOf(w.mergingRef(key).Partition)[0]), key)
		w.checkIncrements(key, stored)
		for _, n := range w.running() {
			op := w.newOperation()
			op.merging, op.commands = true, commands("hgetall "+key)
			w.complete(&client{stopped: true}, n, op)
			require(op.status == wire.OK && maps.Equal(fieldsOf(strings.Fields(op.reply)), stored),
				"after the faults, %v, but the owners have %v", op, stored)
		}
	}
}

// checkIncrements requires that an acknowledged write is applied once, unless faults have destroyed as many copies as
// its quorum had, that an uncertain one is applied at most once, and that a refused one is not applied.
func (w *world) checkIncrements(key string, stored map[string]string) {
	for _, x := range w.increments {
		if x.key() != key {
			continue
		}
		switch value, present := stored[x.field()]; {
		case present:
			require(x.mayHaveEffect() && value == x.amount(), "the owners have %s for %v", value, x.operation)
			w.coverage["merging writes kept"]++
		case x.acknowledged():
			require(x.lostCopies >= w.leastCopies(x), "%v is lost, although faults have destroyed only %d copies",
				x.operation, x.lostCopies)
			w.coverage["merging writes destroyed"]++
		}
	}
}
