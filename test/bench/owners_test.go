//go:build linux

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"shoal/coord"
	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// owner is what one of three nodes does for an operation between its sockets: coordinate, store and encode.
type owner struct {
	id      ring.NodeID
	machine *coord.Machine
	store   *engine.Store
	decoder *wire.Decoder
	scratch []byte
	inbox   []frame
	done    int
}

type frame struct {
	from  ring.NodeID
	bytes []byte
}

// ownerStore shows an engine to a coordinator.
type ownerStore struct {
	*engine.Store
	of *owner
}

// Put tells the coordinator, as package member does.
func (s ownerStore) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	s.Store.Put(ref, row, dots)
	s.of.machine.Stored(ref.Partition, ref.Key, dots)
}

func (ownerStore) Full() bool                       { return false }
func (ownerStore) CountSlot(ring.Slot, int64) int64 { return 0 }

const ownerPartitions = 64

type owners struct {
	b      *testing.B
	now    int64
	list   [3]*owner
	rng    *rand.Rand
	values *values
	last   wire.Result // that a client was answered
}

func newOwners(b *testing.B, d dataset, change ...func(*coord.Config)) *owners {
	x := &owners{b: b, now: time.Now().UnixMilli(), rng: rand.New(rand.NewPCG(1, 2)), values: newValues(d.ValueSize)}
	member := func(id ring.NodeID) ring.Member {
		return ring.Member{
			ID: id, Name: fmt.Sprint("n", id), Client: fmt.Sprintf("h:%d", id), Peer: fmt.Sprintf("h:%d", 10+id),
			Weight: 1,
		}
	}
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{2}, 3, ownerPartitions, member(1), member(2), member(3))
	for i := range x.list {
		d, err := engine.OpenDirectory(engine.Options{
			Dir: b.TempDir(), MemoryBytes: 1 << 30, LogBytes: 1 << 30, Durability: engine.No,
		})
		if err != nil {
			b.Fatal(err)
		}
		s := d.Stores()[0]
		b.Cleanup(func() { _ = s.Close() })
		var all []ring.Partition
		for p := range ownerPartitions {
			all = append(all, ring.Partition(p))
		}
		if err := s.Create(all...); err != nil {
			b.Fatal(err)
		}
		o := &owner{id: ring.NodeID(i + 1), store: s, decoder: new(wire.Decoder)}
		cfg := coord.Config{
			Self: o.id, R: 2, W: 2, Timeout: 1 << 40, Hedge: 1 << 30, SiblingMax: 100, MaxPending: 1 << 20,
		}
		for _, f := range change {
			f(&cfg)
		}
		o.machine = coord.New(cfg, ownerStore{s, o}, func(ring.Partition) bool { return true })
		o.machine.Install(x.now, m)
		x.list[i] = o
	}
	for _, o := range x.list {
		for _, peer := range x.list {
			if peer != o {
				o.machine.Up(peer.id)
			}
		}
	}
	return x
}

// end is the end of a node's tick.
func (x *owners) end(o *owner) {
	if err := o.store.EndTick(); err != nil {
		x.b.Fatal(err)
	}
	for i := range o.machine.Effects().Done {
		if r := &o.machine.Effects().Done[i].Result; r.Status != wire.OK || r.Form == types.Error {
			x.b.Fatalf("%+v", r)
		}
		x.last = o.machine.Effects().Done[i].Result
		o.done++
	}
	for _, out := range o.machine.Effects().Peers {
		o.scratch = wire.AppendFrames(o.scratch, wire.Header{Version: 1}, wire.Encoded{}, out.Items, 1<<20, 0,
			func(unit []byte) {
				to := x.list[out.To-1]
				to.inbox = append(to.inbox, frame{o.id, append([]byte(nil), unit...)})
			})
	}
	if o.machine.Retains() { // operations that wait are still looked at
		o.decoder = new(wire.Decoder)
	} else {
		o.decoder.Reset()
	}
	o.store.Recycle()
	o.machine.Reset()
}

// run lets a node's clients ask, each for a batch, and all nodes answer each other until nothing is left.
func (x *owners) run(o *owner, batches [][]wire.Op) {
	x.now++
	for i, ops := range batches {
		o.machine.Exec(x.now, uint64(i), ops)
	}
	x.end(o)
	for busy := true; busy; {
		busy = false
		for _, o := range x.list {
			if len(o.inbox) == 0 {
				continue
			}
			busy = true
			box := o.inbox
			o.inbox = nil
			for _, f := range box {
				_, msgs, err := o.decoder.Decode(f.bytes)
				if err != nil {
					x.b.Fatal(err)
				}
				o.machine.Step(x.now, f.from, msgs)
			}
			x.end(o)
		}
	}
}

// ops is commands on different keys. Without a type they are SET and GET.
func (x *owners) ops(d dataset, v verb, elements []uint32) (list []wire.Op) {
	r := requests{data: d, values: x.values, rng: x.rng}
	for _, element := range elements {
		args := [][]byte{[]byte("GET"), appendKey(nil, element)}
		if d.Type != "" {
			args = r.onElement(v, element)
		} else if v == set {
			args = [][]byte{[]byte("SET"), args[1], r.values.append(nil, element, x.rng.Uint64())}
		}
		list = append(list, wire.Op{Code: types.Named(strings.ToLower(string(args[0]))), Key: args[1], Args: args[2:]})
	}
	return list
}

// load writes every element once.
func (x *owners) load(d dataset) {
	each := max(1, d.Each)
	for i := range each {
		var batch []uint32
		for element := i; element < d.Keys; element += each {
			if batch = append(batch, uint32(element)); len(batch) == 1000 {
				x.run(x.list[0], [][]wire.Op{x.ops(d, set, batch)})
				batch = nil
			}
		}
		x.run(x.list[0], [][]wire.Op{x.ops(d, set, batch)})
	}
}

// draw is batches of n commands each on different keys that are drawn at random. In the second half the elements come
// once more, with other values: who goes over them again and again finds something else each time.
func (x *owners) draw(d dataset, v verb, batches, n int) (list [][]wire.Op) {
	var drawn [][]uint32
	for range batches / 2 {
		var elements []uint32
		for seen := map[int]bool{}; len(elements) < min(n, d.Keys/max(1, d.Each)); {
			element := x.rng.IntN(d.Keys)
			if key := element / max(1, d.Each); !seen[key] {
				seen[key], elements = true, append(elements, uint32(element))
			}
		}
		drawn = append(drawn, elements)
	}
	for _, elements := range append(drawn, drawn...) {
		list = append(list, x.ops(d, v, elements))
	}
	return list
}

// BenchmarkOwners is what three nodes take together for an operation of a plain client, without sockets: to coordinate,
// store and encode it. Eight clients with pipelines of 16 ask at a time. undisturbed-ns/op is what the fastest of such
// rounds took: others on the machine, and the collector, hardly show there.
func BenchmarkOwners(b *testing.B) {
	const clients, pipeline, rounds = 8, 16, 64
	for _, d := range []dataset{{Keys: 100_000, ValueSize: 128}, {100_000, 32, "hash", 10}, {100_000, 32, "hash", 100},
		{100_000, 32, "hash", 1000}, {100_000, 32, "set", 1000},
		{100_000, 32, "zset", 1000}, {100_000, 32, "queue", 1000}} {
		b.Run(strings.ReplaceAll(d.String(), " ", "-"), func(b *testing.B) {
			x := newOwners(b, d)
			x.load(d)
			for _, v := range []verb{set, get} {
				batches := x.draw(d, v, clients*rounds, pipeline)
				b.Run([]string{"read", "write"}[v], func(b *testing.B) {
					b.ReportAllocs()
					from, n, took := cpu(), 0, []time.Duration(nil)
					for i := 0; b.Loop(); {
						if n == 0 {
							at, began := i%rounds*clients, time.Now()
							x.run(x.list[0], batches[at:at+clients])
							i, n = i+1, clients*len(batches[0])
							took = append(took, time.Since(began)/time.Duration(n))
						}
						n--
					}
					b.ReportMetric(float64(cpu()-from)/float64(b.N), "cpu-ns/op")
					slices.Sort(took)
					b.ReportMetric(float64(took[0]), "undisturbed-ns/op")
				})
			}
		})
	}
}

// cpu is the process's CPU time.
func cpu() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
