package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"shoal/internal/snapshot"
	"shoal/internal/tool/progress"
	"shoal/internal/tool/room"
	"shoal/internal/types"
	"shoal/ring"
)

// MaxConnections is the most connections on which a restore writes.
const MaxConnections = 64

// A batch is sent when it has batchKeys keys or batchBytes bytes. A row of largeRowBytes gets a batch of its own,
// because a node may restore it slowly in the background, and the rest of the pipeline would wait.
const (
	batchKeys     = 500
	batchBytes    = 1 << 20
	largeRowBytes = 16 << 10
)

// inFlightBytes limits the batches that all connections hold together, and a larger batch is sent alone. Otherwise a
// few large keys would exceed a node's maxmemory-clients, and each would wait for the memory of the others.
const inFlightBytes = 64 << 20

// Selection chooses keys, and the databases that they go to. Its zero value chooses all keys where they are.
type Selection struct {
	Databases map[int]int // from the backup's to the cluster's
	Patterns  []string    // a key must match one of them
}

func (s Selection) target(db int) (int, bool) {
	if len(s.Databases) == 0 {
		return db, true
	}
	db, ok := s.Databases[db]
	return db, ok
}

func (s Selection) matches(key []byte) bool {
	return len(s.Patterns) == 0 ||
		slices.ContainsFunc(s.Patterns, func(pattern string) bool { return types.Match([]byte(pattern), key) })
}

// keysIn counts a partition's keys in the selected databases.
func (s Selection) keysIn(p Partition) (n int64) {
	for db, keys := range p.Keys {
		if _, ok := s.target(db); ok {
			n += keys
		}
	}
	return n
}

// Weakened lists the cluster's merging databases that get the keys of a database that was strong in the backup.
func (s Selection) Weakened(b *Backup, c *Cluster) (targets []int) {
	for _, db := range b.Cluster.Strong {
		hasKeys := slices.ContainsFunc(b.Partitions, func(p Partition) bool { return p.Keys[db] > 0 })
		if target, ok := s.target(db); ok && hasKeys && !c.isStrong(target) {
			targets = append(targets, target)
		}
	}
	slices.Sort(targets)
	return targets
}

// Absent lists the selected databases of which the backup has no keys.
func (s Selection) Absent(b *Backup) (dbs []int) {
	for db := range s.Databases {
		if !slices.ContainsFunc(b.Partitions, func(p Partition) bool { return p.Keys[db] > 0 }) {
			dbs = append(dbs, db)
		}
	}
	slices.Sort(dbs)
	return dbs
}

// RestoreOptions are the choices of a restore.
type RestoreOptions struct {
	Selection
	Replace         bool // overwrite what exists
	Functions       bool // restore the function libraries and the merge policies
	Users           bool
	SkipCorrupt     bool // leave out corrupt files, instead of restoring nothing
	IgnoreMaxMemory bool // begin although the keys do not fit
	Connections     int
	Progress        io.Writer
	// OnUnprotected, if set, is told why the source cannot be protected from Prune. The restore goes on, because it
	// needs only read access.
	OnUnprotected func(cause error)
}

// Count is the outcome for the keys, the libraries, the policies or the users of a restore.
type Count struct {
	Restored int64
	Kept     int64  // those that exist, and were left as they are
	Example  []byte // the name of one of those
}

func (c *Count) keep(name []byte) {
	c.Kept++
	if c.Kept == 1 {
		c.Example = name
	}
}

// Report is the outcome of a restore.
type Report struct {
	Keys, Libraries, Policies, Users Count
	// Found counts the keys that existed when their write was repeated after a failure. The first attempt may have
	// written them, or they were there before. They count as restored.
	Found     int64
	Collapsed int64   // keys that went to a strong database without their siblings
	Skipped   []error // the corrupt files, libraries, policies and oversized keys that were left out
	Checked   Checked
}

// IsEmpty reports whether the restore had nothing to write.
func (r Report) IsEmpty() bool {
	counts := []Count{r.Keys, r.Libraries, r.Policies, r.Users}
	return len(r.Skipped) == 0 && !slices.ContainsFunc(counts, func(c Count) bool { return c.Restored+c.Kept > 0 })
}

// isComplete reports whether nothing was left out or found missing. Keys that existed already do not count.
func (r Report) isComplete() bool { return len(r.Skipped) == 0 && !r.Checked.MayLackKeys() }

// Restore writes a backup into a cluster. It writes nothing before it has checked the checksums of all files that it
// needs and the room in the cluster, and it ends by looking up the keys. The report is valid after an error too.
func Restore(ctx context.Context, c *Cluster, b *Backup, o RestoreOptions) (Report, error) {
	own := newHold(time.Now(), c.ID, o.Selection)
	if err := b.putHold(ctx, own); err != nil && o.OnUnprotected != nil {
		o.OnUnprotected(err)
	}
	r := &restorer{RestoreOptions: o, cluster: c, backup: b}
	err := r.run(ctx)
	switch {
	case err == nil && r.report.isComplete():
		b.removeHolds(ctx, own.completes)
	case !r.writing:
		b.removeHolds(ctx, func(h hold) bool { return h.file == own.file })
	}
	return r.report, err
}

type restorer struct {
	RestoreOptions
	cluster *Cluster
	backup  *Backup
	writing bool // the checks have passed

	mu     sync.Mutex
	report Report
}

func (r *restorer) run(ctx context.Context) (err error) {
	if r.Users && r.backup.Users == 0 {
		return errors.New("the backup has no users: it was taken without --users")
	}
	var saved catalog
	if r.Functions || r.Users {
		if saved, err = r.backup.readCatalog(ctx); err != nil && !r.skip(err) {
			return err
		}
	}
	partitions, err := r.checkFiles(ctx)
	if err != nil {
		return err
	}
	memory := room.Measure(ctx, r.cluster.current())
	if err := r.checkRoom(ctx, memory, partitions); err != nil {
		return err
	}
	r.writing = true
	if r.Functions && len(saved.Libraries) > 0 {
		var skipped []error
		r.report.Libraries, skipped, err = r.cluster.restoreLibraries(ctx, saved.Libraries, r.Replace)
		r.report.Skipped = append(r.report.Skipped, skipped...)
		if err != nil {
			return fmt.Errorf("function libraries: %w", err)
		}
	}
	if r.Functions && len(saved.Policies) > 0 {
		var skipped []error
		r.report.Policies, skipped, err = r.cluster.restorePolicies(ctx, saved.Policies, r.Replace)
		r.report.Skipped = append(r.report.Skipped, skipped...)
		if err != nil {
			return fmt.Errorf("merge policies: %w", err)
		}
	}
	if err := r.eachBatch(ctx, "Restoring", partitions, r.write); err != nil {
		return err
	}
	// The check precedes the users, whose restore may end this connection's access.
	if err := r.checkTarget(ctx, memory, partitions); err != nil || !r.Users {
		return err
	}
	if r.report.Users, err = r.cluster.restoreUsers(ctx, saved.Users, r.Replace); err != nil {
		return fmt.Errorf("users: %w", err)
	}
	return nil
}

// skip reports whether the restore goes on without the file that an error is about.
func (r *restorer) skip(err error) bool {
	if !r.SkipCorrupt || !IsCorrupt(err) {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Skipped = append(r.report.Skipped, err)
	return true
}

// checkFiles returns the partitions that have selected keys and the right checksum.
func (r *restorer) checkFiles(ctx context.Context) (intact []Partition, err error) {
	var needed []Partition
	var size int64
	for _, p := range r.backup.Partitions {
		if r.keysIn(p) > 0 {
			needed, size = append(needed, p), size+p.Bytes
		}
	}
	meter := progress.New(r.Progress, "Checking", size, progress.Bytes)
	defer meter.Close()
	counter := writerFunc(func(p []byte) (int, error) {
		meter.Add(int64(len(p)))
		return len(p), nil
	})
	corrupt := make([]bool, len(r.backup.Partitions))
	err = inParallel(ctx, readers, needed, func(ctx context.Context, p Partition) error {
		err := r.backup.withFile(ctx, partitionFile(p.Partition), func(in io.Reader, location string) error {
			return p.check(io.TeeReader(in, counter), location)
		})
		if corrupt[p.Partition] = r.skip(err); corrupt[p.Partition] {
			return nil
		}
		return err
	})
	return slices.DeleteFunc(needed, func(p Partition) bool { return corrupt[p.Partition] }), err
}

// eachBatch passes the selected keys to use, which runs once for each connection at a time. Each reader of a file holds
// one batch for a database at a time.
func (r *restorer) eachBatch(
	ctx context.Context, task string, partitions []Partition, use func(context.Context, batch) error,
) error {
	var total int64
	for _, p := range partitions {
		total += r.keysIn(p)
	}
	meter := progress.New(r.Progress, task, total, "keys")
	defer meter.Close()
	batches := make(chan batch)
	inFlight := semaphore.NewWeighted(inFlightBytes)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		defer close(batches)
		return inParallel(ctx, readers, partitions, func(ctx context.Context, p Partition) error {
			return r.readBatches(ctx, p, meter, func(b batch) error {
				if err := inFlight.Acquire(ctx, b.weight()); err != nil {
					return err
				}
				select {
				case batches <- b:
					return nil
				case <-ctx.Done():
					return ctx.Err()
				}
			})
		})
	})
	for range r.Connections {
		group.Go(func() error {
			for b := range batches {
				if err := use(ctx, b); err != nil {
					return err
				}
				inFlight.Release(b.weight())
				meter.Add(int64(len(b.entries)))
			}
			return nil
		})
	}
	return group.Wait()
}

func (r *restorer) readBatches(ctx context.Context, p Partition, meter *progress.Meter, pass func(batch) error) error {
	var open [ring.Databases]batch
	send := func(b *batch) error {
		full := *b
		*b = batch{}
		return pass(full)
	}
	err := r.backup.readPartition(ctx, p, func(e snapshot.Entry) error {
		db, selected := r.target(e.DB)
		if !selected {
			return nil
		}
		if !r.matches(e.Key) {
			meter.Add(1)
			return nil
		}
		if len(e.Row) >= largeRowBytes {
			return send(&batch{db: db, entries: []snapshot.Entry{e}, bytes: len(e.Key) + len(e.Row)})
		}
		b := &open[db]
		b.db, b.entries, b.bytes = db, append(b.entries, e), b.bytes+len(e.Key)+len(e.Row)
		if len(b.entries) < batchKeys && b.bytes < batchBytes {
			return nil
		}
		return send(b)
	})
	for db := range open {
		if err == nil && len(open[db].entries) > 0 {
			err = send(&open[db])
		}
	}
	return err
}

func (r *restorer) write(ctx context.Context, b batch) error {
	done, err := r.cluster.write(ctx, b, r.Replace)
	r.count(done)
	return err
}

func (r *restorer) count(done written) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Keys.Restored += done.restored + done.found
	r.report.Found += done.found
	r.report.Collapsed += done.collapsed
	for _, key := range done.kept {
		r.report.Keys.keep(key)
	}
	for _, key := range done.oversized {
		r.report.Skipped = append(r.report.Skipped, key)
	}
}

// isLeftOut reports whether a key of one of the cluster's databases was too large to restore.
func (r *restorer) isLeftOut(db int, name []byte) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.report.Skipped, func(err error) bool {
		key, ok := errors.AsType[oversizedKey](err)
		return ok && key.db == db && key.name == string(name)
	})
}
