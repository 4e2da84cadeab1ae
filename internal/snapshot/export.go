package snapshot

import (
	"fmt"

	"shoal/internal/rdb"
	"shoal/internal/types"
)

// Exported counts what an RDB file holds, and what it could not hold.
type Exported struct {
	Keys      int64
	Siblings  int64 // conflicting values that were left out: the file has what reads show
	FieldTTLs int64 // hashes that have field TTLs, which only some servers load: see rdb.Flavor
}

// Exporter encodes entries as an RDB file. Each method appends the next part to a buffer. A copy continues from the
// same point, so a caller that keeps one can truncate its file and read a partition again.
type Exporter struct {
	Exported
	file rdb.FileWriter
}

// BeginExport returns an Exporter, and appends the start of the file with the code of the function libraries.
func BeginExport(b []byte, flavor rdb.Flavor, release string, libraries [][]byte) (Exporter, []byte) {
	file, b := rdb.BeginFile(b, flavor, release)
	for _, code := range libraries {
		b = file.AppendFunctions(b, code)
	}
	return Exporter{file: file}, b
}

// Append appends an entry.
func (x *Exporter) Append(b []byte, e Entry) ([]byte, error) {
	row, err := types.ExportRow(e.Row)
	if err != nil {
		return b, fmt.Errorf("key %q of database %d: %w", e.Key, e.DB, err)
	}
	x.Keys++
	x.Siblings += int64(row.Siblings)
	if row.Value.Deadlines != nil {
		x.FieldTTLs++
	}
	return x.file.AppendKey(b, e.DB, e.Key, row.Expiry, row.Value), nil
}

// End appends the end of the file.
func (x *Exporter) End(b []byte) []byte { return x.file.End(b) }
