package ring

import (
	"errors"
	"slices"

	"shoal/internal/invariant"
)

// The reasons why a node cannot propose now.
var (
	ErrBusy      = errors.New("ring: another membership change is in progress or has just finished")
	ErrNotMember = errors.New("ring: this node is not a member, or its ring map is out of date")
)

// AgreeSend is a message addressed to one member.
type AgreeSend struct {
	To  NodeID
	Msg AgreeMsg
}

// AgreeEffects lists what the caller must do, and the order matters. Persist, if not nil, must be durable before any of
// Sends is sent and before Decided is used, whatever the durability setting for data. The effects of one call must be
// performed before those of the next. The caller must not modify the slices.
type AgreeEffects struct {
	Persist *AcceptorState
	Sends   []AgreeSend
	Decided *Map // the next map, reported once per epoch: make it durable, then Install it
}

// Agreement is one member's part in deciding the next ring map. It implements single-decree Paxos (Lamport, "Paxos Made
// Simple", 2001). The members of the current map are the acceptors, and any of them may propose.
//
// A member takes part only in the instance that follows its own map, and ignores later ones. Epoch e+2 therefore cannot
// be decided before a majority of the members of e+1 has installed e+1.
//
// An Agreement holds at most a few encoded maps. It is not safe for concurrent use.
type Agreement struct {
	self    NodeID
	current *Map // nil before the first Install of a joining node
	state   AcceptorState
	decided *Map // the next map, from when it is known until it is installed
	random  random
	attempt *attempt // nil when not proposing
	checkAt int64    // when to check whether the accepted value is a recovery; 0: not planned

	yieldUntil int64 // see Yields

	out AgreeEffects // effects of the current call
}

// NewAgreement returns the state machine of node self. m is its ring map, which must already be durable, or nil. st is
// the acceptor state that it persisted last, or the zero value. seed affects only the jitter of retries.
func NewAgreement(self NodeID, m *Map, st AcceptorState, seed uint64) *Agreement {
	a := &Agreement{self: self, current: m, state: st, random: random{seed}}
	a.enter()
	return a
}

// enter moves the acceptor state to the instance that follows the current map. The state of an older instance is
// obsolete. The state of a newer instance means that the map was lost, and is kept until the map is back.
func (a *Agreement) enter() {
	if a.current != nil && a.state.Epoch <= a.current.Epoch {
		a.state = AcceptorState{Epoch: a.current.Epoch + 1}
	}
}

// isAcceptor reports whether this node is an acceptor of the instance that follows its map, with its state intact.
func (a *Agreement) isAcceptor() bool {
	if a.current == nil || a.state.Epoch != a.current.Epoch+1 {
		return false
	}
	_, member := a.current.Member(a.self)
	return member
}

// Proposing reports whether this node has a proposal in progress.
func (a *Agreement) Proposing() bool { return a.attempt != nil }

// Install switches to a newer map, decided here or learned from any node, and discards the instance that decided it. It
// ignores a map that is not newer or belongs to another cluster. The map must already be durable.
func (a *Agreement) Install(m *Map) AgreeEffects {
	if m == nil || a.current != nil && (m.Cluster != a.current.Cluster || m.Epoch <= a.current.Epoch) {
		return AgreeEffects{}
	}
	a.current, a.decided, a.attempt, a.checkAt = m, nil, nil, 0
	a.enter()
	return AgreeEffects{}
}

// Step handles a message from another node. Messages from non-members and about other epochs change no vote.
func (a *Agreement) Step(now int64, from NodeID, msg AgreeMsg) AgreeEffects {
	if a.current == nil || from == a.self || !msg.wellFormed() {
		return AgreeEffects{}
	}
	if _, member := a.current.Member(from); !member {
		return AgreeEffects{}
	}
	a.noteUrgency(now, &msg)
	if msg.Epoch == a.current.Epoch+1 {
		a.receive(now, from, &msg)
	} else if msg.Epoch == a.current.Epoch && (msg.Kind == AgreePrepare || msg.Kind == AgreeAccept) {
		a.sendDecided(from, a.current) // the sender is one epoch behind
	}
	return a.take()
}

func (a *Agreement) receive(now int64, from NodeID, msg *AgreeMsg) {
	switch msg.Kind {
	case AgreePrepare, AgreeAccept:
		if msg.Ballot.Node != from {
			return // ballots are unique only because each proposer uses its own
		}
		if a.decided != nil {
			a.sendDecided(from, a.decided)
		} else if a.isAcceptor() {
			was := a.state
			if reply := a.answer(msg); reply.Kind != 0 {
				a.send(from, reply)
			}
			if a.attempt != nil && (a.state.Promised != was.Promised || a.state.Accepted != was.Accepted) {
				a.attempt.giveWay(now, &a.random)
			}
		}
	case AgreePromise, AgreeAccepted, AgreeRefused:
		a.onReply(now, from, msg)
	case AgreeDecided:
		if next, err := a.current.decodeNext(msg.Value); err == nil {
			a.decide(next)
		}
	}
}

// answer implements the acceptor. A reply with Kind 0 is not sent.
//
// Invariant: a promise reports the last accepted value, and no lower ballot is accepted after it. A proposer with a
// majority of promises therefore knows every value that a lower ballot can still decide.
func (a *Agreement) answer(msg *AgreeMsg) AgreeMsg {
	if msg.Ballot.Compare(a.state.Promised) < 0 {
		return AgreeMsg{Kind: AgreeRefused, Epoch: msg.Epoch, Ballot: msg.Ballot, Other: a.state.Promised}
	}
	if msg.Kind == AgreePrepare {
		a.persist(AcceptorState{msg.Epoch, msg.Ballot, a.state.Accepted, a.state.Value})
		return AgreeMsg{
			Kind: AgreePromise, Epoch: msg.Epoch, Ballot: msg.Ballot,
			Other: a.state.Accepted, Value: a.state.Value,
		}
	}
	if a.state.Accepted != msg.Ballot {
		if _, err := a.current.decodeNext(msg.Value); err != nil {
			return AgreeMsg{}
		}
		a.persist(AcceptorState{msg.Epoch, msg.Ballot, msg.Ballot, slices.Clone(msg.Value)})
	}
	return AgreeMsg{Kind: AgreeAccepted, Epoch: msg.Epoch, Ballot: msg.Ballot}
}

// persist updates the acceptor state and asks the caller to make it durable.
func (a *Agreement) persist(s AcceptorState) {
	if s.Promised == a.state.Promised && s.Accepted == a.state.Accepted {
		return // a repeated request: already persisted
	}
	// An acceptor that went back to a lower ballot could help two majorities decide different maps.
	if invariant.Enabled {
		invariant.Check(s.Epoch == a.state.Epoch, "an acceptor votes only on the epoch after its map")
		invariant.Check(s.Promised.Compare(a.state.Promised) >= 0, "a promise is never lowered")
		invariant.Check(s.Accepted.Compare(a.state.Accepted) >= 0, "an accepted ballot is never lowered")
		invariant.Check(s.Accepted.Compare(s.Promised) <= 0, "accepting a ballot promises it")
	}
	a.state = s
	a.out.Persist = &s
}

// decide records the next map, stops proposing and reports the map once.
func (a *Agreement) decide(next *Map) {
	if a.decided == nil {
		a.decided, a.attempt = next, nil
		a.out.Decided = next
	}
}

func (a *Agreement) sendDecided(to NodeID, m *Map) {
	a.send(to, AgreeMsg{Kind: AgreeDecided, Epoch: m.Epoch, Value: m.Append(nil)})
}

func (a *Agreement) send(to NodeID, msg AgreeMsg) {
	a.out.Sends = append(a.out.Sends, AgreeSend{To: to, Msg: msg})
}

// take returns and clears the effects collected during a call.
func (a *Agreement) take() AgreeEffects {
	out := a.out
	a.out = AgreeEffects{}
	return out
}
