package types

import (
	"regexp"
	"strings"

	"shoal/ring"
)

// An importer replays another server's writes, and runs behind it. A key that the source renewed in time may have
// expired here when the renewal arrives. So nothing expires for the importer: the source sends its expirations as
// deletions. Other clients may only read the databases under import.

// ErrImporting refuses a write to a database under import.
const ErrImporting = "READONLY the database is being imported, and accepts no other writes: wait for the import " +
	"to finish, or end it with IMPORT END"

// ErrImportEnded refuses a write of an import to a database that has left it.
const ErrImportEnded = "ERR IMPORT END or another import has taken the database from this import, which may no " +
	"longer write to it"

// ImportPrefix begins the name of every key that an import keeps in the target for its own use.
const ImportPrefix = "shoal-import:"

// importKey matches the stream of an import of files or of a live import, and then the name of a mark, of a value in
// the making, of the record that keys are set aside, or of such a key.
var importKey = regexp.MustCompile(`^` + ImportPrefix + `(file-[0-9a-f]{12}[0-9a-f-]*|[a-z2-7]{10}-\d+):` +
	`(\{\d+\}(:new\d*)?$|aside:$|aside:\{\d+\})`)

// IsImportKey reports whether a key is an import's own. Other names with ImportPrefix belong to the user.
func IsImportKey[T string | []byte](name T) bool {
	const n = len(ImportPrefix)
	return len(name) > n && string(name[:n]) == ImportPrefix && importKey.MatchString(string(name))
}

// ImportStreamOf returns the stream that an import's own key belongs to, and whether the name is that of a key which
// the import has set aside.
func ImportStreamOf(name string) (stream string, isAside bool) {
	stream, rest, _ := strings.Cut(strings.TrimPrefix(name, ImportPrefix), ":")
	return stream, strings.HasPrefix(rest, "aside:{")
}

// BeforeAllDeadlines is the time, in unix ms, by which the importer's commands judge expiry. Only the values that mark
// special cases, such as causal.Never, have passed by then.
const BeforeAllDeadlines = 1

// ForImporter returns the snapshot for a command of the importer.
func (s Snapshot) ForImporter() Snapshot {
	s.Now, s.behind = BeforeAllDeadlines, s.Wall()-BeforeAllDeadlines
	return s
}

// Wall returns the coordinator's wall clock, in unix ms. Timestamps, idle times and relative TTLs use it.
func (s *Snapshot) Wall() int64 { return s.Now + s.behind }

// refusesWrite reports whether a call is another client's write to a database under import. The commands of a chain are
// judged one by one, and WATCH is only routed as a write.
func refusesWrite(c *Call) bool {
	return c.Rules.Imports.HasKey(c.Key) && c.Code.Write() && c.Code&^Writes != chainCode &&
		c.Code != Watch && c.behind == 0
}

// refusesWrite is refusesWrite for an operation on a Space. A script may run until it calls a write.
func (s *Space) refusesWrite(code Code) bool {
	if !s.Rules.Imports.Has(s.database) || !code.Write() || s.snapshot.behind != 0 {
		return false
	}
	cmd := code.Command()
	return cmd == nil || cmd.Help.Group != groupScripting
}

// ExpiryTime returns the time by which a stored key's expiry is judged when the wall clock shows now, where no client
// is involved or the client is the importer.
func ExpiryTime(imports ring.DatabaseSet, key []byte, now int64) int64 {
	if imports.HasKey(key) {
		return BeforeAllDeadlines
	}
	return now
}
