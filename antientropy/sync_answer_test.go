package antientropy

import (
	"fmt"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// bytesPulled lets the second of two owners catch up, and returns the bytes of the rows that it receives.
func (x *owners) bytesPulled(t *testing.T) (bytes int) {
	x.heard = func(msg *wire.Message) {
		for _, r := range msg.Rows {
			bytes += r.Row.Size()
		}
	}
	x.connect(0, 1)
	x.settle()
	if !x.stores[1].replica.Clock.Covers(&x.stores[0].replica.Clock) {
		t.Fatal("it has not caught up")
	}
	return bytes
}

// Every other member of two sets has been removed, and the log has no deltas. Each set exceeds the size of an answer.
func TestALargeCollectionIsPulledOnceHoweverManyOfItsDotsAreGone(t *testing.T) {
	x := newOwners(t, 2, 2, true, func(c *Config) { c.MaxBytes, c.LargeRow = 4<<10, 1<<10 })
	s := x.stores[0]
	for i := range 2000 {
		if i%100 == 0 {
			s.write(fmt.Sprint("between", i))
		}
		key, d := fmt.Sprint("set", i%2), s.replica.Next()
		row := s.rows[key]
		row.Vector = row.Vector.With(d)
		if i%4 < 2 {
			member := causal.ElementPayload(fmt.Append(nil, i), nil)
			row.Versions = append(row.Versions, causal.Version{Dot: d, Kind: causal.KindSet, Payload: member})
		}
		s.Put(wire.Ref{Key: []byte(key)}, row, []causal.Dot{d})
	}
	if bytes, both := x.bytesPulled(t), 2*s.rows["set0"].Size(); bytes > both*5/4 {
		t.Errorf("%d bytes are sent for sets of %d", bytes, both)
	}
	for key, row := range s.rows {
		if !causal.Same(x.stores[1].rows[key], row) {
			t.Errorf("%s differs", key)
		}
	}
}

func TestALargeValueIsNotResentForEachValueItReplaced(t *testing.T) {
	x := newOwners(t, 2, 2, true, func(c *Config) { c.MaxBytes = 4 << 10 })
	s := x.stores[0]
	for range 50 {
		s.write("k")
	}
	s.rows["k"].Versions[0].Payload = make([]byte, 8<<10)
	if bytes := x.bytesPulled(t); bytes > s.rows["k"].Size() {
		t.Errorf("%d bytes are sent", bytes)
	}
}
