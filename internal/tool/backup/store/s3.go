package store

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"
)

// maxResumes is how often a download may break in a row without delivering a byte.
const maxResumes = 3

// bucket is a Store under a prefix of an S3 bucket.
type bucket struct {
	client       *minio.Client
	name, prefix string
	encryption   encrypt.ServerSide // nil: the bucket's default
	retry        retrier
}

func (b bucket) core() minio.Core { return minio.Core{Client: b.client} }

func (b bucket) key(name string) string { return path.Join(b.prefix, name) }

func (b bucket) Locate(name string) string { return "s3://" + path.Join(b.name, b.key(name)) }

// explain adds the location to an error.
func (b bucket) explain(name string, err error) error {
	if err == nil {
		return nil
	}
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = fs.ErrNotExist
	}
	return fmt.Errorf("%s: %w", b.Locate(name), err)
}

func (b bucket) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	d := &download{ctx: ctx, bucket: b, name: name}
	if err := d.request(); err != nil {
		return nil, err
	}
	return d, nil
}

// download reads a file, and continues where it was if the connection breaks.
type download struct {
	ctx    context.Context
	bucket bucket
	name   string
	body   io.ReadCloser
	offset int64
}

func (d *download) request() error {
	var options minio.GetObjectOptions
	if d.offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	}
	err := d.bucket.retry.do(d.ctx, func() error {
		body, _, _, err := d.bucket.core().GetObject(d.ctx, d.bucket.name, d.bucket.key(d.name), options)
		if err == nil {
			d.body = body
		}
		return err
	})
	return d.bucket.explain(d.name, err)
}

func (d *download) Read(p []byte) (int, error) {
	for resumes := 0; ; resumes++ {
		n, err := d.body.Read(p)
		d.offset += int64(n)
		switch {
		case err == nil || err == io.EOF:
			return n, err
		case n > 0: // the next call gets the error again
			return n, nil
		case resumes == maxResumes:
			return 0, d.bucket.explain(d.name, err)
		}
		_ = d.body.Close() // it is broken
		if err := d.request(); err != nil {
			return 0, err
		}
	}
}

func (d *download) Close() error { return d.body.Close() }

func (b bucket) List(ctx context.Context, dir string) (names []string, err error) {
	err = b.retry.do(ctx, func() (err error) {
		names, err = b.list(ctx, dir)
		return err
	})
	return names, b.explain(dir, err)
}

func (b bucket) list(ctx context.Context, dir string) (names []string, err error) {
	prefix := strings.TrimPrefix(b.key(dir)+"/", "/")
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if object.Err != nil {
			return nil, object.Err
		}
		if name := strings.TrimSuffix(strings.TrimPrefix(object.Key, prefix), "/"); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, ctx.Err() // a cancelled listing ends early without an error
}

func (b bucket) Remove(ctx context.Context, name string) error {
	err := b.retry.do(ctx, func() error {
		return b.client.RemoveObject(ctx, b.name, b.key(name), minio.RemoveObjectOptions{})
	})
	return b.explain(name, err)
}
