package ring

import (
	"fmt"
	"slices"
	"strings"
)

// Bootstrap is the part of a node without a ring map in making the first one: nobody founds a cluster for others unless
// all of them stand behind it at one moment.
//
// A node asks all that it was told to join, in rounds (Ask, Heard, End), and answers those who ask it (Answer). Of the
// nodes that want to found, each follows one: the least id. Whom all others, the same ones, say to follow in two rounds
// in a row, while it follows nobody itself, makes the map. No two can: one would have followed the other while it asked
// itself, or after it had made its map. And if one made a map before and lost it with its folder, nobody has it: who
// had taken it between the rounds would have said so in the second, and later it does not count any more (see Take).
//
// Nothing of this is on a disk but the map itself, so a crash or a lost folder at any moment only starts it over.
//
// Times are in ms of any clock that never jumps. It is not safe for concurrent use.
type Bootstrap struct {
	self   Member
	expect int    // how many found together; 0: it waits for others to found
	n      int    // copies asked for; 0: any
	told   bool   // an operator wants it to found with whoever is there
	listed bool   // somebody was told to join it: others do not count who asks without being asked
	chosen bool   // there is a map: nobody can be followed any more
	leader NodeID // who is followed; itself when it wants to found, 0 for nobody

	leaderTold bool
	heard      int64  // when the leader last asked
	promised   uint64 // see Promised

	round, last []BootstrapMessage // what was heard in this round and the one before
	steady      int                // rounds that began since the node wants to found and follows nobody
}

// followFor is how long a leader that is silent is followed.
const followFor = 3000

// BootstrapMessage is what a node without a map says of itself, when it asks as when it answers.
type BootstrapMessage struct {
	Member  Member `json:"Member"`
	Expect  int    `json:"Expect"`
	N       int    `json:"N"`
	Told    bool   `json:"Told"`
	Leads   bool   `json:"Leads"`   // it wants to found, and follows nobody
	Follows NodeID `json:"Follows"` // 0: nobody
}

// NewBootstrap makes the machine of a node without a map. expect is how many nodes are to found the cluster together;
// with 0 it waits for them.
func NewBootstrap(self Member, expect, n int) *Bootstrap {
	f := &Bootstrap{self: self, expect: expect, n: n}
	f.follow(f.own(), false)
	return f
}

// Tell makes the node found with whoever is there: an operator wants it.
func (f *Bootstrap) Tell() {
	if !f.told {
		f.told, f.listed = true, true
		f.follow(f.self.ID, true)
	}
}

// own is whom the node follows when nobody asks it to: itself, if it wants to found.
func (f *Bootstrap) own() NodeID {
	if f.told || f.expect > 0 {
		return f.self.ID
	}
	return 0
}

func (f *Bootstrap) follow(id NodeID, told bool) {
	if f.leader != id {
		f.leader, f.steady = id, 0
	}
	f.leaderTold = told
}

func (f *Bootstrap) word() BootstrapMessage {
	w := BootstrapMessage{Member: f.self, Expect: f.expect, N: f.n, Told: f.told}
	if f.leader == f.self.ID {
		w.Leads = f.listed
	} else {
		w.Follows = f.leader
	}
	return w
}

// Promised counts the times that this node has told another that it follows it.
func (f *Bootstrap) Promised() uint64 { return f.promised }

// Take reports whether a map that somebody made counts, and then ends the founding for this node. It does not if the
// node has told another that it follows it since it asked the question (when Promised was this) that the map is the
// answer to: that other may have made a map of its own meanwhile, and the answer may come from a folder that is lost.
func (f *Bootstrap) Take(promised uint64) bool {
	f.chosen = f.chosen || f.promised == promised
	return f.chosen
}

// Answer takes in who asks, and says whom this node follows.
func (f *Bootstrap) Answer(now int64, asks BootstrapMessage) BootstrapMessage {
	f.listed = true
	f.expire(now)
	switch {
	case f.chosen:
	case asks.Leads && f.prefers(asks):
		f.follow(asks.Member.ID, asks.Told)
		f.heard = now
	case asks.Member.ID == f.leader: // it follows another by now
		f.follow(f.own(), f.told)
	}
	w := f.word()
	if f.chosen {
		w.Leads, w.Follows = false, 0
	}
	if w.Follows == asks.Member.ID {
		f.promised++
	}
	return w
}

// prefers reports whether who asks is to be followed rather than who is: what an operator said goes first, then the
// least id.
func (f *Bootstrap) prefers(asks BootstrapMessage) bool {
	switch {
	case f.leader == 0 || f.leader == asks.Member.ID:
		return true
	case asks.Told != f.leaderTold:
		return asks.Told
	}
	return asks.Member.ID < f.leader
}

func (f *Bootstrap) expire(now int64) {
	if f.leader != f.own() && now-f.heard > followFor {
		f.follow(f.own(), f.told)
	}
}

// Ask begins a round: the word is for everybody that the node was told to join.
func (f *Bootstrap) Ask(now int64) BootstrapMessage {
	f.expire(now)
	f.last, f.round = f.round, nil
	f.steady++
	return f.word()
}

// Heard takes in an answer of the round. An answer of the node itself says that it is among those to join.
func (f *Bootstrap) Heard(w BootstrapMessage) {
	switch {
	case w.Member.ID == f.self.ID:
		f.listed = true
	case !slices.ContainsFunc(f.round, func(x BootstrapMessage) bool { return x.Member.ID == w.Member.ID }):
		f.round = append(f.round, w)
	}
}

// Round is what was heard in it.
func (f *Bootstrap) Round() []BootstrapMessage { return f.round }

// End ends a round. Either all stand behind this node, and it returns those who found the cluster, itself included: it
// must make the map durable and answer with it from then on. Or it says what it waits for.
func (f *Bootstrap) End() (founders []Member, waits string) {
	if why := f.differs(); why != "" {
		return nil, why
	}
	switch there := len(f.round) + 1; {
	case f.told || f.expect == 0:
	case there < f.expect:
		return nil, fmt.Sprintf("waiting for all %d nodes to bootstrap the cluster: %d reachable (%s)",
			f.expect, there, f.names())
	case there > f.expect:
		return nil, fmt.Sprintf("%d nodes are reachable (%s), but --expect says %d: start all with the right number",
			there, f.names(), f.expect)
	}
	if f.leader != f.self.ID {
		return nil, f.waitsForLeader()
	}
	if !f.listed {
		return nil,
			"no --join address leads to this node: it will join once the others have bootstrapped the cluster"
	}
	if !f.followed() {
		return nil, fmt.Sprintf("bootstrapping the cluster with %s", f.names())
	}
	f.chosen = true
	founders = []Member{f.self}
	for _, w := range f.round {
		founders = append(founders, w.Member)
	}
	return founders, ""
}

// followed reports whether all have followed this node in this round and the one before, and it nobody since that
// began.
func (f *Bootstrap) followed() bool {
	if f.steady < 2 || len(f.round) != len(f.last) {
		return false
	}
	for _, w := range f.round {
		before := slices.ContainsFunc(f.last, func(x BootstrapMessage) bool {
			return x.Member.ID == w.Member.ID && x.Follows == f.self.ID
		})
		if !before || w.Follows != f.self.ID {
			return false
		}
	}
	return true
}

// differs says what the nodes were told differently, "" when nothing.
func (f *Bootstrap) differs() string {
	names := map[string]bool{f.self.Name: true}
	for _, w := range f.round {
		switch {
		case names[w.Member.Name]:
			return fmt.Sprintf("two nodes have the name %q: give each its own", w.Member.Name)
		case f.expect > 0 && w.Expect > 0 && f.expect != w.Expect:
			return fmt.Sprintf("this node expects %d nodes and %s expects %d: start all with the same --expect",
				f.expect, w.Member.Name, w.Expect)
		case f.n > 0 && w.N > 0 && f.n != w.N:
			return fmt.Sprintf("this node asks for N=%d and %s for N=%d: start all with the same --n",
				f.n, w.Member.Name, w.N)
		}
		names[w.Member.Name] = true
	}
	return ""
}

func (f *Bootstrap) waitsForLeader() string {
	for _, w := range f.round {
		if w.Member.ID == f.leader {
			return fmt.Sprintf("waiting for %s to bootstrap the cluster", w.Member.Name)
		}
	}
	if f.leader != 0 {
		return "waiting for another node to bootstrap the cluster"
	}
	if len(f.round) == 0 {
		return "waiting for a cluster to join: no --join address answers"
	}
	return fmt.Sprintf("waiting for a cluster to join: no node has a ring map yet (%s); run shoal init against one "+
		"of them, or start all with --expect", f.names())
}

func (f *Bootstrap) names() string {
	all := []string{f.self.Name}
	for _, w := range f.round {
		all = append(all, w.Member.Name)
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}
