package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"shoal/internal/sleep"
	"shoal/internal/strong"
	"shoal/ring"
)

// RecoverRequest asks a member to start a new generation of a strong database. Its JSON is a wire format.
type RecoverRequest struct {
	DB int `json:"DB"`
	// Generation is the one that has lost its majority. The member refuses if its map has another.
	Generation uint64 `json:"Generation"`
}

// Recovery is what STRONG RECOVER would do. Its JSON form is public: keys may be added, but not changed.
type Recovery struct {
	Databases []int `json:"databases"`
	// A new generation needs a ring map that can change, and a majority of its owners. These nodes must go first.
	Force  []string `json:"force,omitempty"`  // by one RING FORCE
	Forget []string `json:"forget,omitempty"` // each by RING FORGET
	Text   string   `json:"text"`             // for the operator
}

// recover is STRONG RECOVER db [db ...] | ALL [SWITCHED-OFF] [JSON | YES]. Without YES it changes nothing.
func (o *Operator) recover(ctx context.Context, m *ring.Map, args []string) (string, error) {
	args, confirmed := cutOption(args, "yes")
	args, asJSON := cutOption(args, "json")
	args, vouched := cutSwitchedOff(args, 1)
	s := o.surveyAfterStepDown(ctx, m)
	dbs, err := s.toRecover(args)
	if err != nil {
		return "", err
	}
	if err := o.checkNoneStarting(s); err != nil {
		return "", err
	}
	if !vouched {
		if err := o.checkStopped(s, dbs); err != nil {
			return "", err
		}
	}
	r, err := o.planRecovery(s, dbs)
	switch {
	case err != nil:
		return "", err
	case asJSON && confirmed:
		return "", errors.New("STRONG RECOVER takes JSON or YES, not both")
	case asJSON:
		raw, err := json.MarshalIndent(r, "", "  ")
		return string(raw) + "\n", err
	case !confirmed:
		return r.Text + "Nothing was changed. To proceed, " + r.removals() + "repeat this command with YES.\n", nil
	case r.removals() != "":
		return "", errors.New("the lost nodes must be removed first: " + r.removals() + "repeat this command")
	}
	for _, db := range r.Databases {
		if err := o.startGeneration(ctx, s, db); err != nil {
			return "", fmt.Errorf("database %d: %w", db, err)
		}
	}
	return "OK", nil
}

// A leader that has lost its followers steps down within two seconds, or three with sites.
const stepDownWithin, stepDownPoll = 3500 * time.Millisecond, 200 * time.Millisecond

// surveyAfterStepDown is survey, but first waits for the leaders of which too few voters answer. One that stays has
// followers that this node cannot reach.
func (o *Operator) surveyAfterStepDown(ctx context.Context, m *ring.Map) *survey {
	ctx, cancel := context.WithTimeout(ctx, stepDownWithin)
	defer cancel()
	for {
		last := ctx.Err() != nil
		s := o.survey(m)
		if last || slices.Equal(s.needingRecovery(), s.withoutMajority().List()) {
			return s
		}
		sleep.For(ctx, stepDownPoll)
	}
}

// toRecover resolves the arguments of STRONG RECOVER.
func (s *survey) toRecover(args []string) (dbs ring.DatabaseSet, _ error) {
	if len(args) == 0 {
		return 0, errors.New("STRONG RECOVER needs the numbers of databases, or ALL")
	}
	if len(args) == 1 && strings.EqualFold(args[0], "all") {
		if dbs = s.withoutMajority(); dbs == 0 {
			return 0, errors.New("no strong database has lost its majority")
		}
		return dbs, nil
	}
	for _, arg := range args {
		db, err := parseDatabase(arg)
		switch g := s.group(db); {
		case err != nil:
			return 0, err
		case g.Mode == ring.Merging:
			return 0, fmt.Errorf("database %d is merging, and needs no recovery", db)
		case g.leader().node.ID != 0:
			return 0, fmt.Errorf("database %d needs no recovery: %s is its leader", db, g.leader().node.Name)
		case g.hasMajority():
			return 0, fmt.Errorf("database %d needs no recovery: it can elect a leader, once its voters reach "+
				"each other", db)
		}
		dbs |= ring.OneDatabase(db)
	}
	return dbs, nil
}

// survivor returns the replica that a new generation starts from. Its Generation is 0 if no node has one.
func (s *survey) survivor(db int) replica {
	if g := s.group(db); len(g.replicas) > 0 {
		return g.replicas[0]
	}
	for _, id := range strong.Voters(s.ring, db) {
		if owner, _ := s.ring.Member(id); s.of[id] != nil {
			return replica{node: owner}
		}
	}
	answers := func(x ring.Member) bool { return s.of[x.ID] != nil }
	return replica{node: s.ring.Members[slices.IndexFunc(s.ring.Members, answers)]} // this node does
}

func (o *Operator) planRecovery(s *survey, dbs ring.DatabaseSet) (*Recovery, error) {
	r := &Recovery{Databases: dbs.List()}
	for _, db := range r.Databases {
		r.Text += s.describeLoss(db)
	}
	if slices.ContainsFunc(r.Databases, s.unconfirmed) {
		r.Text += "This node was restored from a copy of a one-node cluster. Do not recover if nodes have joined " +
			"since the copy was taken: they have the later writes, and this node stops serving when they reach it.\n"
	}
	var silent, blocking, mayReturn []string
	for _, x := range s.silent() {
		silent = append(silent, x.Name)
		switch {
		case x.State == ring.Lost:
		case slices.ContainsFunc(r.Databases, func(db int) bool { return s.blocksGeneration(x.ID, db) }):
			blocking = append(blocking, x.Name)
		default:
			mayReturn = append(mayReturn, x.Name)
		}
	}
	if 2*len(silent) >= len(s.ring.Members) {
		vouched := append(slices.Clone(silent), SwitchedOff) // checkStopped asks for the evidence
		cost, err := o.force(s.ring, vouched, true)
		if err != nil {
			return nil, err
		}
		r.Force, mayReturn = silent, nil
		r.Text += fmt.Sprintf("The ring has lost its majority too, so RING FORCE %s comes first. It restarts the "+
			"other nodes, and affects merging databases as well:\n  %s\n",
			strings.Join(silent, " "), strings.ReplaceAll(strings.TrimSpace(cost), "\n", "\n  "))
	} else if blocking != nil {
		if err := o.checkForgetting(s.ring, blocking); err != nil {
			return nil, fmt.Errorf("nothing was changed, because %s must be removed first, and %w; then repeat this "+
				"command", strings.Join(blocking, ", "), err)
		}
		r.Forget = blocking
		r.Text += fmt.Sprintf("RING FORGET removes %s first, because a database needs a majority of its owners. "+
			"Writes to merging databases that no other node has are lost too.\n", strings.Join(blocking, ", "))
	}
	if removed := slices.Concat(r.Force, r.Forget); removed != nil {
		r.Text += fmt.Sprintf("Must stay stopped, and may return only with an empty data directory: %s. Otherwise "+
			"such nodes could go on serving clients, whose writes would be lost. A firewall can make a running node "+
			"look stopped, so check on their machines.\n", strings.Join(removed, ", "))
	}
	if mayReturn != nil {
		r.Text += fmt.Sprintf("May return unchanged, and will then discard the old replicas of these databases: %s.\n",
			strings.Join(mayReturn, ", "))
	}
	return r, nil
}

// checkForgetting returns the refusal that RING FORGET of some members, one after another, would meet halfway.
func (o *Operator) checkForgetting(m *ring.Map, names []string) error {
	for _, name := range names {
		x, err := named(m, name)
		if err != nil {
			return err
		}
		if m, err = o.removal(x, ring.Lost).plan(m, o.Membership.Away); err != nil {
			return plain(err)
		}
	}
	return nil
}

// checkNoneStarting refuses a recovery while a member is about to answer, because it may have the best replica. The
// operator's SwitchedOff was meant for other nodes, and a restarting node refuses connections as a stopped one does.
func (o *Operator) checkNoneStarting(s *survey) error {
	starting := slices.DeleteFunc(s.mayBeRunning(), func(x ring.Member) bool {
		return !o.Membership.Live(x.ID) && !o.Membership.Restarting(x.ID)
	})
	if len(starting) == 0 {
		return nil
	}
	return fmt.Errorf("no answer yet from %s, which may be restarting and have the newest replica: repeat the command "+
		"when RING STATUS shows every remaining node. If one has failed for good, first name it in RING FORGET or, "+
		"without a majority, in RING FORCE", strings.Join(namesOf(starting), ", "))
}

// checkStopped refuses a recovery while nodes that may be running could have a majority of their own, of the members or
// of a database's voters. Silence is no evidence that a node has stopped.
func (o *Operator) checkStopped(s *survey, dbs ring.DatabaseSet) error {
	unproven := o.withoutGone(s.mayBeRunning())
	if len(unproven) == 0 {
		return nil
	}
	names := namesOf(unproven)
	refusal := fmt.Errorf("no answer from %s, but nothing shows that they have stopped. Behind a network partition "+
		"they may be serving clients, and a recovery would leave two databases that both serve. Reconnect them or, "+
		"if you have checked that their machines are off for good, add %s", strings.Join(names, ", "), switchedOffForms)
	if 2*len(s.silent()) >= len(s.ring.Members) {
		return refusal
	}
	for _, db := range dbs.List() {
		voters, hidden := s.group(db).newest().Voters, 0
		for _, x := range unproven {
			if slices.Contains(voters, x.ID) {
				hidden++
			}
		}
		blocks := func(x ring.Member) bool { return s.blocksGeneration(x.ID, db) }
		if 2*hidden > len(voters) || slices.ContainsFunc(unproven, blocks) {
			return refusal
		}
	}
	return nil
}

// withoutGone returns the members that are not known to be gone.
func (o *Operator) withoutGone(members []ring.Member) (rest []ring.Member) {
	gone := make([]bool, len(members))
	var probed sync.WaitGroup
	for i, x := range members {
		probed.Go(func() { gone[i] = o.Membership.Gone(x) == nil })
	}
	probed.Wait()
	for i, x := range members {
		if !gone[i] {
			rest = append(rest, x)
		}
	}
	return rest
}

// blocksGeneration reports whether a silent member is an owner of a database of whose owners no majority answers.
func (s *survey) blocksGeneration(id ring.NodeID, db int) bool {
	owners := strong.Voters(s.ring, db)
	silent := slices.DeleteFunc(slices.Clone(owners), func(id ring.NodeID) bool { return s.of[id] != nil })
	return slices.Contains(silent, id) && 2*len(silent) >= len(owners)
}

// describeLoss says what a database continues with, and what it may lose.
func (s *survey) describeLoss(db int) string {
	g, from := s.group(db), s.survivor(db)
	if g.Mode == ring.BecomingStrong {
		return fmt.Sprintf("Database %d is becoming strong, and still has its keys as a merging database. The switch "+
			"begins again, and copies those.\n", db)
	}
	if from.Generation == 0 {
		return fmt.Sprintf("Database %d: no node that answers has a replica. ALL its keys are lost, and it starts "+
			"empty.\n", db)
	}
	loss := "Acknowledged writes that had not reached " + from.node.Name + " are lost"
	switch {
	case from.Generation != g.Generation && !g.lapsed(from):
		loss = "That replica is older than the last recovery, and ALL writes since then are lost"
	case from.Lost:
		loss = "That replica was restored or damaged, and all acknowledged writes that it lacks are lost"
	}
	return fmt.Sprintf("Database %d: %d of %d voters are reachable and intact. It continues from the replica on %s "+
		"(%s, term %d, log index %d). %s, and unacknowledged writes in its log take effect.\n",
		db, g.intactVoters(), len(from.Voters), from.node.Name, plural(s.of[from.node.ID].StrongKeys[db], "key"),
		from.LastTerm, from.LastIndex, loss)
}

// removals returns the steps that must come first, as the beginning of a sentence; "" if there are none.
func (r *Recovery) removals() (text string) {
	if r.Force != nil {
		return "run RING FORCE " + strings.Join(r.Force, " ") + ", wait until the nodes have restarted, then "
	}
	for _, name := range r.Forget {
		text += "run RING FORGET " + name + ", then "
	}
	return text
}

// startGeneration recovers a database, and waits until the ring map has its new generation.
func (o *Operator) startGeneration(ctx context.Context, s *survey, db int) error {
	old, from := s.ring.Modes()[db].Generation, s.survivor(db).node
	if err := o.Peers.Recover(from, RecoverRequest{DB: db, Generation: old}); err != nil {
		return fmt.Errorf("%s cannot start a new generation: %w", from.Name, err)
	}
	for end := time.Now().Add(agreeTimeout); time.Now().Before(end) && ctx.Err() == nil; pause(ctx) {
		if o.Membership.Map().Modes()[db].Generation != old {
			return nil
		}
	}
	return errors.New("a majority of the members has not agreed to the new generation yet, but still may: see " +
		"STRONG STATUS")
}
