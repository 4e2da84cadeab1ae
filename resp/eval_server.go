package resp

import (
	"cmp"
	"slices"
	"strings"

	"shoal/internal/pubsub"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/resp/proto"
)

// scriptServer runs commands such as INFO and PUBSUB for scripts, with the handlers that clients use.
type scriptServer struct {
	server  *Server
	topics  Topics
	mayWait bool // otherwise it runs only commands that are fast and never take the node's lock
}

// ForScripts returns the script.Server of a script that runs outside the event loop, without the node's lock.
func (s *Server) ForScripts() script.Server {
	return &scriptServer{server: s, topics: s.opts.Relay, mayWait: true}
}

// ForHurriedScripts returns the script.Server of a script that other clients wait for. It asks only topics, and never
// the Backend's state, so the caller may hold the node's lock if topics does not take it.
func (s *Server) ForHurriedScripts(topics Topics) script.Server {
	return &scriptServer{server: s, topics: topics}
}

const (
	errMoveInScript = "ERR a script cannot use the keys of another database: send MOVE outside the script"
	errRingInScript = "ERR a script may run more than once, so it cannot administer the cluster: send the command " +
		"outside the script"
)

// lookup finds the command of a call that uses built-in names, or returns nil.
func (x *scriptServer) lookup(command [][]byte) *Command {
	return x.server.Commands().beforeRenames().called(command)
}

// beforeRenames returns the table in which commands have their built-in names.
func (t *Table) beforeRenames() *Table { return cmp.Or(t.builtin, t) }

func (x *scriptServer) Describe(command [][]byte) script.ServerCommand {
	cmd := x.lookup(command)
	if cmd == nil || len(cmd.Subcommands) > 0 && len(command) > 1 {
		return describeUnsupported(command)
	}
	d := script.ServerCommand{Known: true, Arity: cmd.Arity, NoScript: cmd.Has(FlagNoscript)}
	switch container, _, _ := strings.Cut(cmd.FullName(), "|"); {
	case cmd.Name == "move":
		d.Refusal = errMoveInScript
	case container == "ring", container == "cluster" && cmd.Has(FlagAdmin):
		d.Refusal = errRingInScript
	}
	return d
}

func describeUnsupported(command [][]byte) script.ServerCommand {
	name := folded(clip(command[0], maxErrorArg))
	if !isUnsupportedCommand(name) {
		if len(command) == 1 {
			return script.ServerCommand{}
		}
		name += "|" + folded(clip(command[1], maxErrorArg))
	}
	if unsupportedReason(name) == "" {
		return script.ServerCommand{}
	}
	refusal := explainUnsupported("ERR This Redis command is not allowed from script", name)
	return script.ServerCommand{Known: true, Arity: -1, Refusal: refusal}
}

// quickInScripts are the commands, besides PUBSUB and HELP, that are fast and never take the node's lock.
var quickInScripts = []string{
	"asking", "readonly", "readwrite", "lastsave", "lolwut", "cluster|keyslot", "cluster|myid", "command|count",
	"command|getkeys", "command|getkeysandflags", "time", "wait", "waitaof", "cluster|myshardid",
}

// isQuick reports whether a call is fast and never takes the node's lock.
func isQuick(cmd *Command, command [][]byte) bool {
	if cmd.Name == "info" { // scripts ask it for the version
		return len(command) == 2 && types.Is(command[1], "server")
	}
	return cmd.Name == "help" || slices.Contains(quickInScripts, cmd.FullName())
}

func (x *scriptServer) Run(command [][]byte) types.Reply {
	s, cmd := x.server, x.lookup(command)
	switch {
	case strings.HasPrefix(cmd.FullName(), "pubsub|") && cmd.Name != "help":
		return captureReply(func(w *Writer) { describeTopics(x.topics, command, w) })
	case !x.mayWait && !isQuick(cmd, command):
		return types.Reply{Form: types.Error, Err: types.ErrLongScript}
	}
	// As in Redis, the script has a client of its own, so READONLY does not affect the caller's connection.
	c := &Conn{backend: s.Backend(), settings: s.Settings()}
	return captureReply(func(w *Writer) { cmd.Run(s, c, command, w) })
}

func (x *scriptServer) Receivers(channel []byte, sharded bool) int {
	if sharded {
		return x.topics.Receivers(pubsub.Shard, channel)
	}
	return x.topics.Receivers(pubsub.Channel, channel)
}

// captureReply returns the reply that a handler writes, as a script's command returns it.
func captureReply(run func(w *Writer)) types.Reply {
	w := proto.NewWriter(3, nil, nil)
	run(&w)
	b := w.Bytes()
	if b[0] == '-' {
		return types.Reply{Form: types.Error, Err: string(b[1 : len(b)-len("\r\n")])}
	}
	return types.Reply{Form: types.Tree, Value: b}
}
