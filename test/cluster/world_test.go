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

// world is a network of machines, each of which may run a node.
type world struct {
	t        *testing.T
	net      *simnet.Network
	machines map[string]*machine
	all      []*machine // in the order in which they were made
	cleanups sync.WaitGroup
	opening  sync.Mutex
	calls    []func() // close what tests opened as clients
	logs     logs
	names    sync.Map // DNS: name -> []string
}

// resolve asks the network's DNS.
func (w *world) resolve(_ context.Context, host string) ([]string, error) {
	if ips, ok := w.names.Load(host); ok {
		return ips.([]string), nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
}

// machine is a host with a disk. It outlives the node on it.
type machine struct {
	w     *world
	name  string
	ip    string
	disk  *vfs.MemFS
	full  atomic.Bool // the disk says that it has no room
	boot  int         // of the machine, not of the node
	files int64       // that a process may have open; 0: any number
	opts  node.Options
	life  *life        // nil while no node runs
	off   atomic.Int64 // ns by which its clock is ahead of virtual time

	wrapDisk func(vfs.FS) vfs.FS // nil: the node uses the disk as it is
}

// life is one run of a node.
type life struct {
	node *node.Node
	dead atomic.Bool // killed: none of its further output may reach another host
}

// inBubble runs a test in virtual time, and stops whatever the test left running. The bubble itself checks for leaks:
// it panics if its last goroutines block forever.
func inBubble(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	// Libraries keep timers and channels in global pools, which must not carry them from bubble to bubble.
	runtime.GC()
	runtime.GC()
	reseed(t)
	bubble.Test(t, func(t *testing.T) {
		w := &world{t: t, net: simnet.New(), machines: map[string]*machine{}}
		w.logs.began = time.Now()
		w.net.SetLatency(func(from, to string) time.Duration { return 200 * time.Microsecond })
		t.Cleanup(w.end)
		test(t, w)
	})
}

func (w *world) end() {
	if w.t.Failed() {
		w.t.Log(w.logs.String())
	}
	w.net.HealAll()
	for _, f := range w.calls {
		f()
	}
	for _, m := range w.all {
		if m.life != nil {
			m.stop()
		}
	}
	w.cleanups.Wait()
	time.Sleep(2 * time.Minute) // goroutines of memberlist and go-redis wait for their last timers
}

// change edits a machine's options before its node starts.
type change func(*node.Options)

func joining(others ...string) change {
	return func(o *node.Options) {
		for _, x := range others {
			o.Join = append(o.Join, peerAddr(x))
		}
	}
}

func durability(d engine.Durability) change { return func(o *node.Options) { o.Durability = d } }

func strict(o *node.Options) { o.Strict = true }

// The machines n1, n2 ... treat each other's addresses as loopback; 192.168.0.0/16 is external.
func ipOf(name string) string {
	var i int
	if _, err := fmt.Sscanf(name, "n%d", &i); err != nil {
		panic(err)
	}
	return fmt.Sprintf("10.0.0.%d", i)
}

const inside, outside = "10.0.9.9", "192.168.1.1" // hosts of clients

func clientAddr(name string) string { return ipOf(name) + ":6379" }
func peerAddr(name string) string   { return ipOf(name) + ":16379" }

// machine makes the named machine with an empty disk.
func (w *world) machine(name string, changes ...change) *machine {
	m := &machine{w: w, name: name, ip: ipOf(name), disk: vfs.NewCrashableMem(), boot: 1}
	m.opts = node.Options{
		Name: name, Listen: clientAddr(name), Dir: "/data", Partitions: 16, Threads: threadsOf(len(w.all)),
		ReadLease: node.DefaultReadLease,
		Secret:    []byte("the cluster's secret"), CacheBytes: 4 << 20,
	}
	for _, f := range changes {
		f(&m.opts)
	}
	w.machines[name] = m
	w.all = append(w.all, m)
	return m
}

// start runs a node on the machine's disk; it does not wait until the node is ready.
func (m *machine) start() error {
	host := m.w.net.Host(m.ip)
	l := &life{}
	opts := m.opts
	if opts.Log == nil {
		opts.Log = m.w.logs.of(m.name)
	}
	opts.OnFatal = func(err error) {
		if !l.dead.Load() {
			m.w.t.Errorf("%s: the disk failed: %v", m.name, err)
		}
	}
	var disk vfs.FS = m.disk
	if m.wrapDisk != nil {
		disk = m.wrapDisk(disk)
	}
	n, err := node.Start(opts, node.World{
		FS:     fullDisk{disk, &m.full},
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
		Resolve:     m.w.resolve,
		Now:         m.now,
		Random:      random,
		MachineBoot: fmt.Sprint("boot ", m.boot),
		IsLoopback:  func(a net.Addr) bool { return strings.HasPrefix(a.String(), "10.") },
		OpenFiles: func(need int64) int64 {
			if m.files == 0 {
				return need
			}
			return min(need, m.files)
		},
	})
	if err != nil {
		return err
	}
	l.node, m.life = n, l
	return nil
}

// now is what the machine's clock shows.
func (m *machine) now() time.Time { return time.Now().Add(time.Duration(m.off.Load())) }

// setClock sets the machine's clock to so much ahead of virtual time.
func (m *machine) setClock(ahead time.Duration) { m.off.Store(int64(ahead)) }

var seed = flag.Uint64("seed", 1, "seed of node IDs and torn writes; the order of goroutines still varies")

// chance is the random source of the test that runs.
var chance struct {
	sync.Mutex
	source *mrand.ChaCha8
	draws  uint64
}

// reseed makes what a test draws depend only on its name and the seed.
func reseed(t *testing.T) {
	chance.Lock()
	defer chance.Unlock()
	chance.source, chance.draws = mrand.NewChaCha8(sha256.Sum256(fmt.Append(nil, t.Name(), *seed))), 0
}

// random repeats its lowest 18 bits, the random part of an incarnation, as late as possible. In virtual time all nodes
// boot in the same millisecond, and two with the same incarnation refuse each other.
func random() uint64 {
	const low, odd = 1<<18 - 1, 162_013
	chance.Lock()
	defer chance.Unlock()
	chance.draws += odd
	return chance.source.Uint64()&^low | chance.draws&low
}

// up starts the node and waits until it is ready.
func (m *machine) up() *machine {
	m.w.t.Helper()
	if err := m.start(); err != nil {
		m.w.t.Fatalf("%s does not start: %v", m.name, err)
	}
	m.ready(20 * time.Second)
	return m
}

func (m *machine) ready(within time.Duration) {
	m.w.t.Helper()
	select {
	case <-m.life.node.Ready():
	case err := <-m.life.node.Failed():
		m.w.t.Fatalf("%s cannot go on: %v", m.name, err)
	case <-time.After(within):
		m.w.t.Fatalf("%s is not ready after %v", m.name, within)
	}
}

// stop ends the node as SIGTERM does.
func (m *machine) stop() {
	m.w.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 8*time.Second)
	defer cancel()
	if err := m.life.node.Close(ctx); err != nil {
		m.w.t.Errorf("%s stops with: %v", m.name, err)
	}
	m.life = nil
}

// kill stops the node as SIGKILL does: data that it passed to its operating system stays, and the rest is lost.
func (m *machine) kill() { m.crash(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rng()}) }

// cutPower stops the node and its machine. Data that was not fsynced is lost or torn.
func (m *machine) cutPower(percentLeft int) {
	m.crash(vfs.CrashCloneCfg{UnsyncedDataPercent: percentLeft, RNG: rng()})
	m.boot++
}

func rng() *mrand.Rand { return mrand.New(mrand.NewPCG(random(), random())) }

func (m *machine) crash(how vfs.CrashCloneCfg) {
	m.silence()
	m.disk = m.disk.CrashClone(how)
	m.cleanUp()
}

// silence isolates the node, so that nothing more from it reaches another host.
func (m *machine) silence() {
	m.life.dead.Store(true)
	m.w.net.Host(m.ip).Crash()
}

// cleanUp stops the goroutines of a killed node, which by then writes to a detached disk.
func (m *machine) cleanUp() {
	l := m.life
	m.life = nil
	m.w.cleanups.Go(func() {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_ = l.node.Close(ctx)
	})
}

// powerCut ends several machines at one instant.
func powerCut(percentLeft int, machines ...*machine) {
	for _, m := range machines {
		m.silence()
	}
	for _, m := range machines {
		m.disk = m.disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percentLeft, RNG: rng()})
		m.boot++
		m.cleanUp()
	}
}

// bootstrapping makes nodes bootstrap their cluster together.
func bootstrapping(all ...string) change {
	return func(o *node.Options) {
		joining(all...)(o)
		o.Expect = len(all)
	}
}

// three bootstraps a cluster of n1, n2 and n3, and waits until all see each other.
func (w *world) three(changes ...change) (n1, n2, n3 *machine) {
	w.t.Helper()
	changes = append(changes, bootstrapping("n1", "n2", "n3"))
	n1, n2, n3 = w.machine("n1", changes...), w.machine("n2", changes...), w.machine("n3", changes...)
	for _, m := range []*machine{n1, n2, n3} {
		if err := m.start(); err != nil {
			w.t.Fatalf("%s does not start: %v", m.name, err)
		}
	}
	for _, m := range []*machine{n1, n2, n3} {
		m.ready(20 * time.Second)
	}
	w.together(5*time.Second, n1, n2, n3)
	return n1, n2, n3
}

// together waits until the machines see each other and have the same map, and no partition is moving.
func (w *world) together(within time.Duration, machines ...*machine) {
	w.t.Helper()
	w.eventually(within, "all see each other on one map", func() string {
		epoch := machines[0].status().Epoch
		for _, m := range machines {
			if st := m.status(); st.Live != len(machines) || st.Epoch != epoch || st.Moving > 0 ||
				st.Members != len(machines) || st.ReplicasInSync < st.Replicas {
				return fmt.Sprintf("%s sees %d of %d members at epoch %d, where %d partitions move",
					m.name, st.Live, st.Members, st.Epoch, st.Moving)
			}
		}
		return ""
	})
}

func (m *machine) status() stats.Status { return m.life.node.Status() }

// eventually waits until the check passes.
func (w *world) eventually(within time.Duration, what string, check func() string) {
	w.t.Helper()
	began := time.Now()
	for {
		wrong := check()
		if wrong == "" {
			return
		}
		if time.Since(began) > within {
			w.t.Fatalf("after %v not yet: %s: %s", within, what, wrong)
		}
		time.Sleep(20 * time.Millisecond)
	}
}
