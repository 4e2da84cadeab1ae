package ring

import (
	"bytes"
	"slices"

	"shoal/internal/invariant"
)

// A proposer's timeouts, in milliseconds.
const (
	agreeResend     = 200  // delay before an unanswered request is repeated
	agreeBackoff    = 50   // maximum backoff after the first refusal; doubles with each further one
	agreeBackoffMax = 3200 // upper limit of the backoff
)

// attempt is the state of a proposer. It keeps its ballot, and repeats unanswered requests, until another proposer's
// ballot defeats it. It then waits a random time before taking a higher one, so that two proposers do not defeat each
// other forever.
type attempt struct {
	proposal  []byte // the map that this node wants
	ballot    Ballot
	accepting bool   // in phase 2: value is fixed for this ballot
	value     []byte // that phase 2 proposes
	votes     []NodeID
	promises  []promise // of this ballot, in ascending order of their accepted ballots
	highest   uint64    // highest round seen anywhere
	defeats   int
	restartAt int64 // when to take a higher ballot; 0 when not defeated
	resendAt  int64
	endAt     int64 // when it is withdrawn; 0: never
	chooseAt  int64 // when it stops waiting for promises that could rule out a recovery; 0: it has not waited
	offered   bool  // acceptors have been asked to accept the proposal, under some ballot
	overdue   bool  // Withdraw came too late
}

// promise is what an acceptor had accepted last, or the zero value.
type promise struct {
	accepted Ballot
	value    []byte
	recovery bool // the value is a recovery, and not the proposal
}

// Propose starts proposing the next map. Tick continues until some map is decided, which may be another node's,
// unless it replaces a Raft group: see agreeRecovery. Proposing the same map again has no effect. The error is ErrBusy
// or ErrNotMember, or wraps ErrBadSuccessor.
func (a *Agreement) Propose(now int64, next *Map) (AgreeEffects, error) {
	return a.propose(now, next, 0)
}

// propose is Propose with ballots above a round.
func (a *Agreement) propose(now int64, next *Map, above uint64) (AgreeEffects, error) {
	if !a.isAcceptor() {
		return AgreeEffects{}, ErrNotMember
	}
	if err := a.current.checkNext(next); err != nil {
		return AgreeEffects{}, err
	}
	proposal := next.Append(nil)
	if a.attempt != nil && bytes.Equal(a.attempt.proposal, proposal) {
		return AgreeEffects{}, nil
	}
	if a.attempt != nil || a.decided != nil {
		return AgreeEffects{}, ErrBusy
	}
	a.attempt = &attempt{proposal: proposal, highest: above}
	if a.current.replacesGeneration(next) {
		a.attempt.endAt = now + agreeRecovery
	}
	a.begin(now)
	return a.take(), nil
}

// Withdraw stops proposing a map, and reports whether this node can no longer cause it to be decided. Once an acceptor
// may have accepted the map, any later proposer could complete it, however much later. The proposal then continues, so
// that the outcome is known as soon as a majority is connected.
func (a *Agreement) Withdraw(next *Map) bool {
	t := a.attempt
	switch {
	case a.decided != nil || a.current.Epoch >= next.Epoch:
		return false
	case t == nil || !bytes.Equal(t.proposal, next.Append(nil)):
		return a.state.Value == nil
	case t.offered:
		t.overdue = true
		return false
	}
	a.attempt = nil
	return true
}

// Overdue reports whether this node still proposes a map that it was too late to withdraw.
func (a *Agreement) Overdue() bool { return a.attempt != nil && a.attempt.overdue }

// Tick repeats requests and restarts defeated attempts. Call it every few tens of milliseconds while Proposing, and
// at longer intervals otherwise.
func (a *Agreement) Tick(now int64) AgreeEffects {
	t := a.attempt
	switch {
	case t == nil:
		a.watchAccepted(now)
	case t.endAt != 0 && now >= t.endAt && t.offered:
		a.settle(now)
	case t.endAt != 0 && now >= t.endAt:
		a.attempt = nil
	case !t.accepting && len(t.votes) >= a.current.majority() && now >= t.chooseAt:
		a.offer(now)
	case t.restartAt != 0 && now >= t.restartAt:
		a.begin(now)
	case t.restartAt == 0 && now >= t.resendAt:
		t.resendAt = now + agreeResend
		a.ask(now)
	}
	return a.take()
}

// begin takes a new ballot, higher than all seen so far. This node's own promise is durable before the ballot is sent,
// so the ballot is not reused after a crash.
func (a *Agreement) begin(now int64) {
	t := a.attempt
	t.highest = max(t.highest, a.state.Promised.Round) + 1
	t.ballot = Ballot{Round: t.highest, Node: a.self}
	t.accepting, t.value, t.promises, t.votes = false, nil, nil, nil
	t.restartAt, t.resendAt = 0, now+agreeResend
	a.ask(now)
	if invariant.Enabled {
		invariant.Check(a.state.Promised == t.ballot, "a proposer promises its own ballot before it sends it")
	}
}

// ask sends the current phase's request to every member that has not answered it, including this node.
func (a *Agreement) ask(now int64) {
	t := a.attempt
	msg := AgreeMsg{Kind: AgreePrepare, Epoch: a.state.Epoch, Ballot: t.ballot}
	if t.accepting {
		msg.Kind, msg.Value = AgreeAccept, t.value
	}
	for _, m := range a.current.Members {
		if m.ID != a.self && !slices.Contains(t.votes, m.ID) {
			a.send(m.ID, msg)
		}
	}
	if !slices.Contains(t.votes, a.self) {
		if reply := a.answer(&msg); reply.Kind != 0 {
			a.onReply(now, a.self, &reply)
		}
	}
}

// onReply handles an acceptor's reply. Replies to earlier ballots are ignored, except that a refusal updates the
// highest known round.
func (a *Agreement) onReply(now int64, from NodeID, msg *AgreeMsg) {
	t := a.attempt
	if t == nil {
		return
	}
	if msg.Kind == AgreeRefused {
		t.defeated(now, msg, &a.random)
		return
	}
	phase := msg.Kind == AgreePromise && !t.accepting || msg.Kind == AgreeAccepted && t.accepting
	if msg.Ballot != t.ballot || !phase || slices.Contains(t.votes, from) {
		return
	}
	t.votes = append(t.votes, from)
	if !t.accepting {
		recovery := !bytes.Equal(msg.Value, t.proposal) && a.isRecovery(msg.Value)
		t.promises = append(t.promises, promise{msg.Other, msg.Value, recovery})
		slices.SortFunc(t.promises, func(x, y promise) int { return x.accepted.Compare(y.accepted) })
	}
	if len(t.votes) < a.current.majority() {
		return
	}
	if t.accepting {
		a.won()
		return
	}
	a.offer(now)
}

// offer begins phase 2, for which a majority has promised, unless it waits for more promises.
func (a *Agreement) offer(now int64) {
	t := a.attempt
	// Invariant: the proposer's own map is used only if no promise of some majority reported a value. The value of the
	// highest ballot that it reported may have been decided already, and any two majorities share an acceptor.
	highest, ok := a.chooseMajority(now)
	if !ok {
		return
	}
	t.value = highest.value
	if highest.accepted == (Ballot{}) {
		t.value = t.proposal
	}
	t.accepting, t.votes = true, nil
	t.offered = t.offered || bytes.Equal(t.value, t.proposal)
	t.resendAt = now + agreeResend
	a.ask(now)
}

// defeated schedules a higher ballot. The current one continues until then, because it may still win a majority.
func (t *attempt) defeated(now int64, msg *AgreeMsg, r *random) {
	t.highest = max(t.highest, msg.Other.Round)
	if msg.Ballot != t.ballot || t.restartAt != 0 {
		return
	}
	t.restartAt = now + 1 + r.below(t.backoff())
	t.defeats++
}

// giveWay puts off the next ballot, because another proposer has begun a phase and needs a round trip for it. The wait
// grows with each: many proposers that are far apart would otherwise start ballots faster than any can finish.
func (t *attempt) giveWay(now int64, r *random) {
	half := t.backoff() / 2
	t.defeats++
	t.restartAt = max(t.restartAt, now+half+r.below(half))
}

func (t *attempt) backoff() int64 {
	return min(int64(agreeBackoff)<<min(t.defeats, 16), agreeBackoffMax)
}

// won announces a value that a majority has accepted. A member that misses the announcement learns the map as it would
// any newer map.
func (a *Agreement) won() {
	next, err := a.current.decodeNext(a.attempt.value)
	if invariant.Enabled {
		invariant.Check(len(a.attempt.votes) >= a.current.majority(), "only a majority decides a map")
		invariant.Check(err == nil, "acceptors accept only valid successors")
	}
	if err != nil {
		return
	}
	msg := AgreeMsg{Kind: AgreeDecided, Epoch: next.Epoch, Value: a.attempt.value}
	for _, m := range a.current.Members {
		if m.ID != a.self {
			a.send(m.ID, msg)
		}
	}
	a.decide(next)
}
