package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"shoal/engine"
	"shoal/internal/node"
	"shoal/resp"
	"shoal/ring"
)

// settings holds a node's whole configuration. There is a single list: a flag that is added in newSettings is also a
// directive in the configuration file, a SHOAL_... variable, a CONFIG GET parameter, and a line in the reference and
// the man page. A setting that Redis also has uses Redis's name.
type settings struct {
	*pflag.FlagSet
	node.Options

	bind, listen             string
	port                     uint16
	socketMode               string
	fsync, level             string
	passwordFile, secretFile string
	acceptSecretFile         string
	pprof                    bool
	console                  string
	consoleHosts             []string
	aclFile                  string
	whenRemoved              string
	healthSocket             string
	compare                  time.Duration

	tls     tlsFlags
	cluster clusterFlags

	sentinelPasswordFile string

	from              map[string]source
	userLines         [byFlag + 1][][]string    // by source
	includedUsers     [][]string                // those of byFile that are not in the configuration file itself
	admitsAll         bool                      // the default user is configured to need no password
	renames           [byFlag + 1][]resp.Rename // by source
	otherBufferLimits bool                      // client-output-buffer-limit sets a limit that has no effect here
	endpoints         endpoints
}

// The special kinds of flags.
const (
	kindRedis   = "redis"   // a parameter of CONFIG SET that has no field of its own here
	kindIgnored = "ignored" // a Redis directive that has no effect here
	kindRefused = "refused" // a Redis directive that would be dangerous to ignore
)

func newSettings() *settings {
	s := &settings{FlagSet: pflag.NewFlagSet("serve", pflag.ContinueOnError), from: map[string]source{}}
	s.SortFlags = false
	o := &s.Options
	o.Log = slog.New(slog.DiscardHandler) // until the level is known
	s.StringVar(&o.Name, "name", "",
		"`name` of this node, unique in the cluster (default: the one in its data directory, or the host name)")
	s.StringVar(&s.bind, "bind", defaultBind, "`addresses` to listen on, separated by spaces: * is all of IPv4, "+
		"::* all of IPv6, -ADDRESS is optional, and \"\" is none")
	s.Uint16Var(&s.port, "port", 6379, "`port` for clients; 0: only --unixsocket or --tls-port")
	s.StringVar(&s.listen, "listen", "", "`host:port` for clients: --bind and --port in one")
	s.StringVar(&o.Socket, "unixsocket", "", "`path` of a Unix socket for clients, in addition to the port")
	s.StringVar(&s.socketMode, "unixsocketperm", "", "`mode` of that socket, for example 770")
	s.StringVar(&o.Peer, "peer", "", "`host:port` for nodes, TCP and UDP (default: client port + 10000)")
	s.StringVar(&o.Dir, "dir", "shoal-data", "`directory` of this node's data and identity")
	s.StringSliceVar(&o.Join, "join", nil, "`host:peerport` of the nodes to form a cluster with, or to join, "+
		"separated by commas; this node may be among them")
	s.IntVar(&o.Expect, "expect", 0, "`number` of new nodes that bootstrap the cluster together")
	s.BoolVar(&o.Standalone, "standalone", false,
		"bootstrap a cluster that acts as a single Redis: all databases are strongly consistent")
	s.BoolVar(&o.HideCluster, "hide-cluster", false,
		"present the node to clients as a single Redis, as --standalone does, but change no guarantee")
	s.BoolVar(&o.Staged, "staged", false,
		"join a cluster, but take no partitions until shoal ring commit or shoal ring replace")
	s.StringVar(&o.Announce, "announce", "",
		"`host:port` announced to clients (default: --listen, or this machine's address)")
	s.StringVar(&o.AnnouncePeer, "announce-peer", "",
		"`host:port` announced to other nodes (default: --peer, or this machine's address)")
	s.StringVar(&o.Site, "site", "", "`name` of the data center: each site has its own replicas and quorums")
	s.StringVar(&o.Zone, "zone", "", "failure `domain`: replicas are spread across zones")
	s.Uint32Var(&o.Weight, "weight", 1, "`share` of the load relative to the other nodes")
	s.IntVar(&o.N, "n", 0, "`replicas` of each key at bootstrap (default 3); shoal ring replicas changes it later")
	s.Var(quorumFlag{&o.R}, "r", "read quorum: `owners` that must answer a read, or majority")
	s.Var(quorumFlag{&o.W}, "w",
		"write quorum: `owners` that must store a write before it is acknowledged, or majority")
	s.StringVar(&s.fsync, "appendfsync", "everysec",
		"fsync `policy`: always, one (on one replica), everysec or no")
	s.Var((*size)(&o.MemoryBytes), "memory",
		"`memory` for rows, for example 512mb or 4gb (default: a quarter of the container's or the machine's)")
	s.Var((*size)(&o.MaxMemory), "maxmemory",
		"maximum `size` of the data on this node, in memory or on disk, for example 10gb (default: no limit)")
	s.StringVar(&o.MemoryPolicy, "maxmemory-policy", "noeviction",
		"eviction `policy` at maxmemory, as in Redis, for example allkeys-lru")
	s.BoolVar(&o.Strict, "strict", false,
		"strict quorums: fail a read without R owners and a write without W owners, instead of using hints")
	s.Var((*size)(&o.HintBytes), "hints-max",
		"disk `space` for hints, for example 10gb (default: a tenth of the disk)")
	s.Var((*size)(&o.LogKeepBytes), "log-max",
		"disk `space` for log entries that an owner still lacks (default: a tenth of the disk)")
	s.BoolVar(&o.Restored, "restored", false,
		"the data directory was restored from a copy (detected automatically on Linux)")
	s.BoolVar(&o.Isolated, "isolated", false,
		"open a copy of a data directory as a cluster of its own that never contacts the original's members")
	s.Uint8Var((*uint8)(&o.FeatureLevel), "feature-level", uint8(ring.LatestLevel), "highest feature `level` that "+
		"the cluster may reach; after an upgrade, 3 keeps the way back to 0.3.0 open, and 2 to 0.2.0")
	s.Var(threadsFlag{&o.Threads}, "threads",
		"`number` of threads that execute commands: 1, 2, 4, 8, 16, or auto for at most one per processor")
	s.BoolVar(&o.NoLoop, "no-loop", false, "use a goroutine per connection instead of an event loop per thread, "+
		"which takes more CPU per operation")
	s.DurationVar(&o.Timeout, "deadline", node.DefaultTimeout,
		"`timeout` of an operation; --timeout with a unit, such as 500ms, sets it too")
	s.DurationVar(&o.ReadLease, "read-lease", node.DefaultReadLease, "`duration` of the lease under which a key's "+
		"coordinator answers reads alone; a write may wait this long after a node fails (0: no leases)")
	s.DurationVar(&s.compare, "compare-every", node.DefaultCompareEvery,
		"`interval` of hash-based anti-entropy between replicas (0: never)")
	s.StringVar(&o.Password, "requirepass", "",
		"client `password`; other users of this machine can see flags, so prefer --requirepass-file")
	s.StringVar(&s.passwordFile, "requirepass-file", "",
		"`file` with the client password; -FILE is optional")
	s.StringVar(&s.secretFile, "cluster-secret-file", "",
		"`file` with the cluster secret; -FILE is optional")
	s.StringVar(&s.acceptSecretFile, "cluster-secret-accept-file", "",
		"`file` with a second cluster secret that is accepted during a rotation; -FILE is optional")
	s.StringVar(&s.aclFile, "aclfile", "", "`file` with the users, in place of lines that begin with user: see ACL "+
		"SAVE; a relative path starts at --dir")
	s.StringArray("user", nil,
		"`user` and its ACL rules, as in redis.conf: 'alice on >secret ~cart:* +@read'; repeatable")
	s.StringArray("rename-command", nil,
		"`command` and its new name, or \"\" to disable it: --rename-command FLUSHALL \"\"; repeatable")
	s.StringArray("include", nil, "configuration `file`, or a pattern of files, to read at this point")
	s.tls.add(s.FlagSet)
	s.cluster.add(s.FlagSet)
	s.addSentinelFlags()
	s.StringVar(&s.whenRemoved, "when-removed", "auto", "`action` when the node is no longer a "+
		"member: exit, wait (alive but not ready), or auto (wait in Kubernetes and as a container's first process)")
	s.StringVar(&o.HTTP, "http", "", "`host:port` of /metrics, /healthz, /readyz, /servingz and /status.json")
	s.StringVar(&s.healthSocket, "health-socket", "", "`name` under which shoal ping --health-socket reaches the node "+
		"from the same container, without an address or credentials (Linux only)")
	s.BoolVar(&s.pprof, "pprof", true, "serve Go's profiler at /debug/pprof on the --http port")
	s.StringVar(&s.console, "console", "", "`host:port` of the web console; HTTPS if the node has a certificate")
	s.StringSliceVar(&s.consoleHosts, "console-hosts", nil,
		"further host `names` under which browsers reach the console, separated by commas")
	s.StringVar(&s.level, "loglevel", "notice", "log `level`: debug, verbose, notice, warning or nothing")

	trial := resp.NewServer(resp.Options{})
	for _, p := range resp.Changeable() {
		s.hidden(p.Name, p.Value, kindRedis, "as CONFIG SET", func(value string) error {
			o.Config = append(o.Config, resp.InfoField{Name: p.Name, Value: value})
			return trial.Configure(p.Name, value)
		})
	}
	for _, name := range slices.Sorted(maps.Keys(refusedDirectives)) {
		why := refusedDirectives[name]
		s.hidden(name, "", kindRefused, why, func(value string) error {
			if harmless(name, value) {
				return nil
			}
			return errors.New(why)
		})
	}
	for _, name := range strings.Fields(ignoredDirectives) {
		s.hidden(name, "", kindIgnored, "ignored by shoal", func(string) error { return nil })
	}
	return s
}

// hidden adds a flag that --help leaves out, unless there is one of this name.
func (s *settings) hidden(name, value, kind, usage string, set func(string) error) {
	if s.Lookup(name) != nil {
		return
	}
	f := s.VarPF(&callbackValue{value: value, kind: kind, set: set}, name, "", usage)
	f.Hidden = true
}

// callbackValue is a flag value that calls a function when it is set.
type callbackValue struct {
	value, kind string
	set         func(string) error
}

func (t *callbackValue) String() string { return t.value }
func (t *callbackValue) Type() string   { return t.kind }
func (t *callbackValue) Set(value string) error {
	t.value = value
	return t.set(value)
}

// size is a number of bytes, written as 512mb or 4gb.
type size int64

func (s *size) String() string { return strconv.FormatInt(int64(*s), 10) }
func (s *size) Type() string   { return "size" }
func (s *size) Set(value string) error {
	digits := strings.TrimLeft(value, "+0") // Redis's parser refuses "", +1gb and 01gb, which these flags accept
	if digits == "" || !isNumber(digits[:1]) && digits != value {
		digits = "0" + digits
	}
	n, ok := resp.ParseBytes(digits)
	if !ok {
		return errors.New("want a size such as 512mb or 4gb")
	}
	*s = size(n)
	return nil
}

// finish validates the settings and builds the node's options from them.
func (s *settings) finish() (err error) {
	o := &s.Options
	for name, v := range map[string]int{"expect": o.Expect, "n": o.N, "weight": int(o.Weight)} {
		if s.Changed(name) && v < 1 {
			return fmt.Errorf("--%s must be at least 1", name)
		}
	}
	for name, v := range map[string]ring.Quorum{"r": o.R, "w": o.W} {
		exceeds := s.Changed("n") && v != ring.Majority && int(v) > o.N
		if exceeds && !node.IsResized(o.Dir) {
			return fmt.Errorf("--%s=%d cannot be more than --n=%d: a key has only N replicas; to join a cluster whose "+
				"N has changed, remove --n", name, v, o.N)
		}
	}
	if o.Timeout <= 0 {
		return errors.New("--deadline must be more than 0")
	}
	if o.Durability, err = engine.ParseDurability(strings.ToLower(s.fsync)); err != nil {
		return fmt.Errorf("--appendfsync %w", err)
	}
	o.CompareEvery = s.compare
	if s.compare <= 0 {
		o.CompareEvery = -1
	}
	if s.whenRemoved = strings.ToLower(s.whenRemoved); !slices.Contains(whenRemoved, s.whenRemoved) {
		return fmt.Errorf("--when-removed %q: want auto, exit or wait", s.whenRemoved)
	}
	if err = checkConsoleAddress(s.console); err != nil {
		return err
	}
	// Some parameters have two names, so the highest source is applied last.
	slices.SortStableFunc(o.Config, func(a, b resp.InfoField) int {
		return cmp.Compare(s.from[a.Name], s.from[b.Name])
	})
	o.NoPprof = !s.pprof
	o.ZoneGiven, o.WeightGiven = o.Zone != "", s.Changed("weight")
	renames := slices.Concat(s.renames[:]...)
	for _, r := range renames {
		o.Renames = append(o.Renames, [2]string{r.From, r.To})
	}
	commands, err := resp.Commands().Renamed(renames)
	if err != nil {
		return err
	}
	if err = s.secrets(); err != nil {
		return err
	}
	if err = s.finishSentinel(); err != nil {
		return err
	}
	if err = s.users(commands); err != nil {
		return err
	}
	mode, err := strconv.ParseUint(cmp.Or(s.socketMode, "0"), 8, 9)
	if err != nil {
		return fmt.Errorf("--unixsocketperm %q: want a mode such as 770", s.socketMode)
	}
	s.endpoints.socketMode = fs.FileMode(mode)
	if o.TLS, err = s.tls.options(o.Log); err != nil {
		return err
	}
	if err = s.addresses(); err != nil {
		return err
	}
	return o.Check()
}

// logLevels are Redis's log levels, most verbose first.
var logLevels = []string{"debug", "verbose", "notice", "warning", "nothing"}

// levelNothing is above the level of every message.
const levelNothing = slog.LevelError + 1

func (s *settings) logLevel() (slog.Level, error) {
	i := slices.Index(logLevels, strings.ToLower(s.level))
	if i < 0 {
		return 0, fmt.Errorf("--loglevel %q: want %s", s.level, strings.Join(logLevels, ", "))
	}
	return []slog.Level{slog.LevelDebug, slog.LevelDebug, slog.LevelInfo, slog.LevelWarn, levelNothing}[i], nil
}

// shown returns the settings for CONFIG GET, without secrets. The parameters of CONFIG SET report their own values.
func (s *settings) shown() (list []resp.InfoField) {
	s.VisitAll(func(f *pflag.Flag) {
		switch f.Name {
		case "requirepass", "sentinel-password", "rename-command", "include":
			return
		case "user":
			list = append(list, resp.InfoField{Name: f.Name, Value: withoutPasswords(s.Users)})
			return
		}
		switch v := f.Value.(type) {
		case *callbackValue:
		case pflag.SliceValue:
			list = append(list, resp.InfoField{Name: f.Name, Value: strings.Join(v.GetSlice(), ",")})
		default:
			value := v.String()
			if v.Type() == "bool" {
				value = map[string]string{"true": "yes", "false": "no"}[value]
			}
			list = append(list, resp.InfoField{Name: f.Name, Value: value})
		}
	})
	return list
}
