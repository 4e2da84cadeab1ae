package topkeys

import (
	"bytes"
	"strconv"
	"testing"
)

func TestWindowFindsBusyKeysAmongManyRareOnes(t *testing.T) {
	const uses = 500_000
	w := newWindow(1)
	for i := range uses {
		switch {
		case i%10 == 0:
			w.record(0, []byte("busy"))
		case i%100 == 1:
			w.record(1, []byte("busy"))
		default:
			w.record(0, strconv.AppendInt(nil, int64(i), 10))
		}
		if len(w.counts) > maxCounters {
			t.Fatalf("%d counters", len(w.counts))
		}
	}
	for db, want := range []int64{uses / 10, uses / 100} {
		if got := w.counts[name{db, "busy"}]; got < want*8/10 || got > want*12/10 {
			t.Errorf("database %d: %d uses, want about %d", db, got, want)
		}
	}
	if w.samples > uses/4 {
		t.Errorf("%d of %d uses were sampled", w.samples, uses)
	}
}

func TestWindowLimitsTheBytesOfItsKeys(t *testing.T) {
	w := newWindow(1)
	for i := range 200 {
		w.record(0, bytes.Repeat([]byte{byte(i)}, 64<<10))
		held := 0
		for n := range w.counts {
			held += len(n.key)
		}
		if held != w.bytes || held > maxCounterBytes {
			t.Fatalf("it holds %d bytes, and counts %d", held, w.bytes)
		}
	}
}

func TestSamplerIsActiveOnlyWhileAWindowIsOpen(t *testing.T) {
	var s Sampler
	var open []*window
	for w := s.open(); w != nil; w = s.open() {
		open = append(open, w)
	}
	if len(open) != maxWindows {
		t.Fatalf("%d windows", len(open))
	}
	for _, w := range open {
		if !s.Active() {
			t.Error("inactive with an open window")
		}
		s.close(w)
	}
	if s.Active() {
		t.Error("active without a window")
	}
}
