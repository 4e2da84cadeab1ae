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
	"slices"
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
	if !strings.HasPrefix(source, s3Scheme) {
		return load.OpenStream(local, source)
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

// download copies an object, a manifest with its files, or the data files under a prefix, into a directory. It returns
// the path to import.
func (i *importFlags) download(ctx context.Context, dir, source string) (string, error) {
	bucket, key, _ := strings.Cut(strings.TrimPrefix(source, s3Scheme), "/")
	objects, err := i.stores.open(s3Scheme + bucket)
	if err != nil {
		return "", err
	}
	if key != "" {
		local, err := downloadObject(ctx, objects, key, dir)
		if err == nil && path.Ext(key) == ".manifest" {
			folder, _ := path.Split(key)
			return local, downloadLog(ctx, objects, strings.TrimSuffix(folder, "/"), dir)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return local, err
		}
	}
	names, err := objects.List(ctx, key)
	if err != nil {
		return "", err
	}
	if len(names) == 0 {
		return "", errors.New("it is neither an object nor a folder")
	}
	for _, name := range names {
		if load.IsDataFile(name) {
			_, err = downloadObject(ctx, objects, path.Join(key, name), dir)
		} else if filepath.IsLocal(name) {
			err = downloadLog(ctx, objects, path.Join(key, name), filepath.Join(dir, name))
		}
		if err != nil {
			return "", err
		}
	}
	return dir, nil
}

// downloadLog copies a folder if it is an append-only directory.
func downloadLog(ctx context.Context, objects store.Store, folder, dir string) error {
	names, err := objects.List(ctx, folder)
	if err != nil || !slices.ContainsFunc(names, load.IsLogFile) {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, name := range names {
		if !load.IsDataFile(name) {
			continue
		}
		if _, err := downloadObject(ctx, objects, path.Join(folder, name), dir); err != nil {
			return err
		}
	}
	return nil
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
