package resp

import "shoal/internal/types"

// Values that the documentation of many commands shares.
const (
	constant = "O(1)"

	groupConnection = "connection"
	groupGeneric    = "generic"
	groupServer     = "server"
	groupCluster    = "cluster"

	groupPubsub       = "pubsub"
	groupScripting    = "scripting"
	groupTransactions = "transactions"
)

var (
	aclScripting   = []string{"scripting"}
	aclConnection  = []string{"connection"}
	aclTransaction = []string{"transaction"}
	aclKeyspace    = []string{"keyspace"}
	aclDangerous   = []string{"dangerous"}
	aclFlush       = []string{"keyspace", "dangerous"}

	tipsVaries   = []string{"nondeterministic_output"}
	tipsAnyOrder = []string{"nondeterministic_output_order"}

	optional = []string{"optional"}
	multiple = []string{"multiple"}

	optionalList = []string{"optional", "multiple"}
	notKeys      = []string{"not_key"}

	argValue = text("value")
	argOnOff = []types.Argument{
		{Name: "enabled", Kind: "oneof", Args: []types.Argument{types.Token("on", "ON"), types.Token("off", "OFF")}},
	}
	argFlush = types.Choice("flush_type", types.Token("async", "ASYNC"), types.Token("sync", "SYNC"))
)

func text(name string) types.Argument { return types.Argument{Name: name, Kind: "string"} }

// block is an argument that consists of others.
func block(name string, flags []string, args ...types.Argument) types.Argument {
	return types.Argument{Name: name, Kind: "block", Flags: flags, Args: args}
}
