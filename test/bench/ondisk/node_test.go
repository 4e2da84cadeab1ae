//go:build linux

package ondisk

import (
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/test/launch"
)

var program = flag.String("shoal", "", "the program to measure; default: build ./cmd/shoal")

// node is a running one-node cluster.
type node struct {
	b       *testing.B
	process *launch.Process
	client  *redis.Client
}

func start(b *testing.B, db int, flags ...string) *node {
	group, shoal := launch.ForTest(b), *program
	if shoal == "" {
		var err error
		if shoal, err = launch.Build(b.Context(), group.Dir); err != nil {
			b.Fatal(err)
		}
	}
	nodes, err := group.StartCluster(b.Context(), shoal, 1, flags...)
	if err != nil {
		b.Fatal(err)
	}
	client := redis.NewClient(&redis.Options{Addr: nodes[0].Addr, DB: db, ReadTimeout: time.Hour})
	b.Cleanup(func() { _ = client.Close() }) // the node is about to be killed
	return &node{b, nodes[0], client}
}

const clients, pipelined = 4, 100

// set writes n random values, which cannot be compressed. key returns the number of the i-th key.
func (x *node) set(n, valueBytes int, key func(i int, r *rand.Rand) int) {
	var running sync.WaitGroup
	for c := range clients {
		running.Go(func() {
			source := rand.NewChaCha8([32]byte{byte(c), byte(n), byte(n >> 8)})
			r, values, pipeline := rand.New(source), make([]byte, pipelined*valueBytes), x.client.Pipeline()
			for from := c * pipelined; from < n; from += clients * pipelined {
				_, _ = source.Read(values) // never fails
				for i := range min(pipelined, n-from) {
					name := fmt.Sprint("key:", key(from+i, r))
					pipeline.Set(x.b.Context(), name, values[i*valueBytes:][:valueBytes], 0)
				}
				if _, err := pipeline.Exec(x.b.Context()); err != nil {
					x.b.Error(err)
					return
				}
			}
		})
	}
	running.Wait()
}

func inOrder(i int, _ *rand.Rand) int { return i }

// usage is what a node has used since it started.
type usage struct {
	cpu     time.Duration
	written int64 // bytes passed to write calls, including a few for each reply
}

func (x *node) usage() (u usage) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", x.process.PID()))
	if err == nil {
		_, after, _ := strings.Cut(string(text), "wchar:")
		_, err = fmt.Sscan(after, &u.written)
	}
	if err == nil {
		u.cpu, err = x.process.CPU()
	}
	if err != nil {
		x.b.Fatal(err)
	}
	return u
}

// settle waits for the end of checkpoints and compactions, and returns the usage then.
func (x *node) settle() usage {
	for before := x.usage(); ; {
		time.Sleep(2 * time.Second)
		now := x.usage()
		if now.written-before.written < 64<<10 {
			return now
		}
		before = now
	}
}

// tableBytes returns the size of the sorted store's files.
func (x *node) tableBytes() (n int64) {
	add := func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil // the file has just been deleted
		}
		if info, err := entry.Info(); err == nil {
			n += info.Size()
		}
		return nil
	}
	_ = filepath.WalkDir(filepath.Join(x.process.Data, "rows"), add) // add returns no error
	return n
}
