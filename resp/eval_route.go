package resp

import (
	"errors"

	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/resp/plan"
	"shoal/ring"
)

// In a merging database 0, the declared keys do not always tell where a script must run: it may declare none, or list
// the keys of all slots. Such a script first makes a dry run on the client's node, up to the first command that
// decides.
//
// A command that lists all slots fails in the dry run, as it would in an atomic script. A script that catches that
// error and goes on to use a key, other than to delete it, does not depend on the list and stays atomic.
//
// In a strong database 0, a script that declares no keys makes the dry run too, up to its first use of the database. If
// it loops before that, it then keeps only its client's node busy, and not the whole database.

// errListsCluster is the error for a script that runOnCluster must run, where that is not possible.
const errListsCluster = "ERR a script that lists the keys of database 0 is not atomic, so it cannot be part of a " +
	"transaction: send it outside MULTI, or use one of databases 1 to 15"

// dryRunLimits bound a dry run while it is in the event loop.
var dryRunLimits = script.Limits{Steps: 50_000, Bytes: 4 << 20}

// needsDryRun reports whether a script must be routed by routeScript.
func (e *evaluation) needsDryRun(session plan.Session) bool {
	return session.DB == 0 && len(e.run.Keys) == 0 || !session.DatabaseIsUnit() && e.mayList()
}

func (e *evaluation) mayList() bool { return e.run.Program != nil && e.run.Program.MayList() }

// routeScript returns the key in whose slot a script of database 0 must run, or nil if it uses none. The error is
// errListsCluster if the script must run on the cluster.
func routeScript(s *Server, c *Conn, e *evaluation, command [][]byte) (key []byte, errText string) {
	m := s.machines.get(s)
	defer s.machines.put(m)
	d := newDryRun(s, c, e, s.ForHurriedScripts(s.opts.Relay))
	reply, over := d.run(m, e.run, dryRunLimits)
	if over && !d.decided && !d.listsCluster {
		c.outsideLoop(func() {
			defer s.machines.turn(s.clients.stop)()
			running := s.beginScript(e.name(), e.run.Library != nil, command)
			defer s.opts.Scripts.End(running)
			d = newDryRun(s, c, e, s.ForScripts())
			d.commands.Stop = running.Check
			if reply, over = d.run(m, e.run, longLimits); over && !d.decided {
				errText = reply.Err
			}
		})
	}
	// A transaction cannot run a script on the cluster, so there it is enough that the script survives the error.
	survives := c.tx.state == executing && !over && reply.Form != types.Error
	switch {
	case errText != "":
		return nil, errText
	case d.listsCluster && !survives:
		return nil, errListsCluster
	case isReservedKey(d.key):
		return nil, types.ErrForeignKey
	}
	return d.key, ""
}

// dryRun is a script.Space that stops a script as soon as it is known where it must run. It stores and sends nothing.
type dryRun struct {
	commands script.Commands
	mayList  bool
	strong   bool // the database is strong

	key          []byte // the first one that the script has declared or used
	listsCluster bool
	refusals     int // of commands that list all slots
	decided      bool
}

func newDryRun(s *Server, c *Conn, e *evaluation, server script.Server) *dryRun {
	d := &dryRun{mayList: e.mayList(), strong: c.inStrongDB(), commands: localCommands(s, c, e)}
	d.commands.Keys, d.commands.Server = &types.Space{Rules: new(types.Rules)}, server
	if forbids := d.commands.Forbids; forbids != nil { // the real run logs what is denied
		d.commands.Forbids = func(command [][]byte, _ bool) string { return forbids(command, true) }
	}
	if len(e.run.Keys) > 0 {
		d.key = e.run.Keys[0]
	}
	return d
}

// maxDryRefusals ends the dry run of a script that repeats a listing command until it succeeds.
const maxDryRefusals = 16

var errDecided = errors.New("the dry run is over")

func (d *dryRun) run(m *script.Machine, run script.Run, limits script.Limits) (reply types.Reply, over bool) {
	run.Space, run.Limits = d, limits
	run.Stop = func() error {
		if d.decided {
			return errDecided
		}
		return d.commands.Check()
	}
	reply, over = m.Run(&run)
	return reply, over || !d.decided && d.commands.Check() != nil
}

// Allows and Knows serve redis.acl_check_cmd.
func (d *dryRun) Allows(command [][]byte) bool { return d.commands.Allows(command) }
func (d *dryRun) Knows(command [][]byte) bool  { return d.commands.Knows(command) }

func (d *dryRun) Call(command [][]byte) types.Reply {
	if d.decided {
		return types.Reply{}
	}
	if lists, slot, oneSlot := d.commands.Listing(command); lists {
		if d.strong || d.commands.Elsewhere() || oneSlot && d.key != nil && slot == ring.SlotOf(d.key) {
			d.decided = true
			return types.Reply{}
		}
		d.refusals++
		d.listsCluster, d.decided = true, d.refusals == maxDryRefusals
		return types.Reply{Form: types.Error, Err: errListsCluster}
	}
	key := d.commands.KeyOf(command)
	if key == nil {
		return d.commands.Call(command)
	}
	if d.key == nil {
		d.key = append([]byte{}, key...)
	}
	deletes := d.commands.Deletes(command)
	d.listsCluster = d.listsCluster && deletes
	d.decided = d.strong || !deletes || !d.mayList && !d.listsCluster
	return types.Reply{Form: types.Int}
}
