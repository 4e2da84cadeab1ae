package migration

import (
	"context"
	"io"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"shoal/internal/tool/backup"
	"shoal/internal/tool/backup/store"
	"shoal/internal/tool/remote"
)

// stallingStore stalls in the middle of a file of two megabytes, for as long as lies between two lines of progress.
type stallingStore struct{ store.Store }

func (s stallingStore) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	return s.Store.Put(ctx, name, func(out io.Writer) error { return write(&stallingWriter{Writer: out}) })
}

type stallingWriter struct {
	io.Writer
	written int
}

func (w *stallingWriter) Write(p []byte) (int, error) {
	if w.written < 1<<20 && w.written+len(p) >= 1<<20 {
		time.Sleep(5 * time.Second)
	}
	w.written += len(p)
	return w.Writer.Write(p)
}

func TestProgressOfABackupAdvancesWithinAStrongDatabase(t *testing.T) {
	t.Parallel() // it mostly waits
	c := startCluster(t, 1, "--standalone")
	var writes [][]any
	random := rand.NewChaCha8([32]byte{})
	for i := range 1000 {
		value := make([]byte, 2<<10)
		_, _ = random.Read(value) // it never fails
		writes = append(writes, []any{"SET", i, value})
	}
	pipelined(t, c.client(0), writes)
	source, err := backup.Connect(t.Context(), remote.Options{Addr: c.Addr}, time.Minute)
	must(t, err)
	defer source.Close()
	var lines strings.Builder
	to := stallingStore{store.Directory(t.TempDir())}
	_, err = backup.Take(t.Context(), source, to, backup.TakeOptions{Parallel: 1, Progress: &lines})
	must(t, err)
	if !regexp.MustCompile(`Backing up: [456]\d\d keys`).MatchString(lines.String()) {
		t.Errorf("no line shows about half of the keys:\n%s", &lines)
	}
	wantOutput(t, lines.String(), "of 1,000 keys (")
}
