package format1

import (
	"log/slog"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// MigrateInBatches is Migrate with a limit of its own for the rows that are sorted in memory.
func MigrateInBatches(disk vfs.FS, dir string, batch int) error {
	return newMigration(disk, dir, slog.New(slog.DiscardHandler), batch).run()
}

// Restamp sets the run file to format 2, as release a190762 does before it reads anything.
func Restamp(disk vfs.FS, dir string) error {
	d := directory{disk, dir}
	r, err := d.readRun()
	if err != nil {
		return err
	}
	r.format, r.flags = formatNew, runDeferred
	return d.writeRun(r)
}

// MarkKilled changes only the run file, to its state after kill -9.
func MarkKilled(disk vfs.FS, dir, boot string) error {
	return directory{disk, dir}.writeRun(run{formatOld, runDeferred, append(make([]byte, 8), boot...)})
}
