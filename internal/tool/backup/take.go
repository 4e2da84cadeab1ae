package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dustin/go-humanize"

	"shoal/internal/tool/backup/store"
	"shoal/internal/tool/remote"
)

// cleanupTimeout bounds the removal of a failed backup's files.
const cleanupTimeout = 20 * time.Second

// TakeOptions are the choices of a backup.
type TakeOptions struct {
	Release  string // of this program
	Partial  bool   // accept partitions with too few reachable owners
	Users    bool   // include the users
	Verify   bool   // read everything back before the backup counts as complete
	Parallel int    // how many partitions are read at once
	Progress io.Writer
}

// Take saves a cluster as a new backup in a destination. If it fails, it removes what it has written.
func Take(ctx context.Context, c *Cluster, to store.Store, o TakeOptions) (*Backup, error) {
	began := time.Now()
	b := &Backup{
		Manifest: &Manifest{Release: o.Release, Cluster: c.Cluster, Began: began.UTC()},
		store:    to, dir: began.UTC().Format(nameLayout),
	}
	existing, err := to.List(ctx, "")
	switch {
	case err != nil:
		return nil, err
	case slices.Contains(existing, manifestFile):
		return nil, fmt.Errorf("%s is a backup itself: name the directory that holds backups", to.Locate(""))
	case slices.Contains(existing, b.dir):
		return nil, fmt.Errorf("%s exists already: try again", b)
	}
	if err := b.write(ctx, c, o); err != nil {
		cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		_ = remove(cleanup, to, b.dir) // Prune removes what is left
		return nil, err
	}
	return b, nil
}

// write saves the catalog after the keys, because a node that has just started may have an outdated one until it has
// met the owners. The first reading only reports a missing permission early.
func (b *Backup) write(ctx context.Context, c *Cluster, o TakeOptions) error {
	b.Restoring = b.findRestore(ctx)
	saved, err := c.readWholeCatalog(ctx, o.Users)
	if err == nil {
		err = b.writePartitions(ctx, c, o)
	}
	if err == nil {
		b.markIfRestoring(ctx)
		saved, err = c.readWholeCatalog(ctx, o.Users)
	}
	if err == nil {
		err = b.writeCatalog(ctx, saved)
	}
	if err == nil && o.Verify {
		err = b.Verify(ctx, o.Progress)
	}
	if err == nil {
		b.Ended = time.Now().UTC()
		err = b.writeManifest(ctx)
	}
	return err
}

// markIfRestoring makes the backup partial if a restore into its cluster was unfinished when it began, or is now.
func (b *Backup) markIfRestoring(ctx context.Context) {
	b.Restoring = cmp.Or(b.Restoring, b.findRestore(ctx))
	if b.Restoring == "" {
		return
	}
	for i := range b.Partitions {
		b.Partitions[i].Partial = true
	}
}

func (b *Backup) writeCatalog(ctx context.Context, saved catalog) error {
	b.Libraries, b.Users, b.Policies = len(saved.Libraries), len(saved.Users), len(saved.Policies)
	return b.store.Put(ctx, path.Join(b.dir, catalogFile), func(out io.Writer) (err error) {
		b.Catalog, err = compress(out, func(w io.Writer) error { return json.NewEncoder(w).Encode(saved) })
		return err
	})
}

func (b *Backup) writePartitions(ctx context.Context, c *Cluster, o TakeOptions) error {
	meter := c.keyMeter(ctx, o.Progress, "Backing up")
	defer meter.Close()
	b.Partitions = make([]Partition, c.Partitions)
	numbers := make([]int, c.Partitions)
	for i := range numbers {
		numbers[i] = i
	}
	var written atomic.Int64
	return inParallel(ctx, o.Parallel, numbers, func(ctx context.Context, i int) (err error) {
		b.Partitions[i], err = c.fetch(ctx, i, o.Partial, meter, func(write func(io.Writer) error) error {
			return b.store.Put(ctx, path.Join(b.dir, partitionFile(i)), func(out io.Writer) error {
				return write(writerFunc(func(p []byte) (int, error) {
					meter.Note(humanize.IBytes(uint64(written.Add(int64(len(p))))) + " written")
					return out.Write(p)
				}))
			})
		})
		return err
	})
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// writeManifest completes the backup, after making sure that it can be read and that none of its files was removed.
func (b *Backup) writeManifest(ctx context.Context) error {
	if err := b.check(); err != nil {
		return fmt.Errorf("the manifest would be unreadable: %w", err)
	}
	present, err := b.store.List(ctx, b.dir)
	if err != nil {
		return err
	}
	needed := []string{catalogFile}
	for _, p := range b.Partitions {
		if !p.Missing {
			needed = append(needed, partitionFile(p.Partition))
		}
	}
	for _, file := range needed {
		if _, ok := slices.BinarySearch(present, file); !ok {
			return fmt.Errorf("%s was removed while the backup was running", b.store.Locate(path.Join(b.dir, file)))
		}
	}
	return b.store.Put(ctx, path.Join(b.dir, manifestFile), b.encode)
}

// RecordBackup tells the cluster that it has a good backup, whose age its nodes then report.
func (c *Cluster) RecordBackup(ctx context.Context, b *Backup) error {
	return c.retry(ctx, func(node remote.Options) error {
		err := c.client(node, 0).Do(ctx, "RING", "BACKED-UP", max(0, time.Since(b.Began).Milliseconds())).Err()
		if hasCode(err, "UNCERTAIN") { // one node has it, and passes it on
			return nil
		}
		return err
	})
}
