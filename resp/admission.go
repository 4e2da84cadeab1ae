package resp

import "shoal/internal/acl"

// A command of a pipeline is checked and planned before the earlier ones have run. It then waits for them, which takes
// long if they are slow or if the client does not read their replies. If the client is killed or its user changes
// meanwhile, the batcher gives the command back, and it is dispatched again.

// admission is the state of a connection by which Server.resolve has accepted a command.
type admission struct {
	user          *acl.User // nil if it may do everything; a change of its rules replaces it
	authenticated bool
}

func (c *Conn) currentAdmission() admission {
	return admission{user: c.access.restrictedUser(c), authenticated: c.Authenticated()}
}

// stillAdmitted reports whether the checks of the command that is being dispatched still hold.
func (c *Conn) stillAdmitted() bool {
	return !c.socket.stopped.Load() && c.currentAdmission() == c.admitted
}
