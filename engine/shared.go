package engine

import (
	"errors"
	"log/slog"
	"sync/atomic"

	"shoal/engine/files"
	"shoal/engine/pages"
	"shoal/engine/rowfiles"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
)

// shared holds the parts of a directory that all its stores use. It is safe for concurrent use. Commands only read it,
// so what changes often is behind a pointer.
type shared struct {
	fs           *files.FS
	log          *slog.Logger
	onFatal      func(error)
	failed       atomic.Pointer[error] // set once; nothing is written afterwards
	durability   atomic.Uint32         // a Durability
	incarnation  causal.Actor
	logKeepBytes int64 // see Options

	run         *runKeeper
	actors      *actors
	meta        *metaFiles
	workspace   *files.Workspace
	database    *sorted.Store // as a whole; each store has its own view
	pageCounter *pages.Counter

	// The rest depends on the number of stores.
	logs       []*wal.Log
	forms      []forms
	disk       *disk
	reclaimer  *reclaimer
	shares     *shares
	openStores atomic.Int32
	unclean    atomic.Bool // a store has failed to close
}

func newShared(o *Options) *shared {
	s := &shared{log: o.Log, onFatal: o.OnFatal, pageCounter: new(pages.Counter)}
	s.fs = files.New(o.FS, o.FS.PathJoin(o.Dir, "ballast"), s.fatal)
	s.durability.Store(uint32(o.Durability))
	s.run = newRunKeeper(s.fs, o.Dir)
	s.actors = &actors{now: o.Now, random: o.Random}
	s.database = sorted.New(s.fs, o.FS.PathJoin(o.Dir, "rows"), o.FS.PathJoin(o.Dir, "spill"), o.Log, s.fatal)
	s.database.ExpectCheckpoints(o.LogBytes/checkpointsPerLog, o.ReserveBytes/4)
	return s
}

// checkpointsPerLog is about how many checkpoints of new rows amount to Options.LogBytes.
const checkpointsPerLog = 4

func (s *shared) fatal(err error) {
	if s.failed.CompareAndSwap(nil, &err) {
		s.onFatal(err)
	}
}

func (s *shared) failure() error {
	if err := s.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// Incarnation returns the actor ID of this run. No earlier run of this data directory, or of a copy of it, has used it.
func (s *shared) Incarnation() causal.Actor { return s.incarnation }

// forms are the parts of a store that write what not every format may hold.
type forms struct {
	paged  *pages.Store
	filed  *rowfiles.Set
	hidden *sorted.Hidden
}

// allowForms enables pages, row files, holes and clears if the format keeps out the releases that cannot read them.
func (s *shared) allowForms() {
	format := s.run.get().format
	if format >= ring.Level4 {
		s.database.EnableRepair()
	}
	for _, f := range s.forms {
		if format >= ring.Level4 {
			f.hidden.Enable()
		}
		if format >= ring.Level3 {
			f.paged.Enable()
			f.filed.Enable()
		}
	}
}

// RaiseFormat durably marks the data directory as one that may hold the stored forms of a feature level. Releases below
// that level then refuse to open it. The format is never lowered. It is safe for concurrent use.
func (s *shared) RaiseFormat(level ring.Level) error {
	if level <= runFormat {
		return nil
	}
	if err := s.run.update(func(r *runState) { r.format = max(r.format, level) }); err != nil {
		return err
	}
	s.allowForms()
	return nil
}

// leave notes that a store has closed. The last one ends the run, which is clean if all have closed without an error.
func (s *shared) leave(clean bool) error {
	if !clean {
		s.unclean.Store(true)
	}
	if s.openStores.Add(-1) > 0 {
		return nil
	}
	s.workspace.Hold(false)
	err := s.database.Close()
	if err == nil && !s.unclean.Load() && s.failure() == nil {
		err = s.run.update(s.endCleanly)
	}
	return errors.Join(err, s.release())
}

// endCleanly records a clean stop, and where the logs end. The next run could not otherwise tell that whole records, or
// the newest segments, are missing.
func (s *shared) endCleanly(r *runState) {
	r.clean = true
	if r.format >= ring.Level4 {
		for i, l := range s.logs {
			r.ends[i] = l.Position()
		}
	}
}

// release gives the directory up. No store may have a file open.
func (s *shared) release() error {
	s.run.end()
	return errors.Join(s.database.Close(), s.database.Unlock())
}
