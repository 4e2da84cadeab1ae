package types

// Help is the documentation that COMMAND DOCS and COMMAND INFO report for a command.
type Help struct {
	Summary, Since, Group, Complexity string

	ACL      []string // categories that do not follow from the flags
	Tips     []string // advice for cluster clients and proxies
	KeyFlags []string // what the command does with its keys, in the words of Redis's key specifications
	// what it does with the keys after the first, if that differs; ACL key permissions are derived from these
	OtherKeyFlags []string
	Args          []Argument
}

// Argument is an entry of COMMAND DOCS' "arguments".
type Argument struct {
	Name, Kind string
	Token      string
	Flags      []string
	Args       []Argument
}

// Values shared by the help of many commands.
const (
	constant = "O(1)"
	perKey   = "O(N) where N is the number of keys"
	perByte  = "O(N) where N is the length of the value"

	groupString   = "string"
	groupGeneric  = "generic"
	groupSiblings = "siblings"
)

var (
	aclKeyspace = []string{"keyspace"}
	aclString   = []string{"string"}

	keyRead      = []string{"RO", "access"}
	keyLook      = []string{"RO"}
	keyOverwrite = []string{"OW", "update"}
	keyExchange  = []string{"RW", "access", "update"}
	keyUpdate    = []string{"RW", "update"}
	keyInsert    = []string{"RW", "insert"}
	keyRemove    = []string{"RM", "delete"}

	tipsVaries = []string{"nondeterministic_output"}
	tipsGather = []string{"request_policy:multi_shard"}
	tipsSum    = []string{"request_policy:multi_shard", "response_policy:agg_sum"}
	tipsAllOK  = []string{"request_policy:multi_shard", "response_policy:all_succeeded"}

	argKey     = Argument{Name: "key", Kind: "key"}
	argKeys    = Argument{Name: "key", Kind: "key", Flags: []string{"multiple"}}
	argValue   = Argument{Name: "value", Kind: "string"}
	argContext = Argument{Name: "context", Kind: "string"}
	argSeconds = Argument{Name: "seconds", Kind: "integer"}
	argMillis  = Argument{Name: "milliseconds", Kind: "integer"}
	argUnix    = Argument{Name: "unix-time-seconds", Kind: "unix-time"}
	argUnixMs  = Argument{Name: "unix-time-milliseconds", Kind: "unix-time"}

	timeChoices = []Argument{
		{Name: "seconds", Kind: "integer", Token: "EX"},
		{Name: "milliseconds", Kind: "integer", Token: "PX"},
		{Name: "unix-time-seconds", Kind: "unix-time", Token: "EXAT"},
		{Name: "unix-time-milliseconds", Kind: "unix-time", Token: "PXAT"},
	}
)

func integer(name string) Argument { return Argument{Name: name, Kind: "integer"} }

// Token returns an argument that is a literal word.
func Token(name, word string) Argument { return Argument{Name: name, Kind: "pure-token", Token: word} }

// optional marks an argument as optional.
func optional(a Argument) Argument {
	a.Flags = []string{"optional"}
	return a
}

// Choice returns an optional argument that is one of several alternatives.
func Choice(name string, args ...Argument) Argument {
	return optional(Argument{Name: name, Kind: "oneof", Args: args})
}
