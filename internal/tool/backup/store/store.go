package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Store holds files whose names are paths with slashes. The empty name is its root. It is safe for concurrent use.
type Store interface {
	// Put stores what write writes. The file appears under its name only when it is complete and durable. If write
	// fails, Put returns that error.
	Put(ctx context.Context, name string, write func(io.Writer) error) error
	// Get opens a file. If there is none, the error is fs.ErrNotExist.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// List returns the sorted names of the files and directories in a directory, and none if it does not exist.
	List(ctx context.Context, dir string) ([]string, error)
	// Remove removes a file or an empty directory, if it exists.
	Remove(ctx context.Context, name string) error
	// Locate returns the path or URL of a name, in the form that Open takes.
	Locate(name string) string
}

// Open returns the store at a location: a path, or s3://bucket/prefix. It sends no request to the store.
func Open(location string, s3 S3Options) (Store, error) {
	scheme, rest, isURL := strings.Cut(location, "://")
	switch {
	case location == "":
		return nil, errors.New("the location is empty: give a directory or s3://bucket/prefix")
	case !isURL && s3.Encryption+s3.KMSKey != "":
		return nil, errors.New("only S3 encrypts a backup: give s3://bucket/prefix, or leave out the --s3-sse flags")
	case !isURL:
		return Directory(location), nil
	case scheme == "s3":
		return openS3(rest, s3)
	}
	return nil, fmt.Errorf("%s:// is not supported: give a directory or s3://bucket/prefix", scheme)
}
