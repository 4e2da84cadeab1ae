package files

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/bits"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// When a block's checksum is wrong, Pebble flips each of its first 327,680 bits and recomputes the checksum, to report
// whether one bit was at fault. That takes half a second for a 16 KB block, a minute for 1 MB and an hour for the
// largest value, on every read, and stalls the node. All but small blocks are therefore verified before Pebble sees
// them.

// blockFile is a sorted table open for reading: blocks, each followed by its type and checksum, and then a footer.
type blockFile struct {
	vfs.File
	name string
	size int64
}

const (
	smallBlock   = 1 << 10
	blockSumSize = 4
	blockSumMask = 0xa282ead8 // LevelDB's
)

// Open implements vfs.FS.
func (fs *FS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.Open(name, opts...)
	if err != nil || !strings.HasSuffix(name, tableSuffix) {
		return f, err
	}
	info, err := f.Stat()
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	if slices.Contains(opts, vfs.SequentialReadsOption) {
		f = &tableReader{File: f}
	}
	return &blockFile{File: f, name: name, size: info.Size()}, nil
}

// ReadAt implements vfs.File. Pebble reads either one block with its type and checksum, or the end of the file.
func (f *blockFile) ReadAt(p []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(p, at)
	if err == nil && len(p) > smallBlock && at+int64(len(p)) < f.size && !soundBlock(p) {
		return n, fmt.Errorf("%w: checksum mismatch in the block of %d bytes at offset %d of %s",
			pebble.ErrCorruption, len(p), at, f.name)
	}
	return n, err
}

var blockSums = crc32.MakeTable(crc32.Castagnoli)

func soundBlock(p []byte) bool {
	body := p[:len(p)-blockSumSize]
	sum := bits.RotateLeft32(crc32.Checksum(body, blockSums), -15) + blockSumMask
	return sum == binary.LittleEndian.Uint32(p[len(body):])
}
