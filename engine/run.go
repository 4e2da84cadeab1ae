package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"

	"shoal/engine/files"
	"shoal/internal/binread"
	"shoal/internal/causal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// run is the state that one run leaves for the next, for all stores. It has its own file because it must be known
// before the sorted store is opened.
type run struct {
	format      ring.Level // of the whole data directory; see RaiseFormat
	incarnation causal.Actor
	clean       bool   // stopped by Close
	deferred    bool   // some of its writes may not have been fsynced
	tailLost    bool   // recent writes may be lost, and TailRestored has not been called
	stateLost   bool   // even fsynced writes may be lost, and ForgetStateLost has not been called
	counted     bool   // it kept the saved counts valid; earlier releases clear the flag
	boot        string // Options.MachineBoot

	// ends has the sequence of each log's last record after a clean stop, from format 4 on. It is stored in the place
	// of boot, which matters only after a crash.
	ends logEnds
}

// logEnds is indexed by store. It is all zeros if the ends are not known.
type logEnds [ring.MaxSpans]uint64

const (
	runFile   = "run"
	runFormat = ring.Level2 // of a new data directory. Package format1 migrates a directory of the first release
	runMax    = 512         // bytes; longer boot ids are cut
)

const (
	runClean = 1 << iota
	runDeferred
	runTailLost
	runStateLost
	runCounted
	runHasEnds
)

var runSums = crc32.MakeTable(crc32.Castagnoli)

// next returns the initial state of the following run, including whether the log's tail may be lost.
func (r run) next(boot string, deferred bool) run {
	sameBoot := boot != "" && boot == r.boot
	lost := r.tailLost || !r.clean && r.deferred && !sameBoot
	return run{
		format:   r.format,
		tailLost: lost, stateLost: r.stateLost,
		boot: boot, counted: true,
		// Until what the last run left unsynced is in a synced table, this run inherits the risk.
		deferred: deferred || !r.clean && r.deferred,
	}
}

func (r run) append(b []byte) []byte {
	var flags byte
	hasEnds := r.ends != logEnds{}
	for i, set := range []bool{r.clean, r.deferred, r.tailLost, r.stateLost, r.counted, hasEnds} {
		if set {
			flags |= 1 << i
		}
	}
	b = append(b, byte(max(r.format, runFormat)), flags)
	b = binary.BigEndian.AppendUint64(b, uint64(r.incarnation))
	if hasEnds {
		for _, end := range r.ends {
			b = binary.AppendUvarint(b, end)
		}
	} else {
		b = append(b, r.boot[:min(len(r.boot), runMax-16)]...)
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, runSums))
}

func decodeRun(b []byte) (run, error) {
	if len(b) < 14 || crc32.Checksum(b[:len(b)-4], runSums) != binary.BigEndian.Uint32(b[len(b)-4:]) {
		return run{}, fmt.Errorf("engine: file %q is %w", runFile, ErrUnreadable)
	}
	format := ring.Level(b[0])
	if format == 0 || format > ring.LatestLevel {
		return run{}, fmt.Errorf("engine: file %q has format %d, but this version reads %d",
			runFile, format, ring.LatestLevel)
	}
	r := run{
		format:      format,
		clean:       b[1]&runClean != 0,
		deferred:    b[1]&runDeferred != 0,
		tailLost:    b[1]&runTailLost != 0,
		stateLost:   b[1]&runStateLost != 0,
		counted:     b[1]&runCounted != 0,
		incarnation: causal.Actor(binary.BigEndian.Uint64(b[2:])),
	}
	rest := b[10 : len(b)-4]
	if b[1]&runHasEnds == 0 {
		r.boot = string(rest)
		return r, nil
	}
	ends := binread.New(rest)
	for i := range r.ends {
		r.ends[i] = ends.Uvarint()
	}
	if !ends.Done() {
		return run{}, fmt.Errorf("engine: file %q is %w", runFile, ErrUnreadable)
	}
	return r, nil
}

// readRun returns the previous run. found is false if the file is missing. An unreadable file yields the worst case.
func readRun(fsys vfs.FS, dir string) (r run, found bool, err error) {
	f, err := fsys.Open(fsys.PathJoin(dir, runFile))
	if errors.Is(err, fs.ErrNotExist) {
		return run{}, false, nil
	}
	if err != nil {
		return run{}, false, err
	}
	b, err := io.ReadAll(io.LimitReader(f, runMax+1))
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return run{}, false, err
	}
	r, err = decodeRun(b)
	if errors.Is(err, ErrUnreadable) {
		return run{deferred: true, tailLost: true}, true, nil
	}
	return r, true, err
}

// writeRun replaces the file and fsyncs it.
func writeRun(fsys vfs.FS, dir string, r run) error {
	return files.Replace(fsys, dir, runFile, r.append(nil))
}
