package backup

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"shoal/internal/rdb"
	"shoal/internal/snapshot"
	"shoal/internal/tool/backup/store"
	"shoal/internal/tool/progress"
)

// ExportOptions are the choices of an export.
type ExportOptions struct {
	Release  string // of this program
	Flavor   rdb.Flavor
	Partial  bool // accept partitions with too few reachable owners
	Progress io.Writer

	Shards *Shards // of a Redis Cluster, which get a file each; nil: one file
	// Database is the only database to write, as database 0. If it is nil, all are written where they are.
	Database   *int
	AllowEmpty bool // accept that Database has no keys
}

// Exported says what the RDB files hold.
type Exported struct {
	snapshot.Exported // all files together
	Files             []ExportedFile
	Libraries         int
	Partial           int // partitions that may lack acknowledged writes
	BehindSites       int // partitions that may lack writes of other sites
}

// partitionReader passes the entries of a partition to visit.
type partitionReader func(partition int, visit func(snapshot.Entry) error) (Partition, error)

// Export writes the backup as an RDB file.
func (b *Backup) Export(ctx context.Context, path string, o ExportOptions) (Exported, error) {
	saved, err := b.readCatalog(ctx)
	if err != nil {
		return Exported{}, err
	}
	meter := progress.New(o.Progress, "Exporting", b.Keys(), "keys")
	defer meter.Close()
	return export(path, o, saved, len(b.Partitions), func(i int, visit func(snapshot.Entry) error) (Partition, error) {
		return b.Partitions[i], b.readPartition(ctx, b.Partitions[i], func(e snapshot.Entry) error {
			meter.Add(1)
			return visit(e)
		})
	})
}

// Export writes the cluster as an RDB file. Each partition passes through a scratch file beside it, so that a retry
// leaves no trace in the result.
func (c *Cluster) Export(ctx context.Context, path string, o ExportOptions) (Exported, error) {
	scratch, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*"+store.TemporarySuffix)
	if err != nil {
		return Exported{}, err
	}
	defer os.Remove(scratch.Name())
	defer scratch.Close()
	meter := c.keyMeter(ctx, o.Progress, "Exporting")
	defer meter.Close()
	// The libraries come first in the file, but a node that has just started may have outdated ones until it has met
	// the owners. Opening a snapshot waits for that.
	if _, err := c.fetch(ctx, 0, o.Partial, meter, func(func(io.Writer) error) error { return nil }); err != nil {
		return Exported{}, err
	}
	saved, err := c.readCatalog(ctx, false)
	if err != nil {
		return Exported{}, err
	}
	return export(path, o, saved, c.Partitions, func(i int, visit func(snapshot.Entry) error) (Partition, error) {
		p, err := c.fetch(ctx, i, o.Partial, meter, func(write func(io.Writer) error) error {
			return write(io.NewOffsetWriter(scratch, 0))
		})
		if err != nil || p.Missing {
			return p, err
		}
		return p, p.read(cancellable{ctx, io.NewSectionReader(scratch, 0, p.Bytes)}, scratch.Name(), visit)
	})
}

func export(path string, o ExportOptions, saved catalog, partitions int, read partitionReader) (x Exported, err error) {
	var code [][]byte
	for _, library := range saved.Libraries {
		code = append(code, library.Text)
	}
	x = Exported{Files: []ExportedFile{{Path: path}}, Libraries: len(code)}
	if o.Shards != nil {
		x.Files = o.Shards.files(path)
	}
	err = writeRDBFiles(x.Files, o, code, func(files *rdbFiles) error {
		found := false
		visit := func(e snapshot.Entry) error {
			if o.Database != nil && e.DB != *o.Database {
				return nil
			}
			found = true
			return o.write(files, e)
		}
		for i := range partitions {
			p, err := read(i, visit)
			if err != nil {
				return err
			}
			if p.Partial {
				x.Partial++
			}
			if p.BehindSite {
				x.BehindSites++
			}
		}
		if o.Database != nil && !found && !o.AllowEmpty {
			return fmt.Errorf("database %d has no keys: correct --db, or add --allow-empty", *o.Database)
		}
		return nil
	})
	for _, file := range x.Files {
		x.Keys += file.Keys
		x.Siblings += file.Siblings
		x.FieldTTLs += file.FieldTTLs
	}
	return x, err
}

// write appends a selected entry to the file that it belongs in.
func (o ExportOptions) write(files *rdbFiles, e snapshot.Entry) error {
	if o.Database != nil {
		e.DB = 0
	}
	switch {
	case o.Shards == nil:
		return files.append(0, e)
	case e.DB != 0:
		return fmt.Errorf("database %d has keys, but a Redis Cluster has only one database: choose it with --db", e.DB)
	}
	return files.append(o.Shards.of(e.Key), e)
}
