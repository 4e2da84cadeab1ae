package resp

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"shoal/internal/snapshot/online"
	"shoal/internal/types"
	"shoal/ring"
)

// parameter is one name of CONFIG GET with its present value. set is nil for a value that cannot change at run time.
type parameter struct {
	name, value string
	set         setter
}

// Parameter is a parameter of CONFIG SET that the node owns, such as r or appendfsync.
type Parameter struct {
	Name string
	Get  func() string
	// Parse checks a value and returns the function that puts it into force. If that fails, the old value stays.
	Parse func(value string) (apply func() error, err error)
	// Transient says that CONFIG REWRITE does not store it.
	Transient bool
}

// nodeParameter finds a parameter that the node owns, or returns nil.
func (s *Settings) nodeParameter(name string) *Parameter {
	if i := slices.IndexFunc(s.NodeParameters, func(p Parameter) bool { return p.Name == name }); i >= 0 {
		return &s.NodeParameters[i]
	}
	return nil
}

// setter checks a new value and returns the function that applies it, or Redis's error text.
type setter func(s *Settings, value string) (change func(), reason string)

type parameterList []parameter

// fixedParameters are the values that are the same on every node. Clients and tools read them at connect; the ones that
// describe Redis's encodings of collections are there because test harnesses save and restore them.
var fixedParameters = []struct{ name, value string }{
	{"activedefrag", "no"},
	{"appendfsync", "everysec"},
	{"appendonly", "yes"},
	{"bind", "* -::*"},
	{"cluster-announce-human-nodename", ""},
	{"cluster-require-full-coverage", "no"},
	{"daemonize", "no"},
	{"databases", strconv.Itoa(ring.Databases)},
	{"dbfilename", online.FileName},
	{"dir", ""},
	{"hide-user-data-from-log", "no"},
	{"hll-sparse-max-bytes", "3000"},
	{"io-threads", "1"},
	{"locale-collate", "C"}, // strings are compared by their bytes
	{"min-replicas-to-write", "0"},
	{"port", "0"},
	{"replica-read-only", "no"},
	{"replicaof", ""},
	{"sanitize-dump-payload", "yes"},
	{"save", ""},
	{"slave-read-only", "no"},
	{"slaveof", ""},
	{"tcp-keepalive", "0"},
}

// parameters lists every known parameter by name. The backend's Info("config") gives the values that the node owns
// (appendfsync, dir, port and the like): they replace fixed ones and may add names.
func parameters(srv *Server) parameterList {
	list := changeable(srv)
	for _, p := range fixedParameters {
		list = append(list, parameter{name: p.name, value: p.value})
	}
	for _, f := range srv.Backend().Info("config") {
		if i := list.index(f.Name); i < 0 {
			list = append(list, parameter{name: f.Name, value: f.Value})
		} else if list[i].set == nil {
			list[i].value = f.Value
		}
	}
	presentation := []Parameter{
		{Name: "cluster-enabled", Get: func() string { return yesNo(!srv.hidesCluster()) }},
		{Name: "hide-cluster", Get: func() string { return yesNo(srv.hidesCluster()) }},
	}
	for _, p := range append(presentation, srv.Settings().NodeParameters...) {
		list = slices.DeleteFunc(list, func(x parameter) bool { return x.name == p.Name })
		list = append(list, parameter{name: p.Name, value: p.Get()})
	}
	slices.SortFunc(list, func(a, b parameter) int { return strings.Compare(a.name, b.name) })
	return list
}

// changeable lists the parameters that CONFIG SET changes.
func changeable(srv *Server) parameterList {
	s := srv.Settings()
	return append(parameterList{
		{"acl-pubsub-default", pubsubDefaults[s.AllChannels.Load()], setPubsubDefault},
		{"acllog-max-len", strconv.FormatInt(s.ACLLogMaxLen.Load(), 10), setNumber(0, 100_000, s.ACLLogMaxLen.Store)},
		{"client-output-buffer-limit", bufferLimits(s), setBufferLimits},
		{"client-query-buffer-limit", strconv.FormatInt(s.QueryBuffer.Load(), 10),
			setBytes(1<<20, 4<<30, s.QueryBuffer.Store)},
		{"enable-debug-command", debugNames[s.Debug.Load()], setDebug},
		{"latency-monitor-threshold", strconv.FormatInt(s.LatencyThreshold.Load(), 10),
			setNumber(0, math.MaxInt64, s.LatencyThreshold.Store)},
		{"busy-reply-threshold", strconv.FormatInt(s.LuaTimeLimit.Load(), 10),
			setNumber(0, math.MaxInt32, s.LuaTimeLimit.Store)},
		{"lua-time-limit", strconv.FormatInt(s.LuaTimeLimit.Load(), 10),
			setNumber(0, math.MaxInt32, s.LuaTimeLimit.Store)},
		{"list-compress-depth", strconv.FormatInt(s.ListDepth.Load(), 10),
			setNumber(0, math.MaxInt32, s.ListDepth.Store)},
		{"maxclients", strconv.FormatInt(s.MaxClients.Load(), 10), setMaxClients},
		{"maxmemory", strconv.FormatInt(s.MaxMemory.Load(), 10), notifyNode(setMemory(s.setMaxMemory))},
		{"maxmemory-policy", s.MemoryPolicy.Load().Name, notifyNode(setPolicy)},
		{"maxmemory-samples", strconv.FormatInt(s.MemorySamples.Load(), 10),
			notifyNode(setNumber(1, math.MaxInt32, s.MemorySamples.Store))},
		{"maxmemory-clients", s.clientMemoryText(), setClientMemory},
		{eventsParameter, srv.opts.Relay.Events().String(), setEvents(srv.opts.Relay)},
		{"protected-mode", yesNo(s.ProtectedMode.Load()), setYesNo(s.ProtectedMode.Store)},
		{"redis-version", versionChoices[s.redisVersion.Load()], setRedisVersion},
		{"requirepass", srv.opts.Users.PasswordInForce(), setPassword},
		{"script-time-limit", strconv.FormatInt(s.ScriptTime.Load(), 10),
			setNumber(1, math.MaxInt32, s.ScriptTime.Store)},
		{"slowlog-log-slower-than", strconv.FormatInt(s.SlowerThan.Load(), 10),
			setNumber(-1, math.MaxInt64, s.SlowerThan.Store)},
		{"slowlog-max-len", strconv.FormatInt(s.SlowLogMaxLen.Load(), 10),
			setNumber(0, 100_000, s.SlowLogMaxLen.Store)},
		{"tracking-table-max-keys", strconv.FormatInt(s.TrackedKeys.Load(), 10),
			setNumber(0, math.MaxInt64, srv.tracking.setLimit)},
		{"timeout", strconv.FormatInt(s.IdleTimeout.Load(), 10), setNumber(0, math.MaxInt32, srv.setIdleTimeout)},
	}, s.data.parameters()...)
}

func (l parameterList) index(name string) int {
	return slices.IndexFunc(l, func(p parameter) bool { return p.name == name })
}

func (l parameterList) find(name string) (parameter, bool) {
	i := l.index(name)
	if i < 0 {
		return parameter{}, false
	}
	return l[i], true
}

// change validates a new value. An immutable parameter accepts only its current value, so that no client gets OK for a
// setting that has no effect.
func (p *parameter) change(s *Settings, value string) (change func(), reason string) {
	if p.set != nil {
		return p.set(s, value)
	}
	if sameValue(p.value, value) {
		return func() {}, ""
	}
	return nil, "can't set immutable config"
}

// sameValue compares the way Redis reads values: words in any case, sizes with their unit.
func sameValue(have, want string) bool {
	if strings.EqualFold(have, want) {
		return true
	}
	n, ok := ParseBytes(want)
	return ok && strconv.FormatInt(n, 10) == have
}

func setNumber(least, most int64, store func(int64)) setter {
	return func(_ *Settings, value string) (func(), string) {
		n, ok := types.ParseInt([]byte(value))
		if !ok {
			return nil, "argument couldn't be parsed into an integer"
		}
		return inRange(n, least, most, store)
	}
}

func setMaxClients(s *Settings, value string) (func(), string) {
	change, reason := setNumber(1, math.MaxUint32, s.MaxClients.Store)(s, value)
	if reason != "" || s.FitClients == nil {
		return change, reason
	}
	n, _ := types.ParseInt([]byte(value))
	if fit := s.FitClients(n); fit < n {
		return nil, "The operating system is not able to handle the specified number of clients, try with " +
			strconv.FormatInt(fit, 10)
	}
	return change, ""
}

func setBytes(least, most int64, store func(int64)) setter {
	return func(_ *Settings, value string) (func(), string) {
		n, ok := ParseBytes(value)
		if !ok {
			return nil, "argument must be a memory value"
		}
		return inRange(n, least, most, store)
	}
}

func inRange(n, least, most int64, store func(int64)) (func(), string) {
	if n < least || n > most {
		return nil, "argument must be between " + strconv.FormatInt(least, 10) + " and " +
			strconv.FormatInt(most, 10) + " inclusive"
	}
	return func() { store(n) }, ""
}

func setYesNo(store func(bool)) setter {
	return func(_ *Settings, value string) (func(), string) {
		yes := strings.EqualFold(value, "yes")
		if !yes && !strings.EqualFold(value, "no") {
			return nil, "argument must be 'yes' or 'no'"
		}
		return func() { store(yes) }, ""
	}
}

// pubsubDefaults are Redis's values for whether new users may use all channels.
var pubsubDefaults = map[bool]string{true: "allchannels", false: "resetchannels"}

func setPubsubDefault(s *Settings, value string) (func(), string) {
	for all, word := range pubsubDefaults {
		if strings.EqualFold(value, word) {
			return func() { s.AllChannels.Store(all) }, ""
		}
	}
	return nil, "argument(s) must be one of the following: allchannels, resetchannels"
}

func setEvents(r Relay) setter {
	return func(_ *Settings, value string) (func(), string) {
		e, ok := types.ParseEvents(value)
		if !ok {
			return nil, "Invalid event class character. Use 'Ag$lshzxeKEtdn'."
		}
		return func() { r.SetEvents(e) }, ""
	}
}

// setPassword changes requirepass on this node. SetConfig then passes it on to the others where that is needed.
func setPassword(s *Settings, value string) (func(), string) {
	return func() { s.SetPassword(value) }, ""
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// byteUnits are Redis's: k is 1000, kb is 1024. Longer names come first, since b ends most of them.
var byteUnits = []struct {
	name string
	size int64
}{
	{"kb", 1 << 10}, {"mb", 1 << 20}, {"gb", 1 << 30},
	{"k", 1e3}, {"m", 1e6}, {"g", 1e9},
	{"b", 1},
}

// ParseBytes reads a size such as 64mb as Redis does: 1k is 1000, 1kb is 1024.
func ParseBytes(value string) (int64, bool) {
	value = strings.ToLower(value)
	size := int64(1)
	for _, u := range byteUnits {
		if rest, ok := strings.CutSuffix(value, u.name); ok {
			value, size = rest, u.size
			break
		}
	}
	n, ok := types.ParseInt([]byte(value))
	if !ok || n < 0 || n > math.MaxInt64/size {
		return 0, false
	}
	return n * size, true
}
