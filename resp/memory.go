package resp

import (
	"strings"

	"shoal/internal/types"
)

// Policy is a value of maxmemory-policy.
type Policy struct {
	Name     string
	By       Choice
	Expiring bool // only keys with a TTL may be evicted
}

// Choice is how eviction selects keys.
type Choice uint8

// The choices. Nothing is evicted with Refuse: then writes that may add data are refused.
const (
	Refuse Choice = iota
	LRU           // the least recently used keys
	LFU           // the least frequently used keys
	AnyKey
	SoonestExpiry // the keys that expire first
)

// policies are maxmemory-policy's values, in the order in which Redis lists them.
var policies = []*Policy{
	{"volatile-lru", LRU, true}, {"volatile-lfu", LFU, true}, {"volatile-random", AnyKey, true},
	{"volatile-ttl", SoonestExpiry, true},
	{"allkeys-lru", LRU, false}, {"allkeys-lfu", LFU, false}, {"allkeys-random", AnyKey, false}, noEviction,
}

var noEviction = &Policy{Name: "noeviction"}

// PolicyNamed is the policy of that name, nil when there is none.
func PolicyNamed(name string) *Policy {
	for _, p := range policies {
		if strings.EqualFold(p.Name, name) {
			return p
		}
	}
	return nil
}

// PolicyNames lists all policies.
func PolicyNames() []string {
	names := make([]string, len(policies))
	for i, p := range policies {
		names[i] = p.Name
	}
	return names
}

func setPolicy(s *Settings, value string) (func(), string) {
	if p := PolicyNamed(value); p != nil {
		return func() { s.MemoryPolicy.Store(p) }, ""
	}
	return nil, "argument(s) must be one of the following: " + strings.Join(PolicyNames(), ", ")
}

func setMemory(store func(int64)) setter {
	return func(s *Settings, value string) (func(), string) {
		n, ok := ParseBytes(value)
		if !ok {
			return nil, "argument must be a memory value"
		}
		return func() { store(n) }, ""
	}
}

// notifyNode makes a setter call Settings.MemoryChanged.
func notifyNode(set setter) setter {
	return func(s *Settings, value string) (func(), string) {
		change, reason := set(s, value)
		if reason != "" || s.MemoryChanged == nil {
			return change, reason
		}
		return func() { change(); s.MemoryChanged() }, ""
	}
}

// lacksRoom returns the error for a command that can add data where memory or disks are full, or "". Commands without
// keys store next to nothing on the disk.
func (s *Server) lacksRoom(c *Conn, cmd *Command, args [][]byte) (errText string) {
	switch set := s.opts.Settings; {
	case set.MemoryShort.Load() && (cmd.Data == nil && cmd.Has(FlagDenyOOM) || queuedKeyless(c, cmd) ||
		addsTo(c, cmd, args, set.OutOfMemory)):
		return errOutOfMemory
	case set.DiskShort.Load() && addsTo(c, cmd, args, set.OutOfDisk):
		return types.ErrDiskFull
	}
	return ""
}

// queuedKeyless reports whether the command is an EXEC that would run a command which adds data without a key.
func queuedKeyless(c *Conn, cmd *Command) bool {
	if cmd.Name == "exec" {
		for queued := range c.tx.commands {
			if queued.Data == nil && queued.Has(FlagDenyOOM) {
				return true
			}
		}
	}
	return false
}

// addsTo reports whether a command, or one that EXEC would run, can add data to a key that is short of room.
func addsTo(c *Conn, cmd *Command, args [][]byte, short func(storedKey []byte) bool) bool {
	if cmd.Name == "exec" {
		for queued, args := range c.tx.commands {
			if addsTo(c, queued, args, short) {
				return true
			}
		}
	}
	if cmd.Has(FlagDenyOOM) && cmd.Data != nil {
		for _, key := range cmd.Data.Keys.Of(args) {
			if short(c.storedKey(key)) {
				return true
			}
		}
	}
	return false
}
