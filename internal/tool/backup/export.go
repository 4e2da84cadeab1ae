package backup

import (
	"bufio"
	"context"
	"errors"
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
}

// Exported says what an RDB file holds.
type Exported struct {
	snapshot.Exported
	Libraries int
	Partial   int // partitions that may lack acknowledged writes
}

// partitionReader passes the entries of a partition to visit.
type partitionReader func(partition int, visit func(snapshot.Entry) error) (Partition, error)

// Export writes the backup as an RDB file.
func (b *Backup) Export(ctx context.Context, path string, o ExportOptions) (Exported, error) {
	saved, err := b.readCatalog(ctx)
	if err != nil {
		return Exported{}, err
	}
	return export(path, o, saved, len(b.Partitions), func(i int, visit func(snapshot.Entry) error) (Partition, error) {
		return b.Partitions[i], b.readPartition(ctx, b.Partitions[i], visit)
	})
}

// Export writes the cluster as an RDB file. Each partition passes through a scratch file beside it, so that a retry
// leaves no trace in the result.
func (c *Cluster) Export(ctx context.Context, path string, o ExportOptions) (Exported, error) {
	saved, err := c.readCatalog(ctx, false)
	if err != nil {
		return Exported{}, err
	}
	scratch, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*"+store.TemporarySuffix)
	if err != nil {
		return Exported{}, err
	}
	defer os.Remove(scratch.Name())
	defer scratch.Close()
	return export(path, o, saved, c.Partitions, func(i int, visit func(snapshot.Entry) error) (Partition, error) {
		p, err := c.fetch(ctx, i, o.Partial, func(write func(io.Writer) error) error {
			return write(io.NewOffsetWriter(scratch, 0))
		})
		if err != nil || p.Missing {
			return p, err
		}
		return p, p.read(cancellable{ctx, io.NewSectionReader(scratch, 0, p.Bytes)}, scratch.Name(), visit)
	})
}

func export(path string, o ExportOptions, saved catalog, partitions int, read partitionReader) (x Exported, err error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return x, errors.New(path + " is not a regular file: name the RDB file to write")
	}
	meter := progress.New(o.Progress, "Exporting", int64(partitions), "partitions")
	defer meter.Close()
	var code [][]byte
	for _, library := range saved.Libraries {
		code = append(code, library.Text)
	}
	exporter, buffer := snapshot.BeginExport(nil, o.Flavor, o.Release, code)
	err = store.WriteFile(path, func(file io.Writer) error {
		out := bufio.NewWriterSize(file, 256<<10)
		_, _ = out.Write(buffer) // out keeps its first error
		visit := func(e snapshot.Entry) (err error) {
			if buffer, err = exporter.Append(buffer[:0], e); err == nil {
				_, err = out.Write(buffer)
			}
			return err
		}
		for i := range partitions {
			p, err := read(i, visit)
			if err != nil {
				return err
			}
			meter.Add(1)
			if p.Partial {
				x.Partial++
			}
		}
		_, _ = out.Write(exporter.End(buffer[:0]))
		return out.Flush()
	})
	x.Exported, x.Libraries = exporter.Exported, len(code)
	return x, err
}
