package resp

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"

	"shoal/internal/script"
	"shoal/internal/timeline"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// A script that lists the keys of database 0 runs on the client's node, and each of its commands is an ordinary one;
// see script.Cluster. It holds no lock and mostly waits for other nodes, so it does not take a machinePool.turn.

// maxClusterScripts bounds how many of them run at once on a node, and so their memory. The others wait.
const maxClusterScripts = 8

// runOnCluster runs a call for which routeScript has returned errListsCluster.
func runOnCluster(s *Server, c *Conn, cmd *types.Command, args [][]byte, w *Writer) {
	e, errText := resolveScript(s, c, cmd, args)
	if errText != "" {
		w.Error(errText)
		return
	}
	var reply types.Reply
	c.outsideLoop(func() {
		s.clusterScripts <- struct{}{}
		defer func() { <-s.clusterScripts }()
		reply = evalOnCluster(s, c, &e, args)
	})
	s.noteScriptError(c, cmd, args, reply.Err)
	writeResult(w, new(wire.Reply(reply)))
}

func evalOnCluster(s *Server, c *Conn, e *evaluation, args [][]byte) types.Reply {
	running := s.beginScript(e.name(), e.run.Library != nil, args)
	defer s.opts.Scripts.End(running)
	m := s.machines.get(s)
	defer s.machines.put(m)
	commands := localCommands(s, c, e)
	commands.Server, commands.Cluster = s.ForScripts(), scriptCluster{s, c}
	space, run := script.OnCluster{Commands: &commands}, e.run
	run.Space, run.Limits, run.Stop, run.Seed = space, longLimits, running.Check, rand.Int32()
	run.Log = s.logFromScript
	reply, aborted := m.Run(&run)
	deleted, errText := space.Finish()
	if errText != "" {
		reply = types.Reply{Form: types.Error, Err: errText}
	}
	if deleted && reply.Form == types.Error {
		reply.Err = errorAfterDeletions(reply.Err, aborted)
	}
	return reply
}

// logFromScript implements redis.log.
func (s *Server) logFromScript(level int, text string) {
	ctx := timeline.Unrecorded(context.Background())
	switch level {
	case script.LogWarning:
		s.opts.Log.WarnContext(ctx, text)
	case script.LogNotice:
		s.opts.Log.InfoContext(ctx, text)
	default:
		s.opts.Log.Debug(text)
	}
}

// localCommands returns the settings and permissions of a script that runs on its client's node.
func localCommands(s *Server, c *Conn, e *evaluation) script.Commands {
	commands := script.Commands{
		Settings: c.session().Settings, Now: s.opts.Now().UnixMilli(), ReadOnly: e.readOnly,
		BuiltinName: s.Commands().BuiltinName,
	}
	if s.access.restrictedUser(c) != nil {
		commands.Forbids = s.ScriptRules(cmp.Or(c.userName(), emptyNameInScripts))
	}
	return commands
}

// discardNotices removes the claim that an aborted script has written nothing.
var discardNotices = strings.NewReplacer(", and its writes were discarded", "", " Its writes were discarded.", "")

// errorAfterDeletions corrects the error of a script that may have deleted keys. Its prefix is never one that clients
// retry, because those promise that nothing was written.
func errorAfterDeletions(errText string, aborted bool) string {
	const notice = "the keys that the script has deleted stay deleted"
	switch {
	case isRetryable(errText):
		return "ERR " + notice + ", but then it failed: " + errText
	case aborted:
		return discardNotices.Replace(errText) + " (" + notice + ")"
	}
	return errText
}

// scriptCluster implements script.Cluster with a client's connection.
type scriptCluster struct {
	server *Server
	conn   *Conn
}

func (x scriptCluster) Do(code types.Code, key []byte, args [][]byte) types.Reply {
	if isReservedKey(key) {
		return types.Reply{Form: types.Error, Err: types.ErrForeignKey}
	}
	if t := x.conn.tracker.Load(); t.tracksNext() && !code.Write() {
		x.server.tracking.recordKeys(x.conn, t, slices.Clone(key))
	}
	r := x.conn.execOne(wire.Op{Code: code, Key: key, Args: args, ReadOne: x.conn.ReadOnly()})
	if r.Status != wire.OK {
		return types.Reply{Form: types.Error, Err: errOfResult(&r)}
	}
	return types.Reply{Form: r.Form, Int: r.Int, Value: r.Value}
}

var deleteCode = types.Named("del")

func (x scriptCluster) Delete(keys [][]byte) types.Reply {
	ops, seen := make([]wire.Op, 0, len(keys)), make(map[string]bool, len(keys))
	for _, key := range keys {
		if isReservedKey(key) {
			return types.Reply{Form: types.Error, Err: types.ErrForeignKey}
		}
		if !seen[string(key)] {
			seen[string(key)], ops = true, append(ops, wire.Op{Code: deleteCode, Key: key})
		}
	}
	total := joinedReply{join: types.Sum}
	for some := range slices.Chunk(ops, batchOps) {
		res := make([]wire.Result, len(some))
		x.conn.exec(some, res)
		for i := range res {
			total.add(&res[i])
		}
		if total.failed.Status != wire.OK {
			return types.Reply{Form: types.Error, Err: errOfResult(&total.failed)}
		}
	}
	return types.Reply{Form: types.Int, Int: total.sum}
}

func (x scriptCluster) Call(command [][]byte) types.Reply {
	cmd := x.server.Commands().beforeRenames().called(command)
	return captureReply(func(w *Writer) { cmd.Run(x.server, x.conn, command, w) })
}
