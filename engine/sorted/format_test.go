package sorted

import (
	"errors"
	"log/slog"
	"testing"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Updating the Pebble module must not change what is written: earlier releases could no longer open the directory.
func TestPebbleFormatIsThatOfTheReleases(t *testing.T) {
	const releasedFormat, releasedTables = 24, "(Pebble,v7)"
	fatal := func(err error) { t.Error(err) }
	fs := files.New(vfs.NewMem(), "ballast", fatal)
	x := New(fs, "rows", "spill", slog.New(slog.DiscardHandler), fatal)
	if err := errors.Join(files.MakeDirs(fs, "", "rows", "spill"), x.Lock("."), x.Open(1<<20, 0)); err != nil {
		t.Fatal(err)
	}
	if got := x.DB.FormatMajorVersion(); got != releasedFormat {
		t.Errorf("Pebble's format major version is %d, want %d", got, releasedFormat)
	}
	if got := x.tables.TableFormat.String(); got != releasedTables {
		t.Errorf("the table format is %s, want %s", got, releasedTables)
	}
	if err := errors.Join(x.Close(), x.Unlock()); err != nil {
		t.Fatal(err)
	}
}
