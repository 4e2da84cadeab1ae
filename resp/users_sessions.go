package resp

import (
	"math"

	"shoal/internal/catalog"
)

// login records how a connection was authenticated.
type login struct {
	passwordHash string // "" if the connection was let in without AUTH
	at           int64  // unix ms
}

// lastLogin returns the connection's last AUTH or RESET, or else its admission.
func lastLogin(c *Conn) login {
	if l := c.login.Load(); l != nil {
		return *l
	}
	return login{at: c.created.UnixMilli()}
}

// logIn checks the credentials and binds the connection to the user in one step. Otherwise a user removed in between
// would leave the connection without an account, that is, with the rights of the default user.
func (x *accessControl) logIn(c *Conn, name, passwordHash string) (ok bool) {
	bind := func(a *catalog.Account) {
		c.account.Store(a)
		c.login.Store(&login{passwordHash, x.now().UnixMilli()})
		c.SetAuthenticated(true)
		c.admitted = c.currentAdmission() // for the rest of a transaction
	}
	c.outsideLoop(func() { ok = x.users.LogIn(name, passwordHash, bind) }) // it waits while a change is being saved
	return ok
}

// enforcer returns the Enforcer for a change that is made on this node, which leaves all logins valid. by is the
// connection that asked for the change, or nil.
func (s *Server) enforcer(by *Conn) catalog.Enforcer {
	return func(changed []catalog.ChangedUser) {
		s.enforce(by, changed, func(catalog.ChangedUser) int64 { return math.MaxInt64 })
	}
}

// shareRequirePass completes CONFIG SET requirepass.
func shareRequirePass(s *Server) error {
	return s.opts.Users.SharePassword(s.isOneRedis(), s.enforcer(nil))
}

// LearnUsers merges entries from another node. A client that logged in here after one of these changes was made, only
// because this node did not know of it yet, must authenticate again.
func (s *Server) LearnUsers(entries []byte) error {
	taken, err := s.opts.Users.Merge(entries)
	s.enforce(nil, taken, func(e catalog.ChangedUser) int64 { return e.At })
	return err
}

// JoinUsers takes the users of the cluster that the node joins; replaces says that it takes the place of a member of
// the same name. Every client that the cluster would not have let in must authenticate again.
func (s *Server) JoinUsers(entries []byte, replaces bool) error {
	changed, err := s.opts.Users.Join(entries, replaces)
	s.enforce(nil, changed, func(catalog.ChangedUser) int64 { return math.MinInt64 })
	return err
}

// enforce applies changed entries to the open connections. As in Redis, it closes those whose user was removed or may
// no longer use a subscribed channel. It also checks again the logins that are later than validUntil, and ends
// the blocked commands that are no longer allowed.
func (s *Server) enforce(by *Conn, changed []catalog.ChangedUser, validUntil func(catalog.ChangedUser) int64) {
	if len(changed) == 0 {
		return
	}
	until := make(map[string]int64, len(changed))
	for _, e := range changed {
		until[e.Name] = validUntil(e)
	}
	users := s.opts.Users
	for _, c := range s.clients.open() {
		name, a, l := c.userName(), c.account.Load(), lastLogin(c)
		at, affected := until[name]
		if !affected {
			continue
		}
		switch user := users.Named(name); {
		case user == nil || a != nil && users.Account(name) != a || s.broker.hasForbidden(c, user):
			disconnect(by, c)
		case l.at > at && !user.AcceptsHash(l.passwordHash):
			c.logOut()
		case c.blockedCall.Load().forbidden(&s.access, user):
			c.unblock(byRules)
		}
	}
}

// recheckAccess follows the start of a wait for keys. enforce has passed the client over if its user changed during
// the command's first attempt.
func (s *Server) recheckAccess(c *Conn) {
	if !c.Authenticated() {
		c.kill()
		return
	}
	if user := s.access.restrictedUser(c); user != nil && c.blockedCall.Load().forbidden(&s.access, user) {
		c.unblock(byRules)
	}
}

// logOut makes the connection's next command fail with NOAUTH. A connection that receives data without asking for it is
// closed instead. Any goroutine may call it.
func (c *Conn) logOut() {
	c.authed.Store(false)
	if c.listens() || c.tracker.Load() != nil || c.blocked.Load() != nil {
		c.kill()
	}
}

// disconnect closes a connection. If it is by, the one that runs the command, it gets its reply first.
func disconnect(by, c *Conn) {
	c.authed.Store(false)
	if c == by {
		c.CloseAfterReply()
	} else {
		c.kill()
	}
}
