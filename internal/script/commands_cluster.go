package script

import (
	"bytes"

	"shoal/internal/types"
)

// The keys of database 0 are on many nodes, so a script that lists them cannot be atomic. It runs on a Cluster instead,
// where each command takes effect by itself. To keep that harmless, such a script may either read values or delete
// keys, and may write nothing else.

// Cluster executes ordinary commands in database 0.
type Cluster interface {
	// Do executes one step of a data command that does not write. For a command on several keys at once, key is the
	// first of them, and args holds all arguments.
	Do(code types.Code, key []byte, args [][]byte) types.Reply

	// Delete deletes keys, which may repeat, and replies as DEL does.
	Delete(keys [][]byte) types.Reply

	// Call runs a command on a whole database, or one that publishes a message.
	Call(command [][]byte) types.Reply
}

const (
	errClusterWrite = "ERR a script that lists the keys of database 0 is not atomic, so its only writes may be DEL " +
		"and UNLINK: use one of databases 1 to 15 (SELECT 1, or /1 at the end of the URL)"
	errClusterMix = "ERR a script that lists the keys of database 0 is not atomic, so it cannot both read values and " +
		"delete keys: use one of databases 1 to 15 (SELECT 1, or /1 at the end of the URL)"
)

const (
	maxQueuedDeletions = 1024
	// clusterScanCount replaces SCAN's default COUNT of 10, because each page costs a round trip to other nodes.
	clusterScanCount = "1000"
)

// clusterRun is the state of a script that runs on a Cluster.
type clusterRun struct {
	readValues bool
	deleted    bool     // a deletion was sent or queued
	queued     [][]byte // keys to delete before the next command of another kind
	ignored    bool     // the script discards the reply to the current command
	failed     string   // the error of a queued deletion
}

// metadataCommands reveal nothing about a key's value, so a script may use them to decide what to delete.
var metadataCommands = map[string]bool{
	"exists": true, "type": true, "ttl": true, "pttl": true, "expiretime": true, "pexpiretime": true,
	"object|idletime": true, "object|freq": true, "object|encoding": true, "memory|usage": true,
}

// OnCluster is the Space of a script whose Commands have a Cluster.
type OnCluster struct{ *Commands }

// CallIgnoringReply is Call for a redis.call whose result the script discards. Such deletions are sent in batches, so
// that a flush does not take a round trip for each key.
func (c OnCluster) CallIgnoringReply(command [][]byte) types.Reply {
	c.cluster.ignored = true
	defer func() { c.cluster.ignored = false }()
	return c.Call(command)
}

// Deletes reports whether a command is DEL or UNLINK.
func (c *Commands) Deletes(command [][]byte) bool {
	command = c.builtin(command)
	return command != nil && (types.Is(command[0], "del") || types.Is(command[0], "unlink"))
}

// Finish sends the deletions that are still queued. It reports whether the script may have deleted keys, and
// the error of a queued deletion. That error fails the script even if it was caught, because it belongs to an earlier
// command.
func (c OnCluster) Finish() (deleted bool, errText string) {
	return c.cluster.deleted, c.sendDeletions()
}

func (c *Commands) sendDeletions() (errText string) {
	if r := &c.cluster; len(r.queued) > 0 && r.failed == "" {
		r.failed, r.queued = c.Cluster.Delete(r.queued).Err, nil
	}
	return c.cluster.failed
}

// admitOnCluster handles a data command that writes or that must be refused. It leaves other commands to the caller.
func (c *Commands) admitOnCluster(cmd *types.Command, command [][]byte) (reply types.Reply, handled bool) {
	r := &c.cluster
	deletes := cmd.Code == delCode || cmd.Code == unlinkCode
	readsValue := !cmd.Code.Write() && !metadataCommands[cmd.Name]
	switch {
	case cmd.Code.Write() && !deletes:
		return refuse(errClusterWrite), true
	case deletes && r.readValues, readsValue && r.deleted:
		return refuse(errClusterMix), true
	}
	r.readValues, r.deleted = r.readValues || readsValue, r.deleted || deletes
	if deletes && r.ignored && r.failed == "" && len(r.queued) < maxQueuedDeletions {
		for _, key := range command[1:] {
			r.queued = append(r.queued, bytes.Clone(key))
		}
		return types.Reply{}, true
	}
	switch errText := c.sendDeletions(); {
	case errText != "":
		return refuse(errText), true
	case deletes:
		return c.Cluster.Delete(command[1:]), true
	}
	return reply, false
}

func (c *Commands) callOnCluster(cmd *keylessCommand, command [][]byte) types.Reply {
	flushes := cmd.writes && cmd.scope == scopeDatabase
	if flushes && c.cluster.readValues {
		return refuse(errClusterMix)
	}
	if errText := c.sendDeletions(); errText != "" {
		return refuse(errText)
	}
	c.cluster.deleted = c.cluster.deleted || flushes
	if types.Is(command[0], "scan") {
		if scan, errText := types.ParseKeyScan(command[1:]); errText == "" && scan.Count == 0 {
			command = append(command[:len(command):len(command)], []byte("COUNT"), []byte(clusterScanCount))
		}
	}
	return c.Cluster.Call(command)
}
