package resp

import (
	"encoding/json"
	"math"

	"shoal/internal/acl"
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
func (u *Users) logIn(c *Conn, name, passwordHash string) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if user := u.current(name); user == nil || !user.AcceptsHash(passwordHash) {
		return false
	}
	a := u.accounts[name]
	if name == acl.Default {
		a = nil
	}
	c.account.Store(a)
	c.login.Store(&login{passwordHash, u.now().UnixMilli()})
	c.SetAuthenticated(true)
	return true
}

// changeUsers applies a change on this node and on all reachable nodes. See Users.update for plan. by is the connection
// that asked for the change, or nil.
func (s *Server) changeUsers(by *Conn, plan func() (change, error)) error {
	list, err := s.opts.Users.update(plan)
	if len(list) == 0 {
		return err
	}
	s.enforce(by, list, func(userEntry) int64 { return math.MaxInt64 })
	return s.opts.Users.Publish.publish(encoded(list), err)
}

// shareRequirePass completes CONFIG SET requirepass: if the default user has an entry, the new password replaces its
// passwords on all nodes.
func shareRequirePass(s *Server) error {
	u := s.opts.Users
	return s.changeUsers(nil, func() (change, error) {
		if u.given.Load() == nil {
			return nil, nil
		}
		return change{acl.Default: withPassword(u.catalog, u.current(acl.Default), u.settings.Password())}, nil
	})
}

// LearnUsers merges entries from another node. A client that logged in here after one of these changes was made, only
// because this node did not know of it yet, must authenticate again.
func (s *Server) LearnUsers(entries []byte) error {
	var list []userEntry
	if err := json.Unmarshal(entries, &list); err != nil {
		return err
	}
	taken, err := s.opts.Users.merge(list)
	s.enforce(nil, taken, func(e userEntry) int64 { return e.At })
	return err
}

// JoinUsers takes the users of the cluster that the node joins; replaces says that it takes the place of a member of
// the same name. Every client that the cluster would not have let in must authenticate again.
func (s *Server) JoinUsers(entries []byte, replaces bool) error {
	var list []userEntry
	if err := json.Unmarshal(entries, &list); err != nil {
		return err
	}
	changed, err := s.opts.Users.join(list, replaces)
	s.enforce(nil, changed, func(userEntry) int64 { return math.MinInt64 })
	return err
}

// enforce applies changed entries to the open connections. As in Redis, it closes those whose user was removed or may
// no longer use a subscribed channel. It also checks again the logins that are later than validUntil, and ends
// the blocked commands that are no longer allowed.
func (s *Server) enforce(by *Conn, changed []userEntry, validUntil func(userEntry) int64) {
	if len(changed) == 0 {
		return
	}
	until := make(map[string]int64, len(changed))
	for _, e := range changed {
		until[string(e.Name)] = validUntil(e)
	}
	users := s.opts.Users
	for _, c := range s.clients.open() {
		name, a, l := c.userName(), c.account.Load(), lastLogin(c)
		at, affected := until[name]
		if !affected {
			continue
		}
		switch user := users.named(name); {
		case user == nil || a != nil && users.find(name) != a || s.broker.hasForbidden(c, user):
			expel(by, c)
		case l.at > at && !user.AcceptsHash(l.passwordHash):
			c.logOut()
		case c.blockedCall.Load().forbidden(users, user):
			c.unblock(byRules)
		}
	}
}

// logOut makes the connection's next command fail with NOAUTH. A connection that receives data without asking for it is
// closed instead. Any goroutine may call it.
func (c *Conn) logOut() {
	c.authed.Store(false)
	if c.subscribed() || c.monitoring.Load() || c.tracker.Load() != nil || c.blocked.Load() != nil {
		c.socket.Close()
	}
}

// expel closes a connection. If it is by, the one that runs the command, it gets its reply first.
func expel(by, c *Conn) {
	c.authed.Store(false)
	if c == by {
		c.CloseAfterReply()
	} else {
		c.socket.Close()
	}
}
