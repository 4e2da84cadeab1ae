package files

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// fakeTable is a file that counts its calls. It cannot be read or written beyond a limit.
type fakeTable struct {
	vfs.File
	content []byte
	limit   int
	calls   int
	synced  int // the length of content at the last fsync
	closed  bool
}

func (f *fakeTable) Write(b []byte) (int, error) {
	f.calls++
	if len(f.content)+len(b) > f.limit {
		return 0, syscall.ENOSPC
	}
	f.content = append(f.content, b...)
	return len(b), nil
}

func (f *fakeTable) ReadAt(b []byte, offset int64) (int, error) {
	f.calls++
	n, err := bytes.NewReader(f.content[:f.limit]).ReadAt(b, offset)
	if err != nil && f.limit < len(f.content) {
		err = syscall.EIO
	}
	return n, err
}

func (f *fakeTable) Sync() error {
	f.synced = len(f.content)
	return nil
}

func (f *fakeTable) SyncData() error { return f.Sync() }

func (f *fakeTable) SyncTo(int64) (bool, error) { return true, f.Sync() }

func (f *fakeTable) Close() error {
	f.closed = true
	return nil
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // never fails
	return b
}

var syncs = map[string]func(vfs.File) error{
	"Sync":     vfs.File.Sync,
	"SyncData": vfs.File.SyncData,
	"SyncTo": func(f vfs.File) error {
		_, err := f.SyncTo(1)
		return err
	},
}

func TestATableIsWrittenInLargePiecesBeforeItsFsync(t *testing.T) {
	content := randomBytes(300 * 4000)
	for name, sync := range syncs {
		file := &fakeTable{limit: len(content)}
		w := newTableWriter(file)
		for at := 0; at < len(content); at += 4000 {
			if _, err := w.Write(content[at : at+4000]); err != nil {
				t.Fatal(err)
			}
		}
		if err := sync(w); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(file.content[:file.synced], content) || file.calls != 5 {
			t.Errorf("%s: %d of %d bytes are durable after %d writes", name, file.synced, len(content), file.calls)
		}
	}
}

func TestABufferedWriteToAFullDiskIsReported(t *testing.T) {
	for name, sync := range syncs {
		file := &fakeTable{}
		w := newTableWriter(file)
		if _, err := w.Write([]byte("block")); err != nil {
			t.Fatal(err)
		}
		if err := sync(w); !IsDiskFull(err) {
			t.Errorf("%s returns %v", name, err)
		}
		if err := w.Close(); !IsDiskFull(err) || !file.closed {
			t.Errorf("Close after %s returns %v, and has closed the file: %t", name, err, file.closed)
		}
	}
}

func TestATableIsReadInLargePieces(t *testing.T) {
	content := randomBytes(300 * 4000)
	file := &fakeTable{content: content, limit: len(content)}
	r, block := &tableReader{File: file}, make([]byte, 4000)
	for at := 0; at < len(content); at += len(block) {
		if _, err := r.ReadAt(block, int64(at)); err != nil || !bytes.HasPrefix(content[at:], block) {
			t.Fatalf("the block at %d is wrong: %v", at, err)
		}
	}
	if file.calls != 5 {
		t.Errorf("%d reads", file.calls)
	}
	if _, err := r.ReadAt(block, int64(len(content)-1)); err != io.EOF {
		t.Errorf("a read beyond the end returns %v", err)
	}
}

// An unreadable sector fails the reads that need it and no others, whatever their order and size.
func TestReadingAheadChangesNoResult(t *testing.T) {
	content, rng := randomBytes(1<<20), rand.New(rand.NewPCG(1, 2))
	file := &fakeTable{content: content, limit: 700 << 10}
	r := &tableReader{File: file}
	for range 2000 {
		block := make([]byte, 1+rng.IntN(1<<rng.IntN(20)))
		at := rng.IntN(len(content) - len(block))
		n, err := r.ReadAt(block, int64(at))
		if at+len(block) > file.limit {
			if !errors.Is(err, syscall.EIO) {
				t.Fatalf("%d bytes at %d: the error is %v", len(block), at, err)
			}
		} else if err != nil || n != len(block) || !bytes.HasPrefix(content[at:], block) {
			t.Fatalf("%d bytes at %d are wrong: %v", len(block), at, err)
		}
	}
}
