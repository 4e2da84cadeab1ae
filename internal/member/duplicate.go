package member

import "shoal/ring"

// A member that has just restarted is reported as a duplicate until its peers notice that the old connection is dead,
// which takes a second. So a report counts only after it has been repeated for longer than that.
const (
	duplicateFor     = 3000 // ms
	duplicateReports = 5
)

// Duplicates decides which of two processes with the same node ID stops. There are two when a copy of a data directory
// is started while the original runs. Peers keep the connection they have and report it to the other process.
//
// The zero value is ready to use.
type Duplicates struct {
	reports map[ring.NodeID]duplicate
}

// duplicate is an unbroken series of reports by one peer about one other process.
type duplicate struct {
	boot  uint64
	since int64
	count int
}

// Report records that a peer is connected to another boot of this node. self is this process's boot. Report returns
// true if this process must stop, because it started later than the other or has no connected peer.
func (d *Duplicates) Report(now int64, peer ring.NodeID, self, other uint64, connected bool) (stop bool) {
	if d.reports == nil {
		d.reports = map[ring.NodeID]duplicate{}
	}
	r := d.reports[peer]
	if r.boot != other {
		r = duplicate{boot: other, since: now}
	}
	r.count++
	d.reports[peer] = r
	return r.count >= duplicateReports && now-r.since >= duplicateFor && (self > other || !connected)
}

// Clear records that a peer knows no other process of this node.
func (d *Duplicates) Clear(peer ring.NodeID) { delete(d.reports, peer) }
