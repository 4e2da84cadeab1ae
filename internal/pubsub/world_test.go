package pubsub

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// world simulates several nodes. Wire messages arrive in order on each link, and in random order across links.
type world struct {
	t     *testing.T
	rng   *rand.Rand
	nodes []*Relay
	links map[[2]int][]wire.Message // wire messages in flight; a disconnected link is absent
	got   [][]Message               // by node, in order of arrival
}

func newWorld(t *testing.T, seed uint64, n int) *world {
	w := &world{t: t, rng: rand.New(rand.NewPCG(seed, 1)), links: map[[2]int][]wire.Message{},
		got: make([][]Message, n)}
	for i := range n {
		w.nodes = append(w.nodes, NewRelay(ring.NodeID(i+1), 1))
	}
	for i := range n {
		for j := range i {
			w.connect(i, j)
		}
	}
	return w
}

func (w *world) connect(i, j int) {
	w.links[[2]int{i, j}], w.links[[2]int{j, i}] = nil, nil
	w.nodes[i].Connected(ring.NodeID(j+1), 1)
	w.nodes[j].Connected(ring.NodeID(i+1), 1)
}

func (w *world) cut(i, j int) {
	delete(w.links, [2]int{i, j})
	delete(w.links, [2]int{j, i})
	w.nodes[i].Down(0, ring.NodeID(j+1))
	w.nodes[j].Down(0, ring.NodeID(i+1))
}

// endTick sends a node's outgoing wire messages and returns the tokens of its completed waits.
func (w *world) endTick(i int) []uint64 {
	r := w.nodes[i]
	for _, o := range r.Outs() {
		link := [2]int{i, int(o.To) - 1}
		if _, up := w.links[link]; !up {
			w.t.Fatalf("node %d speaks to %d, which it is not connected with", i, o.To)
		}
		frame, msgs := []byte(nil), []wire.Message{o.Msg}
		wire.AppendFrames(nil, wire.Header{}, wire.Encoded{}, msgs, 1<<30, 0, func(b []byte) {
			frame = append(frame, b...)
		})
		_, msgs, err := wire.DecodeFrame(frame)
		if err != nil {
			w.t.Fatal(err)
		}
		w.links[link] = append(w.links[link], msgs...)
	}
	known := append([]uint64(nil), r.Confirmed()...)
	r.Reset()
	return known
}

// move delivers the first item of a link, and returns false if no wire message is in flight anywhere.
func (w *world) move() bool {
	var busy [][2]int
	for i := range w.nodes {
		for j := range w.nodes {
			if len(w.links[[2]int{i, j}]) > 0 {
				busy = append(busy, [2]int{i, j})
			}
		}
	}
	if len(busy) == 0 {
		return false
	}
	link := busy[w.rng.IntN(len(busy))]
	item := w.links[link][0]
	w.links[link] = w.links[link][1:]
	to := w.nodes[link[1]]
	to.Step(0, ring.NodeID(link[0]+1), []wire.Message{item})
	w.got[link[1]] = append(w.got[link[1]], to.Arrived()...)
	return true
}

// settle delivers all wire messages.
func (w *world) settle() {
	for {
		for i := range w.nodes {
			w.endTick(i)
		}
		if !w.move() {
			return
		}
	}
}

func text(k Kind, channel, body string) Message {
	return Message{Kind: k, Channel: []byte(channel), Body: []byte(body)}
}

// After its subscription is confirmed, a client receives every message published on any node exactly once, in each
// publisher's order.
func TestNothingIsMissedAfterSubscribing(t *testing.T) {
	for seed := range uint64(300) {
		w := newWorld(t, seed, 4)
		listener, since := w.rng.IntN(4), -1
		published := make([]int, 4)
		first := make([]int, 4) // per publisher, the first message that must arrive
		for step := range 400 {
			if step == 50 {
				w.nodes[listener].Listen([]Kind{Channel, Pattern}[w.rng.IntN(2)], "news", 1)
				if w.nodes[listener].Confirm(7, 1) {
					t.Fatal("the subscription is confirmed before it was announced")
				}
			}
			i := w.rng.IntN(4)
			if w.rng.IntN(3) == 0 {
				w.nodes[i].Publish(text(Channel, "news", fmt.Sprint(i, " ", published[i])))
				published[i]++
			}
			for _, token := range w.endTick(i) {
				if token == 7 {
					since = step
					copy(first, published)
				}
			}
			w.move()
		}
		w.settle()
		if since < 0 {
			t.Fatalf("seed %d: the subscription was never confirmed", seed)
		}
		next := make([]int, 4)
		for _, m := range w.got[listener] {
			var from, n int
			fmt.Sscan(string(m.Body), &from, &n)
			if next[from] > 0 && n != next[from] || next[from] == 0 && n > first[from] {
				t.Fatalf("seed %d: message %d of node %d after %d", seed, n, from, next[from])
			}
			next[from] = n + 1
		}
		for i, n := range next {
			if i != listener && first[i] < published[i] && n != published[i] {
				t.Errorf("seed %d: of node %d's messages from %d to %d the last is %d",
					seed, i, first[i], published[i], n)
			}
		}
		for i := range w.got {
			if i != listener && len(w.got[i]) > 0 {
				t.Errorf("seed %d: node %d got a message for which it has no subscriber", seed, i)
			}
		}
	}
}

func TestMessagesGoOnlyToNodesWithSubscribers(t *testing.T) {
	w := newWorld(t, 1, 3)
	w.nodes[0].Listen(Channel, "a", 1)
	w.nodes[0].Listen(Channel, "a", 1)
	w.nodes[1].Listen(Pattern, "a*", 1)
	w.nodes[1].Listen(Shard, "a", 1)
	w.settle()
	for _, x := range []struct {
		m         Message
		receivers int
		sent      string // to nodes 0, 1 and 2
	}{
		{text(Channel, "a", "1"), 3, "110"},
		{text(Channel, "ab", "2"), 1, "010"},
		{text(Channel, "b", "3"), 0, "000"},
		{text(Shard, "a", "4"), 1, "010"},
		{text(Shard, "ab", "5"), 0, "000"},
	} {
		w.got = make([][]Message, 3)
		n := w.nodes[2].Publish(x.m)
		w.settle()
		sent := ""
		for _, got := range w.got {
			sent += strconv.Itoa(len(got))
		}
		if n != x.receivers || sent != x.sent {
			t.Errorf("%s: %d receivers, sent to %s", x.m.Body, n, sent)
		}
	}
	if n := w.nodes[2].Listeners(Channel, []byte("a")); n != 2 {
		t.Errorf("%d listen to a", n)
	}
	w.nodes[0].Listen(Channel, "a", -1)
	w.nodes[0].Listen(Channel, "a", -1)
	w.settle()
	if names := w.nodes[2].Names(Channel, nil); len(names) != 0 || w.nodes[2].Count(Pattern) != 1 {
		t.Errorf("channels %v", names)
	}
}

// A disconnected node's subscriptions are dropped, and it receives all announcements again when it reconnects.
func TestPeersDisconnectAndReconnect(t *testing.T) {
	w := newWorld(t, 1, 2)
	w.nodes[0].Listen(Channel, "a", 1)
	w.settle()
	w.nodes[1].Publish(text(Channel, "a", "lost"))
	w.endTick(1)
	w.nodes[0].Listen(Channel, "b", 1)
	if w.nodes[0].Confirm(1, 1000) {
		t.Error("known at once")
	}
	w.cut(0, 1)
	if known := w.endTick(0); len(known) != 1 {
		t.Error("it waits for a node that is gone")
	}
	if n := w.nodes[1].Publish(text(Channel, "a", "nobody")); n != 0 || w.nodes[1].Count(Channel) != 0 {
		t.Errorf("%d receivers behind the cut", n)
	}
	w.connect(0, 1)
	w.settle()
	w.nodes[1].Publish(text(Channel, "b", "again"))
	w.settle()
	if got := w.got[0]; len(got) != 1 || string(got[0].Body) != "again" {
		t.Errorf("%q", got)
	}
}

// A node with too many subscriptions does not announce them individually, and is sent every message.
func TestTooManySubscriptionsToAnnounce(t *testing.T) {
	w := newWorld(t, 1, 2)
	const many = maxAnnouncedBytes/(nameCost+6) + 1000
	for i := range many {
		w.nodes[0].Listen(Channel, fmt.Sprintf("%06d", i), 1)
	}
	w.settle()
	if n := w.nodes[1].Count(Channel); n != 0 {
		t.Errorf("%d names are kept", n)
	}
	w.nodes[1].Publish(text(Channel, "000001", "x"))
	for i := range many - 10 {
		w.nodes[0].Listen(Channel, fmt.Sprintf("%06d", i), -1)
	}
	w.settle()
	if n := w.nodes[1].Count(Channel); n != 10 || len(w.got[0]) != 1 {
		t.Errorf("%d names, %d messages", n, len(w.got[0]))
	}
}

// The announcement that follows a return below the limit takes many chunks.
func TestNothingIsMissedWhileSubscriptionsAreAnnouncedAgain(t *testing.T) {
	w := newWorld(t, 1, 2)
	name := func(i int) string { return fmt.Sprintf("%010000d", i) }
	const many = maxAnnouncedBytes/10000 + 1
	w.nodes[0].Listen(Channel, "last", 1)
	for i := range many {
		w.nodes[0].Listen(Channel, name(i), 1)
	}
	w.settle()
	for i := 0; w.nodes[0].overLimit; i++ {
		w.nodes[0].Listen(Channel, name(i), -1)
	}
	published := 0
	for moved := true; moved; published++ {
		w.endTick(0)
		moved = w.move()
		w.nodes[1].Publish(text(Channel, "last", "x"))
		w.endTick(1)
		moved = moved && w.nodes[1].Listeners(Channel, []byte("last")) == 0
	}
	w.settle()
	w.nodes[1].Publish(text(Channel, "other", "x"))
	w.settle()
	if len(w.got[0]) != published {
		t.Errorf("%d messages have arrived, want %d", len(w.got[0]), published)
	}
}

// A node that acknowledges nothing costs bounded memory and does not affect others. Large messages stay in order.
func TestASlowNode(t *testing.T) {
	w := newWorld(t, 1, 3)
	w.nodes[1].Listen(Channel, "a", 1)
	w.nodes[2].Listen(Channel, "a", 1)
	w.settle()
	large := make([]byte, 5<<20)
	for i := range 10 {
		w.nodes[0].Publish(Message{Channel: []byte("a"), Body: append(large, byte(i))})
		for {
			w.endTick(0)
			link := [2]int{0, 1}
			if len(w.links[link]) == 0 {
				break
			}
			w.nodes[1].Step(0, 1, w.links[link])
			w.links[link] = nil
			w.got[1] = append(w.got[1], w.nodes[1].Arrived()...)
			w.endTick(1)
			w.nodes[0].Step(0, 2, w.links[[2]int{1, 0}])
			w.links[[2]int{1, 0}] = nil
		}
	}
	f := &w.nodes[0].peers[1].out[messages]
	if f.waiting > maxQueuedBytes || w.nodes[0].Stats.Dropped == 0 ||
		len(w.links[[2]int{0, 2}]) > window/maxChunkBytes {
		t.Errorf("%d bytes wait, %d messages dropped, %d items under way",
			f.waiting, w.nodes[0].Stats.Dropped, len(w.links[[2]int{0, 2}]))
	}
	if len(w.got[1]) != 10 || w.got[1][9].Body[5<<20] != 9 {
		t.Errorf("the other has %d messages", len(w.got[1]))
	}
	w.settle()
	if got := w.got[2]; len(got) < 5 || len(got[0].Body) != 5<<20+1 {
		t.Errorf("%d messages", len(got))
	}
}

// A malformed record breaks the stream but does not crash the node.
func TestMalformedRecords(t *testing.T) {
	w := newWorld(t, 1, 2)
	for _, b := range []string{
		"\x00", "\x01\x09", "\x02\x00\x07", "\x03\x03\x01\x00", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01",
		"\x02\x03\x00",
	} {
		for s := range uint64(streams) {
			r := w.nodes[0]
			r.Step(0, 2, []wire.Message{
				{Kind: wire.MsgStream, ID: s, Blob: []byte(b)}, {Kind: wire.MsgStream, ID: s, Blob: []byte("more")},
			})
			if !r.peers[0].in[s].broken || len(r.Arrived()) > 0 {
				t.Errorf("%q is taken", b)
			}
			r.Down(0, 2)
			r.Connected(2, 1)
		}
	}
	w.nodes[0].Step(0, 2, []wire.Message{
		{Kind: wire.MsgStream, ID: 99, Blob: []byte("x")}, {Kind: wire.MsgStreamAck, ID: 1, Digest: 1 << 40},
	})
	if f := &w.nodes[0].peers[0].out[1]; f.taken != 0 {
		t.Error("more was taken than was sent")
	}
}

// Without faults, a message is one wire message that holds its record and nothing else, and no third node sees it.
func TestRoutingAddsNoTrafficWithoutFaults(t *testing.T) {
	w := newWorld(t, 1, 3)
	w.nodes[1].Listen(Channel, "a", 1)
	w.settle()
	for range 100 {
		m := text(Channel, "a", "body")
		w.nodes[0].Publish(m)
		if outs := w.nodes[0].Outs(); len(outs) != 1 || outs[0].To != 2 || !bytes.Equal(outs[0].Msg.Blob, m.record()) {
			t.Fatalf("the publisher sends %+v", outs)
		}
		w.endTick(0)
		w.move()
		if len(w.nodes[1].Outs())+len(w.nodes[2].Outs()) > 0 {
			t.Fatal("another node sends something")
		}
	}
}

// An earlier release sends no notes and ignores those that it gets. It is served directly, and never through others.
func TestAPeerThatCannotForward(t *testing.T) {
	r := NewRelay(1, 1)
	r.Connected(2, 1)
	r.Connected(3, 1)
	r.Step(0, 3, []wire.Message{{Kind: wire.MsgStream, ID: notes, Blob: note{kind: noteHello}.encode()}})
	m := text(Channel, "a", "body")
	r.Step(0, 2, []wire.Message{
		{Kind: wire.MsgStream, ID: control, Blob: subscriptionRecord(Channel, "a", 2)},
		{Kind: wire.MsgStream, ID: messages, Blob: m.record()},
		{Kind: wire.MsgStream, ID: messages, Blob: m.record()},
	})
	if n, got := r.Publish(m), len(r.Arrived()); n != 2 || got != 2 {
		t.Errorf("%d receivers, %d messages", n, got)
	}
	for _, o := range r.Outs() {
		if n, _ := decodeNote(o.Msg.Blob); o.Msg.ID == notes && n.kind == noteLinked {
			t.Errorf("node %d is offered a route to node %d", o.To, n.node.id)
		}
	}
}

func TestNotesKeepTheirEncoding(t *testing.T) {
	a, b := process{1, 2}, process{3, 300}
	for encoded, n := range map[string]note{
		"\x00":             {kind: noteHello},
		"\x01\x01\x02":     {kind: noteLinked, node: a},
		"\x02\x01\x02":     {kind: noteUnlinked, node: a},
		"\x03\x05\x06\x07": {kind: noteCursor, cursor: cursor{5, [streams]uint64{6, 7}}},
		"\x04\x01\x02\x03\xac\x02\x05\x01\x07x": {
			kind: noteSegment, node: a, to: b, segment: segment{5, messages, 7, []byte("x")},
		},
	} {
		if got, ok := decodeNote([]byte(encoded)); !ok || !reflect.DeepEqual(got, n) || string(n.encode()) != encoded {
			t.Errorf("%q decodes to %+v, and %+v encodes to %q", encoded, got, n, n.encode())
		}
		for size := range len(encoded) - len(n.segment.chunk) {
			if _, ok := decodeNote([]byte(encoded[:size])); ok {
				t.Errorf("the truncated note %q is accepted", encoded[:size])
			}
		}
	}
}
