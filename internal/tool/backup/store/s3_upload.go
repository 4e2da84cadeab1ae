package store

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	// partSize is how much of an upload is held in memory. With S3's 10,000 parts it limits a file to 156 GiB.
	partSize = 16 << 20
	// abortTimeout bounds the removal of a failed upload's parts.
	abortTimeout = 5 * time.Second
)

func (b bucket) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	u := &upload{ctx: ctx, bucket: b, name: name, options: minio.PutObjectOptions{ServerSideEncryption: b.encryption}}
	err := write(u)
	if err == nil {
		err = u.finish()
	}
	if err != nil && u.id != "" {
		u.abort()
	}
	return err
}

// upload sends a small file in one request, and a larger one in parts. Each request is retried by itself.
type upload struct {
	ctx     context.Context
	bucket  bucket
	name    string
	options minio.PutObjectOptions

	unsent []byte // at most partSize
	id     string // of the multipart upload, once that has begun
	parts  []minio.CompletePart
	err    error // of the first request that has failed for good
}

func (u *upload) Write(p []byte) (written int, _ error) {
	for written < len(p) && u.err == nil {
		if len(u.unsent) == partSize {
			u.sendPart()
			continue
		}
		n := min(len(p)-written, partSize-len(u.unsent))
		u.unsent = append(u.unsent, p[written:written+n]...)
		written += n
	}
	return written, u.err
}

// request sends a request about the file's key, unless an earlier one has failed.
func (u *upload) request(send func(core minio.Core, key string) error) {
	if u.err != nil {
		return
	}
	err := u.bucket.retry.do(u.ctx, func() error { return send(u.bucket.core(), u.bucket.key(u.name)) })
	if minio.ToErrorResponse(err).Code == minio.AccessDenied && u.bucket.encryption == nil {
		err = fmt.Errorf("%w (allow the credentials to write, or add --s3-sse if the bucket demands encryption)", err)
	}
	u.err = u.bucket.explain(u.name, err)
}

func (u *upload) contentMD5() string {
	sum := md5.Sum(u.unsent)
	return base64.StdEncoding.EncodeToString(sum[:])
}

func (u *upload) sendPart() {
	if u.id == "" {
		u.request(func(core minio.Core, key string) (err error) {
			u.id, err = core.NewMultipartUpload(u.ctx, u.bucket.name, key, u.options)
			return err
		})
	}
	number := len(u.parts) + 1
	options := minio.PutObjectPartOptions{Md5Base64: u.contentMD5()}
	u.request(func(core minio.Core, key string) error {
		content := bytes.NewReader(u.unsent)
		part, err := core.PutObjectPart(u.ctx, u.bucket.name, key, u.id, number, content, content.Size(), options)
		if err == nil {
			u.parts = append(u.parts, minio.CompletePart{PartNumber: number, ETag: part.ETag})
		}
		return err
	})
	u.unsent = u.unsent[:0]
}

func (u *upload) finish() error {
	if u.id == "" {
		// Over plain HTTP the library signs the content in chunks, and then gives an empty file no Content-Length.
		u.options.DisableContentSha256 = len(u.unsent) == 0
		u.request(func(core minio.Core, key string) error {
			content := bytes.NewReader(u.unsent)
			_, err := core.PutObject(u.ctx, u.bucket.name, key, content, content.Size(), u.contentMD5(), "", u.options)
			return err
		})
		return u.err
	}
	u.sendPart()
	u.request(func(core minio.Core, key string) error {
		_, err := core.CompleteMultipartUpload(u.ctx, u.bucket.name, key, u.id, u.parts, minio.PutObjectOptions{})
		return err
	})
	return u.err
}

func (u *upload) abort() {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(u.ctx), abortTimeout)
	defer cancel()
	// The bucket's lifecycle rule removes what is left.
	_ = u.bucket.core().AbortMultipartUpload(ctx, u.bucket.name, u.bucket.key(u.name), u.id)
}
