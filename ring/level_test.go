package ring

import (
	"errors"
	"reflect"
	"testing"
)

func levelTestMap() *Map {
	return NewMap(ClusterID{1}, [32]byte{}, 2, 4,
		Member{ID: 1, Name: "a", Client: "a:1", Peer: "a:2"}, Member{ID: 2, Name: "b", Client: "b:1", Peer: "b:2"})
}

func TestTheLevelIsRaisedByTheNextMapAndNeverLowered(t *testing.T) {
	first := levelTestMap()
	first.Sections = []Section{{7, "later"}}
	raised, err := first.decodeNext(first.Raised(Level3).Append(nil))
	if err != nil || first.Level() != Level2 || raised.Level() != Level3 {
		t.Fatalf("levels %d and %d: %v", first.Level(), raised.Level(), err)
	}
	if want := []Section{{levelTag, "\x03"}, {7, "later"}}; !reflect.DeepEqual(raised.Sections, want) {
		t.Errorf("sections %+v, want %+v", raised.Sections, want)
	}
	if forced, _ := raised.Forced([]NodeID{2}); forced.Level() != Level3 || raised.Raised(Level2).Level() != Level3 {
		t.Error("a later map has lost the level")
	}
	lowered := raised.successor().tidy()
	lowered.Sections = nil
	if err := raised.checkNext(lowered); !errors.Is(err, ErrBadSuccessor) {
		t.Errorf("a map that lowers the level: %v", err)
	}
}

func TestAMalformedLevelIsRefused(t *testing.T) {
	for _, body := range []string{"", "\x02", "\x03\x03"} {
		m := levelTestMap()
		m.Sections = []Section{{levelTag, body}}
		if _, err := DecodeMap(m.Append(nil)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%q: %v", body, err)
		}
	}
}
