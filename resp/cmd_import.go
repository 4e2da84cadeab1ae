package resp

import (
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
	BeginImport(ring.ImportID, ring.DatabaseSet) error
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
		{Name: "begin", Arity: -3, Flags: flags, Run: changeImports(Imports.BeginImport)},
		{Name: "end", Arity: -2, Flags: flags, Run: changeImports(Imports.EndImport)},
		{Name: "settle", Arity: 3, Flags: flags, Run: runImportSettle},
		{Name: "status", Arity: -2, Flags: FlagNoscript | FlagStale, Run: runImportStatus},
	}}}
}

// changeImports implements IMPORT BEGIN db [db ...] and IMPORT END [db ...].
func changeImports(change func(Imports, ring.ImportID, ring.DatabaseSet) error) Handler {
	return func(_ *Server, c *Conn, args [][]byte, w *Writer) {
		var dbs ring.DatabaseSet
		if len(args) == 2 {
			dbs = ring.AllDatabases
		}
		for _, arg := range args[2:] {
			db, errText := parseDB(arg)
			if errText != "" {
				w.Error(errText)
				return
			}
			dbs |= ring.OneDatabase(db)
		}
		writeImportOutcome(w, change(c.backend, c.importer.id, dbs))
	}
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
	return ring.ImportID(max(1, binary.BigEndian.Uint64(sum[:])))
}

// refuseEndedImport returns the error for a write of a named import to a database that is not under that import, or
// "". The import may still delete the keys that it keeps for its own use, and libraries belong to no database.
func refuseEndedImport(c *Conn, cmd *Command, args [][]byte) string {
	if c.backend.Ring().ImportsOf(c.importer.id).Has(c.DB()) {
		return ""
	}
	isUserKey := func(key []byte) bool { return !types.IsImportKey(key) }
	switch {
	case cmd.FullName() == "exec":
	case !cmd.mayWrite(), cmd.parent != nil && cmd.parent.Name == "function":
		return ""
	case cmd.Name == "del" && !slices.ContainsFunc(args[1:], isUserKey):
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
		Args: []types.Argument{{Name: "db", Kind: "integer", Flags: []string{"multiple"}}}},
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
