package follow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/psync"
	"shoal/internal/tool/migrate/rewrite"
)

const (
	checkpointInterval = time.Second
	// turn is how long one shard's commands are applied before the next shard's.
	turn = 100 * time.Millisecond
)

// stream applies what the receiver of one shard has stored.
type stream struct {
	receiver *receiver
	store    *store
	display  *display
	changes  *changes
	config   apply.Config
	options  load.Options

	generation     *generation
	applier        *apply.Applier
	commands       *psync.Commands
	checkpointed   rewrite.Position
	checkpointedAt time.Time

	lag              lag
	applied          atomic.Int64 // bytes of commands, by this process
	loaded, loadSize atomic.Int64 // bytes of the snapshot that is being loaded
}

// streamName names the marks of a shard.
func streamName(s state, shard int) string { return s.ID + "-" + strconv.Itoa(shard) }

// step applies commands for one turn, and reports whether there were any.
func (s *stream) step(ctx context.Context) (busy bool, err error) {
	if g := s.receiver.fresh.Swap(nil); g != nil {
		if err := s.begin(ctx, g); err != nil {
			return false, err
		}
	}
	if s.generation == nil {
		return false, nil
	}
	from := s.applier.Applied().Offset
	for began := time.Now(); time.Since(began) < turn; {
		args, end, err := s.commands.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = s.applier.Add(ctx, args, end)
		}
		if err != nil {
			return false, err
		}
	}
	if err := s.applier.Commit(ctx); err != nil {
		return false, err
	}
	at := s.applier.Applied()
	if recorded := s.store.get().Streams[s.receiver.index]; recorded.Generation == s.generation.number {
		s.lag.setApplied(recorded.History, at.Offset)
	}
	s.applied.Add(at.Offset - from)
	if time.Since(s.checkpointedAt) >= checkpointInterval {
		err = s.checkpoint(at)
	}
	return at.Offset > from, err
}

// record changes the stream's state, unless a newer generation has replaced it. That one begins with a flush.
func (s *stream) record(change func(*streamState)) error {
	return s.store.update(func(all *state) {
		if own := &all.Streams[s.receiver.index]; own.Generation == s.generation.number {
			change(own)
		}
	})
}

func (s *stream) checkpoint(at rewrite.Position) error {
	if at == s.checkpointed {
		return nil
	}
	if err := s.record(func(own *streamState) { own.Applied = at }); err != nil {
		return err
	}
	s.checkpointed, s.checkpointedAt = at, time.Now()
	return s.generation.spool.Release(at.Offset)
}

// begin turns to a generation, and loads its snapshot unless an earlier process has.
func (s *stream) begin(ctx context.Context, g *generation) error {
	s.lag.restart()
	err := s.generation.discard()
	s.generation, s.checkpointed = g, g.from
	if err == nil && !g.loaded {
		if s.checkpointed.DB, err = s.load(ctx, filepath.Join(g.dir, snapshotFile)); err == nil {
			err = s.record(func(own *streamState) { own.Loaded, own.Applied = true, s.checkpointed })
		}
	}
	if err != nil {
		return err
	}
	config := s.config
	config.Checkpoint, config.Observe = s.checkpoint, s.changes.observe
	s.applier, s.commands = apply.New(config, s.checkpointed), psync.NewCommands(g.spool, g.from.Offset)
	return os.RemoveAll(filepath.Join(g.dir, snapshotFile))
}

// load replaces the shard's keys with a snapshot, and returns the database that is selected where the stream begins.
func (s *stream) load(ctx context.Context, path string) (db int, err error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, err
	}
	s.loaded.Store(0)
	s.loadSize.Store(size)
	defer s.loadSize.Store(0)
	defer s.changes.reset()
	in, o := io.NewSectionReader(f, 0, size), s.options
	report, err := load.Check(ctx, in, o)
	if err != nil {
		return 0, fmt.Errorf("the source's snapshot in %s: %w", path, err)
	} else if err := report.Err(); err != nil {
		return 0, err
	}
	if err := s.refuseLoss(ctx, report.Total()); err != nil {
		return 0, err
	}
	// A library that one shard of a Redis Cluster lacks may be another's.
	libraries := apply.LibraryChange{Load: report.Code, Flush: s.config.Owns == nil}
	if !o.Skip.Has(rewrite.Functions) {
		if err := s.config.ChangeLibraries(ctx, libraries); err != nil {
			return 0, err
		}
	}
	for _, db := range report.Targets() {
		if err := s.config.Claim(ctx, db); err != nil {
			return 0, err
		}
	}
	// An earlier generation, or an interrupted attempt at this one, may have left keys.
	if err := apply.New(s.config, rewrite.Position{}).Flush(ctx, rewrite.Flush{All: true}); err != nil {
		return 0, err
	}
	o.Progress = s.loaded.Store
	if report, err = load.RDB(ctx, in, o); err != nil {
		return 0, err
	}
	s.display.say("Loaded the snapshot of %s: %s.", s.store.get().Streams[s.receiver.index].Addr, report.Summary())
	report.WriteDetails(s.display)
	db, _ = strconv.Atoi(report.Aux["repl-stream-db"]) // without it, the stream begins with SELECT
	return db, nil
}

// refuseLoss checks a snapshot that replaces an earlier one. If it refuses, the next process asks for a new snapshot,
// because the source may have been restored by then.
func (s *stream) refuseLoss(ctx context.Context, keys int64) error {
	if s.generation.number == 1 || s.options.AllowLoss {
		return nil
	}
	imported := load.Imported{Target: s.config.Target, Databases: s.config.Claimed(), Owns: s.config.Owns}
	err := imported.RefuseLoss(ctx, keys)
	if errors.Is(err, load.ErrLoss) {
		return errors.Join(err, s.record(func(own *streamState) { own.History = "" }))
	}
	return err
}

// close is called when the receiver and the stream have stopped. It loses nothing that the state file refers to.
func (s *stream) close() {
	for _, g := range []*generation{s.generation, s.receiver.fresh.Swap(nil)} {
		if g != nil {
			_ = g.spool.Close()
		}
	}
}
