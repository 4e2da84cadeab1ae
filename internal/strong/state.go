package strong

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/binread"
	"shoal/internal/causal"
	"shoal/ring"
)

// state is what a group replicates besides rows, as of the last applied entry.
type state struct {
	index, term uint64

	actor causal.Actor  // of all writes in this generation
	seen  causal.Vector // the last dot of that actor and of earlier ones
	hlc   uint64

	members   []member // voters and learners
	conf      *pb.ConfState
	confIndex uint64 // of the last change of conf
	confirmed bool   // a majority of the voters durably knows that that change is committed
	open      bool   // a majority of the owners have been voters, so the generation serves clients
}

// member is a replica of a group.
type member struct {
	id   uint64
	node ring.NodeID
}

func (s *state) lastDot() causal.Dot { return causal.Dot{Actor: s.actor, Seq: s.seen.Of(s.actor)} }

// nodeOf returns the node of a replica, or 0 if that is no member.
func (s *state) nodeOf(id uint64) ring.NodeID {
	for _, m := range s.members {
		if m.id == id {
			return m.node
		}
	}
	return 0
}

func (s *state) nodesOf(replicas []uint64) (nodes []ring.NodeID) {
	for _, id := range replicas {
		nodes = append(nodes, s.nodeOf(id))
	}
	return nodes
}

func (s *state) joint() bool { return len(s.conf.VotersOutgoing) > 0 }

func (s *state) votes(id uint64) bool {
	return slices.Contains(s.conf.Voters, id) || slices.Contains(s.conf.VotersOutgoing, id)
}

// reconfigure records a new configuration. added is the learner that it adds, if any.
func (s *state) reconfigure(index uint64, conf *pb.ConfState, added member) {
	s.conf, s.confIndex, s.confirmed = conf, index, false
	s.members = slices.DeleteFunc(append(slices.Clone(s.members), added), func(m member) bool {
		return !s.votes(m.id) && !slices.Contains(conf.Learners, m.id)
	})
}

func (s *state) append(b []byte) []byte {
	b = appendNumbers(b, s.index, s.term, uint64(s.actor), s.hlc, s.confIndex, bit(s.confirmed), bit(s.open))
	b = appendNumbers(s.seen.Append(b), uint64(len(s.members)))
	for _, m := range s.members {
		b = appendNumbers(b, m.id, uint64(m.node))
	}
	return appendList(appendList(appendList(b, s.conf.Voters), s.conf.VotersOutgoing), s.conf.Learners)
}

func readState(r *binread.Reader) (s state) {
	s.index, s.term, s.actor, s.hlc = r.Uvarint(), r.Uvarint(), causal.Actor(r.Uvarint()), r.Uvarint()
	s.confIndex, s.confirmed, s.open = r.Uvarint(), r.Bool(), r.Bool()
	seen, rest, err := causal.DecodeVector(r.Rest())
	if err != nil {
		r.Fail()
	}
	s.seen = seen
	r.Take(r.Len() - len(rest))
	for range r.Count(1) {
		s.members = append(s.members, member{r.Uvarint(), ring.NodeID(r.Uvarint())})
	}
	s.conf = &pb.ConfState{
		Voters: readList(r), VotersOutgoing: readList(r), Learners: readList(r), AutoLeave: new(false),
	}
	return s
}

// header is what a replica stores about itself.
type header struct {
	generation uint64
	replica    uint64 // its Raft ID
	lost       bool   // it must never take part in the group again
	unnamed    bool   // it has started a generation, and not yet seen a ring map that names it
	replaces   uint64 // the generation that such a map must have had before; 0: none
	secondRows bool   // which of the two partitions has the rows

	term, vote, commit uint64 // Raft's hard state
	base, baseTerm     uint64 // of the entry before the log's first
	last               uint64 // index of the log's last entry, or base
}

// diskFormat begins a stored header.
const diskFormat = 1

func appendHeader(b []byte, h *header, s *state) []byte {
	return s.append(appendNumbers(b, diskFormat, h.generation, h.replica, bit(h.lost), bit(h.unnamed), h.replaces,
		bit(h.secondRows), h.term, h.vote, h.commit, h.base, h.baseTerm, h.last))
}

func decodeHeader(b []byte) (h header, s state, err error) {
	r := binread.New(b)
	format := r.Uvarint()
	h = header{
		r.Uvarint(), r.Uvarint(), r.Bool(), r.Bool(), r.Uvarint(), r.Bool(),
		r.Uvarint(), r.Uvarint(), r.Uvarint(), r.Uvarint(), r.Uvarint(), r.Uvarint(),
	}
	if s = readState(r); format != diskFormat || s.index < h.base || s.index > h.last || h.commit > h.last {
		r.Fail()
	}
	return h, s, r.Err()
}
