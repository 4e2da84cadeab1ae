package follow

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"shoal/internal/sleep"
	"shoal/internal/tool/migrate/compare"
)

const (
	// The freeze is requested once a comparison of the changed keys is this short, or after this many comparisons.
	shortRound, maxRoundsBeforeFreeze = 300 * time.Millisecond, 10
	// maxFrozenRounds bounds the comparisons in the freeze, during which keys still expire.
	maxFrozenRounds = 30
	roundPause      = 20 * time.Millisecond
	maxListed       = 10 // differences
	// frozenSettle bounds the wait for all nodes to get the last writes, during which the source takes none.
	frozenSettle = 15 * time.Second
)

// cutover is one attempt to show that the target equals a frozen source. It compares all keys while the source still
// takes writes, and then again and again those that have changed or differed, so that few remain for the freeze.
// It copies a key again that keeps differing, and fails if that does not help.
type cutover struct {
	source   *source
	feed     feed
	comparer comparer
	changes  *changes
	display  *display
	request  func() Finish
	recopy   func(context.Context, []compare.Key) error
	settle   func(context.Context) error // returns once the nodes of all sites are up, and have all writes

	allowEmpty    bool
	frozenCommand string // with which the operator says that all writers have stopped

	unverified bool      // whether the followed replicas have all writes is unknown
	stillness  stillness // since the source was first seen frozen

	suspects suspects
	compared int64        // keys in the last full comparison
	frozenAt time.Time    // when the source was last seen to take writes
	thaw     func() error // set once the importer has frozen the source
	unfrozen []error      // the replicas that would accept writes after a failover
	unasked  []error      // the source's former servers, which may be primaries
}

// verify returns nil once the source is frozen and the target equals it.
func (c *cutover) verify(ctx context.Context) error {
	c.changes.reset()
	defer c.changes.reset()
	var settled, asked, wasFrozen bool
	var frozenRounds int
	for round := 1; ; round++ {
		began := time.Now()
		if round == 1 {
			c.frozenAt = began
		}
		frozen, err := c.isFrozen(ctx)
		if err != nil {
			return err
		}
		if frozen && !wasFrozen && c.feed.mayMissChanges() {
			c.changes.reset()
		}
		wasFrozen = frozen
		if err := c.compare(ctx, frozen); err != nil {
			return err
		}
		if err := c.repair(ctx); err != nil {
			return err
		}
		switch {
		case c.compared == 0 && !c.allowEmpty:
			return errors.New("the source has no keys to import: check that it is the right one, or start the " +
				"importer again with --allow-empty")
		case frozen && len(c.suspects) == 0:
			return c.conclude(ctx)
		case frozen && frozenRounds == maxFrozenRounds:
			return fmt.Errorf("the source is still changing, so %w", differences(c.suspects))
		case frozen:
			frozenRounds++
		case !settled: // a cluster that cannot be opened must not stop the source
			settled = true
			if err := c.settle(ctx); err != nil {
				return err
			}
		case !asked && (round >= maxDiffering && time.Since(began) < shortRound || round >= maxRoundsBeforeFreeze):
			asked = true
			if c.request() == Freeze {
				c.display.say("No differences so far. Freezing the source.")
				if err := c.freeze(ctx); err != nil {
					return err
				}
				continue
			}
			c.askForFreeze(ctx)
		}
		if !frozen && c.thaw == nil {
			c.frozenAt = began
		}
		sleep.For(ctx, roundPause)
	}
}

// freeze begins with the replicas, so that a slow one does not lengthen the time without writes.
func (c *cutover) freeze(ctx context.Context) error {
	f := c.freezeReplicas(ctx)
	c.frozenAt = time.Now()
	return f.freezePrimaries(ctx)
}

// freezeReplicas returns the freezer whose changes c.thaw undoes.
func (c *cutover) freezeReplicas(ctx context.Context) *freezer {
	f := &freezer{source: c.source}
	c.thaw = func() error { return f.thaw(ctx) }
	c.unfrozen = c.source.eachReplica(ctx, f.freeze)
	return f
}

// conclude makes the last checks, once all keys are equal.
func (c *cutover) conclude(ctx context.Context) error {
	if err := c.comparer.libraries(ctx); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, frozenSettle)
	defer cancel()
	switch err := c.settle(limited); {
	case err != nil && limited.Err() != nil:
		return fmt.Errorf("some nodes lack the last writes after %v: repeat it when they have caught up", frozenSettle)
	case err != nil:
		return err
	}
	switch request := c.request(); {
	case request == Frozen && !c.unverified:
		return adviseToStop(c.stillness.await(ctx, c.source))
	case request == Freeze && c.thaw == nil: // the primaries were frozen before
		c.freezeReplicas(ctx)
	case request == AwaitFreeze && c.thaw == nil:
		c.unfrozen = c.source.eachReplica(ctx, c.source.requireFrozenReplica)
	}
	return c.stillness.checkIfReported(ctx, c.source)
}

func adviseToStop(err error) error {
	if errors.Is(err, errWritten) {
		return fmt.Errorf("%w: stop the client that still writes and repeat --finish --frozen, or use --freeze", err)
	}
	return err
}

// isFrozen ignores a source that does not report its state, until the importer has frozen it itself. The writes to a
// frozen source are counted from here on, and the comparison that follows covers the earlier ones.
func (c *cutover) isFrozen(ctx context.Context) (bool, error) {
	if c.request() == Frozen {
		if err := c.awaitReplicas(ctx); err != nil || c.unverified {
			return true, err
		}
		if err := c.stillness.check(ctx, c.source); err != nil {
			return true, adviseToStop(err)
		}
		return true, c.awaitReplicas(ctx) // for the writes before the first check
	}
	frozen, err := c.source.frozen(ctx)
	if frozen {
		_ = c.stillness.checkIfReported(ctx, c.source) // conclude reports a write
	} else {
		c.stillness = stillness{}
	}
	if c.thaw == nil {
		return frozen, nil
	}
	if err == nil && !frozen && time.Since(c.frozenAt) > askTimeout {
		err = errors.New("the source does not stay frozen")
	}
	return frozen, err
}

// awaitReplicas makes sure that the writes before the operator's freeze have reached the followed servers. If their
// primaries cannot be asked, it says so once, and relies on the operator.
func (c *cutover) awaitReplicas(ctx context.Context) error {
	if c.unverified {
		return nil
	}
	err := c.source.awaitReplicas(ctx)
	if errors.Is(err, errPrimaryUnknown) {
		c.unverified = true
		c.display.say("Warning: %v. Before you switch the clients, check that both have the same offset.", err)
		return nil
	}
	return err
}

func (c *cutover) askForFreeze(ctx context.Context) {
	byHand := "stop all clients that write to it, and then run in another terminal: " + c.frozenCommand
	if _, err := c.source.frozen(ctx); err != nil {
		c.display.say("No differences so far. The importer cannot see a freeze of the source (%v).", err)
		c.display.say("Now %s", byHand)
		return
	}
	c.display.say("No differences so far. Freeze the source now, which makes it refuse writes and keep serving reads:")
	replicas, _ := c.source.replicas(ctx) // conclude reports those that are missed
	for _, addr := range replicas.addrs {
		c.display.say("  on %s, a replica: CONFIG SET %s %d", addr, freezeSetting, freezeValue)
	}
	for _, shard := range c.source.list() {
		addr, _, _ := c.source.primary(ctx, shard.Addr) // it has just answered
		c.display.say("  on %s: CONFIG SET %s %d", addr, freezeSetting, freezeValue)
	}
	c.display.say("Or %s", byHand)
}

// compare waits for the target to catch up, and compares the suspects and what has changed since the last call.
func (c *cutover) compare(ctx context.Context, frozen bool) (err error) {
	if err := c.feed.catchUp(ctx); err != nil {
		return err
	}
	differing := map[compare.Key]string{}
	report := func(d compare.Difference) { differing[d.Key] = d.Reason }
	changed := c.changes.take()
	if changed.all {
		if frozen {
			c.display.say("Comparing all keys.")
		} else {
			c.display.say("Comparing all keys. Do not freeze the source yet.")
		}
		c.compared, err = c.comparer.all(ctx, report)
	} else {
		keys := slices.Collect(maps.Keys(changed.keys))
		for k := range c.suspects {
			if _, listed := changed.keys[k]; !listed {
				keys = append(keys, k)
			}
		}
		err = c.comparer.some(ctx, keys, report)
	}
	c.suspects = c.suspects.next(changed, differing)
	return err
}

// repair copies the keys again that really differ, and which remain suspects. It fails if one has been copied before.
func (c *cutover) repair(ctx context.Context) error {
	stale, lasting := c.suspects.confirmed()
	if len(lasting) > 0 {
		return differences(lasting)
	}
	if len(stale) == 0 {
		return nil
	}
	c.display.say("Copying again what differs %s", stale)
	for k := range stale {
		c.suspects[k] = suspect{copied: true}
	}
	if err := c.recopy(ctx, slices.Collect(maps.Keys(stale))); err != nil {
		return fmt.Errorf("%w\nCopying it again has failed: %w", differences(stale), err)
	}
	return nil
}

func differences(s suspects) error { return fmt.Errorf("the target differs from the source %s", s) }

// String counts the keys, and lists the first ones.
func (s suspects) String() string {
	var lines []string
	for k, suspect := range s {
		lines = append(lines, compare.Difference{Key: k, Reason: suspect.reason}.String())
	}
	slices.Sort(lines)
	listed := strings.Join(lines[:min(len(lines), maxListed)], "\n  ")
	return fmt.Sprintf("(keys: %s):\n  %s", humanize.Comma(int64(len(s))), listed)
}
