package migration

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"shoal/internal/rdb"
)

var (
	fileKills     = flag.Int("file-kills", 1, "nodes to kill during the import of a file")
	fileMegabytes = flag.Int("file-megabytes", 0, "size of the file of TestImportScales; 0 skips the test")
)

// importThroughFailures kills a node while each of some large lists is being written. A piece that is applied twice, or
// not at all, would show in its list.
func importThroughFailures(t *testing.T, c *cluster) {
	source := startRedis(t, redis70)
	for db := range min(*fileKills, 16) {
		source.do(db, "EVAL", "for i = 1, 30000 do redis.call('RPUSH', 'list', i) end", 0)
		source.do(db, "EVAL", "for i = 1, 100 do redis.call('RPUSH', 'small' .. i, 1, 2) end", 0)
	}
	importer := startShoal(t, "import", saved(source), "--at", c.Addr)
	for db := range min(*fileKills, 16) {
		eventually(t, "the start of a list", func() error {
			if c.client(db).LLen(t.Context(), "list").Val() == 0 && importer.Running() {
				return errors.New("it is empty")
			}
			return nil
		})
		c.nodes[db%len(c.nodes)].restart()
	}
	if status := importer.wait(); status != 0 {
		t.Fatalf("exit status %d", status)
	}
	t.Log(strings.Count(importer.Output(), "Waiting for the cluster"), "writes were repeated")
	for db := range min(*fileKills, 16) {
		requireSameContent(t, source, db, c, db, false)
	}
}

// writeLargeFile writes an RDB file of about this size. Each 10 MB have 1,000 small strings, 100 large ones and a list.
func writeLargeFile(t *testing.T, megabytes int) (path string, keys int) {
	path = filepath.Join(t.TempDir(), "dump.rdb")
	file, err := os.Create(path)
	must(t, err)
	out, noise := bufio.NewWriter(file), make([]byte, 60_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // it cannot fail
	w, b := rdb.BeginFile(nil, rdb.ForRedis, "test")
	add := func(kind rdb.Kind, items, size int) {
		v := rdb.Value{Kind: kind}
		for i := range items {
			v.Items = append(v.Items, noise[i:i+size])
		}
		keys++
		_, _ = out.Write(w.AppendKey(b, 0, fmt.Append(nil, "key", keys), 0, v)) // Flush reports the error
		b = b[:0]
	}
	for range megabytes / 10 {
		for range 1000 {
			add(rdb.String, 1, 100)
		}
		for range 100 {
			add(rdb.String, 1, len(noise))
		}
		add(rdb.List, 2000, 2000)
	}
	_, _ = out.Write(w.End(b)) // as above
	must(t, errors.Join(out.Flush(), file.Close()))
	return path, keys
}

// TestImportScales imports a large file and one of a tenth of its size, and compares the importer's costs.
func TestImportScales(t *testing.T) {
	if *fileMegabytes == 0 || runtime.GOOS != "linux" {
		t.Skip("needs Linux and -file-megabytes")
	}
	var seconds []float64
	for _, megabytes := range []int{*fileMegabytes / 10, *fileMegabytes} {
		t.Run(fmt.Sprint(megabytes, "MB"), func(t *testing.T) {
			path, keys := writeLargeFile(t, megabytes)
			c := startCluster(t, 1, "--memory", "256mb")
			importer := startShoal(t, "import", path, "--at", c.Addr)
			if status := importer.wait(); status != 0 || c.do(0, "DBSIZE") != int64(keys) {
				t.Fatalf("exit status %d, %d keys of %d", status, c.do(0, "DBSIZE"), keys)
			}
			c.Kill()
			peak := importer.Cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss >> 10
			t.Logf("importer: %d MiB, CPU %v; node: CPU %v", peak, importer.cpuTime(), c.cpuTime())
			if peak > 300 {
				t.Errorf("the importer took %d MiB", peak)
			}
			seconds = append(seconds, importer.cpuTime().Seconds())
		})
	}
	if len(seconds) == 2 && seconds[1] > 20*seconds[0] {
		t.Errorf("ten times the data took %.0f times the CPU time", seconds[1]/seconds[0])
	}
}
