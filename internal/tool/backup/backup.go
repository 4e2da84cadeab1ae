package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"

	"golang.org/x/sync/errgroup"

	"shoal/internal/snapshot"
	"shoal/internal/tool/backup/store"
	"shoal/internal/tool/progress"
	"shoal/internal/types"
)

// readers is how many files are read at once, which hides the latency of a remote store.
const readers = 4

// Backup is a backup in a store.
type Backup struct {
	*Manifest
	// Restoring is the location of the file that shows an unfinished restore, if Take has made the backup partial for
	// that reason.
	Restoring string

	store store.Store
	dir   string
}

// String returns the path or URL that names the backup.
func (b *Backup) String() string { return b.store.Locate(b.dir) }

// load reads the manifest in a directory. If there is none, the error is fs.ErrNotExist.
func load(ctx context.Context, s store.Store, dir string) (*Backup, error) {
	name := path.Join(dir, manifestFile)
	in, err := s.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	text, err := io.ReadAll(io.LimitReader(in, maxManifestBytes))
	if err != nil {
		return nil, err
	}
	m, err := decodeManifest(text)
	switch {
	case errors.As(err, new(formatError)):
		return nil, fmt.Errorf("%s: %w", s.Locate(dir), err)
	case err != nil:
		return nil, corruptError{s.Locate(name), err}
	}
	return &Backup{Manifest: m, store: s, dir: dir}, nil
}

// withFile passes one of the backup's files to use.
func (b *Backup) withFile(ctx context.Context, file string, use func(in io.Reader, location string) error) error {
	name := path.Join(b.dir, file)
	in, err := b.store.Get(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		return corruptError{b.String(), fmt.Errorf("the file %s is missing", file)}
	} else if err != nil {
		return err
	}
	defer in.Close()
	return use(cancellable{ctx, in}, b.store.Locate(name))
}

// cancellable is a reader that fails once a context has ended.
type cancellable struct {
	ctx context.Context
	in  io.Reader
}

func (r cancellable) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.in.Read(p)
}

// readPartition passes a partition's entries to visit.
func (b *Backup) readPartition(ctx context.Context, p Partition, visit func(snapshot.Entry) error) error {
	if p.Missing {
		return nil
	}
	return b.withFile(ctx, partitionFile(p.Partition), func(in io.Reader, location string) error {
		return p.read(in, location, visit)
	})
}

func (b *Backup) readCatalog(ctx context.Context) (c catalog, err error) {
	err = b.withFile(ctx, catalogFile, func(in io.Reader, location string) error {
		return b.Catalog.decompress(in, location, func(content io.Reader) error {
			text, err := io.ReadAll(content)
			if err != nil {
				return err
			}
			return json.Unmarshal(text, &c)
		})
	})
	return c, err
}

// inParallel calls do for each item, with at most limit calls at once, until one fails.
func inParallel[T any](ctx context.Context, limit int, items []T, do func(context.Context, T) error) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(limit)
	for _, item := range items {
		group.Go(func() error {
			if err := running.Err(); err != nil {
				return err
			}
			return do(running, item)
		})
	}
	return group.Wait()
}

// Verify reads the whole backup, and checks its checksums and decodes every key. It shows its progress on out.
func (b *Backup) Verify(ctx context.Context, out io.Writer) error {
	meter := progress.New(out, "Verifying", b.Keys(), "keys")
	defer meter.Close()
	if _, err := b.readCatalog(ctx); err != nil {
		return err
	}
	return inParallel(ctx, readers, b.Partitions, func(ctx context.Context, p Partition) error {
		return b.readPartition(ctx, p, func(e snapshot.Entry) error {
			if _, err := types.ExportRow(e.Row); err != nil {
				return fmt.Errorf("%s: key %.100q of database %d: %w", b, e.Key, e.DB, err)
			}
			meter.Add(1)
			return nil
		})
	})
}
