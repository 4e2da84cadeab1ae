package cluster

import (
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	mrand "math/rand/v2"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine"
	"shoal/internal/node"
	"shoal/internal/stats"
	"shoal/ring/gossip"
	"shoal/test/bubble"
	"shoal/test/simnet"
)

// World is a network of machines, each of which may run a node.
type World struct {
	T        *testing.T
	Net      *simnet.Network
	Machines map[string]*Machine
	All      []*Machine // in the order in which they were made
	cleanups sync.WaitGroup
	opening  sync.Mutex
	Calls    []func() // close what tests opened as clients
	Logs     Logs
	Names    sync.Map // DNS: name -> []string
}

// resolve asks the network's DNS.
func (w *World) resolve(_ context.Context, host string) ([]string, error) {
	if ips, ok := w.Names.Load(host); ok {
		return ips.([]string), nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
}

// Machine is a host with a disk. It outlives the node on it.
type Machine struct {
	W     *World
	Name  string
	IP    string
	Disk  *vfs.MemFS
	Full  atomic.Bool // the disk says that it has no room
	boot  int         // of the machine, not of the node
	Files int64       // that a process may have open; 0: any number
	Opts  node.Options
	Life  *Life        // nil while no node runs
	off   atomic.Int64 // ns by which its clock is ahead of virtual time

	WrapDisk func(vfs.FS) vfs.FS // nil: the node uses the disk as it is
}

// Life is one run of a node.
type Life struct {
	Node *node.Node
	dead atomic.Bool // killed: none of its further output may reach another host
}

// InBubble runs a test in virtual time, and stops whatever the test left running. The bubble itself checks for leaks:
// it panics if its last goroutines block forever.
func InBubble(t *testing.T, test func(t *testing.T, w *World)) {
	t.Helper()
	// Libraries keep timers and channels in global pools, which must not carry them from bubble to bubble.
	runtime.GC()
	runtime.GC()
	Reseed(t)
	bubble.Test(t, func(t *testing.T) {
		w := &World{T: t, Net: simnet.New(), Machines: map[string]*Machine{}}
		w.Logs.Began = time.Now()
		w.Net.SetLatency(func(from, to string) time.Duration { return 200 * time.Microsecond })
		t.Cleanup(w.end)
		test(t, w)
	})
}

func (w *World) end() {
	if w.Logs.full() {
		w.T.Errorf("the nodes logged %d lines or more", maxLogLines)
	}
	if w.T.Failed() {
		w.T.Log(w.Logs.excerpt())
	}
	w.Net.HealAll()
	for _, f := range w.Calls {
		f()
	}
	for _, m := range w.All {
		if m.Life != nil {
			m.Stop()
		}
	}
	w.cleanups.Wait()
	time.Sleep(2 * time.Minute) // goroutines of memberlist and go-redis wait for their last timers
}

// Change edits a machine's options before its node starts.
type Change func(*node.Options)

func Joining(others ...string) Change {
	return func(o *node.Options) {
		for _, x := range others {
			o.Join = append(o.Join, PeerAddr(x))
		}
	}
}

func Durability(d engine.Durability) Change { return func(o *node.Options) { o.Durability = d } }

func Strict(o *node.Options) { o.Strict = true }

// The machines n1, n2 ... treat each other's addresses as loopback; 192.168.0.0/16 is external.
func IPOf(name string) string {
	var i int
	if _, err := fmt.Sscanf(name, "n%d", &i); err != nil {
		panic(err)
	}
	return fmt.Sprintf("10.0.0.%d", i)
}

const Inside, Outside = "10.0.9.9", "192.168.1.1" // hosts of clients

func ClientAddr(name string) string { return IPOf(name) + ":6379" }

func PeerAddr(name string) string { return IPOf(name) + ":16379" }

// Machine makes the named machine with an empty disk.
func (w *World) Machine(name string, changes ...Change) *Machine {
	m := &Machine{W: w, Name: name, IP: IPOf(name), Disk: vfs.NewCrashableMem(), boot: 1}
	m.Opts = node.Options{
		Name: name, Listen: ClientAddr(name), Dir: "/data", Partitions: 16, Threads: threadsOf(len(w.All)),
		ReadLease: node.DefaultReadLease,
		Secret:    []byte("the cluster's secret"), CacheBytes: 4 << 20,
	}
	for _, f := range changes {
		f(&m.Opts)
	}
	w.Machines[name] = m
	w.All = append(w.All, m)
	return m
}

// Start runs a node on the machine's disk; it does not wait until the node is ready.
func (m *Machine) Start() error {
	host := m.W.Net.Host(m.IP)
	l := &Life{}
	opts := m.Opts
	if opts.Log == nil {
		opts.Log = m.W.Logs.Of(m.Name)
	}
	opts.OnFatal = func(err error) {
		if !l.dead.Load() {
			m.W.T.Errorf("%s: the disk failed: %v", m.Name, err)
		}
	}
	var disk vfs.FS = m.Disk
	if m.WrapDisk != nil {
		disk = m.WrapDisk(disk)
	}
	n, err := node.Start(opts, node.World{
		FS:     fullDisk{disk, &m.Full},
		Listen: host.Listen,
		ListenPacket: func(addr string) (gossip.PacketConn, error) {
			return host.ListenPacket(addr)
		},
		Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			if l.dead.Load() {
				return nil, net.ErrClosed
			}
			return host.Dial(ctx, addr)
		},
		Resolve:     m.W.resolve,
		Now:         m.now,
		Random:      Random,
		MachineBoot: fmt.Sprint("boot ", m.boot),
		IsLoopback:  func(a net.Addr) bool { return strings.HasPrefix(a.String(), "10.") },
		OpenFiles: func(need int64) int64 {
			if m.Files == 0 {
				return need
			}
			return min(need, m.Files)
		},
	})
	if err != nil {
		return err
	}
	l.Node, m.Life = n, l
	return nil
}

// now is what the machine's clock shows.
func (m *Machine) now() time.Time { return time.Now().Add(time.Duration(m.off.Load())) }

// SetClock sets the machine's clock to so much ahead of virtual time.
func (m *Machine) SetClock(ahead time.Duration) { m.off.Store(int64(ahead)) }

var seed = flag.Uint64("seed", 1, "seed of node IDs and torn writes; the order of goroutines still varies")

// chance is the random source of the test that runs.
var chance struct {
	sync.Mutex
	source *mrand.ChaCha8
	draws  uint64
}

// Reseed makes what a test draws depend only on its name and the seed.
func Reseed(t *testing.T) {
	chance.Lock()
	defer chance.Unlock()
	chance.source, chance.draws = mrand.NewChaCha8(sha256.Sum256(fmt.Append(nil, t.Name(), *seed))), 0
}

// Random repeats its lowest 18 bits, the random part of an incarnation, as late as possible. In virtual time all nodes
// boot in the same millisecond, and two with the same incarnation refuse each other.
func Random() uint64 {
	const low, odd = 1<<18 - 1, 162_013
	chance.Lock()
	defer chance.Unlock()
	chance.draws += odd
	return chance.source.Uint64()&^low | chance.draws&low
}

// Up starts the node and waits until it is ready.
func (m *Machine) Up() *Machine {
	m.W.T.Helper()
	if err := m.Start(); err != nil {
		m.W.T.Fatalf("%s does not start: %v", m.Name, err)
	}
	m.Ready(20 * time.Second)
	return m
}

func (m *Machine) Ready(within time.Duration) {
	m.W.T.Helper()
	select {
	case <-m.Life.Node.Ready():
	case err := <-m.Life.Node.Failed():
		m.W.T.Fatalf("%s cannot go on: %v", m.Name, err)
	case <-time.After(within):
		m.W.T.Fatalf("%s is not ready after %v", m.Name, within)
	}
}

// Stop ends the node as SIGTERM does.
func (m *Machine) Stop() {
	m.W.T.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 8*time.Second)
	defer cancel()
	if err := m.Life.Node.Close(ctx); err != nil {
		m.W.T.Errorf("%s stops with: %v", m.Name, err)
	}
	m.Life = nil
}

// Kill stops the node as SIGKILL does: data that it passed to its operating system stays, and the rest is lost.
func (m *Machine) Kill() { m.crash(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: RNG()}) }

// CutPower stops the node and its machine. Data that was not fsynced is lost or torn.
func (m *Machine) CutPower(percentLeft int) {
	m.crash(vfs.CrashCloneCfg{UnsyncedDataPercent: percentLeft, RNG: RNG()})
	m.boot++
}

func RNG() *mrand.Rand { return mrand.New(mrand.NewPCG(Random(), Random())) }

func (m *Machine) crash(how vfs.CrashCloneCfg) {
	m.Silence()
	m.Disk = m.Disk.CrashClone(how)
	m.cleanUp()
}

// Silence isolates the node, so that nothing more from it reaches another host.
func (m *Machine) Silence() {
	m.Life.dead.Store(true)
	m.W.Net.Host(m.IP).Crash()
}

// cleanUp stops the goroutines of a killed node, which by then writes to a detached disk.
func (m *Machine) cleanUp() {
	l := m.Life
	m.Life = nil
	m.W.cleanups.Go(func() {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_ = l.Node.Close(ctx)
	})
}

// PowerCut ends several machines at one instant.
func PowerCut(percentLeft int, machines ...*Machine) {
	for _, m := range machines {
		m.Silence()
	}
	for _, m := range machines {
		m.Disk = m.Disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percentLeft, RNG: RNG()})
		m.boot++
		m.cleanUp()
	}
}

// Bootstrapping makes nodes bootstrap their cluster together.
func Bootstrapping(all ...string) Change {
	return func(o *node.Options) {
		Joining(all...)(o)
		o.Expect = len(all)
	}
}

// Three bootstraps a cluster of n1, n2 and n3, and waits until all see each other.
func (w *World) Three(changes ...Change) (n1, n2, n3 *Machine) {
	w.T.Helper()
	changes = append(changes, Bootstrapping("n1", "n2", "n3"))
	n1, n2, n3 = w.Machine("n1", changes...), w.Machine("n2", changes...), w.Machine("n3", changes...)
	for _, m := range []*Machine{n1, n2, n3} {
		if err := m.Start(); err != nil {
			w.T.Fatalf("%s does not start: %v", m.Name, err)
		}
	}
	for _, m := range []*Machine{n1, n2, n3} {
		m.Ready(20 * time.Second)
	}
	w.Together(5*time.Second, n1, n2, n3)
	return n1, n2, n3
}

// Together waits until the machines see each other and have the same map, and no partition is moving.
func (w *World) Together(within time.Duration, machines ...*Machine) {
	w.T.Helper()
	w.Eventually(within, "all see each other on one map", func() string {
		epoch := machines[0].Status().Epoch
		for _, m := range machines {
			if st := m.Status(); st.Live != len(machines) || st.Epoch != epoch || st.Moving > 0 ||
				st.Members != len(machines) || st.ReplicasInSync < st.Replicas {
				return fmt.Sprintf("%s sees %d of %d members at epoch %d, where %d partitions move",
					m.Name, st.Live, st.Members, st.Epoch, st.Moving)
			}
		}
		return ""
	})
}

func (m *Machine) Status() stats.Status { return m.Life.Node.Status() }

// Eventually waits until the check passes.
func (w *World) Eventually(within time.Duration, what string, check func() string) {
	w.T.Helper()
	began := time.Now()
	for {
		wrong := check()
		if wrong == "" {
			return
		}
		if time.Since(began) > within {
			w.T.Fatalf("after %v not yet: %s: %s", within, what, wrong)
		}
		time.Sleep(max(20*time.Millisecond, time.Since(began)/100)) // a check can cost more than idle nodes do
	}
}
