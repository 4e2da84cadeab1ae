package resp

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sync/atomic"
	"time"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Imports is the part of a Backend that serves IMPORT. The text of its errors may begin with a prefix for clients.
type Imports interface {
	// BeginImport puts databases under import, and returns when all members have applied that change.
	BeginImport(id ring.ImportID, dbs ring.DatabaseSet, takeOver bool) error
	EndImport(ring.ImportID, ring.DatabaseSet) error
	// Settle returns when no write that was sent earlier can still appear. It calls DrainImporters on every member for
	// the client with the given name and ID, and gives up early if wanted returns false.
	Settle(timeout time.Duration, name string, client int64, wanted func() bool) error
	// ForImporter returns the keyspace in which the databases under import are writable and have their expired keys.
	ForImporter() Keyspace
}

// Keyspace is the part of a Backend that lists and flushes keys.
type Keyspace interface {
	Ring() *ring.Map
	Exec(ops []wire.Op, out []wire.Result)
	Flush(but []ring.Partition) wire.Result
	List(from, to ring.Cursor, count int) (Page, wire.Result)
}

func importCommands() []*Command {
	const flags = FlagAdmin | FlagNoscript | FlagNoMulti | FlagStale
	return []*Command{{Name: "import", Arity: -2, Subcommands: []*Command{
		{Name: "begin", Arity: -3, Flags: flags, Run: runImportBegin},
		{Name: "end", Arity: -2, Flags: flags, Run: runImportEnd},
		{Name: "settle", Arity: 3, Flags: flags, Run: runImportSettle},
		{Name: "status", Arity: -2, Flags: FlagNoscript | FlagStale, Run: runImportStatus},
	}}}
}

// runImportBegin is IMPORT BEGIN db [db ...] [TAKEOVER].
func runImportBegin(_ *Server, c *Conn, args [][]byte, w *Writer) {
	numbers := args[2:]
	takeOver := len(numbers) > 1 && types.Is(numbers[len(numbers)-1], "takeover")
	if takeOver {
		numbers = numbers[:len(numbers)-1]
	}
	dbs, errText := parseDatabases(numbers)
	if errText != "" {
		w.Error(errText)
		return
	}
	writeImportOutcome(w, c.backend.BeginImport(c.importer.id, dbs, takeOver))
}

// runImportEnd is IMPORT END [db ...].
func runImportEnd(_ *Server, c *Conn, args [][]byte, w *Writer) {
	dbs, errText := parseDatabases(args[2:])
	if errText != "" {
		w.Error(errText)
		return
	}
	writeImportOutcome(w, c.backend.EndImport(c.importer.id, cmp.Or(dbs, ring.AllDatabases)))
}

func parseDatabases(numbers [][]byte) (dbs ring.DatabaseSet, errText string) {
	for _, number := range numbers {
		db, errText := parseDB(number)
		if errText != "" {
			return 0, errText
		}
		dbs |= ring.OneDatabase(db)
	}
	return dbs, ""
}

func writeImportOutcome(w *Writer, err error) {
	if err != nil {
		w.Error(failure(err.Error()))
	} else {
		w.OK()
	}
}

// maxSettleTimeout bounds the timeout of IMPORT SETTLE.
const maxSettleTimeout = time.Hour

// runImportSettle is IMPORT SETTLE timeout-ms.
func runImportSettle(_ *Server, c *Conn, args [][]byte, w *Writer) {
	ms, ok := types.ParseInt(args[2])
	if !ok || ms < 1 || ms > maxSettleTimeout.Milliseconds() {
		w.Error("ERR the timeout must be a number of milliseconds from 1 to 3600000")
		return
	}
	c.importer.rest() // its earlier commands have ended, and two calls must not wait for each other
	defer c.importer.work()
	wanted := func() bool { return !c.socket.closed.Load() }
	writeImportOutcome(w, c.backend.Settle(time.Duration(ms)*time.Millisecond, c.Name(), c.id, wanted))
}

// runImportStatus is IMPORT STATUS [OWN].
func runImportStatus(_ *Server, c *Conn, args [][]byte, w *Writer) {
	var id ring.ImportID
	switch {
	case len(args) == 3 && types.Is(args[2], "own"):
		id = c.importer.id
	case len(args) > 2:
		w.Error(errSyntax)
		return
	}
	dbs := c.backend.Ring().ImportsOf(id).List()
	w.Array(len(dbs))
	for _, db := range dbs {
		w.Int(int64(db))
	}
}

// runClientImportSource is CLIENT IMPORT-SOURCE ON [name] | OFF.
func runClientImportSource(_ *Server, c *Conn, args [][]byte, w *Writer) {
	switch on := types.Is(args[2], "on"); {
	case on && len(args) == 4:
		c.importer.set(true, importIDOf(args[3]))
	case (on || types.Is(args[2], "off")) && len(args) == 3:
		c.importer.set(on, 0)
	default:
		w.Error(errSyntax)
		return
	}
	c.importer.work()
	w.OK()
}

// importIDOf returns the ID of the import with a name. Ring maps store it, so the hash must not change.
func importIDOf(name []byte) ring.ImportID {
	sum := sha256.Sum256(name)
	return max(ring.FirstImportID, ring.ImportID(binary.BigEndian.Uint64(sum[:])))
}

// refuseEndedImport returns the error for a write of a named import to a database that is not under that import, or
// "". Libraries belong to no database. The import may still delete the keys that imports keep for their own use, unless
// those may be another's.
func refuseEndedImport(c *Conn, cmd *Command, args [][]byte) string {
	m := c.backend.Ring()
	if m.ImportsOf(c.importer.id).Has(c.DB()) {
		return ""
	}
	isUserKey := func(key []byte) bool { return !types.IsImportKey(key) }
	switch {
	case cmd.FullName() == "exec":
	case !cmd.mayWrite(), cmd.parent != nil && cmd.parent.Name == "function":
		return ""
	case cmd.Name == "del" && !m.Imports().Has(c.DB()) && !slices.ContainsFunc(args[1:], isUserKey):
		return ""
	}
	return types.ErrImportEnded
}

// importerState is a connection's part in an import.
type importerState struct {
	on    atomic.Bool   // CLIENT IMPORT-SOURCE
	phase atomic.Uint64 // odd while it runs commands or has an open transaction; it only grows
	id    ring.ImportID // of the import that CLIENT IMPORT-SOURCE has named, or 0
}

func (x *importerState) set(on bool, id ring.ImportID) {
	x.on.Store(on)
	x.id = id
}

func (x *importerState) work() {
	if x.on.Load() && x.phase.Load()%2 == 0 {
		x.phase.Add(1)
	}
}

func (x *importerState) rest() {
	if x.phase.Load()%2 == 1 {
		x.phase.Add(1)
	}
}

// DrainImporters closes the importers' connections that have the given name, unless it is "", but not the one with the
// ID except. done reports whether those are gone, and the other importers have finished what they are running now.
func (s *Server) DrainImporters(name string, except int64) (done func() bool) {
	var waits []func() bool
	for _, c := range s.clients.all() {
		switch phase := c.importer.phase.Load(); {
		case c.id == except || !c.importer.on.Load():
		case name != "" && c.Name() == name:
			c.socket.Close()
			waits = append(waits, func() bool { return !s.clients.has(c) })
		case phase%2 == 1:
			waits = append(waits, func() bool { return c.importer.phase.Load() != phase || !s.clients.has(c) })
		}
	}
	return func() bool {
		waits = slices.DeleteFunc(waits, func(over func() bool) bool { return over() })
		return len(waits) == 0
	}
}

// keyspaceOf returns the keyspace on which a client lists or flushes some databases.
func keyspaceOf(c *Conn, dbs ring.DatabaseSet) Keyspace {
	if c.importer.on.Load() && c.backend.Ring().Imports()&dbs != 0 {
		return c.backend.ForImporter()
	}
	return c.backend
}

// isFrozenFor reports whether an import keeps a client from writing to one of some databases. Coordinators enforce
// that. A command of several steps asks first, so that it does not stop halfway.
func isFrozenFor(c *Conn, dbs ring.DatabaseSet) bool {
	return !c.importer.on.Load() && c.backend.Ring().Imports()&dbs != 0
}

var importDocs = map[string]types.Help{
	"import": {Summary: "Import mode commands", Since: "0.3.0", Group: groupServer,
		Complexity: "Depends on subcommand."},
	"import|begin": {Summary: "Reserves databases for an importer, and stops collecting their expired keys",
		Since: "0.3.0", Group: groupServer, Complexity: perMember,
		Args: []types.Argument{
			{Name: "db", Kind: "integer", Flags: []string{"multiple"}},
			{Name: "takeover", Kind: "pure-token", Token: "TAKEOVER", Flags: optional},
		}},
	"import|end": {Summary: "Ends the import of the given databases, or of all", Since: "0.3.0", Group: groupServer,
		Complexity: perMember, Args: []types.Argument{{Name: "db", Kind: "integer", Flags: optionalList}}},
	"import|settle": {Summary: "Waits until all owners have every write that importers sent earlier", Since: "0.3.0",
		Group: groupServer, Complexity: "O(N) where N is the number of partitions",
		Args: []types.Argument{{Name: "timeout-ms", Kind: "integer"}}},
	"import|status": {Summary: "Lists the databases under import", Since: "0.3.0", Group: groupServer,
		Complexity: constant, Args: []types.Argument{{Name: "own", Kind: "pure-token", Token: "OWN", Flags: optional}}},
	"client|import-source": {Summary: "Sets whether this client is the importer of the databases under import",
		Since: "0.3.0", Group: groupConnection, Complexity: constant, ACL: aclConnection,
		Args: append(slices.Clip(argOnOff), types.Argument{Name: "name", Kind: "string", Flags: optional})},
}

const perMember = "O(N) where N is the number of members"
