package resp

import (
	"math"
	"sync/atomic"

	"shoal/internal/types"
)

// dataParameters are the CONFIG parameters that change the results of data commands.
var dataParameters = []struct {
	name    string
	setting types.Setting
}{
	{"proto-max-bulk-len", types.BulkLength},
	{"stream-node-max-entries", types.StreamNodeEntries},
	{"hash-max-listpack-entries", types.HashEntries},
	{"hash-max-ziplist-entries", types.HashEntries},
	{"hash-max-listpack-value", types.HashValue},
	{"hash-max-ziplist-value", types.HashValue},
	{"set-max-intset-entries", types.IntsetEntries},
	{"set-max-listpack-entries", types.SetEntries},
	{"set-max-listpack-value", types.SetValue},
	{"list-max-listpack-size", types.ListSize},
	{"list-max-ziplist-size", types.ListSize},
	{"zset-max-listpack-entries", types.SortedSetEntries},
	{"zset-max-ziplist-entries", types.SortedSetEntries},
	{"zset-max-listpack-value", types.SortedSetValue},
	{"zset-max-ziplist-value", types.SortedSetValue},
}

// dataSettings holds the values of dataParameters. Readers get an immutable snapshot. CONFIG SET serializes changes.
type dataSettings struct {
	current atomic.Pointer[types.Settings]
}

func (d *dataSettings) load() *types.Settings {
	if s := d.current.Load(); s != nil {
		return s
	}
	return &types.DefaultSettings
}

func (d *dataSettings) parameters() (list parameterList) {
	for _, p := range dataParameters {
		store := func(n int64) {
			changed := *d.load()
			changed[p.setting] = n
			d.current.Store(&changed)
		}
		set := setBytes(0, 1<<40, store)
		switch p.setting {
		case types.StreamNodeEntries, types.SetEntries, types.SetValue:
			set = setNumber(0, math.MaxInt64, store)
		case types.BulkLength:
			set = setBytes(1<<20, types.MaxString, store)
		case types.ListSize:
			set = setNumber(math.MinInt32, math.MaxInt32, store)
		}
		list = append(list, parameter{p.name, itoa(d.load()[p.setting]), set})
	}
	return list
}
