package resp

import (
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/resp/plan"
)

var evalCode, evalSHACode = types.Named("eval"), types.Named("evalsha")

// releaseOf is the program of a call that only releases a lock, nil for any other. Such a call is one operation on one
// key, which joins the batch as a SET does. The commands of a user with rules are checked one by one, by the
// interpreter.
func lockRelease(s *Server, c *Conn, cmd *Command, args [][]byte) (p *script.Program) {
	if cmd.Data == nil || len(args) != 5 || string(args[2]) != "1" || s.access.restrictedUser(c) != nil {
		return nil
	}
	switch cmd.Data.Code {
	case evalCode:
		p = s.opts.Scripts.withText(args[1])
	case evalSHACode:
		p = s.opts.Scripts.Named(args[1])
	}
	if p == nil || !p.Releases() || !s.Commands().keepsNames("get", "del", "unlink") {
		return nil
	}
	return p
}

// planRelease takes in such a call.
func (v *batcher) addLockRelease(session plan.Session, cmd *Command, p *script.Program, args [][]byte) {
	first := len(v.ops)
	v.add(session.KeyOp(types.Release, args[3], args[4:]), types.Single)
	v.enqueue(cmd, p, first)
}

// releaseArgs are the arguments of such a call before its key.
func (p *pending) releaseArgs() [][]byte {
	if p.cmd.Data.Code == evalCode {
		return [][]byte{p.release.Text, []byte("1")}
	}
	return [][]byte{[]byte(p.release.SHA), []byte("1")}
}
