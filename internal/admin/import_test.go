package admin

import (
	"strings"
	"testing"
	"time"

	"shoal/internal/member"
	"shoal/internal/strong"
	"shoal/ring"
	"shoal/test/bubble"
)

// settleWorld is a cluster whose merging replicas are in sync. Its first node leads the strong databases in groups.
type settleWorld struct {
	Membership // for the methods that IMPORT SETTLE does not use
	Peers      // likewise
	ring       *ring.Map
	groups     func() []strong.Status
}

func (w *settleWorld) Map() *ring.Map { return w.ring }

func (w *settleWorld) Reports(*ring.Map) map[ring.NodeID]*Report {
	return map[ring.NodeID]*Report{1: {Strong: w.groups()}}
}

func (w *settleWorld) ask([]ring.Member, SettleRequest) (map[ring.NodeID]member.Obstacle, bool) {
	return map[ring.NodeID]member.Obstacle{1: {}, 2: {}, 3: {}}, true
}

// settleWith runs IMPORT SETTLE in a cluster whose databases 1 and 2 are strong.
func settleWith(t *testing.T, imports ring.DatabaseSet, groups func() []strong.Status) error {
	mode := ring.DatabaseMode{Mode: ring.Strong, Generation: 7}
	m := threeMembers().AtLevel(ring.Level3).WithModes(ring.Modes{1: mode, 2: mode}).WithImports(0, imports)
	w := &settleWorld{ring: m, groups: groups}
	o := &Operator{Membership: w, Peers: w, Settler: Settler{Map: w.Map, Ask: w.ask}}
	return o.SettleImports(t.Context(), time.Minute, Fence{}, func() bool { return true })
}

func leading(db int, last, lag uint64) strong.Status {
	return strong.Status{
		DB: db, Generation: 7, Term: 1, Role: strong.Leader, Serving: true, Settled: true, LastIndex: last, Lag: lag,
	}
}

func TestSettleWaitsForTheVotersOfTheImportedDatabases(t *testing.T) {
	secondLags := func() []strong.Status { return []strong.Status{leading(1, 9, 0), leading(2, 9, 1)} }
	secondHasNoLeader := func() []strong.Status { return []strong.Status{leading(1, 9, 0)} }
	for name, x := range map[string]struct {
		imports ring.DatabaseSet
		groups  func() []strong.Status
		want    string
	}{
		"no import":             {0, secondLags, "database 2 is strong, and not all of its voters have caught up"},
		"it lags":               {ring.OneDatabase(2), secondLags, "database 2 is strong, and not all of its voters"},
		"it has no leader":      {ring.OneDatabase(2), secondHasNoLeader, "database 2 is strong, and it has no leader"},
		"another lags":          {ring.OneDatabase(1), secondLags, ""},
		"another has no leader": {ring.OneDatabase(1), secondHasNoLeader, ""},
		"it is merging":         {ring.OneDatabase(0), secondHasNoLeader, ""},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				err := settleWith(t, x.imports, x.groups)
				if (err == nil) != (x.want == "") || err != nil && !strings.Contains(err.Error(), x.want) {
					t.Errorf("got %v, want %q", err, x.want)
				}
			})
		})
	}
}

func TestLaterWritesDoNotProlongSettle(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		last := uint64(100)
		err := settleWith(t, 0, func() []strong.Status {
			last++
			return []strong.Status{leading(1, last, 5), leading(2, 9, 0)}
		})
		if err != nil || last != 106 {
			t.Errorf("the wait ended at index %d instead of 106: %v", last, err)
		}
	})
}

// contestedRing decides another change instead of the first one that is proposed.
type contestedRing struct {
	Membership // for the methods that IMPORT BEGIN does not use
	Peers      // likewise
	ring       *ring.Map
	proposals  int
}

func (c *contestedRing) Map() *ring.Map        { return c.ring }
func (c *contestedRing) Live(ring.NodeID) bool { return true }

func (c *contestedRing) Propose(m *ring.Map, plan Planner) error {
	next, err := plan(m, nil)
	if err != nil {
		return err
	}
	c.proposals++
	if c.proposals == 1 {
		next = m.WithImports(0, m.Imports()|ring.OneDatabase(9))
	}
	c.ring = next
	return nil
}

func (c *contestedRing) Reports(m *ring.Map) map[ring.NodeID]*Report {
	return map[ring.NodeID]*Report{1: {Epoch: m.Epoch}, 2: {Epoch: m.Epoch}, 3: {Epoch: m.Epoch}}
}

func TestATakeoverIsRepeatedIfAnotherChangeWins(t *testing.T) {
	const former, unnamed, named = ring.FirstImportID, 0, ring.FirstImportID + 1
	for _, id := range []ring.ImportID{unnamed, named} {
		c := &contestedRing{ring: threeMembers().AtLevel(ring.Level4).WithImports(former, ring.OneDatabase(1))}
		o := &Operator{Membership: c, Peers: c}
		if err := o.BeginImport(t.Context(), id, ring.OneDatabase(1), true); err != nil {
			t.Fatal(err)
		}
		if c.ring.ImportsOf(former).Has(1) || !c.ring.ImportsOf(id).Has(1) {
			t.Errorf("import %d got OK after %d proposals, but has not taken the database over", id, c.proposals)
		}
	}
}
