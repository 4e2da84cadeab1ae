package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"shoal/ring"
)

// change is a command that changes the ring map.
type change struct {
	plan Planner
	done func(m *ring.Map) bool // reports whether a map contains the change
}

// Run runs a command and returns its output. m is the ring map with the members' current addresses, or nil. An error
// says in one sentence why nothing was changed.
func (o *Operator) Run(ctx context.Context, m *ring.Map, args []string) (string, error) {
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
	case args[0] == "overview":
		return o.overview(m)
	case args[0] == "progress":
		return o.survey(m).progress().lines(), nil
	case args[0] == "plan":
		return o.plan(m, args[1:])
	case args[0] == "site" && len(args) > 1 && strings.EqualFold(args[1], "status"):
		return o.siteStatus(m, args[2:])
	}
	steps, err := o.parseSteps(m, args)
	if err != nil {
		return "", err
	}
	return "OK", o.applyAll(ctx, steps)
}

// parseSteps parses and validates a command that changes the ring map, possibly in several steps.
func (o *Operator) parseSteps(m *ring.Map, args []string) ([]change, error) {
	if strings.EqualFold(args[0], "site") {
		return o.parseSite(m, args[1:])
	}
	return oneStep(o.parseChange(m, args))
}

func oneStep(s change, err error) ([]change, error) { return []change{s}, err }

// status is RING STATUS [JSON].
func (o *Operator) status(m *ring.Map, args []string) (string, error) {
	if len(args) > 1 || len(args) == 1 && !strings.EqualFold(args[0], "json") {
		return "", errors.New("RING STATUS takes JSON or no argument")
	}
	s := o.survey(m)
	st := s.status(o.Membership.Live)
	st.WeakQuorums = s.weakQuorums(o.Quorums())
	if len(args) == 1 {
		return st.json()
	}
	return st.text(), nil
}

// mostArguments bounds the arguments of the changes that have no options. The server cannot check those of a plan.
var mostArguments = map[string]int{"cancel": 0, "commit": 0, "leave": 1, "weight": 2, "zone": 2}

// parseChange parses and validates a RING command that changes the ring map.
func (o *Operator) parseChange(m *ring.Map, args []string) (s change, err error) {
	args[0] = strings.ToLower(args[0])
	if most, ok := mostArguments[args[0]]; ok && len(args)-1 > most {
		return s, fmt.Errorf("RING %s takes %s", strings.ToUpper(args[0]), plural(most, "argument"))
	}
	switch args[0] {
	case "cancel":
		c := newCanceller(m)
		return change{plan: c.plan, done: c.done}, nil
	case "commit":
		return change{
			plan: func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) { return m.Planned(away), nil },
			done: o.committed,
		}, nil
	case "prefer":
		return parsePreference(m, args[1:])
	case "replicas":
		return o.parseReplicas(m, args[1:])
	}
	if len(args) < 2 {
		return s, fmt.Errorf("RING %s needs the name of a node", strings.ToUpper(args[0]))
	}
	x, err := named(m, args[1])
	if err != nil {
		return s, err
	}
	edit := func(f func(x *ring.Member)) Planner {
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
		return o.forgetting(x, args[2:])
	case "zone":
		if len(args) < 3 {
			return s, errors.New(`RING ZONE needs the name of a node and its zone, "" for none`)
		}
		x.Zone = args[2]
		if err := x.Validate(); err != nil {
			return s, err
		}
		return change{
			edit(func(x *ring.Member) { x.Zone = args[2] }),
			func(m *ring.Map) bool { now, _ := m.Member(x.ID); return now.Zone == args[2] },
		}, nil
	case "weight":
		if len(args) < 3 {
			return s, errors.New("RING WEIGHT needs the name of a node and its weight")
		}
		w, err := strconv.ParseUint(args[2], 10, 32)
		if err != nil || w == 0 || w > ring.MaxWeight {
			return s, fmt.Errorf("the weight %q is not a number from 1 to %d", args[2], ring.MaxWeight)
		}
		return change{
			edit(func(x *ring.Member) { x.Weight, x.State = uint32(w), ring.Staying }),
			func(m *ring.Map) bool {
				now, _ := m.Member(x.ID)
				return now.Weight == uint32(w) && now.State == ring.Staying
			},
		}, nil
	}
	return s, fmt.Errorf("unknown command RING %s", strings.ToUpper(args[0]))
}

// named finds a member by its name or ID.
func named(m *ring.Map, name string) (ring.Member, error) {
	i := slices.IndexFunc(m.Members, func(x ring.Member) bool { return x.Name == name || x.ID.Hex() == name })
	if i < 0 {
		return ring.Member{}, fmt.Errorf("no node of this cluster is named %q; it has %s", name, Names(m.Members))
	}
	return m.Members[i], nil
}

// isStaged reports whether a member waits for its first partitions. One whose site has no replicas waits for nothing.
func isStaged(m *ring.Map, id ring.NodeID) bool { return m.Idle(id) && siteOf(m, id).Replicas > 0 }

// committed reports whether a map's plan includes every reachable staged member.
func (o *Operator) committed(m *ring.Map) bool {
	waits := func(x ring.Member) bool { return isStaged(m, x.ID) && !o.Membership.Away(x.ID) }
	return !slices.ContainsFunc(m.Members, waits) && (m.Next != nil || m.Planned(o.Membership.Away).Next == nil)
}

// state returns a test for whether a map has a member in the given state, or no longer lists it.
func state(id ring.NodeID, want ring.MemberState) func(m *ring.Map) bool {
	return func(m *ring.Map) bool {
		x, listed := m.Member(id)
		return !listed || x.State == want
	}
}

// plain strips the package prefix from an error.
func plain(err error) error { return errors.New(strings.TrimPrefix(err.Error(), "ring: ")) }

// Names returns the members' names, sorted and separated by commas.
func Names(members []ring.Member) string {
	var list []string
	for _, x := range members {
		list = append(list, x.Name)
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}
