package member

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

func aCopy(key string, size int) wire.Message {
	d := causal.Dot{Actor: 1, Seq: 1}
	return wire.Message{Kind: wire.MsgWrite, Key: []byte(key), Row: causal.Row{
		Versions: []causal.Version{{Dot: d, Kind: causal.KindString, HLC: 1, Payload: make([]byte, size)}},
		Vector:   causal.Vector{d},
	}}
}

func TestPostponedCopiesKeepTheirOrderAndDelayNobody(t *testing.T) {
	b := newBench(t)
	if got := b.tell(peer, aCopy("a", 1)) + b.tell(peer, aCopy("b", 1)) + b.tell(other, aCopy("x", 1)); got != "" {
		t.Fatalf("copies that nobody waits for were sent at once: %q", got)
	}
	awaited := aCopy("c", 1)
	awaited.ID = 9
	if got := b.tell(peer, awaited); got != "abc" {
		t.Fatalf("with a copy that a client waits for: %q", got)
	}
	if got := b.tell(peer, aCopy("d", 1), wire.Message{Kind: wire.MsgAck, ID: 7}); got != "abcd" {
		t.Fatalf("with an acknowledgement: %q", got)
	}
	if b.tell(other) != "" || !b.Frames.Waiting() {
		t.Fatal("another peer's copy does not wait any more")
	}
	if b.Frames.Release(); b.tell(other) != "x" || b.Frames.Waiting() {
		t.Fatal("a released copy still waits")
	}
}

func TestPostponedCopiesEndWithTheirConnection(t *testing.T) {
	b := newBench(t)
	b.tell(peer, aCopy("a", 1))
	b.Down(b.now, peer)
	b.Up(b.now, peer, 5)
	if b.Frames.Release(); b.tell(peer) != "" {
		t.Fatal("the next connection has got the copy")
	}
}

func TestPostponedCopiesAreBounded(t *testing.T) {
	for _, size := range []int{1, 1000, postponedBytes} {
		b := newBench(t)
		for n := 1; b.tell(peer, aCopy("k", size)) == ""; n++ {
			if n > postponedItems || n*size >= postponedBytes {
				t.Fatalf("%d copies of %d bytes wait", n, size)
			}
		}
	}
}
