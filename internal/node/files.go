package node

import "fmt"

// Each client takes one of a limited number of file descriptors. A node reserves some for itself, so that clients can
// never keep it from opening the next log segment or connecting to a peer.

// Reserved file descriptors.
const (
	maxTables   = 1000 // open tables of the sorted store; with fewer, reads sometimes reopen one
	minTables   = 74   // the store's minimum
	otherFiles  = 320  // the log, peers, listeners and handshakes on the peer port
	threadFiles = 64   // the log and the peers' connections of each further thread
	minReserved = 128  // enough while no unauthenticated client connects to the peer port
)

// reservedFiles returns how many of the open files are not for clients, and how many of those are for the sorted store.
func reservedFiles(open int64) (kept, tables int64) {
	tables = min(max((open-otherFiles)/4, minTables), maxTables)
	return max(min(otherFiles+tables, open/2), minReserved), tables
}

// openFiles asks for as many open files as the clients need, and returns how many the process may have.
func (w *World) openFiles(clients int64) int64 {
	need := clients + otherFiles + maxTables
	if w.OpenFiles == nil {
		return need
	}
	return min(need, w.OpenFiles(need))
}

// fitClients returns how many of the clients fit into the limit on open files.
func (w *World) fitClients(clients int64) int64 {
	open := w.openFiles(clients)
	kept, _ := reservedFiles(open)
	return min(clients, open-kept)
}

// sentinelFiles returns how many of the open files are set aside for the Sentinel port: those that the other clients
// leave, and at least a quarter. Each process of an application keeps a connection to that port.
func (w *World) sentinelFiles(clients int64) int64 {
	room := w.fitClients(clients + maxSentinelClients)
	return min(max(room-clients, room/4), maxSentinelClients)
}

// fitClientsBeside returns fitClients for a node that has set some files aside.
func (w *World) fitClientsBeside(aside int64) func(clients int64) int64 {
	return func(clients int64) int64 { return w.fitClients(clients+aside) - aside }
}

// filesOfThreads returns how many of the open files are set aside for a node's threads: at most half of the clients'.
func (w *World) filesOfThreads(threads int, clients int64) int64 {
	files := int64(threads-1) * threadFiles
	return min(files, w.fitClients(clients+2*files)/2)
}

// checkFiles refuses to start if no client would fit. The text is Redis's.
func (w *World) checkFiles() error {
	if open := w.openFiles(1); open <= minReserved {
		return fmt.Errorf("your current 'ulimit -n' of %d is not enough for the server to start: please increase "+
			"your open file limit to at least %d", open, minReserved+1)
	}
	return nil
}
