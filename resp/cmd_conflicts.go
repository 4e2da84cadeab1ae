package resp

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"shoal/internal/acl"
	"shoal/internal/conflict"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Conflicts finds the conflicts of the whole cluster.
type Conflicts interface {
	// List is Backend.List for the keys of a database that may have a conflict. It can return keys of other databases.
	List(db int, from, to ring.Cursor, count int) (Page, wire.Result)
	// Log merges the last n entries of each reachable node's log, newest first.
	Log(n int) []conflict.Entry
	// ClearLog empties the logs, and returns how many members it has not reached.
	ClearLog() (missed int)
}

const (
	defaultConflictLog = 100
	// listsPerScan bounds the work of one CONFLICTS SCAN. Each list examines up to about 16,000 rows.
	listsPerScan = 16

	errConflictsLevel = "ERR listing conflicts needs feature level 3: finish upgrading all nodes first"
)

// conflictCommands are the subcommands of CONFLICTS that concern more than one key.
func conflictCommands() []*Command {
	const flags = FlagReadonly | FlagNoscript
	return []*Command{
		{Name: "count", Arity: 2, Flags: flags, Run: withConflicts(runConflictsCount)},
		{Name: "scan", Arity: -3, Flags: flags, Run: withConflicts(runConflictsScan)},
		{Name: "log", Arity: -2, Flags: flags, Run: withConflicts(runConflictsLog)},
		{Name: "clearlog", Arity: 2, Flags: FlagAdmin | FlagNoscript, Run: withConflicts(runConflictsClearLog)},
		{Name: "policies", Arity: 2, Flags: flags, Run: runConflictsPolicies},
		conflictPolicyCommand(),
	}
}

// withConflicts returns a handler that needs the other nodes to look for conflicts, which earlier releases do not.
func withConflicts(run Handler) Handler {
	return func(s *Server, c *Conn, args [][]byte, w *Writer) {
		if s.opts.Conflicts == nil || c.backend.Ring().Level() < ring.Level3 {
			w.Error(errConflictsLevel)
			return
		}
		run(s, c, args, w)
	}
}

// readableBy returns a test of whether a subcommand of CONFLICTS may show a key to the connection's user.
func readableBy(s *Server, c *Conn, args [][]byte) func(key []byte) bool {
	u := s.access.restrictedUser(c)
	if u == nil {
		return func([]byte) bool { return true }
	}
	call := acl.Call{Command: s.access.numbers.Number("conflicts|" + folded(args[1])), Args: args}
	return func(key []byte) bool {
		call.Keys = append(call.Keys[:0], acl.Use{Key: key, Access: acl.Read})
		why, _ := u.Check(&call)
		return why == acl.Allowed
	}
}

// conflictedKey returns the key whose conflicts a channel announces. ok is false for any other channel.
func conflictedKey(channel []byte) (key []byte, ok bool) {
	if channel, ok = bytes.CutPrefix(channel, []byte(conflict.Channel)); ok {
		_, key, ok = bytes.Cut(channel, []byte("__:"))
	}
	return key, ok
}

// keyInConflict is a key of the selected database with the kinds of its conflicts.
type keyInConflict struct {
	name  []byte
	kinds conflict.Kinds
}

// conflictScan finds the keys in conflict of the selected database that a user may see.
type conflictScan struct {
	conflicts Conflicts
	c         *Conn
	shows     func(key []byte) bool
	from, to  ring.Cursor
}

func newConflictScan(s *Server, c *Conn, args [][]byte, options *types.KeyScan) conflictScan {
	from, to := databaseOf(c, c.strong).conflictRange(options)
	readable := readableBy(s, c, args)
	return conflictScan{
		conflicts: s.opts.Conflicts, c: c, from: max(from, options.From), to: to,
		shows: func(key []byte) bool { return options.MatchesName(key) && readable(key) },
	}
}

// next advances the scan. The owners name candidates, and a quorum read of each decides.
func (x *conflictScan) next(count int) (found []keyInConflict, failed wire.Result) {
	page, res := x.conflicts.List(x.c.DB(), x.from, x.to, count)
	if res.Status != wire.OK {
		return nil, res
	}
	if page.Next < x.to {
		page = roundPage(page, x.from)
	}
	var ops []wire.Op
	for _, k := range page.Keys {
		if db, name := ring.DatabaseOf(k.Name); db == x.c.DB() && x.shows(name) {
			ops = append(ops, wire.Op{Code: types.ConflictKinds, Key: k.Name, NoTouch: true})
		}
	}
	for some := range slices.Chunk(ops, batchOps) {
		results := make([]wire.Result, len(some))
		x.c.exec(some, results)
		for i, r := range results {
			if r.Status != wire.OK {
				return nil, r
			}
			if _, name := ring.DatabaseOf(some[i].Key); r.Int != 0 {
				found = append(found, keyInConflict{name, conflict.Kinds(r.Int)})
			}
		}
	}
	x.from = page.Next
	return found, wire.Result{}
}

func runConflictsCount(s *Server, c *Conn, args [][]byte, w *Writer) {
	n := 0
	for scan := newConflictScan(s, c, args, &types.KeyScan{}); scan.from < scan.to && !c.socket.closed.Load(); {
		found, res := scan.next(maxScanCount)
		if writeFailure(w, res) {
			return
		}
		n += len(found)
	}
	w.Int(int64(n))
}

// runConflictsScan is CONFLICTS SCAN cursor [MATCH pattern] [COUNT count]. It replies [cursor, [[key, kinds], ...]].
func runConflictsScan(s *Server, c *Conn, args [][]byte, w *Writer) {
	options, errText := types.ParseKeyScan(args[2:])
	if errText == "" && options.Type != nil {
		errText = errSyntax
	}
	if errText != "" {
		w.Error(errText)
		return
	}
	if options.Count == 0 {
		options.Count = 100 // conflicts are rare, so one call usually finds all
	}
	scan := newConflictScan(s, c, args, &options)
	var keys []keyInConflict
	for i := 0; i < listsPerScan && scan.from < scan.to && len(keys) < options.Count; i++ {
		found, res := scan.next(options.Count - len(keys))
		if writeFailure(w, res) {
			return
		}
		keys = append(keys, found...)
	}
	cursor := ring.Cursor(0)
	if scan.from < scan.to {
		cursor = max(scan.from, 1)
	}
	w.Array(2)
	w.BulkString(strconv.FormatUint(uint64(cursor), 10))
	w.Array(len(keys))
	for _, k := range keys {
		w.Array(2)
		w.Bulk(k.name)
		w.Array(len(k.kinds.List()))
		for _, kind := range k.kinds.List() {
			w.BulkString(kind.String())
		}
	}
}

// runConflictsLog is CONFLICTS LOG [count]. It replies [[unix-ms, db, key, kind, element, rivals, node], ...].
func runConflictsLog(s *Server, c *Conn, args [][]byte, w *Writer) {
	n, ok := int64(defaultConflictLog), true
	if len(args) > 2 {
		n, ok = types.ParseInt(args[2])
	}
	switch {
	case len(args) > 3:
		w.Error(errSyntax)
		return
	case !ok || n < 0:
		w.Error("ERR value is out of range, must be positive")
		return
	}
	fromEach, readable := int(min(n, conflict.MaxEntries)), readableBy(s, c, args)
	if s.access.restrictedUser(c) != nil {
		fromEach = conflict.MaxEntries
	}
	entries := s.opts.Conflicts.Log(fromEach)
	entries = slices.DeleteFunc(entries, func(e conflict.Entry) bool { return !readable(e.Key) })
	entries = entries[:min(int64(len(entries)), n)]
	w.Array(len(entries))
	for _, e := range entries {
		w.Array(4 + types.ConflictFields)
		w.Int(e.At)
		w.Int(int64(e.DB))
		w.Bulk(e.Key)
		w.Tree(types.AppendConflict(nil, e.Conflict))
		w.BulkString(e.Node)
	}
}

func runConflictsClearLog(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	if missed := s.opts.Conflicts.ClearLog(); missed > 0 {
		w.Error(fmt.Sprintf("ERR %d of the nodes did not answer and keep their logs: try again later", missed))
		return
	}
	w.OK()
}

var conflictDocs = map[string]types.Help{
	"conflicts": {Summary: "Commands that find and resolve conflicts", Since: "0.3.0", Group: groupServer,
		Complexity: "Depends on subcommand."},
	"conflicts|count": {Summary: "Counts the keys in conflict of the selected database, in the whole cluster",
		Since: "0.3.0", Group: groupServer, ACL: []string{"keyspace"},
		Complexity: "O(N) where N is the number of keys in the partitions that have conflicts"},
	"conflicts|scan": {Summary: "Iterates over the keys in conflict of the selected database, with their kinds",
		Since: "0.3.0", Group: groupServer, ACL: []string{"keyspace"},
		Complexity: "O(N) for a whole iteration, where N is the number of keys in the partitions that have conflicts",
		Args: []types.Argument{
			{Name: "cursor", Kind: "integer"}, {Name: "pattern", Kind: "pattern", Token: "MATCH", Flags: optional},
			{Name: "count", Kind: "integer", Token: "COUNT", Flags: optional},
		}},
	"conflicts|log": {Summary: "Returns the recent conflicts of all nodes, also those that a later write has replaced",
		Since: "0.3.0", Group: groupServer, ACL: []string{"keyspace"},
		Complexity: "O(N) where N is the number of nodes",
		Args:       []types.Argument{{Name: "count", Kind: "integer", Flags: optional}}},
	"conflicts|policies": {Summary: "Lists the merge policies whose patterns the user may read as keys",
		Since: "0.3.0", Group: groupServer, ACL: []string{"keyspace"},
		Complexity: "O(N) where N is the number of policies"},
	"conflicts|clearlog": {Summary: "Empties the conflict log on all nodes", Since: "0.3.0", Group: groupServer,
		Complexity: "O(N) where N is the number of nodes"},
}
