package coord

import "shoal/internal/wire"

// decider takes the steps between rounds: it evaluates the command on the rows that a read round has merged, stores
// what the command writes, and chooses the next round.
type decider struct {
	*local
	view   *View
	out    *sender
	eval   *Evaluator
	leases *Leases
	grants *Grants
	long   *LongRunner
	disk   *DiskWaiter
	remote *remoteCaller

	proposer proposer
}

// decide continues after a read round. Usually no owner differed, and the early result stands: R owners held that row
// after the operation began, so it has every write acknowledged before. The row is not read again.
func (d *decider) decide(p *operation) step {
	switch write := p.op.Code.Write(); {
	case p.far.catchingUp:
		return p.caughtUp()
	case p.group != nil && p.group.settled:
		return d.confirmGroup(p)
	case write && p.early && d.now < p.origin.deadline: // it writes nothing
		return p.finish(p.result)
	case write:
		return d.write(p)
	case p.early:
		if p.read.inSync.count() >= quorum(d.cfg.R, p.owners) {
			d.leases.confirm(p.op.Key, p.leaseTag)
		}
		return p.finish(p.result)
	case p.group != nil:
		return d.decideGroup(p)
	}
	rows, err := d.eval.rowsOf(p)
	if err != nil {
		return p.finish(d.corruptRead(err))
	}
	res := d.eval.evalRead(d.evalTime(p), p.op, rows.one)
	return d.confirm(p, res, rows)
}

// evalTime is the wall-clock time at which the operation's command runs.
func (d *decider) evalTime(p *operation) int64 { return d.now + p.timer.drift }

// liveAt is the time by which the operation's command judges expiry.
func (d *decider) liveAt(p *operation) int64 { return expiryTime(d.local, d.evalTime(p), p.op) }

// write evaluates a write on the row as it is after the read round.
func (d *decider) write(p *operation) step {
	p.early = false
	switch {
	case d.now >= p.origin.deadline-p.timer.paused: // after a pause the answers may be stale, and the client is gone
		return p.finish(status(wire.NoReplicas))
	case d.store.Full() || p.found.overlay != nil: // the answers are not in the store
		return p.yield()
	case !d.view.canWrite(p.op, p.owners):
		return p.finish(d.view.unavailable(p.op, p.owners))
	case p.group != nil && p.group.won:
		return p.finish(d.eval.checkWatched(p))
	case d.proposals.blocker(p) != nil:
		return stepHeld
	case p.attempt.conditional:
		return d.voteAgain(p)
	case p.group != nil:
		return d.decideGroup(p)
	}
	row, err := d.store.Look(p.op.Ref())
	switch {
	case err != nil:
		return p.finish(d.corrupt(err))
	case p.wrote():
		return d.writeAgain(p, row)
	}
	c := d.eval.run(d.evalTime(p), p.op, row)
	res := wire.Reply(c.Reply)
	switch {
	case len(c.Dots) == 0: // it only read
		return d.confirm(p, res, oneRow(row))
	case !d.eval.claimRoom(p.op, c):
		return p.finish(noRoom())
	case c.Conditional && !d.sites.decides(p.op, &p.origin, nil):
		if next := d.remote.withoutVote(p, !c.Removes()); next != stepDecide {
			return next
		}
	case c.Conditional && d.canVote(p):
		return d.propose(p, c)
	case c.Conditional && (d.cfg.Strict || !c.Removes()):
		return p.finish(d.view.unavailable(p.op, p.owners))
	}
	d.eval.commit(p.op, c)
	rows := d.justStored(c.After)
	if !p.found.diverged && d.answerWithRow(p.op, p.origin, p.owners, &res, rows, wire.FlagComplete) {
		return stepAnswered
	}
	return p.replicate(res, rows)
}

// canVote is View.canVote after the operation's read round, if it had one.
func (d *decider) canVote(p *operation) bool {
	return d.view.canVote(p.op.Partition, p.owners, p.read.notInSync())
}

// confirm returns a result once R owners hold the rows it is based on. Otherwise a later read could miss the value if
// this node dies. Owners that differ are repaired in any case.
func (d *decider) confirm(p *operation, res wire.Result, rows rowSet) step {
	digest := rows.digest()
	var same, stale, full ownerSet // full: stale, with no space for a repair
	for i, owner := range p.owners {
		switch {
		case !p.read.answered.has(i) || i != p.self && !d.view.up[owner]:
		case i == p.self || p.read.digests[i] == digest:
			same.add(i)
		case !d.view.hasSpace(owner):
			full.add(i)
		default:
			stale.add(i)
		}
	}
	if stale|full == 0 || !rows.multi && rows.one.Empty() {
		return p.finish(res)
	}
	need := min(p.read.need, quorum(d.cfg.R, p.owners), (same | stale | full).count())
	if same.count() >= need {
		d.out.sendRepairs(p, stale, 0, rows)
		return p.finish(res)
	}
	p.result, p.attempt.rows = res, rows
	p.write = writeRound{round: round{need: need, asked: stale, refused: p.read.refused}, acked: same, digest: digest}
	return stepWriteBack
}

// readStored starts a read round that compares with the current rows.
func (d *decider) readStored(p *operation) step {
	p.attempt.delta = false
	if g := p.group; g != nil {
		g.rounds++
		if g.rounds > maxKeyRounds+maxVotes {
			return p.finish(wire.Result{Status: wire.TryAgain, Err: errKeys})
		}
	}
	rows, err := d.eval.rowsOf(p)
	if err != nil {
		return p.finish(d.corrupt(err))
	}
	return p.readQuorum(rows.digest())
}
