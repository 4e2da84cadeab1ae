package resp

import (
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/resp/plan"
)

var evalCode, evalSHACode = types.Named("eval"), types.Named("evalsha")

// lockRelease returns the script of a call that only releases a lock, and otherwise nil. Such a call becomes a
// single-key operation that joins the batch. A restricted user's call does not, because the interpreter must check each
// of its commands.
func lockRelease(s *Server, c *Conn, cmd *Command, args [][]byte) (p *script.Program) {
	if cmd.Data == nil || len(args) != 5 || string(args[2]) != "1" || s.access.restrictedUser(c) != nil {
		return nil
	}
	switch cmd.Data.Code {
	case evalCode:
		p = s.opts.Scripts.WithText(args[1])
	case evalSHACode:
		p = s.opts.Scripts.Named(args[1])
	}
	if p == nil || !p.Releases() || !s.Commands().keepsNames("get", "del", "unlink") {
		return nil
	}
	return p
}

// addLockRelease queues a call that lockRelease has recognized.
func (v *batcher) addLockRelease(session plan.Session, cmd *Command, p *script.Program, args [][]byte) {
	first := len(v.ops)
	v.add(session.KeyOp(types.Release, args[3], args[4:]), types.Single)
	v.enqueue(pending{cmd: cmd, args: args, release: p}, first)
}
