package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"shoal/internal/member"
	"shoal/internal/sleep"
	"shoal/ring"
)

// RunStrong is Run for the subcommands of STRONG.
func (o *Operator) RunStrong(ctx context.Context, m *ring.Map, args []string) (string, error) {
	if m == nil {
		return "", errors.New("the node has no ring map yet")
	}
	switch name, args := strings.ToLower(args[0]), args[1:]; name {
	case "status":
		return o.strongStatus(m, args)
	case "recover":
		return o.recover(ctx, m, args)
	case "on":
		args, confirmed := cutOption(args, "yes")
		return "OK", o.switchMode(ctx, m, args, ring.Strong, confirmed)
	case "off":
		return "OK", o.switchMode(ctx, m, args, ring.Merging, true)
	default:
		return "", fmt.Errorf("unknown command STRONG %s", strings.ToUpper(name))
	}
}

// cutOption removes an option from the end of a command's arguments.
func cutOption(args []string, option string) (rest []string, found bool) {
	if last := len(args) - 1; last >= 0 && strings.EqualFold(args[last], option) {
		return args[:last], true
	}
	return args, false
}

func parseDatabase(arg string) (int, error) {
	db, err := strconv.Atoi(arg)
	if err != nil || db < 0 || db >= ring.Databases {
		return 0, fmt.Errorf("%q is not a database: they are numbered from 0 to %d", arg, ring.Databases-1)
	}
	return db, nil
}

// goal returns the mode that a database has, or is switching to.
func goal(mode ring.Mode) ring.Mode {
	if mode == ring.Strong || mode == ring.BecomingStrong {
		return ring.Strong
	}
	return ring.Merging
}

// reversed returns the mode that begins a switch, or cancels the one in progress. The source of a switch is intact
// until it ends, so the database can serve again at once. No attempt has the number unused.
func reversed(x ring.DatabaseMode, unused uint32) ring.DatabaseMode {
	switch x.Mode {
	case ring.Merging:
		return ring.DatabaseMode{Mode: ring.BecomingStrong}
	case ring.Strong:
		return ring.DatabaseMode{Mode: ring.BecomingMerging, Generation: x.Generation}
	case ring.BecomingMerging: // the keys that were copied remain to be deleted
		return ring.DatabaseMode{Mode: ring.Strong, Generation: x.Generation, Attempt: unused}
	}
	return ring.DatabaseMode{}
}

// switchMode is STRONG ON and STRONG OFF. It only changes the ring map, which a Switcher then obeys.
func (o *Operator) switchMode(ctx context.Context, m *ring.Map, args []string, to ring.Mode, confirmed bool) error {
	if len(args) != 1 {
		return errors.New("a switch takes the number of one database")
	}
	db, err := parseDatabase(args[0])
	if err != nil {
		return err
	}
	if db == 0 {
		return errors.New("database 0 keeps the mode that its cluster was founded with: use one of the databases " +
			"1 to 15, or restore a backup into a new cluster, where --standalone makes database 0 strong")
	}
	if level := m.Level(); level < ring.Level3 && to == ring.Strong {
		return fmt.Errorf("strong databases need feature level %d, and the cluster is at level %d: upgrade every "+
			"member, and start none with a lower --feature-level", ring.Level3, level)
	}
	was := m.Modes()[db].Mode
	if goal(was) != to && !was.Switching() {
		if err := o.checkSwitch(ctx, m, db, confirmed); err != nil {
			return err
		}
	}
	// It asks for agreement even if this node's map needs no change, because that map may be outdated.
	return o.changeMode(ctx, db, func(x ring.DatabaseMode) bool { return goal(x.Mode) == to },
		func(m *ring.Map, x ring.DatabaseMode) (ring.DatabaseMode, error) {
			switch {
			case goal(x.Mode) == to:
				return x, nil
			case x.Mode != was:
				return x, fmt.Errorf("database %d has just become %v: repeat the command", db, x.Mode)
			case m.Imports().Has(db):
				return x, fmt.Errorf("database %d is being imported: wait for the import to finish, or end it with "+
					"IMPORT END", db)
			}
			return reversed(x, o.newAttempt()), nil
		})
}

func (o *Operator) newAttempt() uint32 { return max(1, uint32(o.Random())) }

// changeMode gets the members to agree on an edit of a database's mode. An error of edit ends it.
func (o *Operator) changeMode(ctx context.Context, db int, done func(ring.DatabaseMode) bool,
	edit func(*ring.Map, ring.DatabaseMode) (ring.DatabaseMode, error),
) error {
	return o.apply(ctx, change{
		done: func(m *ring.Map) bool { return done(m.Modes()[db]) },
		plan: func(m *ring.Map, _ func(ring.NodeID) bool) (_ *ring.Map, err error) {
			modes := m.Modes()
			if modes[db], err = edit(m, modes[db]); err != nil {
				return nil, member.Refusal(err.Error())
			}
			return m.WithModes(modes), nil
		},
	})
}

// checkSwitch refuses a switch that would have to wait, because the database serves no clients meanwhile.
func (o *Operator) checkSwitch(ctx context.Context, m *ring.Map, db int, confirmed bool) error {
	obstacle := o.obstacleToSwitch(m, db)
	for end := time.Now().Add(agreeTimeout); obstacle != "" && time.Now().Before(end) && ctx.Err() == nil; {
		sleep.For(ctx, retryEvery)
		obstacle = o.obstacleToSwitch(o.Membership.Map(), db)
	}
	if obstacle != "" {
		return fmt.Errorf("database %d cannot be switched while %s: repeat the command when RING STATUS shows that "+
			"the cluster has settled", db, obstacle)
	}
	if confirmed {
		return nil
	}
	conflicts := int64(0)
	for _, h := range o.Peers.Reports(m) {
		conflicts = max(conflicts, h.Conflicts[db])
	}
	if conflicts > 0 {
		return fmt.Errorf("database %d has %s with conflicting values, of which a strong database keeps only the one "+
			"that reads return: resolve them with shoal conflicts, or confirm with --yes (STRONG ON %[1]d YES)",
			db, plural(conflicts, "key"))
	}
	return nil
}

// obstacleToSwitch returns what a switch would wait for, or "".
func (o *Operator) obstacleToSwitch(m *ring.Map, db int) string {
	s := newSurvey(m, o.Peers.ReportsWithVitals(m, agreeTimeout))
	home := m.Home(db)
	for _, x := range byName(m.Members) {
		switch h := s.of[x.ID]; {
		case x.State == ring.Lost:
		case h == nil || h.Vitals == nil:
			return x.Name + " cannot be reached"
		case !slices.Contains(m.OwnersOf(home), x.ID):
		case h.Vitals.DiskFull:
			return "the disk of " + x.Name + " is full"
		case h.Vitals.ClockOff:
			return "the clock of " + x.Name + " is wrong"
		}
	}
	switch {
	case m.NextOf(home) != nil:
		return "it is moving to other nodes"
	case m.Modes()[db].Mode == ring.Strong && !s.group(db).serving():
		return "it has no leader"
	}
	return o.Settler.settleDatabase(db, false)
}
