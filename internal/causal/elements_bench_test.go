package causal

import (
	"encoding/binary"
	"fmt"
	"math"
	"testing"
)

// BenchmarkElements measures one write to a large collection at its coordinator, building its delta, and applying that
// at another owner.
func BenchmarkElements(b *testing.B) {
	for _, kind := range []Kind{KindHash, KindSortedSet, KindList} {
		for _, n := range []int{1000, 1_000_000} {
			b.Run(fmt.Sprint(kind, "/", n), func(b *testing.B) { benchmarkElements(b, kind, n) })
		}
	}
}

func benchmarkElements(b *testing.B, kind Kind, n int) {
	name := func(i int) []byte { return fmt.Appendf(nil, "element:%07d", i) }
	value := func(i int) []byte {
		if kind == KindSortedSet {
			return binary.BigEndian.AppendUint64(nil, math.Float64bits(float64(i)))
		}
		return []byte("a value of 20 bytes.")
	}
	row, life := Row{Vector: Vector{{7, uint64(n)}}}, Actor(7)
	for i := range n {
		row.Versions = append(row.Versions, Version{
			Dot: Dot{life, uint64(i + 1)}, Kind: kind, HLC: uint64(i), Payload: ElementPayload(name(i), value(i)),
		})
	}
	row = row.ToLarge(1)
	other, replica := row, new(Replica)
	seq := uint64(n)
	var change Row
	write := func(i int) Row {
		seq++
		e := row.Edit()
		e.Put(name(i*7919%n), Version{Dot: Dot{life, seq}, Kind: kind, HLC: seq}, value(i))
		after := Row{Vector: Vector{{life, seq}}}
		after.Edited(e)
		return after
	}
	b.Run("write", func(b *testing.B) {
		b.ReportAllocs()
		for i := 0; b.Loop(); i++ {
			row = write(i).Settled()
		}
	})
	other = row
	b.Run("write,difference,admit", func(b *testing.B) {
		b.ReportAllocs()
		for i := 0; b.Loop(); i++ {
			row = write(i)
			change, _ = row.ToDelta()
			row = row.Settled()
			a := replica.Admit(other, change)
			if a.Lacks {
				b.Fatal("lacks")
			}
			other = a.Row.Settled()
		}
	})
}
