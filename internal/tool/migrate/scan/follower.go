package scan

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/remote"
)

const (
	// copyPause separates the passes over changed keys, so that a busy key is not copied after each write.
	copyPause = 20 * time.Millisecond
	// checkInterval is how often the Follower looks for a dead connection, flushes and changed function libraries.
	checkInterval = time.Second
	// patience is how long the Follower tries to reach the source.
	patience       = 10 * time.Minute
	reconnectPause = 500 * time.Millisecond
)

// Config describes what a Follower copies. All functions are required, except Owns and Waiting.
type Config struct {
	load.Options // Name must differ between the Followers of one import

	// Source returns the server to follow. A failover may change it.
	Source func() remote.Options
	// Owns reports whether a key belongs to that server; nil: all do.
	Owns func(key []byte) bool
	// Claimed returns the target databases for which Claim has succeeded, also in earlier processes.
	Claimed func() []int
	// Changed is called after a key of a target database was written.
	Changed func(db int, key []byte)
	// ChangeLibraries is called when the server's function libraries have changed.
	ChangeLibraries func(context.Context, apply.LibraryChange) error
	// Notice shows a sentence to the user.
	Notice func(text string)
}

// Status is a Follower's progress.
type Status struct {
	Linked         bool  // it is subscribed to the source's changes
	Scanning       bool  // it has not copied all keys since it subscribed
	Scanned, Total int64 // keys of the current or last scan
	Pending        int   // changed keys that wait to be copied
	Copied         int64 // changed keys so far
}

// Follower keeps a target equal to one server.
type Follower struct {
	config   Config
	copier   copier
	requests chan chan struct{} // of CatchUp
	waiting  []chan struct{}    // requests that Run has taken
	flushed  bool               // a client's flush has ended the last subscription, which explains missing keys

	watch                  atomic.Pointer[watch]
	following, unconfirmed atomic.Bool
	scanned, total, copied atomic.Int64
}

// New returns a Follower that has no connections yet.
func New(c Config) *Follower {
	f := &Follower{config: c, requests: make(chan chan struct{})}
	f.copier = newCopier(&f.config)
	return f
}

// Status may be called at any time.
func (f *Follower) Status() Status {
	s := Status{Scanned: f.scanned.Load(), Total: f.total.Load(), Copied: f.copied.Load()}
	s.Scanning = !f.following.Load()
	if w := f.watch.Load(); w != nil {
		s.Linked, s.Pending = true, w.pending()
	}
	return s
}

// MayMissChanges reports whether the Follower has relied on notifications that the source may not send.
func (f *Follower) MayMissChanges() bool { return f.unconfirmed.Load() }

// CatchUp returns once the target has all that the source had at the time of the call. Run must be running.
func (f *Follower) CatchUp(ctx context.Context) error {
	done := make(chan struct{})
	select {
	case f.requests <- done:
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Run copies all keys and follows their changes, until ctx ends or the import cannot continue.
func (f *Follower) Run(ctx context.Context) error {
	defer f.copier.target.Close()
	var failedAt time.Time
	for {
		server := f.config.Source()
		linked, err := f.follow(ctx, server)
		f.flushed = errors.Is(err, errFlushed)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case !errors.As(err, new(sourceError)):
			return err
		case isRefusal(err), errors.Is(err, errNoWatching):
			return fmt.Errorf("the source at %s: %w", server.Addr, err)
		case linked || failedAt.IsZero():
			failedAt = time.Now()
			f.config.Notice(fmt.Sprintf("All keys of %s will be copied again: %v.", server.Addr, err))
		case time.Since(failedAt) > patience:
			return fmt.Errorf("no link to %s for %v: %w", server.Addr, patience, err)
		}
		sleep.For(ctx, reconnectPause)
	}
}

// follow runs for the lifetime of one subscription, and reports whether it had one.
func (f *Follower) follow(ctx context.Context, server remote.Options) (linked bool, err error) {
	s := &source{options: server, clients: map[int]*redis.Client{}}
	defer s.close()
	if s.deadlines, err = load.HasCommand(ctx, s.client(0), "PEXPIRETIME"); err != nil {
		return false, fromSource(err)
	}
	w, err := startWatch(ctx, server, s.client(0))
	if err != nil {
		return false, fromSource(err)
	}
	defer w.close()
	if w.unconfirmed && !f.unconfirmed.Swap(true) {
		f.config.Notice(fmt.Sprintf("%s does not show whether notify-keyspace-events is EA, so the cut-over will "+
			"compare all keys during the freeze.", server.Addr))
	}
	f.watch.Store(w)
	defer f.watch.Store(nil)
	defer f.following.Store(false)
	f.copier.source, f.copier.streams = s, map[key]uint64{}

	flushes, err := s.flushes(ctx)
	if err == nil {
		err = f.scan(ctx, w)
	}
	for checked := (time.Time{}); err == nil; {
		f.following.Store(true)
		if len(f.waiting) > 0 || time.Since(checked) >= checkInterval {
			checked, err = time.Now(), f.check(ctx, w, flushes)
		}
		if err == nil {
			err = f.copyChanged(ctx, w)
		}
		if err == nil {
			err = f.answer(ctx)
		}
		if err == nil {
			err = f.await(ctx, w)
		}
	}
	return true, err
}

// scan makes the target equal to the source, apart from the changes that the watch reports.
func (f *Follower) scan(ctx context.Context, w *watch) error {
	dbs, total, err := f.copier.databases(ctx)
	if err != nil {
		return err
	}
	if !f.flushed && !f.config.AllowLoss {
		imported := load.Imported{Target: f.copier.target, Databases: f.config.Claimed(), Owns: f.config.Owns}
		if err := imported.RefuseLoss(ctx, total); err != nil {
			return err
		}
	}
	f.scanned.Store(0)
	f.total.Store(total)
	for _, db := range dbs {
		if err := f.copier.prune(ctx, db); err != nil {
			return err
		}
		for cursor, more := uint64(0), true; more; more = cursor != 0 {
			var names []string
			if names, cursor, err = f.copier.source.client(db).Scan(ctx, cursor, "", batchKeys).Result(); err != nil {
				return fromSource(fmt.Errorf("SCAN: %w", err))
			}
			if err = f.copier.copy(ctx, db, names); err == nil && w.halfFull() {
				err = f.copyChanged(ctx, w)
			}
			if err != nil {
				return err
			}
			f.scanned.Add(int64(len(names)))
		}
	}
	return nil
}

// check waits for the names of all earlier writes, and looks for the changes that have no names.
func (f *Follower) check(ctx context.Context, w *watch, flushesBefore string) error {
	if now := f.config.Source().Addr; now != f.copier.source.options.Addr {
		return fromSource(fmt.Errorf("%s has taken its place", now))
	}
	if err := w.drain(ctx); err != nil {
		return fromSource(err)
	}
	if flushes, err := f.copier.source.flushes(ctx); err != nil {
		return err
	} else if flushes != flushesBefore {
		return fromSource(errFlushed)
	}
	return f.copier.copyLibraries(ctx)
}

func (f *Follower) copyChanged(ctx context.Context, w *watch) error {
	names, err := w.take()
	if err != nil {
		return fromSource(err)
	}
	defer f.copied.Add(int64(len(names)))
	return f.copier.copyEverywhere(ctx, names)
}

// answer completes the waiting calls of CatchUp.
func (f *Follower) answer(ctx context.Context) error {
	if len(f.waiting) == 0 {
		return nil
	}
	if err := f.copier.copyStreams(ctx); err != nil {
		return err
	}
	for _, done := range f.waiting {
		close(done)
	}
	f.waiting = nil
	return nil
}

// await returns when there may be work.
func (f *Follower) await(ctx context.Context, w *watch) error {
	select {
	case <-w.changed:
		sleep.For(ctx, copyPause)
	case <-w.failed:
	case <-time.After(checkInterval):
	case done := <-f.requests:
		f.waiting = append(f.waiting, done)
	case <-ctx.Done():
	}
	select { // constant changes must not delay a request
	case done := <-f.requests:
		f.waiting = append(f.waiting, done)
	default:
	}
	return ctx.Err()
}
