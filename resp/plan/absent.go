package plan

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// AbsentKeys is the watched keys of a transaction that were missing in the client's site. The mark of such a key holds
// a ticket of that site's coordinator, so a transaction that goes to the home site needs a mark from there instead.
//
// The caller executes the operations of Watch at home, and then in its own site. A write since WATCH shows in one of
// the two: in the home site's vector while the row exists there, and otherwise in the local ticket, because a row is
// collected only after all owners have had it.
type AbsentKeys []*WatchedKey

// AbsentKeys returns those keys. One that a rule keeps in the home site was watched there already.
func (t *Transaction) AbsentKeys(rules ring.SiteRules) (keys AbsentKeys) {
	for i := range t.Units {
		u := &t.Units[i]
		for j := range u.Watched {
			k := &u.Watched[j]
			if u.slot < ring.Slots && types.MarksAbsence(k.Version) && rules.PlaceOf(k.Key) != ring.AlwaysHome {
				keys = append(keys, k)
			}
		}
	}
	return keys
}

// Watch returns the operations that mark the keys again.
func (keys AbsentKeys) Watch(atHome bool) []wire.Op {
	ops := make([]wire.Op, len(keys))
	for i, k := range keys {
		ops[i] = wire.Op{Code: types.Watch, Key: k.Key, AtHome: atHome}
	}
	return ops
}

// Exchange gives the keys their marks from the home site. It reports false if a key may have changed since WATCH, and
// the transaction must then not run.
func (keys AbsentKeys) Exchange(home, local []wire.Result) bool {
	for i, k := range keys {
		if home[i].Status != wire.OK || local[i].Status != wire.OK ||
			!types.StillAbsent(k.Version, local[i].Value, home[i].Value) {
			return false
		}
		k.Version = home[i].Value
	}
	return true
}
