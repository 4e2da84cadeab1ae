//go:build linux

package coldreads

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/ring/gossip"
)

// The data of BenchmarkColdReads is several times the memory and the block cache together.
const (
	coldRows, coldRowBytes = 20_000, 3000
	coldMemory, coldCache  = 16 << 20, 4 << 20
	coldClients, hotKeys   = 8, 100
	coldRound              = 500 * time.Millisecond
	coldBasePort           = 14400
)

// BenchmarkColdReads measures the latency of one client's GETs and SETs of hot keys, alone and beside clients that read
// cold keys, on a file system that adds 1 ms to every read. An iteration is a round of each kind; use -benchtime 5x.
// The cold clients could not exceed 1,000 reads a second on one node unless their reads overlapped. As a control for
// the competition for CPUs, a third round has the same clients read hot values of the same size at the same rate.
func BenchmarkColdReads(b *testing.B) {
	for _, size := range []int{1, 3} {
		b.Run(fmt.Sprint("nodes=", size), func(b *testing.B) {
			stdins, clients := startSlowNodes(b, size)
			fillColdRows(b, clients[0])
			timeHotKeys(b, clients, readers{})
			for _, stdin := range stdins {
				fmt.Fprintln(stdin)
			}
			var alone, cold, hot rounds
			blocking := sumOf(b, clients, "Stats", "disk_reads_blocking")
			for b.Loop() {
				alone.add(b, clients, readers{})
				reads := cold.add(b, clients, readers{keys: coldRows})
				hot.add(b, clients, readers{keys: 1, every: coldRound * coldClients / time.Duration(max(1, reads))})
			}
			alone.report(b, "alone")
			cold.report(b, "cold")
			hot.report(b, "control")
			b.ReportMetric(sumOf(b, clients, "Stats", "disk_reads_blocking")-blocking, "blocking-reads")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// readers describes the clients beside the one that is timed.
type readers struct {
	keys  int           // each reads random ones of the first so many keys; 0: there are no such clients
	every time.Duration // from one read of a client to its next; 0: no pause
}

// rounds collects the measurements of one kind of round.
type rounds struct {
	times []time.Duration
	reads int64
	cpu   float64 // seconds, of all nodes
}

// add runs a round and returns the number of reads beside the timed client.
func (r *rounds) add(b *testing.B, clients []*redis.Client, beside readers) int64 {
	cpu := func() float64 {
		return sumOf(b, clients, "CPU", "used_cpu_sys") + sumOf(b, clients, "CPU", "used_cpu_user")
	}
	before := cpu()
	times, reads := timeHotKeys(b, clients, beside)
	r.times, r.reads, r.cpu = append(r.times, times...), r.reads+reads, r.cpu+cpu()-before
	return reads
}

func (r *rounds) report(b *testing.B, name string) {
	slices.Sort(r.times)
	seconds := float64(b.N) * coldRound.Seconds()
	b.ReportMetric(float64(r.times[len(r.times)/2].Microseconds()), name+"-p50-µs")
	b.ReportMetric(float64(r.times[len(r.times)*99/100].Microseconds()), name+"-p99-µs")
	b.ReportMetric(r.cpu/seconds, name+"-cores")
	if r.reads > 0 {
		b.ReportMetric(float64(r.reads)/seconds, name+"-reads/s")
	}
}

// sumOf adds up an INFO field of all nodes.
func sumOf(b *testing.B, clients []*redis.Client, section, field string) (sum float64) {
	for _, c := range clients {
		n, err := strconv.ParseFloat(c.InfoMap(b.Context()).Item(section, field), 64)
		if err != nil {
			b.Fatal(err)
		}
		sum += n
	}
	return sum
}

// slowWorld is this machine, except that every read of a file takes a millisecond longer while slow is set.
func slowWorld(slow *atomic.Bool) node.World {
	return node.World{
		FS: errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileReadAt && slow.Load() {
				left := syscall.NsecToTimespec(time.Millisecond.Nanoseconds())
				for errors.Is(syscall.Nanosleep(&left, &left), syscall.EINTR) { // blocks a thread, as a disk does
				}
			}
			return nil
		})),
		Listen:       func(addr string) (net.Listener, error) { return net.Listen("tcp", addr) },
		ListenPacket: func(addr string) (gossip.PacketConn, error) { return net.ListenPacket("udp", addr) },
		Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		},
		Now:    time.Now,
		Random: rand.Uint64,
	}
}

// slowNodeEnv makes the test binary run one node. It holds the node's index, the cluster's size and the data directory.
const slowNodeEnv = "SHOAL_BENCH_SLOW_NODE"

func init() {
	if env := os.Getenv(slowNodeEnv); env != "" {
		if err := runSlowNode(env); err != nil {
			log.Fatal(err)
		}
		os.Exit(0)
	}
}

// runSlowNode prints a line when the node is ready. Its disk is slow from the first line of input until the input ends.
func runSlowNode(env string) error {
	o := node.Options{
		MemoryBytes: coldMemory, CacheBytes: coldCache, ReadLease: node.DefaultReadLease,
		Secret: []byte("the benchmark's secret"), Log: slog.New(slog.DiscardHandler),
	}
	var index, size int
	if _, err := fmt.Sscanf(env, "%d %d %q", &index, &size, &o.Dir); err != nil {
		return err
	}
	o.Name, o.Listen = fmt.Sprint("n", index), fmt.Sprint("127.0.0.1:", coldBasePort+index)
	for i := 0; i < size && size > 1; i++ {
		o.Join, o.Expect = append(o.Join, fmt.Sprint("127.0.0.1:", coldBasePort+10_000+i)), size
	}
	var slow atomic.Bool
	n, err := node.Start(o, slowWorld(&slow))
	if err != nil {
		return err
	}
	for deadline := time.Now().Add(time.Minute); n.NotReady() != ""; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			return errors.New(n.NotReady())
		}
	}
	fmt.Println()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		slow.Store(true)
	}
	return n.Close(context.Background())
}

// startSlowNodes starts a process for each node, so that the clients do not share its Go scheduler.
func startSlowNodes(b *testing.B, size int) (stdins []io.Writer, clients []*redis.Client) {
	var stdouts []io.Reader
	for i := range size {
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%d %d %q", slowNodeEnv, i, size, b.TempDir()))
		cmd.Stderr = os.Stderr
		stdin, inErr := cmd.StdinPipe()
		stdout, outErr := cmd.StdoutPipe()
		if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
			b.Fatal(err)
		}
		c := redis.NewClient(&redis.Options{
			Addr: fmt.Sprint("127.0.0.1:", coldBasePort+i), PoolSize: coldClients + 1, ReadTimeout: time.Minute,
		})
		b.Cleanup(func() {
			if err := errors.Join(c.Close(), stdin.Close(), cmd.Wait()); err != nil {
				b.Error(err)
			}
		})
		stdins, stdouts, clients = append(stdins, stdin), append(stdouts, stdout), append(clients, c)
	}
	for _, stdout := range stdouts {
		if _, err := stdout.Read(make([]byte, 1)); err != nil {
			b.Fatal("a node did not become ready: ", err)
		}
	}
	return stdins, clients
}

func fillColdRows(b *testing.B, c *redis.Client) {
	value, pipeline := strings.Repeat("v", coldRowBytes), c.Pipeline()
	for i := range coldRows {
		pipeline.Set(b.Context(), fmt.Sprint("cold", i), value, 0)
		if i%100 == 99 {
			if _, err := pipeline.Exec(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	}
	time.Sleep(3 * time.Second) // checkpoints and compactions end
}

// timeHotKeys returns the latencies of one round, and the number of reads beside them.
func timeHotKeys(b *testing.B, clients []*redis.Client, beside readers) (times []time.Duration, reads int64) {
	var running sync.WaitGroup
	var count atomic.Int64
	end := time.Now().Add(coldRound)
	for i := 0; i < coldClients && beside.keys > 0; i++ {
		running.Go(func() {
			next := time.Now().Add(beside.every * time.Duration(i) / coldClients)
			for ; time.Now().Before(end) && !b.Failed(); next = next.Add(beside.every) {
				time.Sleep(time.Until(next))
				key := fmt.Sprint("cold", rand.IntN(beside.keys))
				if value, err := clients[i%len(clients)].Get(b.Context(), key).Result(); len(value) != coldRowBytes {
					b.Errorf("%s has %d bytes: %v", key, len(value), err)
				}
				count.Add(1)
			}
		})
	}
	for i := 0; time.Now().Before(end); i++ {
		args := []any{"GET", fmt.Sprint("hot", i/2%hotKeys)}
		if i%2 == 0 {
			args = []any{"SET", args[1], i}
		}
		began := time.Now()
		if err := clients[i%len(clients)].Do(b.Context(), args...).Err(); err != nil {
			b.Errorf("%v: %v", args, err)
			break
		}
		times = append(times, time.Since(began))
		time.Sleep(200 * time.Microsecond) // so that the samples are spread over time, and not crowded between stalls
	}
	running.Wait()
	return times, count.Load()
}
