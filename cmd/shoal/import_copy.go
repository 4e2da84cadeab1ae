package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"shoal/internal/tool/backup/store"
	"shoal/internal/tool/migrate/load"
)

const (
	s3Scheme       = "s3://"
	bucketPatience = 2 * time.Minute // for which a request to an unavailable S3 is retried
)

// open opens the files of a source. An import reads its input repeatedly, so standard input, a pipe and the objects of
// a bucket are first copied to temporary files. Those have no names once they are open, and vanish with the process.
func (i *importFlags) open(c *cobra.Command, source string) (*load.Files, error) {
	info, err := os.Stat(source)
	isPipe := err == nil && !info.IsDir() && !info.Mode().IsRegular()
	if source != "-" && !isPipe && !strings.HasPrefix(source, s3Scheme) {
		return load.Open(source)
	}
	dir, err := os.MkdirTemp("", "shoal-import-")
	if err != nil {
		return nil, fmt.Errorf("%w; TMPDIR chooses the directory", err)
	}
	defer os.RemoveAll(dir)
	local := filepath.Join(dir, "input")
	switch {
	case source == "-":
		source, err = "standard input", copyTo(c.Context(), local, c.InOrStdin())
	case isPipe:
		err = copyPipe(c.Context(), local, source)
	default:
		source = strings.TrimRight(source, "/")
		local, err = i.download(c.Context(), dir, source)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot copy %s: %w", source, err)
	}
	return load.OpenCopy(local, source)
}

func copyPipe(ctx context.Context, local, pipe string) error {
	in, err := os.Open(pipe)
	if err != nil {
		return err
	}
	defer in.Close()
	return copyTo(ctx, local, in)
}

// copyTo returns when ctx ends, even if the input is silent.
func copyTo(ctx context.Context, local string, in io.Reader) error {
	out, err := os.Create(local)
	if err != nil {
		return err
	}
	copied := make(chan error, 1)
	go func() {
		_, err := io.Copy(out, in)
		copied <- err
	}()
	select {
	case err = <-copied:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	return errors.Join(err, out.Close())
}

// download copies an object, or the data files under a prefix, into a directory, and returns the path to import.
func (i *importFlags) download(ctx context.Context, dir, source string) (string, error) {
	bucket, key, _ := strings.Cut(strings.TrimPrefix(source, s3Scheme), "/")
	objects, err := i.stores.open(s3Scheme + bucket)
	if err != nil {
		return "", err
	}
	if key != "" {
		local, err := downloadObject(ctx, objects, key, dir)
		if !errors.Is(err, fs.ErrNotExist) {
			return local, err
		}
	}
	names, err := objects.List(ctx, key)
	if err != nil {
		return "", err
	}
	found := false
	for _, name := range names {
		if load.IsDataFile(name) {
			found = true
			if _, err := downloadObject(ctx, objects, path.Join(key, name), dir); err != nil {
				return "", err
			}
		}
	}
	if !found {
		return "", errors.New("it is neither an object nor a folder with .rdb or .aof files")
	}
	return dir, nil
}

func downloadObject(ctx context.Context, objects store.Store, key, dir string) (local string, _ error) {
	in, err := objects.Get(ctx, key)
	if err != nil {
		return "", err
	}
	defer in.Close()
	local = filepath.Join(dir, path.Base(key))
	return local, copyTo(ctx, local, in)
}
