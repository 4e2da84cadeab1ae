package node

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"shoal/internal/member"
	"shoal/ring"
)

// What an operator may change of the ring, through any member: see docs/operations.md. Each command changes what is
// wanted, which is agreed on at once; partitions follow.

// operator runs the commands that look at the ring or change it. Each runs in its client's goroutine, and may wait.
type operator struct{ n *Node }

// shape is a command that changes the ring.
type shape struct {
	plan func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error)
	done func(m *ring.Map) bool // reports whether a map has it
}

// RingCommand runs a command of an operator and answers its text. The error says in one sentence why nothing was
// changed.
func (b backend) RingCommand(args []string) (string, error) { return (&operator{b.n}).command(args) }

func (o *operator) command(args []string) (string, error) {
	m := o.n.directory.shown.Load()
	if m == nil {
		return "", errors.New("the node has no ring map yet")
	}
	args[0] = strings.ToLower(args[0])
	switch {
	case args[0] == "status":
		return o.status(m, args[1:])
	case args[0] == "meet":
		return "OK", o.meet(m, args[1:])
	case args[0] == "force":
		return o.force(m, args[1:], false)
	case args[0] == "plan" && len(args) > 2 && strings.EqualFold(args[1], "force"):
		return o.force(m, args[2:], true)
	case args[0] == "progress":
		return o.survey(m).progress().lines(), nil
	case args[0] == "plan" && len(args) == 1: // what goes on, or what a commit would begin
		next := m
		if slices.ContainsFunc(m.Members, func(x ring.Member) bool { return m.Idle(x.ID) }) {
			next = m.Planned(o.isAway)
		}
		return o.survey(m).plan(next), nil
	case args[0] == "plan":
		s, err := o.shapeOf(m, args[1:])
		if err != nil {
			return "", err
		}
		next, err := s.plan(m, o.isAway)
		if err != nil {
			return "", plain(err)
		}
		return o.survey(m).plan(next), nil
	}
	s, err := o.shapeOf(m, args)
	if err != nil {
		return "", err
	}
	return "OK", o.reshape(s)
}

// status is RING STATUS [JSON].
func (o *operator) status(m *ring.Map, args []string) (string, error) {
	if len(args) > 1 || len(args) == 1 && !strings.EqualFold(args[0], "json") {
		return "", errors.New("RING STATUS takes JSON or no argument")
	}
	st := o.survey(m).status(backend{o.n}.Live)
	if len(args) == 1 {
		return st.json()
	}
	return st.text(), nil
}

// shapeOf reads a command and refuses what must not be.
func (o *operator) shapeOf(m *ring.Map, args []string) (s shape, err error) {
	switch args[0] = strings.ToLower(args[0]); args[0] {
	case "cancel":
		return shape{
			plan: func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) { return m.Cancelled(), nil },
			done: func(m *ring.Map) bool { // each map lets one stay
				leaves := func(x ring.Member) bool { return x.State == ring.Leaving }
				return m.Next == nil && !slices.ContainsFunc(m.Members, leaves)
			},
		}, nil
	case "commit":
		return shape{
			plan: func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) { return m.Planned(away), nil },
			done: o.committed,
		}, nil
	}
	if len(args) < 2 {
		return s, fmt.Errorf("RING %s wants the name of a node", strings.ToUpper(args[0]))
	}
	x, err := named(m, args[1])
	if err != nil {
		return s, err
	}
	change := func(f func(x *ring.Member)) func(*ring.Map, func(ring.NodeID) bool) (*ring.Map, error) {
		return func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) { return m.PlanChange(x.ID, away, f) }
	}
	switch args[0] {
	case "leave":
		if x.State == ring.Leaving {
			return s, fmt.Errorf("%s is leaving already", x.Name)
		}
		return o.removal(x, ring.Leaving), nil
	case "replace":
		return o.replacement(m, x, args[2:])
	case "forget":
		if err := o.isDead(x); err != nil {
			return s, err
		}
		return o.removal(x, ring.Lost), nil
	case "zone":
		if len(args) < 3 {
			return s, errors.New(`RING ZONE wants the name of a node and its zone, "" for none`)
		}
		x.Zone = args[2]
		if err := x.Validate(); err != nil {
			return s, err
		}
		return shape{
			change(func(x *ring.Member) { x.Zone = args[2] }),
			func(m *ring.Map) bool { now, _ := m.Member(x.ID); return now.Zone == args[2] },
		}, nil
	case "weight":
		if len(args) < 3 {
			return s, errors.New("RING WEIGHT wants the name of a node and its weight")
		}
		w, err := strconv.ParseUint(args[2], 10, 32)
		if err != nil || w == 0 || w > ring.MaxWeight {
			return s, fmt.Errorf("the weight %q is no number from 1 to %d", args[2], ring.MaxWeight)
		}
		return shape{
			change(func(x *ring.Member) { x.Weight, x.State = uint32(w), ring.Staying }),
			func(m *ring.Map) bool {
				now, _ := m.Member(x.ID)
				return now.Weight == uint32(w) && now.State == ring.Staying
			},
		}, nil
	}
	return s, fmt.Errorf("unknown command RING %s", strings.ToUpper(args[0]))
}

// named is the member with a name or an id.
func named(m *ring.Map, name string) (ring.Member, error) {
	i := slices.IndexFunc(m.Members, func(x ring.Member) bool { return x.Name == name || x.ID.Hex() == name })
	if i < 0 {
		return ring.Member{}, fmt.Errorf("no node of this cluster is called %q: there are %s", name, names(m.Members))
	}
	return m.Members[i], nil
}

// removal lets a member go. Whether it may depends on the map that is changed: another command may have come first.
func (o *operator) removal(x ring.Member, to ring.MemberState) shape {
	return shape{
		func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) {
			if err := o.mayShrink(m, x); err != nil {
				return nil, member.Refusal(err.Error())
			}
			return m.PlanState(x.ID, away, to)
		},
		state(x.ID, to),
	}
}

// replacement lets a member go, alive or dead, whose places one takes that has none yet. Where both have one weight and
// zone nothing else moves.
func (o *operator) replacement(m *ring.Map, old ring.Member, by []string) (s shape, err error) {
	if len(by) != 1 {
		return s, errors.New("RING REPLACE wants the name of the node that goes and that of the one that comes")
	}
	x, err := named(m, by[0])
	switch {
	case err != nil:
		return s, err
	case x.ID == old.ID:
		return s, fmt.Errorf("%s cannot replace itself", old.Name)
	case old.State != ring.Staying:
		return s, fmt.Errorf("%s is to go already", old.Name)
	case !m.Idle(x.ID):
		return s,
			fmt.Errorf(
				"%s has a share already: start a new node with --staged, or type RING LEAVE %s to spread what it has",
				x.Name, old.Name)
	case o.isAway(x.ID):
		return s, fmt.Errorf("%s cannot be reached", x.Name)
	}
	to := ring.Leaving
	if old.ID != o.n.id.Node && o.isAway(old.ID) {
		if err := o.isDead(old); err != nil {
			return s, err
		}
		to = ring.Lost
	}
	return shape{
		func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) {
			return m.PlanState(old.ID, away, to)
		},
		state(old.ID, to),
	}, nil
}

// committed reports whether a map has a plan for all that are there.
func (o *operator) committed(m *ring.Map) bool {
	waits := func(x ring.Member) bool { return m.Idle(x.ID) && !o.isAway(x.ID) }
	return !slices.ContainsFunc(m.Members, waits) && (m.Next != nil || m.Planned(o.isAway).Next == nil)
}

// state reports whether a map has a member in a state, or without it.
func state(id ring.NodeID, want ring.MemberState) func(m *ring.Map) bool {
	return func(m *ring.Map) bool {
		x, listed := m.Member(id)
		return !listed || x.State == want
	}
}

// mayShrink refuses to leave partitions with fewer than N owners where one of them may answer, or acknowledge, alone:
// one that is cut off with an old map would go on doing so.
func (o *operator) mayShrink(m *ring.Map, gone ring.Member) error {
	stay := 0
	for _, x := range m.Members {
		if x.State == ring.Staying && x.ID != gone.ID {
			stay++
		}
	}
	r, w := o.n.config.tunables.quorums()
	switch {
	case stay == 0:
		return fmt.Errorf("%s is the last node, and holds all data: to end the cluster, stop it", gone.Name)
	case stay < m.N && min(r, w) < 2:
		return fmt.Errorf("with R=%d and W=%d the cluster cannot have fewer than N=%d nodes: start another one first",
			r, w, m.N)
	}
	return nil
}

// isDead refuses to give up a member that answers, or may.
func (o *operator) isDead(x ring.Member) error {
	if x.ID == o.n.id.Node {
		return fmt.Errorf("%s is this node, and alive: to remove it, type RING LEAVE %s", x.Name, x.Name)
	}
	if o.isUp(x.ID) {
		return fmt.Errorf("%s is alive: to remove it, type RING LEAVE %s", x.Name, x.Name)
	}
	if retry, refused := o.gone(x); refused != "" {
		return fmt.Errorf("%s is alive: to remove it, type RING LEAVE %s", x.Name, x.Name)
	} else if retry != "" {
		return fmt.Errorf("%s may only be cut off: its address does not refuse connections. Stop its machine, or "+
			"have its address refuse them", x.Name)
	}
	return nil
}

func (o *operator) isAway(id ring.NodeID) bool {
	o.n.mu.Lock()
	defer o.n.mu.Unlock()
	return o.n.away(id)
}

// reshape has the next map decided, again when another change was faster.
func (o *operator) reshape(s shape) error {
	err := errors.New("a majority of the members has not agreed to it yet, and may still: see RING STATUS. If they " +
		"are lost for good, see RING FORCE")
	for end := time.Now().Add(joinTimeout); time.Now().Before(end) && o.n.ctx.Err() == nil; {
		m := o.n.currentMap()
		if perr := o.n.propose(m, func(m *ring.Map) (*ring.Map, error) { return s.plan(m, o.n.away) }); perr != nil {
			if errors.Is(perr, ring.ErrLast) || errors.Is(perr, ring.ErrUnknownID) || errors.Is(perr, ring.ErrLost) ||
				errors.Is(perr, ring.ErrBadMember) || errors.As(perr, new(member.Refusal)) {
				return plain(perr)
			}
			o.n.sleep(tickEvery)
			continue
		}
		for time.Now().Before(end) && o.n.ctx.Err() == nil {
			if now := o.n.currentMap(); now.Epoch > m.Epoch {
				if s.done(now) {
					return nil
				}
				break
			}
			o.n.sleep(tickEvery)
		}
	}
	return err
}

// plain is an error without the name of the package that it comes from.
func plain(err error) error { return errors.New(strings.TrimPrefix(err.Error(), "ring: ")) }

func names(members []ring.Member) string {
	var list []string
	for _, x := range members {
		list = append(list, x.Name)
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}
