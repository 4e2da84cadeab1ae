package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"shoal/internal/member"
	"shoal/ring"
)

// ErrTimeout is wrapped by the errors of IMPORT commands that may succeed when they are repeated. Its text is the
// prefix that clients see.
var ErrTimeout = errors.New("TIMEOUT")

// BeginImport puts databases under import, and returns when every member has applied that ring map. It refuses a
// database of another import, unless it is to take that over.
func (o *Operator) BeginImport(ctx context.Context, id ring.ImportID, dbs ring.DatabaseSet, takeOver bool) error {
	if level := o.Membership.Map().Level(); level < ring.Level3 {
		return fmt.Errorf("an import needs feature level %d, and the cluster is at level %d: upgrade every member, "+
			"and start none with a lower --feature-level", ring.Level3, level)
	}
	done := func(m *ring.Map) bool {
		if takeOver {
			return m.HasTakenOver(id, dbs)
		}
		return dbs&^m.ImportsOf(id) == 0
	}
	plan := func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) {
		return planImport(m, id, dbs, takeOver)
	}
	if err := o.changeImports(ctx, change{done: done, plan: plan}); err != nil {
		return err
	}
	if late := o.awaitMap(ctx, func(x ring.Member) bool { return x.State != ring.Lost }); len(late) > 0 {
		return fmt.Errorf("%w the import mode is set, but %s did not confirm it: repeat the command when every "+
			"member is up", ErrTimeout, Names(late))
	}
	return nil
}

func planImport(m *ring.Map, id ring.ImportID, dbs ring.DatabaseSet, takeOver bool) (*ring.Map, error) {
	for _, db := range (dbs &^ m.ImportsOf(id)).List() {
		switch {
		case m.Imports().Has(db) && !takeOver:
			return nil, member.Refusal(fmt.Sprintf("another import is using database %d: wait until it ends", db))
		case m.Modes()[db].Mode.Switching():
			return nil, member.Refusal(fmt.Sprintf("database %d is switching modes: see STRONG STATUS", db))
		}
	}
	if takeOver {
		return m.WithImportsTakenOver(id, dbs), nil
	}
	return m.WithImports(id, m.Imports()|dbs), nil
}

// EndImport ends the import of databases, except those of another import. Members that cannot be reached learn of it
// when they return.
func (o *Operator) EndImport(ctx context.Context, id ring.ImportID, dbs ring.DatabaseSet) error {
	ending := func(m *ring.Map) ring.DatabaseSet { return dbs & m.ImportsOf(id) }
	done := func(m *ring.Map) bool { return ending(m) == 0 }
	plan := func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) {
		return m.WithImports(id, m.Imports()&^ending(m)), nil
	}
	if err := o.changeImports(ctx, change{done: done, plan: plan}); err != nil {
		return err
	}
	o.awaitMap(ctx, func(x ring.Member) bool { return o.Membership.Live(x.ID) })
	return nil
}

// changeImports asks for agreement even if this node's map needs no change, because that map may be outdated.
func (o *Operator) changeImports(ctx context.Context, c change) error {
	err := o.apply(ctx, c)
	if errors.Is(err, errNoAgreement) {
		return fmt.Errorf("%w %w", ErrTimeout, err)
	}
	return err
}

// awaitMap waits until the needed members have this node's ring map, and returns those that do not have it in time.
func (o *Operator) awaitMap(ctx context.Context, needed func(ring.Member) bool) (late []ring.Member) {
	epoch := o.Membership.Map().Epoch
	for end := time.Now().Add(agreeTimeout); ; pause(ctx) {
		m := o.Membership.Map()
		reports := o.Peers.Reports(m)
		late = slices.DeleteFunc(slices.Clone(m.Members), func(x ring.Member) bool {
			return !needed(x) || reports[x.ID] != nil && reports[x.ID].Epoch >= epoch
		})
		if len(late) == 0 || !time.Now().Before(end) || ctx.Err() != nil {
			return late
		}
	}
}

// SettleImports is Settler.Settle, and then waits until the voters of the strong databases have those writes too.
func (o *Operator) SettleImports(ctx context.Context, timeout time.Duration, fence Fence, wanted func() bool) error {
	end := time.Now().Add(timeout)
	if err := o.Settler.Settle(ctx, timeout, fence, wanted); err != nil {
		return err
	}
	written := map[int]uint64{}
	for {
		waitsFor := o.laggingVoters(written)
		if waitsFor == "" {
			return nil
		}
		if !time.Now().Before(end) || ctx.Err() != nil || !wanted() {
			return fmt.Errorf("%w some owners may lack earlier writes: %s", ErrTimeout, waitsFor)
		}
		pause(ctx)
	}
}

// laggingVoters names a strong database whose voters lack a part of the log, or returns "". written keeps the end of
// each log as it was first seen, so that later writes do not prolong the wait. Importers write only to the databases
// under import, if there are any, so the state of another database must not stop them.
func (o *Operator) laggingVoters(written map[int]uint64) string {
	m := o.Membership.Map()
	dbs := m.RaftDatabases() & cmp.Or(m.Imports(), ring.AllDatabases)
	if dbs == 0 {
		return ""
	}
	s := o.survey(m)
	var first string
	for _, db := range dbs.List() {
		g := s.group(db)
		if g.Mode != ring.Strong {
			continue
		}
		if last := g.leader().LastIndex; g.serving() && (written[db] == 0 || last < written[db]) {
			written[db] = last
		}
		if why := g.lacking(written[db]); why != "" && first == "" {
			first = fmt.Sprintf("database %d is strong, and %s", db, why)
		}
	}
	return first
}

// SettleStep is a condition that a member is asked to wait for. The values are part of the peer protocol.
type SettleStep uint8

// The steps.
const (
	SettleClients SettleStep = iota + 1 // the importers' connections have finished the commands that they had sent
	SettleWrites                        // see member.AwaitWrites
	SettleSyncs                         // see member.AwaitSyncs
)

// settleSteps are taken in order, each by all members. Writes are awaited twice, because one member may have forwarded
// a write, and given up on it, after the other was asked.
var settleSteps = []SettleStep{SettleClients, SettleWrites, SettleWrites, SettleSyncs}

// SettleRequest asks a member to take a step. Its JSON is a wire format.
type SettleRequest struct {
	Step   SettleStep `json:"Step"`
	Epoch  uint64     `json:"Epoch"`  // of the ring map that the member must have
	WaitMs int64      `json:"WaitMs"` // how long it may take
	Fence  Fence      `json:"Fence"`  // with SettleClients

	// These fields apply to SettleSyncs.
	Databases ring.DatabaseSet `json:"Databases,omitempty"` // only their partitions are synced; 0: all
	Fsync     bool             `json:"Fsync,omitempty"`     // afterwards the member fsyncs its log
}

// Fence names an importer's connection that replaces the others of its name.
type Fence struct {
	Name   string      `json:"Name,omitempty"` // "": no connection is replaced
	Node   ring.NodeID `json:"Node,omitempty"`
	Client int64       `json:"Client,omitempty"`
}

// MaxSettleWait bounds SettleRequest.WaitMs.
const MaxSettleWait = 3 * time.Second

// Settler waits until no write that was sent earlier can still appear.
type Settler struct {
	// Map returns the ring map with the members' current addresses.
	Map func() *ring.Map
	// Ask has members take a step at once, and returns the answers that arrive. known is false if a member does not
	// know the request.
	Ask func([]ring.Member, SettleRequest) (answers map[ring.NodeID]member.Obstacle, known bool)
}

// Settle repeats the steps until all members have completed them under one ring map. It gives up after the timeout, or
// when wanted returns false.
func (s Settler) Settle(ctx context.Context, timeout time.Duration, fence Fence, wanted func() bool) error {
	end := time.Now().Add(timeout)
	for {
		waitsFor, err := s.attempt(end, SettleRequest{Fence: fence})
		if waitsFor == "" {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(min(5*pollEvery, time.Until(end))):
		}
		if !time.Now().Before(end) || ctx.Err() != nil || !wanted() {
			return fmt.Errorf("%w earlier writes may still appear: %s", ErrTimeout, waitsFor)
		}
	}
}

// settleDatabase is one attempt for the replicas of one database.
func (s Settler) settleDatabase(db int, fsync bool) (waitsFor string) {
	q := SettleRequest{Databases: ring.OneDatabase(db), Fsync: fsync}
	waitsFor, err := s.attempt(time.Now().Add(MaxSettleWait), q)
	if err != nil {
		return err.Error()
	}
	return waitsFor
}

// attempt takes each step once, with the options of q, and returns what it would have to wait for, or "".
func (s Settler) attempt(end time.Time, q SettleRequest) (waitsFor string, _ error) {
	m := s.Map()
	members := slices.DeleteFunc(byName(m.Members), func(x ring.Member) bool { return x.State == ring.Lost })
	for _, step := range settleSteps {
		q.Step, q.Epoch, q.WaitMs = step, m.Epoch, min(time.Until(end), MaxSettleWait).Milliseconds()
		answers, known := s.Ask(members, q)
		if !known {
			return "", errors.New("a member runs a release without IMPORT SETTLE: upgrade every member first")
		}
		for _, x := range members {
			if _, ok := answers[x.ID]; !ok {
				return x.Name + " cannot be reached", nil
			}
		}
		for _, x := range members {
			if obstacle := answers[x.ID]; obstacle.Why != member.NoObstacle {
				return x.Name + " " + describeObstacle(m, obstacle), nil
			}
		}
	}
	return "", nil
}

func describeObstacle(m *ring.Map, x member.Obstacle) string {
	peer, named := m.Member(x.Peer)
	switch {
	case x.Why == member.OtherMap:
		return "has another ring map"
	case x.Why == member.ClientsBusy:
		return "has an importer's connection that has not finished its commands"
	case x.Why == member.Disconnected:
		return "is not connected to " + peer.Name
	case x.Why == member.WritesOpen:
		return "has writes in progress"
	case x.Why == member.HintsHeld:
		return "holds hints that it has not delivered"
	case x.Why == member.NoLeader:
		return "does not reach the leader of a strong database"
	case named:
		return "has not caught up with " + peer.Name
	}
	return "has not caught up"
}
