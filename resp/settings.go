package resp

import (
	"sync/atomic"
	"time"

	"shoal/internal/evict"
	"shoal/internal/types"
)

// Defaults of Settings, as CONFIG GET shows them before anything was set.
const (
	// DefaultQueryBuffer is client-query-buffer-limit in bytes. It holds the largest value of a key with three
	// replicas, and leaves a quarter of maxmemory-clients to the other clients.
	DefaultQueryBuffer = 192 << 20
	DefaultMaxClients  = 10000 // maxclients

	DefaultClientMemory = 256 << 20 // maxmemory-clients, bytes
	DefaultSamples      = 5         // maxmemory-samples
)

// Settings are the values that CONFIG SET may change while connections run. Everything is atomic.
type Settings struct {
	QueryBuffer   atomic.Int64 // client-query-buffer-limit, bytes
	MaxClients    atomic.Int64 // maxclients
	IdleTimeout   atomic.Int64 // timeout, seconds; 0: none
	ClientMemory  atomic.Int64 // maxmemory-clients, bytes held for all clients together; 0: no bound
	LuaTimeLimit  atomic.Int64 // lua-time-limit, ms
	ScriptTime    atomic.Int64 // script-time-limit, ms
	ProtectedMode atomic.Bool  // protected-mode
	TrackedKeys   atomic.Int64 // tracking-table-max-keys; 0: no bound

	Debug       atomic.Int32 // enable-debug-command, a Debug
	ClockOffset atomic.Int64 // ms: see DEBUG CLOCK-OFFSET
	KeepExpired atomic.Bool  // expired data is not reclaimed in the background: see DEBUG SET-ACTIVE-EXPIRE

	SlowerThan       atomic.Int64 // slowlog-log-slower-than, µs; negative: no call is logged
	SlowLogMaxLen    atomic.Int64 // slowlog-max-len
	ACLLogMaxLen     atomic.Int64 // acllog-max-len
	AllChannels      atomic.Bool  // acl-pubsub-default: new users may use all channels
	LatencyThreshold atomic.Int64 // latency-monitor-threshold, ms; 0: not watched
	ListDepth        atomic.Int64 // list-compress-depth; has no effect, and exists for tools that save and restore it

	MaxMemory     atomic.Int64                 // maxmemory, bytes of data that the node holds; 0: no bound
	MemorySamples atomic.Int64                 // maxmemory-samples: keys that are compared for each one that is evicted
	MemoryPolicy  atomic.Pointer[evict.Policy] // maxmemory-policy

	// MemoryShort is set while some owner is out of memory; OutOfMemory then says whether a key is affected.
	// MemoryChanged is called when one of the three settings above changes. Both functions are set before the server
	// starts, if at all.
	MemoryShort   atomic.Bool
	OutOfMemory   func(storedKey []byte) bool
	MemoryChanged func()

	// DiskShort and OutOfDisk are MemoryShort and OutOfMemory for full disks.
	DiskShort atomic.Bool
	OutOfDisk func(storedKey []byte) bool

	PubsubBuffer atomic.Pointer[bufferLimit] // client-output-buffer-limit pubsub

	// FitClients returns how many of a number of clients the operating system allows. It is set before the server
	// starts; nil means no limit.
	FitClients func(clients int64) int64

	// Copies is W: how many copies a write has when it is acknowledged. WAIT reports it.
	Copies atomic.Int64

	// NodeParameters are the parameters of CONFIG SET that the node owns. They are set before the server starts.
	NodeParameters []Parameter

	clientPercent atomic.Int64 // maxmemory-clients as a share of maxmemory; 0: it was given in bytes

	data         dataSettings
	redisVersion atomic.Int32 // redis-version, a versionChoice

	password atomic.Pointer[string]
}

// NewSettings returns the defaults: protected mode on, no password.
func NewSettings() *Settings {
	s := &Settings{}
	s.QueryBuffer.Store(DefaultQueryBuffer)
	s.MaxClients.Store(DefaultMaxClients)
	s.ClientMemory.Store(DefaultClientMemory)
	s.LuaTimeLimit.Store(5000)
	s.ScriptTime.Store(5000)
	s.MemorySamples.Store(DefaultSamples)
	s.MemoryPolicy.Store(evict.NoEviction)
	s.ProtectedMode.Store(true)
	s.TrackedKeys.Store(1_000_000)
	s.SlowerThan.Store(10_000)
	s.SlowLogMaxLen.Store(128)
	s.ACLLogMaxLen.Store(128)
	s.PubsubBuffer.Store(&bufferLimit{hard: 32 << 20, soft: 8 << 20, time: time.Minute})
	return s
}

// MaxBulk is proto-max-bulk-len in bytes.
func (s *Settings) MaxBulk() int64 { return s.data.load()[types.BulkLength] }

// Password is requirepass, "" for none.
func (s *Settings) Password() string {
	if p := s.password.Load(); p != nil {
		return *p
	}
	return ""
}

// NewUsersGetAllChannels is acl-pubsub-default.
func (s *Settings) NewUsersGetAllChannels() bool { return s.AllChannels.Load() }

// SetPassword changes requirepass. Connections that are authenticated stay so, as in Redis.
func (s *Settings) SetPassword(p string) { s.password.Store(&p) }
