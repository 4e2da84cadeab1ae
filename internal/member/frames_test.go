package member

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

func replicaWrite(key string, size int) wire.Message {
	d := causal.Dot{Actor: 1, Seq: 1}
	return wire.Message{Kind: wire.MsgWrite, Key: []byte(key), Row: causal.Row{
		Versions: []causal.Version{{Dot: d, Kind: causal.KindString, HLC: 1, Payload: make([]byte, size)}},
		Vector:   causal.Vector{d},
	}}
}

func TestPostponedWritesKeepTheirOrderAndDelayNobody(t *testing.T) {
	b := newFixture(t)
	got := b.send(peer, replicaWrite("a", 1)) + b.send(peer, replicaWrite("b", 1))
	got += b.send(other, replicaWrite("x", 1))
	if got != "" {
		t.Fatalf("writes that nobody waits for were sent at once: %q", got)
	}
	awaited := replicaWrite("c", 1)
	awaited.ID = 9
	if got := b.send(peer, awaited); got != "abc" {
		t.Fatalf("with a write that a client waits for: %q", got)
	}
	if got := b.send(peer, replicaWrite("d", 1), wire.Message{Kind: wire.MsgAck, ID: 7}); got != "abcd" {
		t.Fatalf("with an acknowledgement: %q", got)
	}
	if b.send(other) != "" || !b.Frames.Waiting() {
		t.Fatal("another peer's write does not wait any more")
	}
	b.Frames.Release()
	if b.send(other) != "x" || b.Frames.Waiting() {
		t.Fatal("a released write still waits")
	}
}

func TestPostponedWritesEndWithTheirConnection(t *testing.T) {
	b := newFixture(t)
	b.send(peer, replicaWrite("a", 1))
	b.Down(b.now, peer)
	b.Up(b.now, peer, 5, ring.LatestLevel)
	b.Frames.Release()
	if b.send(peer) != "" {
		t.Fatal("the next connection has got the write")
	}
}

func TestPostponedWritesAreBounded(t *testing.T) {
	for _, size := range []int{1, 1000, postponedBytes} {
		b := newFixture(t)
		for n := 1; b.send(peer, replicaWrite("k", size)) == ""; n++ {
			if n > postponedItems || n*size >= postponedBytes {
				t.Fatalf("%d writes of %d bytes wait", n, size)
			}
		}
	}
}
