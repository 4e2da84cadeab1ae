package resp

import "strings"

// unsupportedCommand is a Redis 7.4 command that shoal does not implement. Clients that call it are told why, and ACL
// rules and rename-command may name it.
type unsupportedCommand struct {
	name       string   // "cluster|reset" for a subcommand
	categories []string // its ACL categories in Redis
	reason     string
}

const (
	noReplication = "shoal does not use Redis replication: nodes that join the cluster replicate automatically."
	useImport     = noReplication + " To copy the data of a Redis server, run shoal import."
	noSlotControl = "The ring assigns slots to nodes: use RING WEIGHT, RING LEAVE or CLUSTER MEET to change it."
	noReplicaRole = "Nodes have no primary or replica role: CLUSTER SLOTS lists the owners of each slot."
	noRingEditing = "Nodes agree on the ring and save it automatically: RING STATUS shows it."
	noModules     = "shoal does not support modules."
)

var (
	aclAdmin         = []string{"admin", "slow", "dangerous"}
	aclKeyspaceWrite = []string{"keyspace", "write", "slow", "dangerous"}
)

var unsupportedCommands = []unsupportedCommand{
	{"bgrewriteaof", aclAdmin, "The write-ahead log is trimmed automatically."},
	{"cluster|addslotsrange", aclAdmin, noSlotControl},
	{"cluster|bumpepoch", aclAdmin, noRingEditing},
	{"cluster|count-failure-reports", aclAdmin, "Nodes keep no failure reports: RING STATUS shows which are down."},
	{"cluster|delslotsrange", aclAdmin, noSlotControl},
	{"cluster|failover", aclAdmin, noReplicaRole},
	{"cluster|flushslots", aclAdmin, noSlotControl},
	{"cluster|getkeysinslot", []string{"slow"}, "Slots move between nodes automatically: use SCAN to list keys."},
	{"cluster|replicas", aclAdmin, noReplicaRole},
	{"cluster|replicate", aclAdmin, noReplicaRole},
	{"cluster|reset", aclAdmin, "To reset a node, remove it with RING LEAVE and empty its data directory."},
	{"cluster|saveconfig", aclAdmin, noRingEditing},
	{"cluster|set-config-epoch", aclAdmin, noRingEditing},
	{"cluster|slaves", aclAdmin, noReplicaRole},
	{"failover", aclAdmin, "Use SENTINEL FAILOVER on --sentinel-port, or RING PREFER."},
	{"migrate", aclKeyspaceWrite, "Use DUMP and RESTORE to copy keys to another server."},
	{"module|load", aclAdmin, noModules},
	{"module|loadex", aclAdmin, noModules},
	{"module|unload", aclAdmin, noModules},
	{"psync", aclAdmin, noReplication},
	{"replicaof", aclAdmin, useImport},
	{"restore-asking", aclKeyspaceWrite, "Slots move between nodes automatically: use RESTORE to import a key."},
	{"sentinel", aclAdmin, "Start the nodes with --sentinel-port, and connect to that port."},
	{"slaveof", aclAdmin, useImport},
	{"swapdb", []string{"keyspace", "write", "fast", "dangerous"},
		"Databases are stored on different nodes: MOVE the keys, or let clients SELECT the other database."},
}

// unsupportedReason returns why a command, given by its full name in lower case, is not supported, or "".
func unsupportedReason(name string) string {
	for _, c := range unsupportedCommands {
		if c.name == name {
			return c.reason
		}
	}
	return ""
}

// isUnsupportedCommand reports whether name, in lower case, is an unsupported command that is not a subcommand.
func isUnsupportedCommand(name string) bool {
	return !strings.Contains(name, "|") && unsupportedReason(name) != ""
}

// explainUnsupported appends the reason to Redis's error for an unknown command, which clients match by its prefix.
func explainUnsupported(errText, name string) string {
	reason := unsupportedReason(name)
	if reason == "" {
		return errText
	}
	return strings.TrimSuffix(errText, " ") + " (" + strings.ToUpper(strings.ReplaceAll(name, "|", " ")) +
		" is not supported. " + reason + ")"
}
