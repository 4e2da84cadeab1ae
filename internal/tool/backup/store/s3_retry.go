package store

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	firstPause = 100 * time.Millisecond
	maxPause   = 2 * time.Second
	// libraryAttempts is how often the client library sends a request by itself. It needs a second attempt to follow a
	// bucket to its region.
	libraryAttempts = 3
)

// retrier repeats requests during an outage of the service.
type retrier struct {
	patience time.Duration
	waiting  func(cause error, limit time.Duration) // may be nil
}

// do calls request until it succeeds, fails for a lasting cause, or has failed for longer than the patience.
func (r retrier) do(ctx context.Context, request func() error) error {
	err := request()
	if !isOutage(err) || r.patience <= 0 || ctx.Err() != nil {
		return err
	}
	if r.waiting != nil {
		r.waiting(err, r.limit(ctx))
	}
	deadline := time.Now().Add(r.patience)
	for pause := firstPause; isOutage(err); pause = min(2*pause, maxPause) {
		if time.Now().After(deadline) {
			return fmt.Errorf("%w (tried for %s: check the S3 service, or raise --retry-for)", err, r.patience)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
		err = request()
	}
	return err
}

// limit returns for how long a request is repeated from now on.
func (r retrier) limit(ctx context.Context) time.Duration {
	if end, ok := ctx.Deadline(); ok {
		return min(r.patience, time.Until(end).Round(time.Second))
	}
	return r.patience
}

// isOutage reports whether a request that has failed may succeed later.
func isOutage(err error) bool {
	var reply minio.ErrorResponse
	var network net.Error
	switch {
	case errors.As(err, &reply):
		return isTemporary(reply)
	case errors.As(err, new(*tls.CertificateVerificationError)), errors.Is(err, http.ErrSchemeMismatch):
		return false
	}
	return errors.As(err, &network) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF)
}

func isTemporary(reply minio.ErrorResponse) bool {
	switch reply.Code {
	case "RequestTimeout", "InternalError", "SlowDown": // these also come with the statuses 400 and 200
		return true
	}
	status := reply.StatusCode
	return status == http.StatusRequestTimeout || status == http.StatusTooManyRequests ||
		status >= http.StatusInternalServerError && status != http.StatusNotImplemented
}
