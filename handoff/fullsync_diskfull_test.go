package handoff

import (
	"errors"
	"testing"

	"shoal/ring"
)

// noRoomToMark behaves like an engine whose log is full: the mark is set, and written with a later tick.
type noRoomToMark struct{ *logStore }

func (s noRoomToMark) FullSync(p ring.Partition, on bool) error {
	return errors.Join(s.logStore.FullSync(p, on), errors.New("no room"))
}

// A marked replica does not sync incrementally, so nothing would find it to be behind again.
func TestAReplicaMarkedOnAFullDiskTakesAFullSync(t *testing.T) {
	x := newSyncWorld(t, 3, nil)
	x.stores[0].write("k")
	r := x.refillers[1]
	r.store = noRoomToMark{x.stores[1]}
	r.Behind(x.now, 0, x.ids[0])
	r.store = x.stores[1]
	x.pass(10_000)
	x.equal()
}
