package resp

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"shoal/internal/acl"
	"shoal/internal/types"
)

// Credentials identify a user who has logged in. They hold a hash in place of the password, and are valid on every node
// for as long as that password is.
type Credentials struct {
	User         string
	passwordHash string
}

// Errors of Entrance.
var (
	ErrWrongPassword  = errors.New("the user name or the password is wrong, or the user is disabled")
	ErrPasswordNeeded = errors.New("log in with a user name and a password")
	ErrRevoked        = errors.New("the user was removed or disabled, or its password has changed: log in again")
	ErrUnavailable    = errors.New("the node is stopping or has too many clients: try again")
)

// inProcessReserve is how many connections an Entrance may open beyond maxclients. They need no file descriptor, and an
// operator needs them most when the node is full.
const inProcessReserve = 32

// Entrance admits clients that are in this process, such as the web console. Their connections are like any other: they
// obey the ACL rules, and appear in CLIENT LIST, MONITOR and SLOWLOG.
type Entrance struct{ server *Server }

// NewEntrance returns the entrance to a server.
func NewEntrance(s *Server) Entrance { return Entrance{s} }

// Peer is the network connection on whose behalf an in-process client acts.
type Peer struct{ Remote, Local net.Addr }

// peerPipe is the server's end of an in-process connection.
type peerPipe struct {
	net.Conn
	peer Peer
}

func (p peerPipe) RemoteAddr() net.Addr { return p.peer.Remote }
func (p peerPipe) LocalAddr() net.Addr  { return p.peer.Local }

// LogIn checks a password as AUTH does, and records a failure in ACL LOG. Without a name and a password it acts like a
// client that sends no AUTH.
func (e Entrance) LogIn(peer Peer, user, password string) (Credentials, error) {
	s, who := e.server, Credentials{cmp.Or(user, acl.Default), acl.Hash(password)}
	if user == "" && password == "" {
		if !s.opts.Users.AdmitsAll() {
			return Credentials{}, ErrPasswordNeeded
		}
		return who, nil
	}
	_, end := net.Pipe()
	c := s.newConn(peerPipe{end, peer})
	defer c.memory.close()
	defer c.socket.Close()
	if !authenticate(s, c, []byte(who.User), []byte(password)) {
		return Credentials{}, ErrWrongPassword
	}
	return who, nil
}

// Verify checks that credentials are still valid. open reports that the user needs no password.
func (e Entrance) Verify(who Credentials) (open bool, err error) {
	u := e.server.opts.Users.Named(who.User)
	if u == nil || !u.AcceptsHash(who.passwordHash) {
		return false, ErrRevoked
	}
	return u.NoPass, nil
}

// Connect returns a RESP2 connection that is logged in and has selected a database. Only a user who may run SELECT can
// leave database 0.
func (e Entrance) Connect(peer Peer, who Credentials, db int) (net.Conn, error) {
	if db != 0 {
		if err := e.Permits(who, [][]byte{[]byte("select"), fmt.Append(nil, db)}); err != nil {
			return nil, err
		}
	}
	s := e.server
	client, end := net.Pipe()
	c := s.newConn(peerPipe{end, peer})
	c.SetName("console")
	c.db.Store(int32(db))
	if s.clients.add(c, s.opts.Settings.MaxClients.Load()+inProcessReserve) != nil {
		c.memory.close()
		return nil, ErrUnavailable
	}
	if !s.access.logIn(c, who.User, who.passwordHash) {
		s.forget(c)
		return nil, ErrRevoked
	}
	go s.serve(c)
	return client, nil
}

// Permits returns why the ACL rules forbid a call, or nil. It takes a command's built-in name, and adds nothing to ACL
// LOG.
func (e Entrance) Permits(who Credentials, args [][]byte) error {
	access := &e.server.access
	u, cmd := access.users.Named(who.User), access.commands.called(args)
	switch {
	case u == nil:
		return ErrRevoked
	case cmd == nil:
		return errors.New(errUnknownCommand(args))
	case !cmd.arityOK(len(args)):
		return errors.New(errArity(cmd.FullName()))
	}
	call := access.callOf(cmd, args)
	if why, _ := u.Check(&call); why != acl.Allowed {
		return errors.New("NOPERM " + describeDenial(why, who.User, cmd.FullName()))
	}
	return nil
}

// connectionBound are the commands that wait, change their connection, or have no single reply, apart from those whose
// flags say so.
var connectionBound = map[string]bool{
	"select": true, "readonly": true, "readwrite": true, "asking": true, "unwatch": true, "wait": true,
	"monitor": true, "sync": true, "shutdown": true, "import": true, "snapshot|open": true, "snapshot|read": true,
	"client|setname": true, "client|setinfo": true, "client|reply": true, "client|tracking": true,
	"client|caching": true, "client|no-evict": true, "client|no-touch": true, "debug|sleep": true,
}

// CheckOneShot returns why a call cannot be the only one of its connection, or nil. An unknown command passes, and gets
// its usual error. A name that rename-command has taken away does not: it stays hidden from every client.
func (e Entrance) CheckOneShot(args [][]byte) error {
	t := e.server.opts.Commands
	if t.builtin != nil {
		if was := t.builtin.Lookup(args[0]); was != nil && was != t.Lookup(args[0]) {
			return fmt.Errorf("rename-command hides %s on this node: to use it here, restrict it with ACL rules",
				strings.ToUpper(was.Name))
		}
	}
	cmd := t.called(args)
	if cmd == nil {
		return nil
	}
	if canWait(cmd, args) || cmd.Has(FlagNoAuth) || cmd.notQueued || cmd.inSubscriberMode && cmd.Name != "ping" ||
		connectionBound[cmd.FullName()] || cmd.parent != nil && connectionBound[cmd.parent.Name] {
		return fmt.Errorf("%s waits or depends on its connection: run it in redis-cli",
			strings.ToUpper(strings.ReplaceAll(cmd.FullName(), "|", " ")))
	}
	return nil
}

// canWait reports whether a call may block. A stream is read without waiting unless the call says BLOCK.
func canWait(cmd *Command, args [][]byte) bool {
	if cmd.Name == "xread" || cmd.Name == "xreadgroup" {
		return slices.ContainsFunc(args, func(arg []byte) bool { return types.Is(arg, "block") })
	}
	return cmd.Has(FlagBlocking)
}

// MayHoldSecret reports whether a call has something that SLOWLOG would hide. So may any call of an unknown command,
// such as a mistyped AUTH, and of MIGRATE and SENTINEL, which take passwords in Redis.
func (e Entrance) MayHoldSecret(args [][]byte) bool {
	cmd := e.server.opts.Commands.called(args)
	if cmd == nil || types.Is(args[0], "migrate") || types.Is(args[0], "sentinel") {
		return true
	}
	return !slices.EqualFunc(redacted(cmd, args), args, bytes.Equal)
}
