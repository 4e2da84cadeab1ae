package main

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"shoal/engine"
	"shoal/node"
	"shoal/resp"
)

// settings are all that a node can be told. One list makes everything: a flag that is added in newSettings is a
// directive of the configuration file, a variable SHOAL_..., a parameter of CONFIG GET, and a line of the reference and
// of the man page. Where Redis has a name for it, it is Redis's.
type settings struct {
	*pflag.FlagSet
	node.Options

	bind, listen             string
	port                     uint16
	socket, socketMode       string
	fsync, level             string
	passwordFile, secretFile string
	acceptSecretFile         string
	pprof                    bool
	aclFile                  string
	user                     []string
	compare                  time.Duration

	tls tlsFlags

	from  map[string]source
	extra []string // addresses to listen on beside Options.Listen; one that begins with - may be missing
}

// The kinds of flags beside the usual ones.
const (
	kindRedis   = "redis"   // a parameter of CONFIG SET that has no field of its own here
	kindIgnored = "ignored" // a directive of Redis's that has no meaning here
	kindRefused = "refused" // ... that would be dangerous to ignore
)

func newSettings() *settings {
	s := &settings{FlagSet: pflag.NewFlagSet("serve", pflag.ContinueOnError), from: map[string]source{}}
	s.SortFlags = false
	o := &s.Options
	s.StringVar(&o.Name, "name", "",
		"`name` of this node, unique in the cluster (default: the one that its folder knows, else the host's)")
	s.StringVar(&s.bind, "bind", "*", "`addresses` to listen on for clients, with blanks between them; * is all")
	s.Uint16Var(&s.port, "port", 6379, "`port` for clients")
	s.StringVar(&s.listen, "listen", "", "`host:port` for clients: --bind and --port in one")
	s.StringVar(&s.socket, "unixsocket", "", "`path` of a socket for clients on this machine, beside the port")
	s.StringVar(&s.socketMode, "unixsocketperm", "", "`mode` of that socket, for instance 770")
	s.StringVar(&o.Peer, "peer", "", "`host:port` for nodes, TCP and UDP (default: client port + 10000)")
	s.StringVar(&o.Dir, "dir", "shoal-data", "`folder` of this node's data and identity")
	s.StringSliceVar(&o.Join, "join", nil, "`host:peerport` of the nodes to found a cluster with, or to join, "+
		"separated by commas; this node may be among them")
	s.IntVar(&o.Expect, "expect", 0, "`how many` nodes with empty folders found the cluster together")
	s.BoolVar(&o.Staged, "staged", false,
		"join a cluster, but take no data before an operator types ring commit, or replaces another node by this one")
	s.StringVar(&o.Announce, "announce", "",
		"`host:port` that clients are told (default: --listen, or this machine's address)")
	s.StringVar(&o.AnnouncePeer, "announce-peer", "",
		"`host:port` that nodes are told (default: --peer, or this machine's address)")
	s.StringVar(&o.Zone, "zone", "", "failure `domain`: copies are spread over zones")
	s.Uint32Var(&o.Weight, "weight", 1, "`share` of the load relative to the other nodes")
	s.IntVar(&o.N, "n", 0, "`copies` of each key, fixed when the cluster is founded (default 3)")
	s.IntVar(&o.R, "r", node.DefaultR, "`owners` that must answer a read")
	s.IntVar(&o.W, "w", node.DefaultW, "`owners` that must have a write before it is acknowledged")
	s.StringVar(&s.fsync, "appendfsync", "everysec",
		"when writes are forced to the disk: `always`, one (of the copies), everysec or no")
	s.Var((*size)(&o.MemoryBytes), "memory",
		"`memory` for rows, for instance 512mb or 4gb (default: a quarter of the container's or the machine's)")
	s.Var((*size)(&o.MaxMemory), "maxmemory",
		"`data` that this node may hold, in memory or not, for instance 10gb (default: no limit)")
	s.StringVar(&o.MemoryPolicy, "maxmemory-policy", "noeviction",
		"`which` keys are evicted beyond that: allkeys-lru and the other names of Redis")
	s.BoolVar(&o.Strict, "strict", false,
		"refuse reads that fewer than R owners can answer, and writes that fewer than W owners can take: no hints")
	s.Var((*size)(&o.HintBytes), "hints-max", "`disk` for hints, for instance 10gb (default: a tenth of the disk)")
	s.Var((*size)(&o.LogKeepBytes), "log-max",
		"`disk` for log entries that an owner still lacks (default: a tenth of the disk)")
	s.BoolVar(&o.Restored, "restored", false, "the folder was put back from a copy (found out by itself on Linux)")
	s.BoolVar(&o.Isolated, "isolated", false,
		"open a copy of a data directory as a cluster of its own that never contacts the original's members")
	s.BoolVar(&o.NoLoop, "no-loop", false, "serve each connection by a goroutine of its own, not all by one loop: "+
		"more CPU per operation, but more than one core")
	s.DurationVar(&o.Timeout, "deadline", node.DefaultTimeout, "`time` within which an operation is answered")
	s.DurationVar(&o.ReadLease, "read-lease", node.DefaultReadLease, "for `how long` at a time the owners of a key "+
		"let the first of them answer reads alone; a write may wait that long after a node has vanished (0: never)")
	s.DurationVar(&s.compare, "compare-every", node.DefaultCompareEvery,
		"`how often` replicas are compared with each other (0: never)")
	s.StringVar(&o.Password, "requirepass", "",
		"the clients' `password`; others on this machine may see it here: better in a file")
	s.StringVar(&s.passwordFile, "requirepass-file", "",
		"`file` with the clients' password; one written -FILE may be missing")
	s.StringVar(&s.secretFile, "cluster-secret-file", "",
		"`file` with the secret that nodes share; one written -FILE may be missing")
	s.StringVar(&s.acceptSecretFile, "cluster-secret-accept-file", "",
		"`file` with a second cluster secret that is accepted during a rotation; one written -FILE may be missing")
	s.StringVar(&s.aclFile, "aclfile", "", "`file` with the users, in place of lines that begin with user: see ACL "+
		"SAVE; without a folder it lies in --dir")
	s.StringArrayVar(&s.user, "user", nil,
		"`user` and what he may do, as in redis.conf: 'alice on >secret ~cart:* +@read'; any number of times")
	s.tls.add(s.FlagSet)
	s.StringVar(&o.HTTP, "http", "", "`host:port` of /metrics, /healthz, /readyz and /status.json")
	s.BoolVar(&s.pprof, "pprof", true, "serve Go's profiler at /debug/pprof on the --http port")
	s.StringVar(&s.level, "loglevel", "notice", "`least` that is logged: debug, verbose, notice, warning or nothing")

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
		s.hidden(name, "", kindIgnored, "no meaning here", func(string) error { return nil })
	}
	return s
}

// hidden adds a flag that --help leaves out, unless there is one of this name.
func (s *settings) hidden(name, value, kind, usage string, set func(string) error) {
	if s.Lookup(name) != nil {
		return
	}
	f := s.VarPF(&told{value: value, kind: kind, set: set}, name, "", usage)
	f.Hidden = true
}

// told is a value that is handed on when it is set.
type told struct {
	value, kind string
	set         func(string) error
}

func (t *told) String() string { return t.value }
func (t *told) Type() string   { return t.kind }
func (t *told) Set(value string) error {
	t.value = value
	return t.set(value)
}

// size is a number of bytes, written as 512mb or 4gb.
type size int64

func (s *size) String() string { return strconv.FormatInt(int64(*s), 10) }
func (s *size) Type() string   { return "size" }
func (s *size) Set(value string) error {
	n, ok := resp.ParseBytes(value)
	if !ok {
		return errors.New("want a size such as 512mb or 4gb")
	}
	*s = size(n)
	return nil
}

// finish checks the settings and makes the node's options of them.
func (s *settings) finish() (err error) {
	o := &s.Options
	for name, v := range map[string]int{"expect": o.Expect, "n": o.N, "r": o.R, "w": o.W, "weight": int(o.Weight)} {
		if s.Changed(name) && v < 1 {
			return fmt.Errorf("--%s must be at least 1", name)
		}
	}
	for name, v := range map[string]int{"r": o.R, "w": o.W} {
		if s.Changed("n") && s.Changed(name) && v > o.N {
			return fmt.Errorf("--%s=%d cannot be more than --n=%d: there are no more copies", name, v, o.N)
		}
	}
	if o.Timeout <= 0 {
		return errors.New("--deadline must be more than 0")
	}
	if o.Durability, err = engine.ParseDurability(s.fsync); err != nil {
		return fmt.Errorf("--appendfsync %w", err)
	}
	if o.CompareEvery = s.compare; s.compare <= 0 {
		o.CompareEvery = -1
	}
	if s.from["requirepass-file"] > s.from["requirepass"] {
		pass, err := secretFile(s.passwordFile)
		if err != nil {
			return err
		}
		o.Password = string(pass)
	}
	if err = s.users(); err != nil {
		return err
	}
	if o.Secret, err = secretFile(s.secretFile); err != nil {
		return err
	}
	if o.AcceptSecret, err = secretFile(s.acceptSecretFile); err != nil {
		return err
	}
	if len(o.AcceptSecret) > 0 && len(o.Secret) == 0 {
		return errors.New("--cluster-secret-accept-file names a second secret: set the first with --cluster-secret-file")
	}
	o.NoPprof = !s.pprof
	o.ZoneGiven, o.WeightGiven = o.Zone != "", s.Changed("weight")
	if mode, err := strconv.ParseUint(s.socketMode, 8, 9); s.socketMode != "" && (err != nil || mode == 0) {
		return fmt.Errorf("--unixsocketperm %q: want a mode such as 770", s.socketMode)
	}
	if o.TLS, err = s.tls.options(o.Log); err != nil {
		return err
	}
	return s.addresses()
}

// logLevels are Redis's words for how much is logged, from the most on.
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

// shown are the settings as CONFIG GET shows them. Those of CONFIG SET are its own.
func (s *settings) shown() (list []resp.InfoField) {
	s.VisitAll(func(f *pflag.Flag) {
		switch v := f.Value.(type) {
		case *told:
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

// addresses makes the addresses to listen on, and to be told to others, of --listen or --bind and --port.
func (s *settings) addresses() error {
	o, hosts, port := &s.Options, strings.Fields(s.bind), strconv.Itoa(int(s.port))
	if s.from["listen"] > 0 && s.from["listen"] >= max(s.from["bind"], s.from["port"]) {
		host, p, err := net.SplitHostPort(s.listen)
		if err != nil {
			return fmt.Errorf("--listen %q: want host:port", s.listen)
		}
		hosts, port = []string{host}, p
		if s.bind = host; isAny(host) {
			s.bind = "*"
		}
	}
	main := ""
	for i, host := range hosts {
		if isAny(strings.TrimPrefix(host, "-")) {
			main, hosts = "", nil
			break
		}
		if ip := net.ParseIP(host); i == 0 || ip != nil && !ip.IsLoopback() && isLoopback(main) {
			main = host
		}
	}
	for _, host := range hosts {
		if host != main {
			s.extra = append(s.extra, host)
		}
	}
	o.Listen = net.JoinHostPort(strings.TrimPrefix(main, "-"), port)
	if port == "0" && o.TLS.Port != 0 { // then that is the port which others follow from
		if s.socket != "" {
			return errors.New(
				"--unixsocket is for clients without TLS, and with --port 0 there are none: say another port")
		}
		port = strconv.Itoa(o.TLS.Port)
	}
	if o.Peer == "" {
		n, err := strconv.Atoi(port)
		if err != nil || n+10000 > 65535 {
			return fmt.Errorf("client port %s + 10000 is no port: say --peer", port)
		}
		o.Peer = net.JoinHostPort(strings.TrimPrefix(main, "-"), strconv.Itoa(n+10000))
	}
	_, peerPort, err := net.SplitHostPort(o.Peer)
	if err != nil {
		return fmt.Errorf("--peer %q: want host:port", o.Peer)
	}
	for i, a := range o.Join {
		if _, _, err := net.SplitHostPort(a); err != nil && a != "" { // the others have the same port
			o.Join[i] = net.JoinHostPort(strings.Trim(a, "[]"), peerPort)
		}
	}
	s.announce(port)
	return nil
}

// announce finds out under which address this machine is reached, if it listens on all. Where nobody is let in but from
// this machine, that is the loopback interface's.
func (s *settings) announce(clients string) {
	o := &s.Options
	protected := s.Lookup("protected-mode").Value.String() != "no"
	for _, x := range []struct {
		told   *string
		listen string
		near   bool
	}{{&o.Announce, o.Listen, o.Password == "" && protected}, {&o.AnnouncePeer, o.Peer, len(o.Secret) == 0}} {
		host, port, err := net.SplitHostPort(x.listen)
		if *x.told != "" || err != nil || !isAny(host) {
			continue
		}
		if x.told == &o.Announce {
			port = clients
		}
		if host = "127.0.0.1"; !x.near {
			host = ownAddress(o.Join)
		}
		*x.told = net.JoinHostPort(host, port)
	}
}
