package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"shoal/internal/sleep"
)

const (
	movedWithin = 3 * time.Minute // after the last command
	leastNodes  = 3               // that stay: as many as a key has copies
)

// ringUnderLoad has an operator type commands at random, several on top of each other, while clients write and nodes
// die. Who has left comes again with an empty folder. After each stretch nothing may move any more, and all that repair
// looks at is looked at.
func ringUnderLoad(ctx context.Context, h *house) error {
	h.count = len(names)
	var flags []string
	if h.strict {
		flags = append(flags, "--strict")
	}
	f, err := h.newFleet(ctx, h.count, flags...)
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	o := &operator{driver: newDriver(f, []string{"kill"}, h.seed), typed: map[string]int{}}
	regs := newRegisters(f.count*writersPerNode, func() bool { return !f.strict })
	works := []workload{
		newUniqueKeys(), &growSets{}, regs, newSequences(f.hasty, names, f.count*writersPerNode, f.strict),
	}
	h.say("%d nodes, seed %d, stretches of %v until %v have passed", f.count, h.seed, h.stretch, h.span)
	t := &tale{score: map[string]*score{}, curves: newCurves()}
	if err := f.stretches(ctx, o, works, t); err != nil {
		return err
	}
	f.settled(ctx)
	f.alarms(ctx)
	t.tell(h, works, o.driver)
	h.say("commands that were taken: %v; %d were refused; nodes left and came again %d times",
		o.typed, o.refused, o.left)
	return nil
}

// operator is a driver that changes the ring as well.
type operator struct {
	*driver
	typed   map[string]int
	refused int
	left    int // nodes that ended because they had left
}

// drive types commands for a while, and returns when all nodes are members again and nothing moves.
func (o *operator) drive(ctx context.Context, length time.Duration, _ int) (settled time.Time, err error) {
	for end := time.Now().Add(length); ctx.Err() == nil && time.Now().Before(end); {
		o.command(ctx)
		if o.r.IntN(4) == 0 && o.running() == 0 {
			o.begin(ctx, "kill")
		}
		sleep.For(ctx, time.Duration(200+o.r.IntN(4000))*time.Millisecond)
		if err := o.comeAgain(ctx); err != nil {
			return settled, err
		}
	}
	o.wg.Wait()
	if len(o.errors) > 0 {
		return settled, o.errors[0]
	}
	for end := time.Now().Add(movedWithin); ctx.Err() == nil; sleep.For(ctx, lookEvery) {
		if err := o.comeAgain(ctx); err != nil {
			return settled, err
		}
		what := o.moving(ctx)
		if what == "" {
			return time.Now(), nil
		}
		if time.Now().After(end) {
			return settled, fmt.Errorf("%v after the last command %s", movedWithin, what)
		}
	}
	return settled, ctx.Err()
}

// command types one at a node that runs.
func (o *operator) command(ctx context.Context) {
	up := o.up()
	at, name := o.nodes[up[o.r.IntN(len(up))]], o.nodes[o.r.IntN(len(o.nodes))].Name
	words := []any{"RING", "WEIGHT", name, 1 + o.r.IntN(4)}
	switch x := o.r.IntN(10); {
	case x < 4 && o.staying(ctx, at) > leastNodes:
		words = []any{"RING", "LEAVE", name}
	case x == 4:
		words = []any{"RING", "CANCEL"}
	case x == 5:
		words = []any{"RING", "ZONE", name, fmt.Sprint("z", o.r.IntN(3))}
	}
	said := strings.TrimSuffix(fmt.Sprintln(words...), "\n")
	if err := at.client.Do(ctx, words...).Err(); err != nil {
		o.refused++
		o.say("%s: %s: %v", at.Name, said, err)
		return
	}
	o.typed[strings.ToLower(fmt.Sprint(words[1]))]++
	o.say("%s: %s", at.Name, said)
}

// staying is how many members a node knows that are not about to leave.
func (o *operator) staying(ctx context.Context, at *node) int {
	text, err := at.client.Do(ctx, "RING", "STATUS").Text()
	if err != nil {
		return 0
	}
	n := int(at.info(ctx, "ring")["ring_members"])
	return n - strings.Count(text, "leaving") - strings.Count(text, "lost")
}

// comeAgain starts the nodes that have left, with empty folders.
func (o *operator) comeAgain(ctx context.Context) error {
	for i, n := range o.nodes {
		if o.down[i].Load() || n.Running() || !o.takeThis(i) {
			continue
		}
		err := o.joinAgain(ctx, i)
		o.give(i)
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *operator) joinAgain(ctx context.Context, i int) error {
	n := o.nodes[i]
	end, words := n.Exit(), n.ExitMessage()
	// killed when it was to end, it hears it at its next start
	if n.Err != nil && !strings.Contains(words, "no longer a member") {
		return fmt.Errorf("%w: %s, %w; its last words: %s", errExited, n.Name, end, words)
	}
	o.left++
	o.kill(i) // its address refuses
	sleep.For(ctx, time.Duration(o.r.IntN(2000))*time.Millisecond)
	o.say("%s has left, and comes again with an empty folder", n.Name)
	o.invite(i)
	return errors.Join(o.wipe(i), o.start(i))
}

// moving says in words what is not as it is to be, "" when all is.
func (o *operator) moving(ctx context.Context) string {
	if what := o.state(ctx); what != "" {
		return what
	}
	epoch := o.nodes[0].info(ctx, "ring")["ring_epoch"]
	for _, n := range o.nodes {
		switch ring := n.info(ctx, "ring"); {
		case ring == nil:
			return n.Name + " does not answer"
		case ring["ring_moving"] != 0:
			return fmt.Sprintf("%s says that %d partitions are to move", n.Name, ring["ring_moving"])
		case ring["ring_epoch"] != epoch:
			return "the nodes have different maps"
		}
	}
	if n := o.staying(ctx, o.nodes[0]); n < len(o.nodes) {
		return fmt.Sprintf("%d of %d members are to stay", n, len(o.nodes))
	}
	return ""
}
