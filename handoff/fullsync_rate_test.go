package handoff

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// Rows are merged no faster than the rate limit allows.
func TestAFullSyncKeepsItsRateLimit(t *testing.T) {
	x := newSyncWorld(t, 2, func(c *FullSyncConfig) { c.MaxRows, c.TickRows = 2, 100 })
	x.refillers[1].SetRate(1, 100)
	for i := range 20 {
		x.stores[0].write(fmt.Sprintf("k%02d", i))
	}
	x.pass(1500)
	x.wipe(1)
	x.pass(100)
	if p := x.refillers[1].Progress(); p.Syncing != 1 || p.Rows == 0 || p.Rows > 12 || p.Bytes == 0 {
		t.Fatalf("%+v after 10 ticks", p)
	}
	x.refillers[1].SetRate(1, 1)
	x.pass(200)
	if x.refillers[1].Syncing(0) {
		t.Fatalf("%+v", x.refillers[1].Progress())
	}
	x.pass(2000)
	x.equal()
}

// One partition can use the whole budget, also on top of a replica that has most rows already.
func TestAFullSyncTakesSeveralRangesInOneTick(t *testing.T) {
	for _, wiped := range []bool{true, false} {
		x := newSyncWorld(t, 2, func(c *FullSyncConfig) { c.MaxRows, c.TickRows = 4, 40 })
		x.stores[0].alwaysReady, x.stores[1].alwaysReady = true, true
		for i := range 1000 {
			x.stores[0].write(fmt.Sprintf("k%03d", i))
		}
		x.pass(5000)
		if wiped {
			x.wipe(1)
		} else {
			x.refillers[1].Behind(x.now, 0, x.ids[0])
		}
		x.pass(200)
		// Each row is merged, and then scanned.
		if rows := x.refillers[1].Progress().Rows; rows < 20*40/3 || rows > 20*40/2+4 {
			t.Errorf("wiped %v: %d rows after 20 ticks", wiped, rows)
		}
	}
}

// A source that does not answer is replaced by another.
func TestASilentSourceIsReplaced(t *testing.T) {
	x := newSyncWorld(t, 3, nil)
	x.stores[0].write("k")
	x.pass(2000)
	x.wipe(2)
	silent := -1
	x.alter = func(_, to int, msg *wire.Message) bool {
		if msg.Kind == wire.MsgFullSync && silent < 0 {
			silent = to
		}
		return msg.Kind == wire.MsgFullSync && to == silent
	}
	x.pass(3000)
	x.equal()
}

// A full sync waits for a stalled source about as long as it would take to refetch the rows that it has sent.
func TestASourceIsGivenUpOnlyWhenThatCostsLess(t *testing.T) {
	for _, rows := range []int{10, 200} {
		x := newSyncWorld(t, 3, func(c *FullSyncConfig) { c.MaxRows = 2 })
		for i := range rows {
			x.stores[0].write(fmt.Sprintf("k%03d", i))
		}
		x.pass(2000)
		x.wipe(2)
		for i := 0; x.refillers[2].Stats.Rows < uint64(rows*3/4) && i < 1000; i++ {
			x.pass(10)
		}
		x.alter = func(_, _ int, msg *wire.Message) bool { return msg.Kind == wire.MsgFullSync }
		x.pass(300) // Retry is 100
		if kept := x.refillers[2].syncs[0].number > 0; kept != (rows == 200) {
			t.Errorf("%d rows: kept %v", rows, kept)
		}
	}
}

// Peers learn which replicas are in a full sync, and when none is any more.
func TestFullSyncsAreAnnounced(t *testing.T) {
	x := newSyncWorld(t, 2, nil)
	x.stores[0].write("k")
	x.pass(1500)
	var heard [][]byte
	last := uint64(0)
	x.alter = func(_, _ int, msg *wire.Message) bool {
		if msg.Kind == wire.MsgSyncing {
			if msg.ID <= last {
				t.Errorf("word %d after %d", msg.ID, last)
			}
			last = msg.ID
			heard = append(heard, msg.Blob)
		}
		return false
	}
	x.refillers[1].Behind(x.now, 0, x.ids[0])
	x.pass(500)
	if len(heard) < 2 || !slices.Equal(heard[0], []byte{1}) || len(heard[len(heard)-1]) != 0 {
		t.Fatalf("%v", heard)
	}
}

// An answer to another request, from another source or for another range is ignored.
func TestOnlyTheAnswerToTheOpenRequestIsAccepted(t *testing.T) {
	x := newSyncWorld(t, 3, nil)
	x.stores[0].write("k")
	x.pass(2000)
	x.wipe(2)
	x.alter = func(_, to int, msg *wire.Message) bool {
		if msg.Kind != wire.MsgFullSynced {
			return false
		}
		for _, wrong := range []func(*wire.Message){
			func(msg *wire.Message) { msg.ID++ },
			func(msg *wire.Message) { msg.Digest++ },
		} {
			c := *msg
			wrong(&c)
			x.refillers[2].Step(x.now, x.ids[0], []wire.Message{c})
			x.refillers[2].Step(x.now, x.ids[1], []wire.Message{c})
		}
		return true
	}
	x.pass(300)
	if len(x.stores[2].rows) != 0 || x.stores[2].adopts != 0 {
		t.Fatal("taken")
	}
	x.alter = nil
	x.pass(3000)
	x.equal()
}

func TestWhichReplicasNeedAFullSync(t *testing.T) {
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{}, 3, 4, member(1))
	next, err := m.WithMember(member(2))
	if err != nil {
		t.Fatal(err)
	}
	if NeedsFullSync(m, true) || NeedsFullSync(next, false) || !NeedsFullSync(next, true) {
		t.Fatal("only a replacement's replicas begin filling")
	}
}
