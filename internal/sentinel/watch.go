package sentinel

import "shoal/ring"

// Times in ms.
const (
	// ElectionTime is for how long a missing leader is taken for an election, whose outcome is worth waiting for.
	ElectionTime = 1000
	// StrandedAfter is for how long a database must be unserved before its clients are disconnected. Most libraries
	// look for another node only when their connection closes.
	StrandedAfter = 3000
)

// Watch follows a node's outlook over time. The zero value has seen nothing.
type Watch struct {
	master   ring.NodeID // the last one that was known
	unserved ring.DatabaseSet
	since    [ring.Databases]int64 // when each of those was first seen unserved
	lastAt   int64
}

// Verdict is what follows from an observation.
type Verdict struct {
	Master   ring.NodeID      // the current one or, if Down, the last one; 0: there has been none
	Down     bool             // this node knows no master
	Electing bool             // Down has only just begun
	Replaced ring.NodeID      // the previous master, if it has just been replaced; otherwise 0
	Stranded ring.DatabaseSet // the databases that have been unserved for StrandedAfter
}

// Observe takes the next outlook. Observations are expected several times a second. After a longer gap the node has
// been paused, and gets the usual time to reconnect.
func (w *Watch) Observe(now int64, o *Outlook) (v Verdict) {
	paused := now-w.lastAt > ElectionTime
	for db := range ring.Databases {
		switch {
		case !o.Unserved.Has(db):
		case paused || !w.unserved.Has(db):
			w.since[db] = now
		case now-w.since[db] >= StrandedAfter:
			v.Stranded |= ring.OneDatabase(db)
		}
	}
	w.unserved, w.lastAt = o.Unserved, now
	master := o.Master()
	if master != 0 && master != w.master {
		v.Replaced, w.master = w.master, master
	}
	v.Master, v.Down = w.master, master == 0
	v.Electing = v.Down && o.Standalone && now-w.since[0] < ElectionTime
	return v
}
