package handoff

import (
	"errors"
	"testing"

	"shoal/ring"
)

// noRoomToMark is as the engine when its log takes nothing: the mark is set, and written with a later tick.
type noRoomToMark struct{ *shelf }

func (s noRoomToMark) FullSync(p ring.Partition, on bool) error {
	return errors.Join(s.shelf.FullSync(p, on), errors.New("no room"))
}

// A marked replica does not sync incrementally, so nothing would find it to be behind again.
func TestAReplicaMarkedOnAFullDiskTakesAFullSync(t *testing.T) {
	x := newWard(t, 3, nil)
	x.stores[0].write("k")
	r := x.refillers[1]
	r.store = noRoomToMark{x.stores[1]}
	r.Behind(x.now, 0, x.ids[0])
	r.store = x.stores[1]
	x.pass(10_000)
	x.equal()
}
