package types

// Setting identifies a CONFIG parameter that changes the result of a data command.
type Setting int

// The settings. Their order is part of the peer protocol: only append.
const (
	StreamNodeEntries Setting = iota // stream-node-max-entries
	HashEntries                      // hash-max-listpack-entries
	HashValue                        // hash-max-listpack-value
	IntsetEntries                    // set-max-intset-entries
	SortedSetEntries                 // zset-max-listpack-entries
	SortedSetValue                   // zset-max-listpack-value
	SetEntries                       // set-max-listpack-entries
	SetValue                         // set-max-listpack-value
	ListSize                         // list-max-listpack-size
	BulkLength                       // proto-max-bulk-len

	settingCount
)

// Settings holds a value for each Setting. A command uses the settings of the node that the client is connected to.
// Another node may execute the command, so Command.Plan puts them into its arguments.
type Settings [settingCount]int64

// DefaultSettings are Redis's defaults.
var DefaultSettings = Settings{
	StreamNodeEntries: 100, HashEntries: 512, HashValue: 64, IntsetEntries: 512, SortedSetEntries: 128,
	SortedSetValue: 64, SetEntries: 128, SetValue: 64, ListSize: -2, BulkLength: MaxString,
}

// IsDefault reports whether no setting is changed. A nil pointer stands for the defaults.
func (s *Settings) IsDefault() bool { return s == nil || *s == DefaultSettings }
