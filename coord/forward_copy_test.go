package coord

import (
	"testing"

	"shoal/internal/wire"
)

// A transaction or script that writes one key saves the acknowledgement, as a plain write does.
func TestAGroupThatWritesOneKeyIsAnsweredWithItsRow(t *testing.T) {
	x := newCluster(t)
	one := x.items(b, groupOp(nil, "set {k}a 1", "get {k}b"))
	for i, s := range x.stores[:3] {
		if v := s.rows["{k}a"].Versions; len(v) != 1 || string(v[0].Payload) != "1" {
			t.Errorf("owner %d holds %+v", i, v)
		}
	}
	if two := x.items(b, groupOp(nil, "set {k}a 2", "set {k}b 2")); one != two-2 {
		t.Errorf("%d messages for one key, and %d for two", one, two)
	}
	x.group(b, "2 OK", "get {k}a", "set {k}b 3") // the written key is not the operation's own
	x.group(c, "2 3", "get {k}a", "get {k}b")
}

func TestAGroupWhoseForwarderCannotStoreItsRowIsUncertain(t *testing.T) {
	x := newCluster(t)
	x.stores[b].damaged = map[string]bool{"{k}a": true}
	x.expect(x.do(b, groupOp(nil, "set {k}a 1")), wire.Uncertain)
}
