package store

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
)

const (
	// partSize is how much of an upload is held in memory. With S3's 10,000 parts it limits a file to 156 GiB.
	partSize = 16 << 20
	// maxResumes is how often a download may break in a row without delivering a byte.
	maxResumes = 3
)

// bucket is a Store under a prefix of an S3 bucket. The client library retries failed requests.
type bucket struct {
	client       *minio.Client
	name, prefix string
}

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

// errAbandoned ends an upload whose content is incomplete. The cause is not passed on, because the client library takes
// io.ErrUnexpectedEOF for the end of the content.
var errAbandoned = errors.New("the upload was abandoned")

func (b bucket) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	r, w := io.Pipe()
	uploaded := make(chan error, 1)
	go func() {
		err := b.explain(name, b.upload(ctx, name, r))
		r.CloseWithError(err)
		uploaded <- err
	}()
	err := write(w)
	if err != nil {
		w.CloseWithError(errAbandoned)
	} else {
		w.Close()
	}
	return cmp.Or(err, <-uploaded)
}

// upload sends a small file in one request, and a larger one in parts.
func (b bucket) upload(ctx context.Context, name string, content io.Reader) error {
	head, err := io.ReadAll(io.LimitReader(content, partSize))
	if err != nil {
		return err
	}
	body, size := io.Reader(bytes.NewReader(head)), int64(len(head))
	if size == partSize {
		body, size = io.MultiReader(body, content), -1
	}
	options := minio.PutObjectOptions{PartSize: partSize, SendContentMd5: true}
	_, err = b.client.PutObject(ctx, b.name, b.key(name), body, size, options)
	return err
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
	core := minio.Core{Client: d.bucket.client}
	body, _, _, err := core.GetObject(d.ctx, d.bucket.name, d.bucket.key(d.name), options)
	if err == nil {
		d.body = body
	}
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
	prefix := strings.TrimPrefix(b.key(dir)+"/", "/")
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if object.Err != nil {
			return nil, b.explain(dir, object.Err)
		}
		if name := strings.TrimSuffix(strings.TrimPrefix(object.Key, prefix), "/"); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, ctx.Err() // a cancelled listing ends early without an error
}

func (b bucket) Remove(ctx context.Context, name string) error {
	return b.explain(name, b.client.RemoveObject(ctx, b.name, b.key(name), minio.RemoveObjectOptions{}))
}
