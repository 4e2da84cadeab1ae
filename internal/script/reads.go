package script

import (
	"bytes"

	"shoal/internal/types"
)

// maxReadBytes bounds the names of the keys that one run reports.
const maxReadBytes = 1 << 20

// readRecorder is a Space that notes the keys which a script reads without having declared them. As in Redis, only
// read-only commands count.
type readRecorder struct {
	*Commands
	seen  map[string]bool
	reads types.Reads
	bytes int
}

func newReadRecorder(commands *Commands, declared [][]byte) *readRecorder {
	r := &readRecorder{Commands: commands, seen: make(map[string]bool, len(declared))}
	for _, key := range declared {
		r.seen[string(key)] = true
	}
	return r
}

func (r *readRecorder) Call(command [][]byte) types.Reply {
	for _, key := range r.keysRead(command) {
		r.add(key)
	}
	return r.Commands.Call(command)
}

func (r *readRecorder) add(key []byte) {
	if r.seen[string(key)] || r.reads.More {
		return
	}
	r.bytes += len(key) + 1
	if r.bytes > maxReadBytes {
		r.reads = types.Reads{More: true}
		return
	}
	r.seen[string(key)] = true
	r.reads.Keys = append(r.reads.Keys, bytes.Clone(key))
}

// report adds the recorded keys to the script's reply, unless that is an error, which no client caches.
func (r *readRecorder) report(reply types.Reply) types.Reply {
	if reply.Form == types.Error || len(r.reads.Keys) == 0 && !r.reads.More {
		return reply
	}
	return r.reads.Wrap(reply)
}

// keysRead returns the keys of a read-only command, and nil for any other.
func (c *Commands) keysRead(command [][]byte) [][]byte {
	if command = c.builtin(command); command == nil {
		return nil
	}
	cmd := commandNamed(lower(nil, command[0]), command)
	if cmd == nil || cmd.Code.Write() || !rightArity(cmd.Arity, len(command)) {
		return nil
	}
	return cmd.Keys.Of(command)
}
