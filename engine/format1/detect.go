package format1

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"

	"shoal/engine/files"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Names in a data directory.
const (
	rowsDir    = "rows"
	logDir     = "log"
	metaDir    = "meta"
	spillDir   = "spill"
	runFile    = "run"
	countsFile = "counts"
	markerFile = "shoal" // the first release did not write it
)

// Values of the first byte of the run file.
const (
	formatUnknown   = 0 // the file is missing or corrupt
	formatOld       = 1
	formatNew       = 2
	formatMigrating = 0xFF
)

// directory is a data directory on a file system.
type directory struct {
	fs   vfs.FS
	path string
}

func (d directory) join(names ...string) string {
	return d.fs.PathJoin(append([]string{d.path}, names...)...)
}

// read returns the contents of a file, or nil if it does not exist.
func (d directory) read(names ...string) ([]byte, error) {
	f, err := d.fs.Open(d.join(names...))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(f)
	return b, errors.Join(err, f.Close())
}

func (d directory) has(name string) (bool, error) {
	_, err := d.fs.Stat(d.join(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// HoldsStore reports whether a directory has the layout that the storage engine creates. It is how a data directory
// without a marker file is recognized.
func HoldsStore(disk vfs.FS, dir string) bool {
	d := directory{disk, dir}
	if r, err := d.readRun(); err == nil && r.format != formatUnknown {
		return true
	}
	for _, name := range []string{rowsDir, logDir, metaDir, spillDir} {
		if info, err := disk.Stat(d.join(name)); err != nil || !info.IsDir() {
			return false
		}
	}
	return true
}

// Needed reports whether the engine must not open the directory before Migrate has run. It writes nothing.
//
// The ring map decides where there is one, because the run file can be wrong: when the marker file is added by hand,
// release a190762 sets the run file to format 2 and only then fails to read the data.
func Needed(disk vfs.FS, dir string) (bool, error) {
	d := directory{disk, dir}
	r, err := d.readRun()
	if err != nil || r.format > formatNew {
		return r.format == formatMigrating, err
	}
	raw, err := d.readMeta(metaMap)
	if err != nil && !errors.Is(err, ErrCorrupt) {
		return false, err
	}
	if _, err := ring.DecodeMap(raw); err == nil {
		return false, nil
	}
	if _, err := convertMap(raw); err == nil {
		return true, nil
	}
	if r.format != formatUnknown {
		return r.format == formatOld, nil
	}
	marked, err := d.has(markerFile)
	return err == nil && !marked && HoldsStore(disk, dir), err
}

// run is the run file, which has the same layout in both formats: format, flags, the rest, CRC-32C.
type run struct {
	format, flags byte
	rest          []byte // the incarnation (8 bytes) and the machine's boot ID
}

const (
	runClean = 1 << iota
	runDeferred
	runTailLost
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// readRun reads the run file. Like the engine, it assumes the worst about the last run if the file is unusable.
func (d directory) readRun() (run, error) {
	b, err := d.read(runFile)
	end := len(b) - crc32.Size
	if err != nil || end < 10 || crc32.Checksum(b[:end], castagnoli) != binary.BigEndian.Uint32(b[end:]) {
		return run{format: formatUnknown, flags: runDeferred | runTailLost, rest: make([]byte, 8)}, err
	}
	return run{format: b[0], flags: b[1], rest: b[2:end]}, nil
}

func (d directory) writeRun(r run) error {
	b := append([]byte{r.format, r.flags}, r.rest...)
	return files.Replace(d.fs, d.path, runFile, binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli)))
}
