package script

import (
	"strconv"

	"shoal/internal/types"
	"shoal/ring"
)

// Server answers a script's questions about the node that runs it.
type Server interface {
	// Describe returns whether a call is of a command that the server knows, and whether scripts may make it.
	Describe(command [][]byte) ServerCommand

	// Run runs a call that Describe allows. It returns the error types.ErrLongScript if it would have to wait.
	Run(command [][]byte) types.Reply

	// Receivers returns the number of clients in the cluster that a message on a channel would reach.
	Receivers(channel []byte, sharded bool) int
}

// ServerCommand describes a call of a command such as INFO or PUBSUB NUMSUB.
type ServerCommand struct {
	Known    bool
	Arity    int
	NoScript bool   // Redis does not allow it in scripts
	Refusal  string // the error for a command that Redis allows in scripts, but that cannot work here
}

// keylessCommand is a command that names no key, and that this package implements.
type keylessCommand struct {
	arity  int
	writes bool // read-only scripts may not call it
	scope  commandScope
	run    func(c *Commands, command [][]byte) types.Reply
}

// commandScope is what a keylessCommand reads or changes.
type commandScope uint8

const (
	scopeScript commandScope = iota
	scopeChannel
	scopeDatabase
)

var keyless = map[string]keylessCommand{
	"echo":      {2, false, scopeScript, (*Commands).echo},
	"ping":      {-1, false, scopeScript, (*Commands).ping},
	"select":    {2, false, scopeScript, (*Commands).selectDatabase},
	"time":      {1, false, scopeScript, (*Commands).time},
	"publish":   {3, true, scopeChannel, publish(types.Published)},
	"spublish":  {3, true, scopeChannel, publish(types.PublishedToShard)},
	"scan":      {-2, false, scopeDatabase, (*Commands).list},
	"keys":      {2, false, scopeDatabase, (*Commands).list},
	"dbsize":    {1, false, scopeDatabase, (*Commands).list},
	"randomkey": {1, false, scopeDatabase, (*Commands).list},
	"flushdb":   {-1, true, scopeDatabase, (*Commands).list},
	"flushall":  {-1, true, scopeDatabase, func(*Commands, [][]byte) types.Reply { return refuse(errFlushAll) }},
}

const errFlushAll = "ERR FLUSHALL cannot be part of a script's atomic writes, because other nodes hold the other " +
	"databases: call FLUSHDB, or send FLUSHALL outside the script"

// callKeyless checks and runs a command that is not a data command. name is its name in lower case.
func (c *Commands) callKeyless(name []byte, command [][]byte) types.Reply {
	cmd, ok := keyless[string(name)]
	switch {
	case noScript[string(name)]:
		return refuse(errForbidden)
	case !ok:
		return c.callServer(command)
	case !rightArity(cmd.arity, len(command)):
		return refuse(errArity)
	}
	if errText := c.checkAccess(command, cmd.writes); errText != "" {
		return refuse(errText)
	}
	if c.Cluster != nil && cmd.scope != scopeScript {
		return c.callOnCluster(&cmd, command)
	}
	return cmd.run(c, command)
}

func (c *Commands) callServer(command [][]byte) types.Reply {
	var cmd ServerCommand
	if c.Server != nil {
		cmd = c.Server.Describe(command)
	}
	switch {
	case !cmd.Known:
		return refuse(errUnknown)
	case !rightArity(cmd.Arity, len(command)):
		return refuse(errArity)
	case cmd.NoScript:
		return refuse(errForbidden)
	case cmd.Refusal != "":
		return refuse(cmd.Refusal)
	}
	if errText := c.checkAccess(command, false); errText != "" {
		return refuse(errText)
	}
	return c.Server.Run(command)
}

func (*Commands) echo(command [][]byte) types.Reply {
	return types.Reply{Form: types.Bulk, Value: command[1]}
}

func (c *Commands) ping(command [][]byte) types.Reply {
	switch len(command) {
	case 1:
		return types.Reply{Form: types.Simple, Value: []byte("PONG")}
	case 2:
		return c.echo(command)
	}
	return refuse("ERR wrong number of arguments for 'ping' command")
}

func (c *Commands) selectDatabase(command [][]byte) types.Reply {
	switch db, ok := types.ParseInt(command[1]); {
	case !ok:
		return refuse("ERR value is not an integer or out of range")
	case db < 0 || db >= ring.Databases:
		return refuse("ERR DB index is out of range")
	case c.Cluster == nil:
		c.elsewhere = int(db) != c.Keys.Database()
	case db != 0:
		return refuse(errOtherDatabase)
	}
	return types.Reply{Form: types.OK}
}

// time advances during a run, as in Redis, although keys expire by the time at which the run began.
func (c *Commands) time(command [][]byte) types.Reply {
	if c.Server != nil {
		return c.Server.Run(command)
	}
	return types.BulkList([][]byte{strconv.AppendInt(nil, c.Now/1000, 10), strconv.AppendInt(nil, c.Now%1000*1000, 10)})
}

// publish queues a message until the script's writes are stored, and replies with the number of its subscribers now.
func publish(class types.Events) func(c *Commands, command [][]byte) types.Reply {
	return func(c *Commands, command [][]byte) types.Reply {
		c.Keys.Publish(class, string(command[1]), command[2])
		reply := types.Reply{Form: types.Int}
		if c.Server != nil {
			reply.Int = int64(c.Server.Receivers(command[1], class == types.PublishedToShard))
		}
		return reply
	}
}
