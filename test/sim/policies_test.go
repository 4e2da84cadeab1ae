package sim

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/internal/conflict/policy"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// unionMerger merges lists of items that are separated by commas.
type unionMerger struct{}

func (unionMerger) Merge(_ string, _, values [][]byte) ([]byte, error) {
	var items []string
	for _, v := range values {
		items = append(items, strings.Split(string(v), ",")...)
	}
	slices.Sort(items)
	return []byte(strings.Join(slices.Compact(items), ",")), nil
}

// seenByConflictsGet tells the oracle which writes a reply of CONFLICTS GET has shown.
func (h *history) seenByConflictsGet(reply []byte) set {
	text, conflicts, err := types.DecodeConflicts(reply)
	context, notHex := hex.AppendDecode(nil, text)
	if err = errors.Join(err, notHex); err != nil {
		h.t.Fatal(err)
	}
	var shown []types.Sibling
	for _, rival := range conflicts[0].Rivals {
		for _, f := range h.oracle.facts {
			if f.value == string(rival.Value) { // one rival stands for all equal values
				shown = append(shown, types.Sibling{Dot: f.dot})
			}
		}
	}
	return h.oracle.contextSeen(h.keys[0], context, shown)
}

// startResolution applies the union policy to the only key on one node, as its resolver would.
func (h *history) startResolution(at int) *policy.Resolution {
	r := &policy.Resolution{Key: []byte(h.keys[0]), Policy: policy.Policy{Action: policy.Function}}
	var step func(results []wire.Result)
	step = func(results []wire.Result) {
		for _, next := range r.Next(results, unionMerger{}) { // a string has at most one conflict
			op := h.newOp(next.Code, h.keys[0])
			op.any, op.args = true, next.Args
			if op.code == opKeep {
				op.seen = h.seenByConflictsGet(results[0].Value)
			}
			op.then = func() { step([]wire.Result{op.result}) }
			h.start(at, op)
		}
	}
	step(nil)
	return r
}

// Two owners without a link between them each coordinate the key, and resolve its conflict at almost the same time,
// while a client may add a rival that neither has seen.
func TestAUnionPolicyConvergesAndStopsWriting(t *testing.T) {
	bothWrote := false
	for lag := range int64(12) {
		for _, late := range []bool{false, true} {
			t.Run(fmt.Sprint(lag, late), func(t *testing.T) {
				h := newHistory(t, func(c *Config) { c.contexts = false })
				a, b, key, want := h.owner(0), h.owner(1), h.keys[0], "eggs,milk"
				h.part(a, b, 3000)
				h.advance(h.now + 600)
				h.finish(a, h.newCommand("vset", key, "", "milk"))
				h.finish(b, h.newCommand("vset", key, "", "eggs"))

				one := h.startResolution(a)
				h.advance(h.now + lag)
				two := h.startResolution(b)
				if late {
					h.finish(b, h.newCommand("vset", key, "", "tea"))
					want += ",tea"
				}
				h.advance(h.now + 5000)
				bothWrote = bothWrote || one.Resolved > 0 && two.Resolved > 0

				for round := range 2 { // the first is for conflicts that the healed link has brought
					one, two = h.startResolution(a), h.startResolution(b)
					h.advance(h.now + 1000)
					if wrote := one.Resolved + two.Resolved; wrote > 0 && (round > 0 || !late) {
						t.Fatalf("round %d has written %d times", round, wrote)
					}
				}
				for i := range 3 {
					if got := h.finish(h.owner(i), h.newCommand("get", key)).result.Value; string(got) != want {
						t.Errorf("owner %d has %q, want %q", i, got, want)
					}
				}
			})
		}
	}
	if !bothWrote {
		t.Error("the owners never resolved the conflict at once")
	}
}

func (n *node) seesAllOwners() bool {
	return n.Syncer.InSync(0) && n.Syncer.Current(0) && n.Syncer.PeerClocks().AllConnected(0)
}

// keepNewest applies the policy NEWEST to the only key on one node, and returns the number of conflicts that it ended.
func (h *history) keepNewest(at int) int {
	n := h.nodes[at]
	r := &policy.Resolution{
		Key: []byte(h.keys[0]), Policy: policy.Policy{Action: policy.Newest},
		Level: n.disk.ring.Level(), Complete: n.seesAllOwners(),
	}
	for next := r.Next(nil, nil); len(next) > 0; {
		op := h.newOp(next[0].Code, h.keys[0])
		op.any, op.args = true, next[0].Args
		next = r.Next([]wire.Result{h.finish(at, op).result}, nil)
	}
	return r.Resolved
}

// Each of three owners writes alone. Two of them reconnect and apply the policy before the third returns.
func TestNewestKeepsTheNewestWriteWhenSidesReconnectInStages(t *testing.T) {
	for _, x := range []struct {
		writes     [3]string
		read, want string
	}{
		{[3]string{"set a", "set b", "set c"}, "get", "c"},
		{[3]string{"hset f a", "hset f b", "hset f c"}, "hget f", "c"},
		{[3]string{"hincrby f 1", "hset f 7", "hincrby f 2"}, "hget f", "3"},
		{[3]string{"hset f a", "set b", "hset g c"}, "hget f", "a"},
	} {
		for late := range 3 {
			for _, large := range []bool{false, true} {
				t.Run(fmt.Sprint(x.writes, late, large), func(t *testing.T) {
					h := newHistory(t, func(c *Config) {
						c.strict, c.r, c.w, c.contexts, c.grown, c.every = false, 1, 1, false, large, 100
					})
					run := func(owner int, command string) *operation {
						words := slices.Insert(strings.Fields(command), 1, h.keys[0])
						return h.finish(h.owner(owner), h.newCommand(words[0], words[1:]...))
					}
					one, two := h.owner((late+1)%3), h.owner((late+2)%3)
					h.part(one, two, 2000)
					h.part(one, h.owner(late), 6000)
					h.part(two, h.owner(late), 6000)
					h.advance(h.now + 800)
					for i, write := range x.writes {
						run(i, write)
					}
					h.advance(h.now + 3500)
					if early := h.keepNewest(one); x.want == "c" && early != 1 {
						t.Errorf("the policy has ended %d conflicts between the first two sides", early)
					}
					h.until("all owners are connected", h.nodes[one].seesAllOwners)
					h.keepNewest(one)
					h.advance(h.now + 1000)
					for i := range 3 {
						if got := run(i, x.read).result.Value; string(got) != x.want {
							t.Errorf("owner %d has %q, want %q", i, got, x.want)
						}
						if row := h.nodes[i].disk.live[0].rows[h.keys[0]]; row.MayHaveConflict() {
							t.Errorf("owner %d still has a conflict: %s", i, h.oracle.names(row))
						}
					}
				})
			}
		}
	}
}
