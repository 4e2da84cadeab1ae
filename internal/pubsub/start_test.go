package pubsub

import (
	"testing"

	"shoal/ring"
)

// restarted returns three nodes, of which the first has no connection yet and the last has a subscriber.
func restarted(t *testing.T) (*world, *Relay) {
	w := newWorld(t, 1, 3)
	w.cut(0, 1)
	w.cut(0, 2)
	w.nodes[2].Listen(Channel, "news", 1)
	w.settle()
	w.nodes[0].Expect([]ring.NodeID{1, 2, 3}, 1000)
	return w, w.nodes[0]
}

func TestAStartEndsWhenAllSubscriptionsHaveArrived(t *testing.T) {
	w, r := restarted(t)
	w.connect(0, 1) // the third node is reached through the second
	for r.Starting() {
		for i := range w.nodes {
			w.endTick(i)
		}
		if !w.move() {
			t.Fatal("the node is still starting, although it reaches all members")
		}
	}
	if n := r.Publish(text(Channel, "news", "first")); n != 1 {
		t.Errorf("the first message has %d receivers", n)
	}
	w.cut(0, 1)
	if r.Starting() {
		t.Error("a broken link has made the node start again")
	}
}

func TestAStartEndsWithoutTheMembersThatAreDown(t *testing.T) {
	_, r := restarted(t)
	for _, now := range []int64{5000, 5999} {
		r.Tick(now)
		if !r.Starting() {
			t.Fatalf("the start has ended at %d", now)
		}
	}
	r.Tick(6000)
	if r.Starting() {
		t.Error("the start has outlasted its patience")
	}
}
