package backup

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"maps"
	"sync"

	"github.com/klauspost/compress/zstd"

	"shoal/internal/snapshot"
)

// window is the zstd window of all files. The reader refuses a larger one, which bounds its memory.
const window = 1 << 20

var errChecksum = errors.New("its checksum does not match")

// corruptError reports a file that is not as it was written.
type corruptError struct {
	location string
	cause    error
}

func (e corruptError) Error() string { return fmt.Sprintf("%s is corrupt: %v", e.location, e.cause) }

// IsCorrupt reports whether an error is about a file of a backup that is missing or has changed.
func IsCorrupt(err error) bool { return errors.As(err, new(corruptError)) }

// tally measures what is written to it.
type tally struct {
	bytes int64
	hash  hash.Hash // nil: only the length is measured
}

func (t *tally) Write(p []byte) (int, error) {
	t.bytes += int64(len(p))
	if t.hash != nil {
		t.hash.Write(p)
	}
	return len(p), nil
}

func (t *tally) sum() string { return hex.EncodeToString(t.hash.Sum(nil)) }

// watchedReader remembers why reading failed, so that a failure of the source can be distinguished from corrupt
// content.
type watchedReader struct {
	io.Reader
	err error
}

func (r *watchedReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && err != io.EOF {
		r.err = err
	}
	return n, err
}

var encoders = sync.Pool{New: func() any {
	e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(window),
		zstd.WithEncoderConcurrency(1), zstd.WithZeroFrames(true))
	if err != nil {
		panic(err) // the options are valid
	}
	return e
}}

// decoders work without goroutines, so they need not be closed.
var decoders = sync.Pool{New: func() any {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(window))
	if err != nil {
		panic(err) // the options are valid
	}
	return d
}}

// compress writes what write writes as a file of a backup.
func compress(out io.Writer, write func(io.Writer) error) (File, error) {
	compressed, raw := &tally{hash: sha256.New()}, &tally{}
	encoder := encoders.Get().(*zstd.Encoder)
	defer encoders.Put(encoder)
	encoder.Reset(io.MultiWriter(out, compressed))
	if err := write(io.MultiWriter(encoder, raw)); err != nil {
		return File{}, err
	}
	err := encoder.Close()
	return File{Bytes: compressed.bytes, RawBytes: raw.bytes, SHA256: compressed.sum()}, err
}

// scan passes a file's stored bytes to read, skips those that it leaves, and compares them all with the description.
// It returns a corruptError if they differ. An error of read is returned only if the bytes are right, or at once if it
// is a stopError.
func (f File) scan(in io.Reader, location string, read func(io.Reader) error) error {
	seen := &tally{hash: sha256.New()}
	source := &watchedReader{Reader: io.TeeReader(io.LimitReader(in, f.Bytes+1), seen)}
	err := read(source)
	if stop := (stopError{}); errors.As(err, &stop) {
		return stop.error
	}
	if source.err == nil {
		_, _ = io.Copy(io.Discard, source) // source has the error
	}
	switch {
	case source.err != nil:
		return source.err
	case seen.bytes < f.Bytes:
		err = fmt.Errorf("it ends after %d of %d bytes", seen.bytes, f.Bytes)
	case seen.bytes > f.Bytes || seen.sum() != f.SHA256:
		err = errChecksum
	case err == nil:
		return nil
	}
	return corruptError{location, err}
}

// stopError is a failure that neither a file nor a node has caused, so it must not be blamed on them or retried.
type stopError struct{ error }

func (e stopError) Unwrap() error { return e.error }

// check compares a file with its checksum, without decoding it.
func (f File) check(in io.Reader, location string) error {
	return f.scan(in, location, func(io.Reader) error { return nil })
}

// decompress passes a file's content to read, which must read it to its end. The content is cut off at the size that
// the manifest gives, so a file cannot expand beyond that.
func (f File) decompress(in io.Reader, location string, read func(io.Reader) error) error {
	return f.scan(in, location, func(compressed io.Reader) error {
		decoder := decoders.Get().(*zstd.Decoder)
		defer decoders.Put(decoder)
		if err := decoder.Reset(compressed); err != nil {
			return stopError{err}
		}
		content := &io.LimitedReader{R: decoder, N: f.RawBytes}
		if err := read(content); err != nil {
			return err
		}
		if n, err := io.CopyN(io.Discard, decoder, 1); n > 0 || content.N > 0 || err != io.EOF {
			return cmp.Or(ignoreEOF(err), fmt.Errorf("its content does not have the expected %d bytes", f.RawBytes))
		}
		return nil
	})
}

func ignoreEOF(err error) error {
	if err == io.EOF {
		return nil
	}
	return err
}

// eachEntry passes the entries of a stream to visit, and counts them by database. An error of visit is a stopError.
func eachEntry(in io.Reader, visit func(snapshot.Entry) error) (keys map[int]int64, err error) {
	keys = map[int]int64{}
	for entries := snapshot.NewReader(in); ; {
		e, err := entries.Next()
		if err != nil {
			return keys, ignoreEOF(err)
		}
		keys[e.DB]++
		if err := visit(e); err != nil {
			return nil, stopError{err}
		}
	}
}

// writePartition writes the entries of a stream that a filter admits as a partition's file, and calls onKey for each.
func writePartition(
	out io.Writer, header snapshot.Header, entries io.Reader, filter snapshot.ImportFilter, onKey func(),
) (p Partition, err error) {
	p.Header, p.Keys = header, map[int]int64{}
	p.File, err = compress(out, func(w io.Writer) error {
		var encoded []byte
		_, err := eachEntry(entries, func(e snapshot.Entry) error {
			admitted, err := filter.Admits(e)
			if !admitted {
				return err
			}
			p.Keys[e.DB]++
			onKey()
			encoded = e.Append(encoded[:0])
			_, err = w.Write(encoded)
			return err
		})
		return err
	})
	p.Partial = p.Partial || filter.SetAside
	return p, err
}

// read passes the entries of a partition's file to visit. It can notice a wrong checksum only after the last one.
func (p Partition) read(in io.Reader, location string, visit func(snapshot.Entry) error) error {
	return p.decompress(in, location, func(content io.Reader) error {
		keys, err := eachEntry(content, visit)
		if err == nil && !maps.Equal(keys, p.Keys) {
			err = errors.New("it does not have the expected number of keys")
		}
		return err
	})
}
