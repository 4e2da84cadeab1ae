package engine

import (
	"fmt"
	"os"
	"testing"
	"time"

	"shoal/internal/causal"
)

// fillHash makes a hash of n fields.
func fillHash(b testing.TB, s *Store, key string, n int) {
	w := elementWriter{actorID: s.Replica(0)}
	for i := range n {
		d := w.actorID.Next()
		w.dots = append(w.dots, d)
		w.versions = append(w.versions, causal.Version{Dot: d, Kind: causal.KindHash, HLC: d.Seq, Payload: field(i)})
	}
	row, dots := w.end()
	s.Put(Ref{Key: []byte(key)}, row, dots)
	must(b, s.EndTick())
}

func field(i int) []byte {
	return causal.ElementPayload(fmt.Appendf(nil, "field:%d", i), make([]byte, 20))
}

// setField is the engine's part of HSET: Look, the change, Put.
func setField(b testing.TB, s *Store, key string, i int) {
	row, err := s.Look(Ref{Key: []byte(key)})
	must(b, err)
	v := causal.Version{Dot: s.Replica(0).Next(), Kind: causal.KindHash, Payload: field(i)}
	v.HLC = v.Dot.Seq
	name, value := v.Element()
	vector := append(make(causal.Vector, 0, len(row.Vector)+1), row.Vector...).With(v.Dot)
	if !row.Large() {
		b.Fatal("the hash is one list")
	}
	e := row.Edit()
	e.Put(name, v, value)
	after := causal.Row{Vector: vector}
	after.Edited(e)
	s.Put(Ref{Key: []byte(key)}, after, []causal.Dot{v.Dot})
}

// BenchmarkSetField writes fields of one hash, each in a tick of its own: ns per field, and bytes of the log.
func BenchmarkSetField(b *testing.B) {
	for _, n := range []int{200, 1000, 100_000, 1_000_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			s := benchStoreWith(b, 1<<30, 1<<30)
			fillHash(b, s, "hash", n)
			logged := s.Stats().LogBytes
			b.ReportAllocs()
			b.ResetTimer()
			cpu := cpuTime()
			for i := range b.N {
				setField(b, s, "hash", i*7919%n)
				must(b, s.EndTick())
				s.Recycle()
			}
			b.ReportMetric(float64(cpuTime()-cpu)/float64(b.N), "cpu-ns/op")
			b.ReportMetric(float64(s.Stats().LogBytes-logged)/float64(b.N), "logged-B/op")
		})
	}
}

// BenchmarkOpenLarge reports the time of an Open after a kill, with a hash of a million fields of which 200,000 were
// written since.
func BenchmarkOpenLarge(b *testing.B) {
	o := Options{Dir: b.TempDir(), MachineBoot: "m", MemoryBytes: 1 << 30, LogBytes: 1 << 30}
	s := mustOpen(b, o)
	must(b, s.Create(0))
	fillHash(b, s, "hash", 1_000_000)
	for i := range 200_000 {
		setField(b, s, "hash", i*7919%1_000_000)
		must(b, s.EndTick())
		s.Recycle()
	}
	killed := b.TempDir() + "/copy"
	must(b, os.CopyFS(killed, os.DirFS(o.Dir)))
	must(b, s.Close())
	o.Dir = killed
	b.ResetTimer()
	cpu, began := cpuTime(), time.Now()
	s = mustOpen(b, o)
	b.ReportMetric(time.Since(began).Seconds(), "s")
	b.ReportMetric((cpuTime() - cpu).Seconds(), "cpu-s")
	row, err := s.Look(Ref{Key: []byte("hash")})
	must(b, err)
	if row.Elements.Len() != 1_000_000 {
		b.Fatal(row.Elements.Len())
	}
	must(b, s.Close())
}
