package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine"
	"shoal/internal/admin"
	"shoal/internal/catalog"
	"shoal/internal/transport/tcp"
	"shoal/internal/types"
	"shoal/resp"
	"shoal/ring"
	"shoal/ring/gossip"
)

// World is a node's access to the machine. cmd/shoal provides the real one, and tests an in-memory one.
type World struct {
	FS           vfs.FS
	Listen       func(addr string) (net.Listener, error)
	ListenPacket func(addr string) (gossip.PacketConn, error)
	Dial         func(ctx context.Context, addr string) (net.Conn, error)
	// ListenClients opens a port for clients. main is set for Options.Listen, with Options.Socket. Nil: Listen.
	ListenClients func(addr string, main bool) (net.Listener, error)
	// Resolve returns the IP addresses of a name; nil: names are dialled as they are
	Resolve     func(ctx context.Context, host string) ([]string, error)
	Now         func() time.Time
	Random      func() uint64
	Uptime      func() time.Duration // includes time in suspend; nil: the machine is never suspended
	MachineBoot string               // changes when the machine (not the process) restarts; "" unknown
	IsLoopback  func(net.Addr) bool  // nil: loopback IP addresses

	// OpenFiles tries to raise the limit on open files to need, and returns the limit. Nil: any number.
	OpenFiles func(need int64) int64
}

// Options configure a node. Name, Listen and Dir are required; the zero value of the rest has a default.
type Options struct {
	Name         string
	Listen       string   // host:port for clients
	Socket       string   // path of a Unix socket for clients, which World.ListenClients opens; "" none
	Peer         string   // host:port for nodes; default: Listen's port + 10000
	Announce     string   // host:port announced to clients; default: Listen
	AnnouncePeer string   // host:port announced to nodes; default: Peer
	HTTP         string   // host:port of metrics and health; "" none
	Join         []string // host:peerport of nodes to bootstrap with or to join; may include this node
	// Expect is how many new nodes bootstrap a cluster together. With 0 the node only joins, unless Join is empty.
	Expect int
	Staged bool // a joining node gets no partitions until RING COMMIT
	Dir    string
	// Isolated opens a copy of a data directory as a cluster of its own, which never contacts the original's members.
	Isolated bool
	// Standalone makes all databases strong when the cluster is bootstrapped. Other members learn it from the ring map.
	Standalone bool
	// HideCluster makes the node present itself as a single Redis, as the nodes of a standalone cluster always do.
	HideCluster bool

	// SelfContained says that all nodes of the cluster are in this process, so no other can be looking for this one.
	SelfContained bool

	Site   string // that the node asks to be in when it joins; "": the cluster's only one
	Home   string // of the largest sites of a new cluster, the one that becomes home; "": the first by name
	Zone   string
	Weight uint32
	// ZoneGiven and WeightGiven say that the operator set Zone or Weight, so a ring that differs is reported.
	ZoneGiven, WeightGiven bool

	N          int // at bootstrap; default 3
	R, W       ring.Quorum
	Partitions int // Q, fixed at bootstrap; default 256
	Strict     bool
	Timeout    time.Duration // deadline of an operation; default 1s
	// ReadLease is how long the preferred coordinator may answer reads alone, at most Timeout/4; 0: never.
	ReadLease   time.Duration
	Postpone    time.Duration // delay of a replica write that no client waits for, with 3 nodes; negative: none
	Durability  engine.Durability
	Restored    bool  // Dir was restored from a backup: the replicas are not trusted until they have synced
	MemoryBytes int64 // for rows; 0: the engine's default
	// CompareEvery is how often each partition is compared with its other owners; 0: the default, 24h; negative: never.
	CompareEvery time.Duration
	CacheBytes   int64  // for blocks of the sorted store; 0: the engine's default
	LogKeepBytes int64  // for log entries that some owner still lacks; 0: a tenth of the disk
	HintBytes    int64  // for hints; 0: a tenth of the disk
	MaxMemory    int64  // of data on this node, in memory or on disk; 0: no limit. See MemoryPolicy
	MemoryPolicy string // what happens beyond MaxMemory, by Redis's name; default noeviction

	TLS      TLS
	Sentinel Sentinel

	Threads int  // executors: a power of two up to ring.MaxSpans; default 1
	NoLoop  bool // every connection has a goroutine, as where there is no loop: see internal/transport/loop

	Password string // of clients; "" none
	// PasswordAt is when the file that Password came from was modified, unix ms; 0: unknown.
	PasswordAt int64
	Secret     []byte // of the cluster; nil none
	// AcceptSecret is a second cluster secret that the node accepts while Secret is being rotated; nil: none.
	AcceptSecret []byte

	NoPprof bool // the HTTP port does not serve /debug/pprof

	// FeatureLevel is the highest level that the node lets the cluster reach; 0: ring.LatestLevel.
	FeatureLevel ring.Level

	Ahead uint16 // for tests of upgrades: protocol versions that this node pretends to be ahead

	SiblingWarn int // log a warning when a key has more live values; default 25
	SiblingMax  int // VSET is refused beyond; default 100

	// Lacks names commands that the node treats as unknown when it coordinates them, as an older version
	// would. It is for tests of mixed versions. Nil: none.
	Lacks func(types.Code) bool

	// Config holds parameters of CONFIG SET that are applied at the start, in this order.
	Config     []resp.InfoField
	Shown      []resp.InfoField                     // read-only parameters of CONFIG GET
	ConfigFile string                               // for INFO; "" none
	Rewrite    func(changed []resp.InfoField) error // what CONFIG REWRITE does; nil: there is no file

	// Users holds the names and rules from a file, such as alice on >secret ~cart:* +@read. A user that was changed
	// after the file was written keeps its rules.
	Users   [][]string
	UsersAt int64           // when the file was written, unix ms
	ACLFile catalog.ACLFile // for ACL SAVE and ACL LOAD; nil: there is none
	// UsersElsewhere are the declarations that CONFIG REWRITE cannot change: see resp.Options.
	UsersElsewhere [][]string

	// Renames are the rename-command directives in order: a command's name, and its new name or "" to disable it.
	Renames [][2]string

	Log *slog.Logger
	// LogLevel is the level of Log, so that it can be changed while the node runs; nil: it cannot be changed.
	LogLevel *slog.LevelVar

	OnFatal func(error) // the disk failed: the process must stop
}

// Defaults and bounds.
const (
	DefaultN            = 3
	DefaultPartitions   = 256
	DefaultTimeout      = time.Second
	DefaultReadLease    = 150 * time.Millisecond
	DefaultPostpone     = time.Millisecond
	DefaultCompareEvery = 24 * time.Hour

	maxPending       = 100_000
	pollEvery        = 10 * time.Millisecond         // while a request waits for a ring map
	assumedDownAfter = tcp.DefaultDownAfter * 7 / 10 // the last heartbeat can be a quarter older than the last tick
	syncEvery        = 2 * time.Second
	syncRetry        = time.Second
	frameBytes       = tcp.FragmentSize // a larger message is sent in fragments
	leaseFrom        = 10               // reads per ReadLease/3; with fewer, a lease costs more than it saves
	leaseKeys        = 1 << 20          // of 8 bytes each
	offerBytes       = 16 << 10         // larger rows would add much to a congested link, often needlessly
)

// Check reports the mistakes in the options that can be found without opening the data directory. Name may be empty.
func (o *Options) Check() error {
	filled := *o
	orElse(&filled.Name, "unnamed")
	if err := filled.applyDefaults(); err != nil {
		return err
	}
	return filled.member(1).Validate()
}

func (o *Options) applyDefaults() error {
	o.lowerThresholds()
	if o.Name == "" || o.Listen == "" || o.Dir == "" {
		return errors.New("a node needs a name, a listen address and a data directory")
	}
	host, port, err := net.SplitHostPort(o.Listen)
	if err != nil {
		return fmt.Errorf("listen address %q: want host:port", o.Listen)
	}
	if port, err = o.applyTLSDefaults(host, port); err != nil {
		return err
	}
	if o.Peer == "" {
		n, err := strconv.Atoi(port)
		if err != nil || n+admin.PeerPortOffset > 65535 {
			return fmt.Errorf("client port %s + %d is not a valid port: set --peer", port, admin.PeerPortOffset)
		}
		o.Peer = net.JoinHostPort(host, strconv.Itoa(n+admin.PeerPortOffset))
	}
	orElse(&o.Announce, o.Listen)
	orElse(&o.AnnouncePeer, o.Peer)
	orElse(&o.Timeout, DefaultTimeout)
	orElse(&o.Postpone, DefaultPostpone)
	orElse(&o.CompareEvery, DefaultCompareEvery)
	orElse(&o.SiblingWarn, 25)
	orElse(&o.SiblingMax, 100)
	o.ReadLease = min(o.ReadLease, o.Timeout/4)
	orElse(&o.Weight, 1)
	orElse(&o.Threads, 1)
	if err := o.checkThreads(); err != nil {
		return err
	}
	orElse(&o.FeatureLevel, ring.LatestLevel)
	orElse(&o.MemoryPolicy, "noeviction")
	if resp.PolicyNamed(o.MemoryPolicy) == nil {
		return fmt.Errorf("unknown maxmemory policy %q", o.MemoryPolicy)
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if _, _, err := net.SplitHostPort(o.Peer); err != nil {
		return fmt.Errorf("peer address %q: want host:port", o.Peer)
	}
	for _, a := range o.Join { // a bad address would be stored and retried forever
		if h, p, err := net.SplitHostPort(a); err != nil || h == "" || p == "" {
			return fmt.Errorf("address of a member to join %q: want host:peerport", a)
		}
	}
	for _, a := range []string{o.Announce, o.AnnouncePeer} {
		h, _, err := net.SplitHostPort(a)
		if err != nil {
			return fmt.Errorf("announced address %q: want host:port", a)
		}
		if ip := net.ParseIP(h); h == "" || ip != nil && ip.IsUnspecified() {
			return fmt.Errorf("nodes and clients cannot dial %q: set the address to announce", a)
		}
	}
	switch {
	case o.Expect > 0 && len(slices.Compact(slices.Sorted(slices.Values(o.Join)))) > o.Expect:
		return fmt.Errorf(
			"--join lists %d nodes, but --expect is %d: all listed nodes bootstrap the cluster together",
			len(o.Join), o.Expect)
	case o.FeatureLevel < ring.Level2 || o.FeatureLevel > ring.LatestLevel:
		return fmt.Errorf("--feature-level must be between %d and %d", ring.Level2, ring.LatestLevel)
	case o.Standalone && o.FeatureLevel < ring.Level3:
		return fmt.Errorf("--standalone needs feature level %d: remove --feature-level", ring.Level3)
	case o.R < 0 || o.W < 0:
		return errors.New("read and write quorum must be at least 1")
	case o.Timeout < 10*time.Millisecond:
		return errors.New("--deadline must be at least 10ms")
	}
	return o.applySentinelDefaults()
}

// checkStandalone returns an error if the node was told to be standalone, but its cluster is not. m may be nil.
func (o *Options) checkStandalone(m *ring.Map) error {
	if !o.Standalone || m == nil || m.IsStandalone() {
		return nil
	}
	return errors.New("the cluster was bootstrapped without --standalone, which cannot be added later: remove it, " +
		`and use "shoal strong on" for databases 1 to 15, or copy the data to a new cluster with backup and restore`)
}

func orElse[T comparable](at *T, def T) {
	var zero T
	if *at == zero {
		*at = def
	}
}

// partitions is Q of a cluster that this node bootstraps.
func (o *Options) partitions() int {
	if o.Partitions != 0 {
		return o.Partitions
	}
	return DefaultPartitions
}

// initialN is N of a cluster that this node bootstraps.
func (o *Options) initialN() int {
	if o.N != 0 {
		return o.N
	}
	return DefaultN
}
