package resp

import (
	"strings"

	"shoal/internal/evict"
	"shoal/internal/types"
)

// PolicyNamed is the policy of that name, nil when there is none.
func PolicyNamed(name string) *evict.Policy {
	for _, p := range evict.Policies {
		if strings.EqualFold(p.Name, name) {
			return p
		}
	}
	return nil
}

// PolicyNames lists all policies.
func PolicyNames() []string {
	names := make([]string, len(evict.Policies))
	for i, p := range evict.Policies {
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
			isShort := false
			c.atExecutor(func() { isShort = short(c.storedKey(key)) })
			if isShort {
				return true
			}
		}
	}
	return false
}
