package engine

import (
	"errors"
	"fmt"
	"slices"

	"shoal/engine/files"
	"shoal/engine/pages"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
)

// startup is a directory during OpenDirectory.
type startup struct {
	*shared
	opt       Options
	last      run  // as the previous run left it
	afterStop bool // no log can have a torn record
	ends      logEnds
	stores    []*opening
}

func (x *startup) open() error {
	logs, err := listLogs(x.fs, x.opt.Dir)
	if err != nil {
		return err
	}
	if err := x.checkThreadOf(max(x.opt.Threads, mostStores(logs))); err != nil {
		return err
	}
	if err := x.openShared(logs); err != nil {
		return err
	}
	count, err := storedCount(x.database, logs)
	if err != nil {
		return err
	}
	if err := x.checkThreadOf(count); err != nil {
		return x.refuse(err)
	}
	if err := x.requireLatestCount(count, logs); err != nil {
		return x.refuse(err)
	}
	if err := x.recoverStores(count); err != nil {
		return err
	}
	if count != x.opt.Threads {
		if err := x.changeCount(); err != nil {
			if files.IsDiskFull(err) {
				err = fmt.Errorf("%w: %w", ErrFull, err)
			}
			return &ThreadChangeError{From: count, To: x.opt.Threads, Cause: err}
		}
	}
	if err := x.settleRun(); err != nil {
		return err
	}
	return x.countRows()
}

func (x *startup) checkThreadOf(count int) error {
	if count > 1 && x.opt.ThreadOf == nil {
		return fmt.Errorf("engine: data directory %s cannot be divided among %d threads without Options.ThreadOf",
			x.opt.Dir, count)
	}
	return nil
}

// refuse puts the run file back, so that the next Open finds the same, and returns the cause.
func (x *startup) refuse(cause error) error {
	last := x.last
	last.format = x.run.get().format
	return errors.Join(cause, writeRun(x.fs, x.opt.Dir, last))
}

// openShared locks the directory, and opens what belongs to no store.
func (x *startup) openShared(logs []storeID) error {
	in := func(name string) string { return x.fs.PathJoin(x.opt.Dir, name) }
	if err := files.MakeDirs(x.fs, x.opt.Dir, in("rows"), in(logDir), in("meta"), in("spill"),
		in("ballast"), in(countsDir)); err != nil {
		return err
	}
	if err := x.database.Lock(x.opt.Dir); err != nil {
		return err
	}
	x.workspace = files.NewWorkspace(x.opt.FS, in("workspace"), x.opt.ReserveBytes/2)
	x.logKeepBytes = logKeepBytesOf(&x.opt)
	if err := x.beginRun(logs); err != nil {
		return err
	}
	var err error
	if x.meta, err = openMeta(x.fs, in("meta")); err != nil {
		return err
	}
	return x.database.Open(x.opt.CacheBytes, x.opt.OpenTables)
}

// beginRun reads the previous run's state and records the start of this run.
func (x *startup) beginRun(logs []storeID) error {
	last, found, err := readRun(x.fs, x.opt.Dir)
	if err != nil {
		return err
	}
	if !found {
		segments, err := wal.List(x.fs, soleStore.logPath(x.fs, x.opt.Dir))
		if err != nil {
			return err
		}
		last = run{clean: true}
		if len(segments)+len(logs) > 0 { // data without a run file: assume an unclean stop
			last = run{deferred: true, tailLost: true}
		}
	}
	x.last, x.afterStop, x.ends = last, found && last.clean, last.ends
	if !last.counted {
		if err := x.forgetCounts(x.opt.Dir, logs); err != nil {
			return err
		}
	}
	x.incarnation = x.actors.issue(func(a causal.Actor) bool { return a == last.incarnation }, 0)
	return x.run.update(func(r *runState) {
		r.run = last.next(x.opt.MachineBoot, x.opt.Durability != Always)
		r.incarnation = x.incarnation
		if r.tailLost || x.opt.Restored || x.opt.Behind {
			r.tailLostIn = allStores
		}
		if r.stateLost || x.opt.Restored {
			r.stateLostIn = allStores
		}
	})
}

// recoverStores opens the stores whose marks Pebble has. It reads all logs before it changes any.
func (x *startup) recoverStores(count int) error {
	if count > 1 { // again, if the run file was lost
		if err := x.RaiseFormat(ring.Level4); err != nil {
			return err
		}
	}
	if err := arrangeLogs(x.fs, x.opt.Dir, count); err != nil {
		return err
	}
	x.divide(count)
	for _, s := range x.stores {
		x.lendMemory(s)
		if err := s.read(); err != nil {
			return err
		}
		if what := s.loss(); what != "" && x.opt.OnlyCopy {
			return x.refuse(fmt.Errorf("%s is corrupt, so %w", what, ErrWouldLose))
		}
	}
	for _, s := range x.stores {
		if err := s.settle(); err != nil {
			return err
		}
	}
	return nil
}

// divide creates the stores, and the shared parts that depend on their number.
func (x *startup) divide(count int) {
	x.stores, x.logs, x.forms = nil, nil, nil
	x.disk = &disk{opt: &x.opt, uses: make([]diskUse, count)}
	var paged []*pages.Store
	for i, tables := range x.database.Divide(count) {
		s := newStore(x.opt, storeID{i, count}, x.shared, tables)
		s.space.disk = x.disk
		x.stores = append(x.stores, &opening{Store: s, afterStop: x.afterStop, stoppedAt: x.ends[i]})
		x.logs = append(x.logs, s.wal)
		x.forms = append(x.forms, forms{s.rows.Pages, s.rowFiles, &tables.Hidden})
		x.disk.segments += s.wal.SegmentSpace()
		paged = append(paged, s.rows.Pages)
	}
	x.reclaimer = newReclaimer(&x.opt, x.database, paged, x.workspace)
	x.disk.reclaimer = x.reclaimer
	x.shares = newShares(x.opt.MemoryBytes, x.logs)
	x.allowForms()
}

// lendMemory lets a store use all memory that the others leave, while it is the only one that reads.
func (x *startup) lendMemory(to *opening) {
	free := x.opt.MemoryBytes
	for _, s := range x.stores {
		if s != to {
			free -= s.rows.Used()
		}
	}
	to.rows.SetBudget(max(free, x.shares.memory.least))
}

// settleRun updates the run file, once everything from the previous run is durable and all clocks are known.
func (x *startup) settleRun() error {
	known := func(a causal.Actor) bool {
		return slices.ContainsFunc(x.stores, func(s *opening) bool { return s.knownActor(a) })
	}
	var horizon causal.Actor
	for _, s := range x.stores {
		horizon = max(horizon, s.highestHorizon())
	}
	if known(x.incarnation) || x.incarnation < horizon {
		x.incarnation = x.actors.issue(known, horizon)
	}
	present := storeSet(1)<<len(x.stores) - 1
	err := x.run.update(func(r *runState) {
		r.deferred, r.incarnation = x.opt.Durability != Always, x.incarnation
		r.tailLostIn &= present
		r.stateLostIn &= present
	})
	for _, s := range x.stores {
		s.joinRun()
	}
	return err
}

func (x *startup) countRows() error {
	onDisk := int64(0)
	for _, s := range x.stores {
		onDisk += s.rowsOnDisk()
	}
	for _, s := range x.stores {
		x.lendMemory(s)
		if err := s.countRows(onDisk <= x.opt.scanAtMost); err != nil {
			return err
		}
	}
	return nil
}

// start lets the opened stores work. All report their needs before any acts on the totals.
func (x *startup) start() (stores []*Store) {
	x.fs.TakeBallast()
	x.disk.tables.Store(x.database.DiskBytes())
	for _, s := range x.stores {
		s.space.report()
		s.reportFirstDemand()
		stores = append(stores, s.Store)
	}
	for _, s := range stores {
		s.takeShares()
		s.space.measure()
	}
	x.workspace.Hold(!x.reclaimer.tight.Load())
	x.openStores.Store(int32(len(stores)))
	for _, s := range stores {
		s.start()
	}
	return stores
}

// closeStores closes stores that have not been started.
func (x *startup) closeStores() {
	for _, s := range x.stores {
		s.closeFiles()
	}
	x.stores = nil
}
