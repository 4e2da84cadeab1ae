package resp

import "sync/atomic"

// A node ends its clients' service before it proposes its removal from the cluster. Unlike Close, this can be undone,
// because the operator may still cancel the removal. So the listeners stay open, and new connections get an error.

const errDismissed = "CLUSTERDOWN the node is leaving the cluster: connect to another one"

// dismissal is one period in which the server turns clients away.
type dismissal struct {
	idle atomic.Bool // the connections that it began with have ended
}

// Dismiss begins or ends such a period, without blocking. It reports whether one has begun, and no command of an
// application is running any more. Calls must not overlap.
func (s *Server) Dismiss(closing bool) (idle bool) {
	d := s.dismissal.Load()
	switch {
	case closing && d == nil:
		d = new(dismissal)
		s.dismissal.Store(d) // first, so that a connection which the list lacks starts no command
		go d.endAll(s.clients.all())
	case !closing && d != nil:
		s.dismissal.Store(nil)
	}
	return closing && d.idle.Load()
}

// endAll lets the connections of applications end after their running commands, and waits for that.
func (d *dismissal) endAll(conns []*Conn) {
	ending, _ := endApplications(conns)
	for _, c := range ending {
		<-c.ended
	}
	d.idle.Store(true)
}

// dismisses reports whether a command is refused. A connection that is ending finishes its pipeline.
func (s *Server) dismisses(c *Conn, cmd *Command) bool {
	return s.dismissal.Load() != nil && !c.socket.draining.Load() && !cmd.Has(FlagLoading) && !isOperators(cmd)
}
