package sorted

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// firstManifest is the only manifest that may have a single record: see checkManifestStart.
const firstManifest = "MANIFEST-000001"

// checkManifest finds the damage that Pebble would not notice, and would make worse by opening the directory. Without
// the marker of its manifest, which is an empty file, it would create a new database and delete the tables.
func checkManifest(disk vfs.FS, dir string) error {
	names, _ := disk.List(dir) // Pebble reports the error
	if !slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, ".sst") }) {
		return nil
	}
	found, err := pebble.Peek(dir, disk)
	switch {
	case err != nil:
		return err
	case !found.Exists || found.FormatMajorVersion == pebble.FormatDefault:
		return fmt.Errorf("%w: one of the empty files marker.* is missing", pebble.ErrCorruption)
	}
	return checkManifestStart(disk, found.ManifestFilename)
}

// checkManifestStart fails if a manifest lacks one of the two records that are durable before it is used. The first
// lists the tables, and only the second has their highest sequence number. Pebble would take a corrupt second one for
// the end, and give new rows lower numbers than those that they replace.
func checkManifestStart(disk vfs.FS, path string) error {
	f, err := disk.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: the file %s is missing", pebble.ErrCorruption, disk.PathBase(path))
	}
	if err != nil {
		return err
	}
	if disk.PathBase(path) != firstManifest {
		err = skipRecords(record.NewReader(f, 0), 2)
	}
	if errors.Is(err, io.EOF) || record.IsInvalidRecord(err) {
		err = fmt.Errorf("%w: the file %s is corrupt or cut short", pebble.ErrCorruption, disk.PathBase(path))
	}
	return errors.Join(err, f.Close())
}

func skipRecords(records *record.Reader, count int) error {
	for range count {
		r, err := records.Next()
		if err != nil {
			return err
		}
		if _, err := io.Copy(io.Discard, r); err != nil {
			return err
		}
	}
	return nil
}
