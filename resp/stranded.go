package resp

import (
	"slices"
	"time"

	"shoal/ring"
)

// Disconnect closes the connections that have selected one of the databases and are at least of a given age. Each
// first gets the replies to the commands that have started. An operator's connection stays, because it may be needed
// to recover those databases.
func (s *Server) Disconnect(dbs ring.DatabaseSet, age time.Duration) {
	for _, c := range s.clients.open() {
		if dbs.Has(c.DB()) && time.Since(c.socket.accepted) >= age && !isOperators(c.calls.last.Load()) {
			if !c.socket.draining.Load() {
				s.stats.Stranded.Add(1)
			}
			c.socket.drain()
			c.unblock(clientGone)
		}
	}
}

// isOperators reports whether a connection's last command, which may be nil, is one that applications do not send.
func isOperators(last *Command) bool {
	if last != nil && last.parent != nil {
		last = last.parent
	}
	return last != nil && slices.Contains([]string{"ring", "site", "strong", "snapshot", "monitor"}, last.Name)
}

// runRingServing is RING SERVING, the equivalent of /servingz.
func runRingServing(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	if why := c.backend.Serving(); why != "" {
		w.Error("CLUSTERDOWN " + why)
		return
	}
	w.OK()
}
