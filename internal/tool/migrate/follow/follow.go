package follow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"shoal/internal/sleep"
	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/psync"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/remote"
)

const (
	statusInterval   = 200 * time.Millisecond
	topologyInterval = time.Second
)

// Options describes a live import.
type Options struct {
	load.Options // the target, and what is imported where

	Source    remote.Options
	Dir       string // the state directory
	SpoolSize int64  // bytes of commands that may wait on disk, for all shards together
	Finish    Finish // if set, the cut-over begins at once, and its failure ends the run
	Out       io.Writer

	TargetFlags []string // with which the user has reached the target, for the commands that messages advise
}

// feed copies the source's data and its changes to the target.
type feed interface {
	// run returns an error when ctx ends or the import cannot continue. The other methods are called meanwhile.
	run(ctx context.Context) error
	// catchUp returns once the target has all that the source had at the time of the call.
	catchUp(ctx context.Context) error
	status() status
	// mayMissChanges reports whether a key may change in the source without the feed noticing.
	mayMissChanges() bool
}

// importer holds the parts of one run.
type importer struct {
	Options
	store     *store
	source    *source
	target    *apply.Target
	claims    *claims
	libraries *libraries
	changes   *changes
	display   *display
	known     knownServers

	tolerated int // commands that could not be applied
}

func newImporter(o Options, s *store) *importer {
	i := &importer{
		Options: o, store: s, changes: &changes{}, display: &display{out: o.Out},
		source: &source{options: o.Source, masterName: s.get().Master, clients: map[string]*redis.Client{}},
	}
	for _, stream := range s.get().Streams {
		i.source.shards = append(i.source.shards, stream.shard)
	}
	i.KeepExpired, i.Name = true, "live-"+s.get().ID
	if s.get().Named {
		i.Import = s.get().ID
	}
	i.Layout = rewrite.Layout{Unslotted: s.get().Unslotted}
	i.Waiting = func(cause error) {
		i.display.say("Waiting until all nodes are up and in sync: %v. The importer uses only the node at %s: if that "+
			"has left the cluster, stop the importer and repeat its command with another --at.", cause, o.Target.Addr)
	}
	i.target = i.connect("")
	i.claims = &claims{store: s, target: i.connect("-mode")}
	i.libraries = &libraries{store: s, target: i.connect("-libraries")}
	return i
}

// connect returns a connection of the import, whose name ends with role.
func (i *importer) connect(role string) *apply.Target {
	return &apply.Target{Options: i.Target, Name: i.Name + role, Import: i.Import, Waiting: i.Waiting}
}

func (i *importer) close() {
	i.display.close()
	i.source.close()
	i.target.Close()
	i.claims.target.Close()
	i.libraries.target.Close()
}

// Run begins or continues an import. It returns nil only after the cut-over.
func Run(ctx context.Context, o Options) error {
	s, err := openStore(o.Dir)
	if err != nil {
		return err
	}
	defer s.close()
	if s.get().Format == 0 {
		if err := begin(ctx, o, s); err != nil {
			return err
		}
	}
	i := newImporter(o, s)
	defer i.close()
	if err := i.refuseToContinue(); err != nil {
		return err
	}
	if s.get().Phase == finished {
		return fmt.Errorf("%s belongs to an import that has already finished, so nothing was imported, compared or "+
			"frozen now: remove it to begin another, or check the cluster with shoal compare", o.Dir)
	}
	answer, err := openAnswer(o.Dir, os.O_WRONLY|os.O_APPEND)
	if err != nil {
		return err
	}
	defer answer.Close()
	defer func() { _ = removeRequest(o.Dir) }() // a requesting process also notices that the lock is released
	var verifiedBy *cutover
	if s.get().Phase == following {
		if verifiedBy, err = i.follow(ctx, answer); err != nil {
			return i.stopped(ctx, err)
		}
	} else if err := i.verifyAgain(ctx); err != nil {
		return fmt.Errorf("the interrupted cut-over cannot be confirmed: %w\nIf the clients already use shoal, run "+
			"%s, which keeps the keys. Otherwise %s", err, i.abortCommand(), i.startAgain())
	}
	return i.finish(ctx, verifiedBy)
}

func (i *importer) refuseToContinue() error {
	switch s := i.store.get(); {
	case s.Source != i.Source.Addr:
		return fmt.Errorf("%s belongs to an import from %s: repeat that address, or choose another --state", i.Dir,
			s.Source)
	case s.Mapping != i.Databases.String():
		return fmt.Errorf("the import in %s began with --db %q, which cannot change: repeat that, or %s", i.Dir,
			s.Mapping, i.startAgain())
	case !slices.Equal(s.Match, i.Match):
		return fmt.Errorf("the import in %s began with --match %q, which cannot change: repeat that, or %s", i.Dir,
			s.Match, i.startAgain())
	case s.Broken != "":
		return fmt.Errorf("the import cannot continue: %s\nTo recover, %s", s.Broken, i.startAgain())
	}
	return nil
}

// stopped explains why the import has stopped, and remembers a failure that a restart would hide.
func (i *importer) stopped(ctx context.Context, cause error) error {
	var refusal *rewrite.Refusal
	switch {
	case errors.Is(cause, errEnded), apply.HasEnded(cause):
		return fmt.Errorf("%w\nTo remove its state, run %s", errEnded, i.abortCommand())
	case errors.Is(cause, apply.ErrDiverged), errors.Is(cause, errSlotsMoved):
		err := i.store.update(func(s *state) { s.Broken = cause.Error() })
		return errors.Join(fmt.Errorf("%w\nTo recover, %s", cause, i.startAgain()), err)
	case errors.As(cause, &refusal) && refusal.Class == "":
		return fmt.Errorf("%w\nTo recover, %s", cause, i.startAgain())
	case errors.Is(cause, load.ErrLoss):
		return cause
	case ctx.Err() != nil:
		cause = errors.New("interrupted")
	}
	return fmt.Errorf("%w\nThe import is not finished. Repeat the command to continue it, or add --abort", cause)
}

// follow runs until a cut-over has verified the target.
func (i *importer) follow(ctx context.Context, answer io.Writer) (*cutover, error) {
	s := i.store.get()
	var current []string
	for n, stream := range s.Streams {
		current = append(current, i.store.generationDir(n, stream.Generation))
	}
	if err := errors.Join(i.store.removeGenerations(current...), removeRequest(i.Dir)); err != nil {
		return nil, err
	}
	if err := i.claims.check(ctx); err != nil {
		return nil, err
	}
	target := destinationAt(ctx, i.Target)
	if err := i.store.update(func(s *state) { s.Target = target }); err != nil {
		return nil, err
	}
	if i.Finish != "" {
		if err := writeRequest(i.Dir, i.Finish); err != nil {
			return nil, err
		}
	}
	i.source.followMaster(ctx)
	if !s.Scan {
		r := i.replication()
		c, err := i.drive(ctx, r, answer)
		for _, line := range r.skipped() {
			i.display.say("%s", line)
		}
		begun := slices.ContainsFunc(i.store.get().Streams, func(s streamState) bool { return s.Generation > 0 })
		if begun || !errors.Is(err, psync.ErrForbidden) {
			return c, err
		}
		i.display.say("Following by SCAN and notifications, because %v.", err)
		if err := i.store.update(func(s *state) { s.Scan = true }); err != nil {
			return nil, err
		}
	}
	return i.drive(ctx, i.scanning(), answer)
}

// applyConfig describes the stream of a shard.
func (i *importer) applyConfig(shard int) apply.Config {
	s := i.store.get()
	c := i.Stream(streamName(s, shard))
	c.Target, c.Owns, c.Tolerate = i.target, s.Streams[shard].owner(), i.tolerate
	c.Claim, c.Claimed = i.claims.claim, i.claims.list
	c.ChangeLibraries = i.libraries.change
	return c
}

// tolerate reports the first commands that cannot be applied. The cut-over finds the keys that they leave different.
func (i *importer) tolerate(r *rewrite.Refusal) {
	i.tolerated++
	if i.tolerated <= maxListed {
		i.display.say("The cut-over will copy keys again, because the importer %v.", r)
	}
}

func (i *importer) replication() *replication {
	r, shards := &replication{source: i.source}, len(i.source.list())
	for n := range shards {
		r.streams = append(r.streams, &stream{
			store: i.store, display: i.display, changes: i.changes, config: i.applyConfig(n),
			options: i.Options.Options,
			receiver: &receiver{
				index: n, source: i.source, store: i.store, display: i.display, spoolSize: i.SpoolSize / int64(shards),
			},
		})
	}
	return r
}

// errVerified ends the goroutines of drive.
var errVerified = errors.New("the target is verified")

// drive runs a feed, shows its progress and serves requests for the cut-over, until one succeeds.
func (i *importer) drive(ctx context.Context, f feed, answer io.Writer) (verifiedBy *cutover, _ error) {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return f.run(ctx) })
	group.Go(func() error { return i.claims.watch(ctx, i.connect("-watch")) })
	group.Go(func() error {
		for sleep.For(ctx, statusInterval) {
			i.display.show(f.status())
		}
		i.display.close()
		return nil
	})
	group.Go(func() (err error) {
		for ok := true; ok && err == nil; ok = sleep.For(ctx, topologyInterval) {
			err = i.source.refresh(ctx)
		}
		return err
	})
	group.Go(func() error {
		for ok := true; ok; ok = sleep.For(ctx, topologyInterval) {
			i.known.update(ctx, i.source)
		}
		return nil
	})
	group.Go(func() (err error) {
		verifiedBy, err = i.serveRequests(ctx, f, answer)
		return err
	})
	err := group.Wait()
	if errors.Is(err, errVerified) {
		return verifiedBy, nil
	}
	if verifiedBy != nil && verifiedBy.thaw != nil { // the feed has failed at the last moment
		err = errors.Join(err, verifiedBy.thaw())
	}
	return nil, err
}

func (i *importer) serveRequests(ctx context.Context, f feed, answer io.Writer) (*cutover, error) {
	for sleep.For(ctx, requestInterval) {
		if readRequest(i.Dir) == "" {
			continue
		}
		i.display.copyTo(answer)
		c := &cutover{
			source: i.source, feed: f, changes: i.changes, display: i.display,
			comparer: servers{target: i.Options.Options, source: i.source, claims: i.claims, display: i.display},
			request:  func() Finish { return readRequest(i.Dir) },
			recopy:   i.recopy, settle: i.settle, allowEmpty: i.AllowEmpty,
			frozenCommand: i.command("--finish", "--frozen"),
		}
		i.display.say("Cutting over from %s to the cluster at %s.", i.Source.Addr, i.Target.Addr)
		err := i.attempt(ctx, c)
		switch {
		case err == nil:
			return c, errVerified
		case i.Finish != "":
			return nil, err
		case ctx.Err() == nil:
			i.display.say("The cut-over has failed, and the import continues: %v", err)
			i.display.copyTo(nil)
			if err := removeRequest(i.Dir); err != nil {
				return nil, err
			}
		}
	}
	return nil, ctx.Err()
}

// settle waits until all owners have the writes so far.
func (i *importer) settle(ctx context.Context) error {
	t := i.connect("-settle")
	defer t.Close()
	return t.Retry(ctx, func() error { return nil })
}

// attempt runs a cut-over while it is requested. After a failure, the source takes writes as before.
func (i *importer) attempt(ctx context.Context, c *cutover) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for sleep.For(ctx, requestInterval) {
			if c.request() == "" {
				cancel(errors.New("it was canceled"))
			}
		}
	}()
	err := i.verifyWithOneMaster(ctx, c)
	if err == nil {
		err = i.source.refresh(ctx)
	}
	if err == nil {
		err = i.claims.check(ctx)
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil && c.thaw != nil {
		if thawErr := c.thaw(); thawErr != nil {
			i.display.say("%v", thawErr)
		}
	}
	return err
}

// verifyWithOneMaster is c.verify, but fails if a failover has replaced the master, or does so meanwhile.
func (i *importer) verifyWithOneMaster(ctx context.Context, c *cutover) error {
	before, err := i.source.settledMaster(ctx)
	if err != nil {
		return err
	}
	if err := c.verify(ctx); err != nil {
		return err
	}
	if err := i.source.confirmMaster(ctx, before); err != nil {
		return err
	}
	presentReported := c.request() != Frozen || c.unverified // by the check of the freeze, or by awaitReplicas
	c.unasked, err = i.known.refuseSecondPrimary(ctx, i.source, presentReported)
	return err
}

// finish hands the verified databases to their clients. c is nil after verifyAgain.
func (i *importer) finish(ctx context.Context, c *cutover) error {
	err := i.store.update(func(s *state) { s.Phase = verified })
	if err == nil {
		err = i.leave(ctx)
	}
	if err == nil && c != nil {
		if late := c.stillness.checkIfReported(ctx, i.source); late != nil { // leave may have waited for the cluster
			cause := fmt.Sprintf("%v after the last comparison", late)
			err = i.store.update(func(s *state) { s.Broken = cause })
			return errors.Join(fmt.Errorf("%s\nDo not switch the clients. To recover, %s", cause, i.startAgain()), err)
		}
	}
	if err == nil {
		err = i.store.update(func(s *state) { s.Phase = finished })
	}
	if err != nil {
		return fmt.Errorf("%w\nThe data is verified. Keep the source frozen, and repeat the command to finish", err)
	}
	if c != nil {
		i.display.say("Compared %s keys: no differences. The freeze has lasted %.2f s.", humanize.Comma(c.compared),
			time.Since(c.frozenAt).Seconds())
	}
	i.display.say("The import is finished: switch the clients to shoal now. Keep the source frozen, or stop it.")
	if c != nil {
		for _, failure := range c.unfrozen {
			i.display.say("Warning: %v. If a failover promotes it, it accepts writes that never reach shoal. Run "+
				"CONFIG SET %s %d there, or stop it before its primary.", failure, freezeSetting, freezeValue)
		}
		for _, failure := range c.unasked {
			i.display.say("Warning: %v. If it still runs as a primary, shoal lacks its latest writes.", failure)
		}
	}
	return i.store.removeGenerations()
}

// leave removes the marks and ends the import mode.
func (i *importer) leave(ctx context.Context) error {
	dbs, err := i.claims.withoutOthers(ctx)
	if err != nil {
		return err
	}
	for n := range i.store.get().Streams {
		config := i.applyConfig(n)
		config.Claimed = func() []int { return dbs }
		if err := apply.New(config, rewrite.Position{}).RemoveMarks(ctx); err != nil {
			return err
		}
	}
	return i.claims.release(ctx)
}

// Abort ends an import that is not running. It leaves the imported keys, and needs no source.
func Abort(ctx context.Context, o Options) error {
	if s, err := readState(o.Dir); err != nil {
		return err
	} else if s.Format == 0 || s.Phase == finished {
		return fmt.Errorf("%s holds no unfinished import: check --state", o.Dir)
	}
	s, err := openStore(o.Dir)
	if errors.Is(err, errBusy) {
		return fmt.Errorf("%w: stop it first", err)
	} else if err != nil {
		return err
	}
	defer s.close()
	i := newImporter(o, s)
	defer i.close()
	// RING FORCE gives a cluster another ID, so one that still has the databases in import mode is accepted.
	if err := s.get().Target.refuseOther(ctx, o.Dir, o.Target); err != nil && i.claims.check(ctx) != nil {
		return err
	}
	lost, err := i.claims.lost(ctx)
	if err != nil {
		return err
	}
	if err := s.update(func(s *state) { s.Broken = "it is being aborted" }); err != nil {
		return err
	}
	if err := i.leave(ctx); err != nil {
		return err
	}
	switch dbs := slices.DeleteFunc(i.claims.list(), func(db int) bool { return slices.Contains(lost, db) }); {
	case len(dbs) > 0:
		i.display.say("The import is aborted. The databases %v accept writes again, and keep the keys imported so "+
			"far: remove them with FLUSHDB.", dbs)
	case len(lost) > 0:
		i.display.say("The import is aborted. Its databases %v had left it already, and stay as they are.", lost)
	default:
		i.display.say("The import is aborted. It had written no keys.")
	}
	for _, warning := range i.source.freezeWarnings(ctx) {
		i.display.say("Warning: %s.", warning)
	}
	return errors.Join(s.removeGenerations(), os.Remove(filepath.Join(o.Dir, stateFile)))
}
