package plan

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Sites is what a node's ring map says about the site in which a command runs. It is nil in a cluster without sites.
type Sites struct {
	Rules ring.SiteRules
	Away  bool // the node is outside the home site
}

// SitesOf returns the Sites of a member. m may be nil.
func SitesOf(m *ring.Map, self ring.NodeID) *Sites {
	if !m.HasSites() {
		return nil
	}
	all := m.Sites()
	return &Sites{Rules: all.Rules, Away: m.SiteOf(self) != all.Home}
}

// ClassOn returns the class that a command has on some stored keys.
func (s *Sites) ClassOn(class types.Class, keys ...[]byte) types.Class {
	if s == nil {
		return types.Local
	}
	total := JointClass{Rules: s.Rules}
	total.AddCommand(class)
	for _, key := range keys {
		total.AddKey(key)
	}
	return total.Class()
}

// KeptAtHome reports whether a rule sends an operation to another site. Its reply may precede a quorum in this one.
func (s *Sites) KeptAtHome(op *wire.Op) bool { return s.Away && op.Place(s.Rules) == ring.AlwaysHome }

// JointClass finds the class of commands that run together, and so in one site. It is the class that they would have
// as one operation.
type JointClass struct {
	Rules ring.SiteRules

	highest types.Class
	place   ring.Place
	keyed   bool // place is set
}

// AddCommand adds the class that a command has without rules.
func (j *JointClass) AddCommand(class types.Class) { j.highest = max(j.highest, class) }

// AddKey adds a stored key.
func (j *JointClass) AddKey(key []byte) { j.addPlace(j.Rules.PlaceOf(key)) }

func (j *JointClass) addPlace(place ring.Place) {
	if j.keyed {
		place = wire.JoinPlaces(j.place, place)
	}
	j.place, j.keyed = place, true
}

// AddTransaction adds the operations and the watched keys of a transaction, except those in strong databases.
func (j *JointClass) AddTransaction(t *Transaction) {
	for i := range t.Units {
		u := &t.Units[i]
		if u.slot >= ring.Slots {
			continue
		}
		for _, k := range u.Watched {
			j.AddKey(k.Key)
			j.AddCommand(types.OnlyHome)
		}
		for k := range u.Ops {
			op := &u.Ops[k]
			j.addPlace(op.Place(j.Rules))
			j.AddCommand(types.ClassOf(op.Code, op.Args))
		}
	}
}

// Class returns the class of all that was added.
func (j *JointClass) Class() types.Class { return wire.ClassIn(j.place, j.highest) }
