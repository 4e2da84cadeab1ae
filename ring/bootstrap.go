package ring

import (
	"fmt"
	"slices"
	"strings"
)

// Bootstrap is one node's part in creating the first ring map. A node creates a cluster for others only if all of them
// support it at the same moment.
//
// A node queries all its join addresses in rounds (StartRound, RecordAnswer, EndRound), and answers the queries of
// others (Answer). Among the nodes that want to bootstrap, each node follows one: that with the lowest ID. A node
// creates the map when the same set of peers reports following it in two consecutive rounds, while it follows no other
// node. Two nodes cannot both succeed, because one would have had to follow the other during its own rounds, or after
// creating its map. If a node created a map earlier and lost it with its data directory, no node has that map: one that
// took it between the rounds would have said so in the second, and later it is no longer accepted (see AcceptMap).
//
// Only the map itself is stored, so a crash or a lost data directory at any point just restarts the protocol.
//
// Times are in milliseconds of a monotonic clock. A Bootstrap is not safe for concurrent use.
type Bootstrap struct {
	// Standalone says that the node wants all databases to be strong. The initial members must agree on it.
	Standalone bool

	self      Member
	expect    int    // how many nodes bootstrap together; 0: wait for others to do it
	n         int    // requested replication factor; 0: any
	requested bool   // an operator asked this node to bootstrap with the reachable nodes
	listed    bool   // some node's join list includes this one; other nodes do not count it otherwise
	chosen    bool   // a map exists, so this node follows no one any more
	leader    NodeID // the node being followed: itself if it wants to bootstrap, 0 for none

	leaderRequested bool
	heard           int64  // when the leader last sent a query
	promised        uint64 // see Promised

	round, last []BootstrapMessage // the answers of this round and the previous one
	steady      int                // rounds started since the leader last changed
}

// followFor is how many milliseconds a silent leader is still followed.
const followFor = 3000

// BootstrapMessage describes a node without a ring map. It serves as both query and answer.
type BootstrapMessage struct {
	Member  Member `json:"Member"`
	Expect  int    `json:"Expect"`
	N       int    `json:"N"`
	Told    bool   `json:"Told"`
	Leads   bool   `json:"Leads"`   // it wants to bootstrap, and follows no other node
	Follows NodeID `json:"Follows"` // 0: none

	Standalone bool `json:"Standalone,omitempty"`
}

// NewBootstrap returns the state machine of a node without a ring map. expect is the number of nodes that bootstrap the
// cluster together; with 0, this node waits for others to do so.
func NewBootstrap(self Member, expect, n int) *Bootstrap {
	f := &Bootstrap{self: self, expect: expect, n: n}
	f.follow(f.defaultLeader(), false)
	return f
}

// RequestInit records an operator's request to bootstrap with whichever nodes are reachable.
func (f *Bootstrap) RequestInit() {
	if !f.requested {
		f.requested, f.listed = true, true
		f.follow(f.self.ID, true)
	}
}

// defaultLeader returns the node to follow when no other leads: this node if it wants to bootstrap, and otherwise 0.
func (f *Bootstrap) defaultLeader() NodeID {
	if f.requested || f.expect > 0 {
		return f.self.ID
	}
	return 0
}

func (f *Bootstrap) follow(id NodeID, requested bool) {
	if f.leader != id {
		f.leader, f.steady = id, 0
	}
	f.leaderRequested = requested
}

func (f *Bootstrap) message() BootstrapMessage {
	w := BootstrapMessage{Member: f.self, Expect: f.expect, N: f.n, Told: f.requested, Standalone: f.Standalone}
	if f.leader == f.self.ID {
		w.Leads = f.listed
	} else {
		w.Follows = f.leader
	}
	return w
}

// Promised returns how often this node has told another that it follows it.
func (f *Bootstrap) Promised() uint64 { return f.promised }

// AcceptMap reports whether a map received from another node may be used, and if so ends the bootstrap. promised is the
// value of Promised when the map was requested. The map is rejected if this node has promised to follow a node since
// then: that node may have created its own map, and the answer may come from a data directory that has since been lost.
func (f *Bootstrap) AcceptMap(promised uint64) bool {
	f.chosen = f.chosen || f.promised == promised
	return f.chosen
}

// Answer handles another node's query, and returns whom this node follows.
func (f *Bootstrap) Answer(now int64, asks BootstrapMessage) BootstrapMessage {
	f.listed = true
	f.expire(now)
	switch {
	case f.chosen:
	case asks.Leads && f.prefers(asks):
		f.follow(asks.Member.ID, asks.Told)
		f.heard = now
	case asks.Member.ID == f.leader: // the leader now follows another node
		f.follow(f.defaultLeader(), f.requested)
	}
	w := f.message()
	if f.chosen {
		w.Leads, w.Follows = false, 0
	}
	if w.Follows == asks.Member.ID {
		f.promised++
	}
	return w
}

// prefers reports whether to follow the querying node instead of the current leader. An operator's request wins, then
// the lowest ID.
func (f *Bootstrap) prefers(asks BootstrapMessage) bool {
	switch {
	case f.leader == 0 || f.leader == asks.Member.ID:
		return true
	case asks.Told != f.leaderRequested:
		return asks.Told
	}
	return asks.Member.ID < f.leader
}

func (f *Bootstrap) expire(now int64) {
	if f.leader != f.defaultLeader() && now-f.heard > followFor {
		f.follow(f.defaultLeader(), f.requested)
	}
}

// StartRound starts a round, and returns the query to send to every join address.
func (f *Bootstrap) StartRound(now int64) BootstrapMessage {
	f.expire(now)
	f.last, f.round = f.round, nil
	f.steady++
	return f.message()
}

// RecordAnswer records an answer in this round. An answer from the node itself shows that it is on the join list.
func (f *Bootstrap) RecordAnswer(w BootstrapMessage) {
	switch {
	case w.Member.ID == f.self.ID:
		f.listed = true
	case !slices.ContainsFunc(f.round, func(x BootstrapMessage) bool { return x.Member.ID == w.Member.ID }):
		f.round = append(f.round, w)
	}
}

// Round returns the answers of this round.
func (f *Bootstrap) Round() []BootstrapMessage { return f.round }

// EndRound finishes a round. If all nodes support this one, it returns the initial members, including itself; the
// caller must make the map durable and answer with it from then on. Otherwise it returns what the node is waiting for.
func (f *Bootstrap) EndRound() (members []Member, waits string) {
	if why := f.conflict(); why != "" {
		return nil, why
	}
	switch reachable := len(f.round) + 1; {
	case f.requested || f.expect == 0:
	case reachable < f.expect:
		return nil, fmt.Sprintf("waiting for all %d nodes to bootstrap the cluster: %d reachable (%s)",
			f.expect, reachable, f.names())
	case reachable > f.expect:
		return nil, fmt.Sprintf("%d nodes are reachable (%s), but --expect says %d: start all with the right number",
			reachable, f.names(), f.expect)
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
	members = []Member{f.self}
	for _, w := range f.round {
		members = append(members, w.Member)
	}
	return members, ""
}

// N returns the replication factor that the initial members from EndRound ask for, or 0 if none of them asks for one.
func (f *Bootstrap) N() int {
	_, n := f.firstN()
	return n
}

// firstN returns the first request for a replication factor in this round, and who makes it. n is 0 if there is none.
func (f *Bootstrap) firstN() (asker string, n int) {
	if f.n != 0 {
		return "this node", f.n
	}
	for _, w := range f.round {
		if w.N != 0 {
			return w.Member.Name, w.N
		}
	}
	return "", 0
}

// followed reports whether all peers followed this node in this round and the previous one, during which this node
// followed no other.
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

// conflict describes a conflict between the nodes' settings, or returns "".
func (f *Bootstrap) conflict() string {
	names := map[string]bool{f.self.Name: true}
	asker, n := f.firstN()
	for _, w := range f.round {
		switch {
		case names[w.Member.Name]:
			return fmt.Sprintf("two nodes have the name %q: give each its own", w.Member.Name)
		case f.expect > 0 && w.Expect > 0 && f.expect != w.Expect:
			return fmt.Sprintf("this node expects %d nodes and %s expects %d: start all with the same --expect",
				f.expect, w.Member.Name, w.Expect)
		case w.N < 0 || w.N > MaxN:
			return fmt.Sprintf("%s asks for N=%d: start it with an --n from 1 to %d", w.Member.Name, w.N, MaxN)
		case w.N != 0 && w.N != n:
			return fmt.Sprintf("%s asks for N=%d and %s for N=%d: start all with the same --n",
				asker, n, w.Member.Name, w.N)
		case f.Standalone != w.Standalone:
			with, without := f.self.Name, w.Member.Name
			if w.Standalone {
				with, without = without, with
			}
			return fmt.Sprintf("%s was started with --standalone and %s without: start all with it, or none",
				with, without)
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
