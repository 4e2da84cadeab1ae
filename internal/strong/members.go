package strong

import (
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"shoal/internal/binread"
	"shoal/ring"
)

// steward is the part of a leader that makes the owners of the database's partition its voters, one change at a time,
// and the first of them the leader.
type steward struct {
	*env
	disk  *disk
	node  *raft.RawNode
	links *links
	since int64

	changing   uint64 // the index of the last change that it has proposed
	dismissAt  int64
	wantsEntry bool // by which a replica finds that it has diverged: see acknowledgesUnknown
	handover   handover
	applied    trail
}

const (
	caughtUpWithin = 8   // entries
	dismissEvery   = 200 // ms
)

// applyChange applies an entry that changes the configuration. The context of one that adds a learner is its node.
func applyChange(node *raft.RawNode, s *state, e *pb.Entry) error {
	var change pb.ConfChangeV2
	if err := proto.Unmarshal(e.Data, &change); err != nil {
		return err
	}
	var added member
	if context := binread.New(change.Context); context.More() && len(change.Changes) == 1 {
		added = member{change.Changes[0].GetNodeId(), ring.NodeID(context.Uvarint())}
	}
	s.reconfigure(e.GetIndex(), node.ApplyConfChange(&change), added)
	return nil
}

// allHave returns the index up to which every replica has the log.
func (s *steward) allHave() uint64 {
	least := uint64(math.MaxUint64)
	s.node.WithProgress(func(_ uint64, _ raft.ProgressType, p tracker.Progress) { least = min(least, p.Match) })
	return least
}

// catchingUp returns the index after which a responding replica needs the log.
func (s *steward) catchingUp() uint64 {
	least := uint64(math.MaxUint64)
	s.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		at := p.Match
		if p.State != tracker.StateReplicate {
			at = p.Next - 1
		}
		if at >= s.disk.base && (p.State == tracker.StateSnapshot || s.links.responds(id)) {
			least = min(least, at)
		}
	})
	return least
}

// inSync returns the replicas that respond and have caught up.
func (s *steward) inSync() (ids []uint64) {
	s.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		caughtUp := p.Match+s.links.heldBack(id)+caughtUpWithin >= s.expectedOf(id)
		if p.State == tracker.StateReplicate && caughtUp && s.links.responds(id) {
			ids = append(ids, id)
		}
	})
	return ids
}

// expectedOf returns the index that a replica which keeps up has confirmed. One in another site always lacks the
// entries of the last round trip, however many those are.
func (s *steward) expectedOf(id uint64) uint64 {
	if s.hasSites && s.applied.older != 0 && !s.ring.Near(s.links.nodeOf(id), s.cfg.Self) {
		return s.applied.older
	}
	return s.disk.state.index
}

func (s *steward) votersInSync() int {
	return len(slices.DeleteFunc(s.inSync(), func(id uint64) bool { return !s.disk.state.votes(id) }))
}

// canSpareVoter reports whether the others keep a majority if this replica stops.
func (s *steward) canSpareVoter() bool {
	state := &s.disk.state
	return state.confirmed && s.votersInSync()-1 > len(state.conf.Voters)/2
}

// hasOnlyCopy reports whether no other replica has the rows. If one is unreadable, it is lost, and no snapshot can be
// sent until a recovery has deleted it.
func (s *steward) hasOnlyCopy() bool {
	others := false
	s.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		others = others || id != s.links.self && (p.Match > 0 || s.disk.state.votes(id))
	})
	return !others
}

// wanted reports whether a member is on an owner, and is not known to have lost its state.
func (s *steward) wanted(m member) bool {
	a := s.advertOf(m.node, s.disk.db)
	return slices.Contains(s.owners(s.disk.db), m.node) &&
		(m.id == s.links.self || m.node != s.cfg.Self && (a == nil || a.replica == m.id))
}

// ownersVoting counts the owners that have a voter.
func (s *steward) ownersVoting() (n int) {
	for _, m := range s.disk.state.members {
		n += int(bit(s.disk.state.votes(m.id) && s.wanted(m)))
	}
	return n
}

// settled reports whether the voters are exactly the owners.
func (s *steward) settled() bool {
	state, owners := &s.disk.state, len(s.owners(s.disk.db))
	return state.confirmed && state.open && s.ownersVoting() == owners && len(state.members) == owners
}

// tick takes the next step. busy says that a long script is running.
func (s *steward) tick(fit, busy bool) {
	s.applied.note(s.now, s.disk.state.index)
	s.endLateHandover()
	if s.handingOver() {
		return
	}
	state := &s.disk.state
	if state.index < s.changing {
		return
	}
	opens := !state.open && s.ownersVoting() > len(s.owners(s.disk.db))/2
	switch {
	case state.joint():
		s.change(&pb.ConfChangeV2{})
	case opens:
		s.confirm(true)
	case !fit && s.beginHandover(s.owners(s.disk.db)):
	case !busy && s.grantNewTerm():
	case !s.settled() && (s.dropLearner() || s.addLearner() || s.changeVoters()):
	case !state.confirmed || s.wantsEntry:
		s.confirm(false)
	case !busy && s.yieldToEarlierOwner():
	default:
		s.dismiss()
	}
}

// confirm proposes an entry after the last change was applied. Whoever stores it also stores that the change is
// committed, so once it is committed in turn, no election needs a removed voter.
func (s *steward) confirm(open bool) {
	if s.node.Propose(appendNumbers(nil, uint64(recordConfirm), s.disk.state.confIndex, bit(open))) == nil {
		s.changing, s.wantsEntry = s.disk.last+1, false
	}
}

func (s *steward) change(c *pb.ConfChangeV2) {
	if len(c.Changes) > 1 {
		c.Transition = pb.ConfChangeTransitionJointExplicit.Enum()
	}
	if s.node.ProposeConfChange(c) == nil {
		s.changing = s.disk.last + 1
	}
}

func single(kind pb.ConfChangeType, id uint64) *pb.ConfChangeSingle {
	return &pb.ConfChangeSingle{Type: kind.Enum(), NodeId: new(id)}
}

func (s *steward) dropLearner() bool {
	for _, m := range s.disk.state.members {
		if !s.disk.state.votes(m.id) && !s.wanted(m) {
			s.change(&pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{single(pb.ConfChangeRemoveNode, m.id)}})
			return true
		}
	}
	return false
}

// addLearner adds the replica that an owner has announced.
func (s *steward) addLearner() bool {
	for _, owner := range s.owners(s.disk.db) {
		if a := s.advertOf(owner, s.disk.db); a != nil && a.replica != 0 && s.disk.state.nodeOf(a.replica) == 0 {
			s.change(&pb.ConfChangeV2{
				Changes: []*pb.ConfChangeSingle{single(pb.ConfChangeAddLearnerNode, a.replica)},
				Context: appendNumbers(nil, uint64(owner)),
			})
			s.notify(Notice{DB: s.disk.db, Text: "adding a replica", Node: owner})
			return true
		}
	}
	return false
}

// changeVoters promotes the learners that have caught up, and removes as many unwanted voters, or all of them once
// every owner votes. The leader never removes itself, because the others might not learn that they no longer need it.
func (s *steward) changeVoters() bool {
	state, inSync := &s.disk.state, s.inSync()
	voters := slices.Clone(state.conf.Voters)
	var changes []*pb.ConfChangeSingle
	for _, id := range state.conf.Learners {
		if slices.Contains(inSync, id) {
			voters, changes = append(voters, id), append(changes, single(pb.ConfChangeAddNode, id))
		}
	}
	surplus := len(voters) - len(s.owners(s.disk.db))
	if s.ownersVoting()+len(changes) < len(s.owners(s.disk.db)) {
		surplus = min(surplus, len(changes))
	}
	for _, responding := range []bool{false, true} {
		for _, m := range state.members {
			if surplus > 0 && state.votes(m.id) && !s.wanted(m) && m.id != s.links.self &&
				s.links.responds(m.id) == responding {
				voters = slices.DeleteFunc(voters, func(id uint64) bool { return id == m.id })
				changes, surplus = append(changes, single(pb.ConfChangeRemoveNode, m.id)), surplus-1
			}
		}
	}
	if len(changes) == 0 || !s.links.majorityResponds(voters) {
		return false
	}
	s.change(&pb.ConfChangeV2{Changes: changes})
	return true
}

// dismiss tells the nodes that store the database without being needed that they may delete it.
func (s *steward) dismiss() {
	db, state := s.disk.db, &s.disk.state
	if s.now < s.dismissAt || !state.open {
		return
	}
	s.dismissAt = s.now + dismissEvery
	s.replaceFullReplica()
	for _, p := range s.peers {
		a := s.advertOf(p.id, db)
		if a != nil && a.stores && state.nodeOf(a.replica) == 0 && !slices.Contains(s.owners(db), p.id) {
			s.send(p.id, appendNumbers(newMessage(msgDismiss, db, a.generation, 0), state.index))
		}
	}
}
