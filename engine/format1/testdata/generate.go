// This program is built inside the source tree of d751565, by "bash test/upgrade/run.sh record". It uses that release's
// engine to write store.zip, a small store with every kind of stored key and log entry, and store.txt, which lists
// what that engine reads from it.
package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"shoal/causal"
	"shoal/engine"
	"shoal/ring"
)

const partitions = 4

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func locate(key string) (ring.Partition, ring.Slot, []byte) {
	slot := ring.SlotOf([]byte(key))
	return ring.Partition(slot / (ring.Slots / partitions)), slot, []byte(key)
}

func put(s *engine.Store, key string, v causal.Version, replace bool) causal.Dot {
	p, slot, k := locate(key)
	row, err := s.Row(p, slot, k)
	must(err)
	if replace {
		row = row.Discard(row.Context())
	}
	v.Dot = s.Replica(p).Next()
	v.HLC = v.Dot.Seq
	s.Put(p, slot, k, row.Add(v), []causal.Dot{v.Dot})
	must(s.EndTick())
	return v.Dot
}

func text(value string) causal.Version {
	return causal.Version{Kind: causal.KindString, Payload: []byte(value)}
}

func hint(s *engine.Store, key, value string) {
	var row causal.Row
	if v := text(value); value != "" {
		v.Dot = causal.Dot{Actor: 78, Seq: 1}
		row = row.Add(v)
	}
	p, slot, k := locate(key)
	s.PutHint(p, slot, k, row)
}

// write makes one entry of every kind, with keys that end in a suffix.
func write(s *engine.Store, suffix string, foreign causal.Actor) {
	put(s, "{b}flushed"+suffix, text("v"), true)
	p, _, _ := locate("{b}")
	dropped := s.Replica(p).Clock.Clone()
	s.Flush(p, s.Replica(p).Next(), &dropped)
	for i := range 30 { // one slot, which the two formats sort differently
		put(s, fmt.Sprint("{a}", i, suffix), text(fmt.Sprint("value ", i)), true)
	}
	for _, key := range []string{"", "\x00", "\x00\x01\xff", "overwritten", "deleted", "reaped"} {
		put(s, key+suffix, text("v"), true)
	}
	put(s, "siblings"+suffix, text("one"), false)
	put(s, "siblings"+suffix, text("two"), false)
	put(s, "ttl"+suffix, causal.Version{Kind: causal.KindString, Payload: []byte("v"), Expiry: 1 << 50}, true)
	put(s, "tombstone"+suffix, causal.Version{}, true)
	hint(s, "hint"+suffix, "v")
	hint(s, "delivered"+suffix, "v")
	p, slot, k := locate("marked" + suffix)
	s.Mark(p, slot, k, []causal.Dot{{Actor: foreign, Seq: 3}})
	clock := causal.Upto(foreign+1, 5)
	s.AdoptClock(1, &clock)
	s.Trim(1, causal.Vector{{Actor: foreign + 1, Seq: 2}})
	s.Adopt(2, &clock, nil, causal.Vector{{Actor: foreign + 1, Seq: 1}})
	must(s.EndTick())
}

func fill(o engine.Options) {
	s, err := engine.Open(o)
	must(err)
	must(s.Create(0, 1, 2, 3))
	write(s, "", 100)
	for s.Stats().Spills == 0 { // move all of that to the sorted store
		put(s, "filler", text(strings.Repeat("x", 16<<10)), true)
		time.Sleep(50 * time.Millisecond)
		_, err := s.Maintain(1000)
		must(err)
	}
	put(s, "filler", text("small"), true)
	must(s.Close())

	o.LogBytes = 0 // the rest stays in the log
	s, err = engine.Open(o)
	must(err)
	write(s, " in the log", 200)
	put(s, "overwritten", text("new"), true)
	put(s, "deleted", causal.Version{}, true)
	hint(s, "delivered", "")
	dot := put(s, "reaped", causal.Version{}, true)
	p, slot, k := locate("reaped")
	s.Collect(p, slot, k, causal.Row{}, causal.Vector{dot})
	must(s.CreateSyncing(7))

	m := ring.Found(ring.ClusterID{1, 2, 3}, [32]byte{4, 5, 6}, 3, partitions,
		ring.Member{ID: 11, Name: "n1", Client: "10.0.0.1:6379", Peer: "10.0.0.1:16379", Zone: "east", Weight: 2})
	next, err := m.WithMember(ring.Member{ID: 22, Name: "n2", Client: "10.0.0.2:6379", Peer: "10.0.0.2:16379"})
	must(err)
	ballot := ring.Ballot{Round: 3, Node: 11}
	must(s.SetMeta("identity", []byte(`{"Node":11,"Name":"n1","Seeds":null}`)))
	must(s.SetMeta("map", m.Append(nil)))
	must(s.SetMeta("acceptor",
		ring.AcceptorState{Epoch: 2, Promised: ballot, Accepted: ballot, Value: next.Append(nil)}.Append(nil)))
	must(s.Close())
}

// describe has a twin in the tests, which uses the current engine.
func describe(s *engine.Store) string {
	var lines []string
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	for _, p := range s.Partitions() {
		r := s.Replica(p)
		add("replica %d: clock %x, flushed %x, horizon %v, filling %v, logged %d, keys %d",
			p, r.Clock.Append(nil), r.Flushed.Append(nil), r.Watermark, r.Syncing, s.Logged(p), s.Count(p, 1))
		must(s.Scan(p, 0, func(row engine.Row) bool {
			must(row.Err)
			if len(row.Container.Versions) > 0 {
				add("row %d %d %q: %x", p, row.Slot, row.Key, row.Container.Append(nil))
			}
			return true
		}))
		must(s.Log(p, nil, 0, func(e engine.LogEntry) bool {
			add("dot %d %v: %d %q, flush %v", p, e.Dot, e.Slot, e.Key, e.Dropped != nil)
			return true
		}))
		s.Hints(p, true, engine.Ref{}, 100, func(slot ring.Slot, key []byte, row causal.Row) {
			add("hint %d %d %q: %x", p, slot, key, row.Append(nil))
		})
	}
	meta := func(key string) []byte {
		value, err := s.Meta(key)
		must(err)
		return value
	}
	acceptor, err := ring.DecodeAcceptorState(meta("acceptor"))
	must(err)
	add("identity: %s", meta("identity"))
	add("acceptor: %d %v %v", acceptor.Epoch, acceptor.Promised, acceptor.Accepted)
	for _, raw := range [][]byte{meta("map"), acceptor.Value} {
		m, err := ring.DecodeMap(raw)
		must(err)
		add("map %d: %x %x %d %d %v", m.Epoch, m.Cluster[:], m.ContextKey, m.N, m.Q, m.Owners)
		for _, x := range m.Members {
			add("map %d: member %v %s %s %s %q %d", m.Epoch, x.ID, x.Name, x.Client, x.Peer, x.Zone, x.Weight)
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n") + "\n"
}

func main() {
	dir, err := os.MkdirTemp("", "shoal-format1-")
	must(err)
	defer os.RemoveAll(dir)
	o := engine.Options{Dir: dir, LogBytes: 1}
	fill(o)

	var b bytes.Buffer
	z := zip.NewWriter(&b)
	must(z.AddFS(os.DirFS(dir)))
	must(z.Close())
	must(os.WriteFile(filepath.Join(os.Args[1], "store.zip"), b.Bytes(), 0o644))

	o.LogBytes = 0
	s, err := engine.Open(o)
	must(err)
	must(os.WriteFile(filepath.Join(os.Args[1], "store.txt"), []byte(describe(s)), 0o644))
	must(s.Close())
}
