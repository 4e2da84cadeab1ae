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
// the competition for CPUs, a third round has the same clients read hot keys, with a pause of 1 ms after each.
func BenchmarkColdReads(b *testing.B) {
	for _, size := range []int{1, 3} {
		b.Run(fmt.Sprint("nodes=", size), func(b *testing.B) {
			stdins, clients := startSlowNodes(b, size)
			fillColdRows(b, clients[0])
			timeHotKeys(b, clients, nil)
			for _, stdin := range stdins {
				fmt.Fprintln(stdin)
			}
			blocking := func() (sum int64) {
				for _, c := range clients {
					n, err := strconv.ParseInt(c.InfoMap(b.Context()).Item("Stats", "disk_reads_blocking"), 10, 64)
					if err != nil {
						b.Fatal(err)
					}
					sum += n
				}
				return sum
			}
			var coldReads atomic.Int64
			beside := map[string]func(*redis.Client){
				"alone": nil,
				"beside-cold": func(c *redis.Client) {
					key := fmt.Sprint("cold", rand.IntN(coldRows))
					if value, err := c.Get(b.Context(), key).Result(); len(value) != coldRowBytes {
						b.Errorf("%s has %d bytes: %v", key, len(value), err)
					}
					coldReads.Add(1)
				},
				"beside-hot": func(c *redis.Client) {
					if err := c.Get(b.Context(), "hot0").Err(); err != nil {
						b.Error(err)
					}
					time.Sleep(time.Millisecond)
				},
			}
			all, before := map[string][]time.Duration{}, blocking()
			for b.Loop() {
				for name, read := range beside {
					all[name] = append(all[name], timeHotKeys(b, clients, read)...)
				}
			}
			for name, times := range all {
				slices.Sort(times)
				b.ReportMetric(float64(times[len(times)/2].Microseconds()), "µs-p50-"+name)
				b.ReportMetric(float64(times[len(times)*99/100].Microseconds()), "µs-p99-"+name)
			}
			b.ReportMetric(float64(coldReads.Load())/(float64(b.N)*coldRound.Seconds()), "cold-reads/s")
			b.ReportMetric(float64(blocking()-before), "blocking-reads")
			b.ReportMetric(0, "ns/op")
		})
	}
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
		if pipeline.Set(b.Context(), fmt.Sprint("cold", i), value, 0); i%100 == 99 {
			if _, err := pipeline.Exec(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	}
	time.Sleep(3 * time.Second) // checkpoints and compactions end
}

// timeHotKeys returns the latencies of one round, during which other clients repeat read, unless it is nil.
func timeHotKeys(b *testing.B, clients []*redis.Client, read func(*redis.Client)) (times []time.Duration) {
	var readers sync.WaitGroup
	end := time.Now().Add(coldRound)
	for i := 0; i < coldClients && read != nil; i++ {
		readers.Go(func() {
			for time.Now().Before(end) && !b.Failed() {
				read(clients[i%len(clients)])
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
	readers.Wait()
	return times
}
