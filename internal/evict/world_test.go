package evict

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// world simulates a cluster of Budgets and Evictors in steps of 1 ms. Each partition has three owners, of which the
// first coordinates it. Messages and replicated changes take 1 to 5 ms, and keep their order between two nodes.
type world struct {
	rng        *rand.Rand
	now        int64
	nodes      []*simNode
	partitions []*simPartition
	inFlight   []simEvent
	messages   int // quotas and surveys between different nodes
	evicted    int
}

type simEvent struct {
	at int64
	do func()
}

type simNode struct {
	w       *world
	id      ring.NodeID
	budget  Budget
	evictor *Evictor
	held    []int64               // bytes, by partition, as far as they have been replicated
	arrival map[ring.NodeID]int64 // of its last message to each node
}

// simPartition is the keys as their coordinator has them.
type simPartition struct {
	owners     []ring.NodeID
	apart      bool
	leaderless bool
	refuses    bool // deletions fail
	keys       []uint64
	lastUse    map[uint64]int64
	writtenAt  map[uint64]int64
}

const simKeyBytes = 1000

// newWorld has 15 partitions of database 0, and five for databases 1 to 5.
func newWorld(seed uint64, nodes int, limit int64) *world {
	w := &world{rng: rand.New(rand.NewPCG(seed, 0)), now: 1}
	for p := range 20 {
		x := &simPartition{apart: p >= 15, lastUse: map[uint64]int64{}, writtenAt: map[uint64]int64{}}
		for i := range min(3, nodes) {
			x.owners = append(x.owners, ring.NodeID((p+i)%nodes+1))
		}
		w.partitions = append(w.partitions, x)
	}
	for i := range nodes {
		n := &simNode{w: w, id: ring.NodeID(i + 1), held: make([]int64, 20), arrival: map[ring.NodeID]int64{}}
		n.evictor, n.budget.Compares = NewEvictor(n, seed), true
		n.evictor.SetOrder(LRU)
		n.evictor.SetScale(Scale{Mask: 1<<32 - 1, Per256: 256})
		n.budget.Configure(w.now, limit, true, 0)
		w.nodes = append(w.nodes, n)
	}
	return w
}

func partitionOf(db int, key uint64) ring.Partition {
	if db > 0 {
		return ring.Partition(14 + db)
	}
	return ring.Partition(key % 15)
}

// use reads a key and stores it if it is missing. It reports whether the key was there.
func (w *world) use(db int, key uint64) (hit bool) {
	p := partitionOf(db, key)
	x := w.partitions[p]
	if _, hit = x.lastUse[key]; !hit {
		x.keys, x.writtenAt[key] = append(x.keys, key), w.now
		w.replicate(p, simKeyBytes)
	}
	x.lastUse[key] = w.now
	return hit
}

func (w *world) replicate(p ring.Partition, bytes int64) {
	owners := w.partitions[p].owners
	for _, id := range owners {
		w.nodes[owners[0]-1].send(id, func() { w.nodes[id-1].held[p] += bytes })
	}
}

func (n *simNode) send(to ring.NodeID, do func()) {
	if to == n.id {
		do()
		return
	}
	n.arrival[to] = max(n.arrival[to], n.w.now+1+n.w.rng.Int64N(5))
	n.w.inFlight = append(n.w.inFlight, simEvent{n.arrival[to], do})
}

func (n *simNode) sendCounted(to ring.NodeID, do func()) {
	if to != n.id {
		n.w.messages++
	}
	n.send(to, do)
}

// run calls load and has each node end a tick, once in each ms.
func (w *world) run(ms int, load func()) {
	for range ms {
		w.now++
		events := w.inFlight
		w.inFlight = nil
		for _, e := range events {
			if e.at <= w.now {
				e.do()
			} else {
				w.inFlight = append(w.inFlight, e)
			}
		}
		load()
		for _, n := range w.nodes {
			n.noteRoles()
			n.evict()
			n.divide()
			for _, a := range n.evictor.Answers(w.now) {
				n.sendCounted(a.To, func() { w.nodes[a.To-1].budget.OnSurvey(w.now, n.id, a.Survey) })
			}
		}
	}
}

// handOver makes the next owner the coordinator of a partition. It has seen the writes, but no read.
func (x *simPartition) handOver() {
	x.owners = append(x.owners[1:], x.owners[0])
	for _, key := range x.keys {
		x.lastUse[key] = x.writtenAt[key]
	}
}

func (n *simNode) noteRoles() {
	if n.w.now%250 != 2 {
		return
	}
	var own []ring.Partition
	for p, x := range n.w.partitions {
		if x.owners[0] == n.id {
			own = append(own, ring.Partition(p))
		}
	}
	n.evictor.Coordinates(n.w.now, own)
}

func (n *simNode) evict() {
	w, before := n.w, n.data()
	d := n.evictor.Choose(w.now)
	if len(d.Ops) == 0 {
		return
	}
	results := make([]wire.Result, len(d.Ops))
	for i, op := range d.Ops {
		p, key := ring.Partition(op.Key[0]), binary.BigEndian.Uint64(op.Key[1:])
		x := w.partitions[p]
		if x.refuses {
			results[i].Status = wire.NoReplicas
			continue
		}
		x.keys = slices.DeleteFunc(x.keys, func(k uint64) bool { return k == key })
		delete(x.lastUse, key)
		w.replicate(p, -simKeyBytes)
		results[i].Int = 1
	}
	n.evictor.Started(&d, before-n.data())
	w.inFlight = append(w.inFlight, simEvent{w.now + 6, func() { w.evicted += n.evictor.Finished(w.now, &d, results) }})
}

func (n *simNode) divide() {
	w := n.w
	n.budget.Observe(w.now, n.data())
	if !n.budget.Due(w.now) {
		return
	}
	var nodes []ring.NodeID
	for _, peer := range w.nodes {
		nodes = append(nodes, peer.id)
	}
	var replicas []Replica
	for p, x := range w.partitions {
		r := Replica{Partition: ring.Partition(p), Evictor: x.owners[0], Holding: n.Holding(ring.Partition(p))}
		if x.leaderless {
			r.Evictor = 0
		}
		replicas = append(replicas, r)
	}
	for _, g := range n.budget.Divide(w.now, nodes, replicas) {
		n.sendCounted(g.To, func() { w.nodes[g.To-1].evictor.SetQuota(w.now, n.id, g.Quota) })
	}
}

func (n *simNode) data() (sum int64) {
	for _, bytes := range n.held {
		sum += bytes
	}
	return sum
}

// fullest returns the data of the node that has the most.
func (w *world) fullest() (most int64) {
	for _, n := range w.nodes {
		most = max(most, n.data())
	}
	return most
}

func (n *simNode) Bytes(p ring.Partition) int64 { return n.held[p] }
func (n *simNode) Mark(wire.Ref) ([]byte, bool) { return nil, true }

func (n *simNode) Holding(p ring.Partition) Holding {
	return Holding{Bytes: n.held[p], Keys: n.held[p] / simKeyBytes, Apart: n.w.partitions[p].apart}
}

func (n *simNode) Sample(p ring.Partition, _ uint64, offer func(Candidate)) {
	x := n.w.partitions[p]
	for i := 0; i < 5 && len(x.keys) > 0; i++ {
		key := x.keys[n.w.rng.IntN(len(x.keys))]
		ref := wire.Ref{Partition: p, Key: binary.BigEndian.AppendUint64([]byte{byte(p)}, key)}
		offer(Candidate{Ref: ref, Score: n.w.now - x.lastUse[key], Bytes: simKeyBytes})
	}
}
