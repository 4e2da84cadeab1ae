package ring

// While partitions move, some member begins the next proposal as soon as a map is decided. A member that hears of each
// decision later than that would never have its turn. So the proposals that an operator or a joining node waits for are
// urgent: their ballots are higher than others, and tell the members to propose no move for a while.
const (
	urgentRound = 1 << 32 // the lowest round of an urgent ballot; to earlier releases it is a round like any other
	agreeYield  = 1000    // milliseconds for which moves pause: enough to end one instance and begin the next
)

// ProposeUrgent is Propose for a change that somebody waits for. If it fails with ErrBusy or another map is decided,
// the caller should repeat it at once.
func (a *Agreement) ProposeUrgent(now int64, next *Map) (AgreeEffects, error) {
	a.yieldUntil = now + agreeYield
	return a.propose(now, next, urgentRound)
}

// Yields reports whether this node should propose no move, because a member has just made an urgent proposal.
func (a *Agreement) Yields(now int64) bool { return now < a.yieldUntil }

// noteUrgency handles a member's message about any epoch. One that has come too late will be repeated for the next.
func (a *Agreement) noteUrgency(now int64, msg *AgreeMsg) {
	if msg.Ballot.Round >= urgentRound {
		a.yieldUntil = now + agreeYield
	}
}
