package resp

import (
	"bytes"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// The keys that a script computes are known only when it has run, so its coordinator returns them with the reply. A
// write may come between the script's read and that reply. The table therefore remembers which keys change while a
// tracking client waits for a script.

// maxChangesPerScript bounds those keys. Beyond it, everything that the script has read counts as changed.
const maxChangesPerScript = 4096

// scriptWindow holds the changes since a client's pipeline called its first script. trackingTable.mu guards it.
type scriptWindow struct {
	changed map[string]bool // nil: no window is open, or any key may have changed
}

func (w *scriptWindow) note(key []byte) {
	if len(w.changed) >= maxChangesPerScript {
		w.changed = nil
	}
	if w.changed != nil {
		w.changed[string(key)] = true
	}
}

func (w *scriptWindow) mayHaveChanged(key []byte) bool {
	return w.changed == nil || w.changed[string(key)]
}

// beforeScript reports whether the reads of a client's script must be tracked, and if so prepares for them.
func (x *trackingTable) beforeScript(c *Conn) bool {
	t := c.tracker.Load()
	if !t.tracksNext() {
		return false
	}
	if !t.awaitsScripts {
		t.awaitsScripts = true
		x.mu.Lock()
		t.window.changed = map[string]bool{}
		x.updateWatcher(c)
		x.mu.Unlock()
	}
	return true
}

// afterScripts closes the window, once the replies of a pipeline's scripts are written.
func (x *trackingTable) afterScripts(c *Conn, t *tracker) {
	if t.awaitsScripts {
		t.awaitsScripts = false
		x.mu.Lock()
		t.window.changed = nil
		x.updateWatcher(c)
		x.mu.Unlock()
	}
}

// scriptResult returns the reply that a script's result contains, and records the reads that come with it.
func (x *trackingTable) scriptResult(c *Conn, r *wire.Result) *wire.Result {
	if r.Status != wire.OK || r.Form != types.WithReads {
		return r
	}
	reads, reply, ok := types.UnwrapReads(r.Value)
	if !ok {
		return &wire.Result{Status: wire.Failed, Err: "the coordinator's answer cannot be read; a write may be applied"}
	}
	if t := c.tracker.Load(); t != nil {
		x.recordScriptReads(c, t, reads)
	}
	return new(wire.Reply(reply))
}

func (x *trackingTable) recordScriptReads(c *Conn, t *tracker, reads types.Reads) {
	var stale, fresh [][]byte
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, name := range reads.Keys {
		key := c.storedKey(bytes.Clone(name)) // it outlives the result
		if !t.broadcast && t.window.mayHaveChanged(key) {
			stale = append(stale, key)
		} else {
			fresh = append(fresh, key)
		}
	}
	x.addReads(c, t, fresh)
	if reads.More {
		x.send(c, nil)
	} else if len(stale) > 0 {
		x.send(c, stale)
	}
}
