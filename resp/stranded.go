package resp

import (
	"slices"
	"time"

	"shoal/ring"
)

// Disconnect is endApplications for the connections that have selected one of the databases and are at least of a
// given age.
func (s *Server) Disconnect(dbs ring.DatabaseSet, age time.Duration) {
	stays := func(c *Conn) bool { return !dbs.Has(c.DB()) || time.Since(c.socket.accepted) < age }
	_, begun := endApplications(slices.DeleteFunc(s.clients.open(), stays))
	s.stats.Stranded.Add(begun)
}

// endApplications closes connections once they have the replies to the commands that have started. An operator's
// connection stays, because it may be needed to recover a database or to cancel a removal. It returns those that will
// end, and how many of them were not ending already.
func endApplications(conns []*Conn) (ending []*Conn, begun int64) {
	for _, c := range conns {
		if isOperators(c.calls.last.Load()) {
			continue
		}
		if !c.socket.draining.Load() {
			begun++
		}
		c.socket.drain()
		c.unblock(clientGone)
		ending = append(ending, c)
	}
	return ending, begun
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
