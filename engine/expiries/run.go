package expiries

import (
	"encoding/binary"
	"errors"
	"fmt"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/internal/binread"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A run is a file of changes in the order of time and account. It consists of blocks of equal size, except that the
// last may be shorter. A block is sealed under the numbers of its run and itself, and holds the number of its changes
// (4 bytes), the changes, and zeros.
const (
	blockBytes  = 32 << 10
	blockHeader = format.SealSize + 4
)

// run is an open run, which never changes.
type run struct {
	number uint64
	bytes  int64
	file   vfs.File
	named  bool // an image has it; only the Timeline's caller accesses it
	synced bool // only WriteStaged accesses it
}

func runName(number uint64) string { return fmt.Sprintf("%06d%s", number, files.CountsSuffix) }

func (r *run) blocks() int64 { return (r.bytes + blockBytes - 1) / blockBytes }

func (r *run) sealName(index int64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, r.number), uint64(index))
}

// block is the unread rest of a block.
type block struct {
	left    uint32
	changes binread.Reader
	err     error
}

func (r *run) read(index int64) block {
	b := make([]byte, min(blockBytes, r.bytes-index*blockBytes))
	if n, err := r.file.ReadAt(b, index*blockBytes); n < len(b) {
		return block{err: fmt.Errorf("read %s: %w", runName(r.number), err)}
	}
	payload, err := format.Unseal(r.sealName(index), b)
	if err != nil {
		return block{err: fmt.Errorf("%s: %w", runName(r.number), err)}
	}
	out := block{changes: *binread.New(payload)}
	out.left = out.changes.Uint32()
	return out
}

// position is a place in a run: the first change of a block that is not earlier than a time.
type position struct {
	run   *run
	index int64
	from  int64
}

// cursor reads a run in order.
type cursor struct {
	run   *run
	head  Change // At is Never at the end, and after an error
	index int64
	block block

	readsAhead bool
	ahead      chan block // has or will have the next block; nil: it is not being read
}

func (p position) open() *cursor {
	c := &cursor{run: p.run, index: p.index - 1}
	c.step()
	c.skip(p.from - 1)
	return c
}

func (c *cursor) position() position { return position{c.run, c.index, c.head.At} }

func (c *cursor) ended() bool { return c.head.At == Never }

// remaining returns about how many bytes have not been read.
func (c *cursor) remaining() int64 { return c.run.bytes - c.index*blockBytes }

// step moves to the next change.
func (c *cursor) step() {
	b, previous := &c.block, c.head.At
	for b.left == 0 {
		if b.err != nil || c.index+1 >= c.run.blocks() {
			c.head.At = Never
			return
		}
		c.nextBlock()
		previous = 0
	}
	b.left--
	c.head = readChange(&b.changes, previous)
	if b.changes.Failed() {
		c.head.At, *b = Never, block{err: fmt.Errorf("%s: %w", runName(c.run.number), format.ErrUnreadable)}
	}
}

// skip passes the changes up to a time.
func (c *cursor) skip(through int64) {
	for c.head.At <= through {
		c.step()
	}
}

func (c *cursor) nextBlock() {
	c.index++
	if c.ahead == nil {
		c.block = c.run.read(c.index)
	} else {
		c.block, c.ahead = <-c.ahead, nil
	}
	if c.readsAhead {
		c.readAhead()
	}
}

// readAhead makes the cursor read each block in the background before it is needed.
func (c *cursor) readAhead() {
	c.readsAhead = true
	if r, index := c.run, c.index+1; index < r.blocks() {
		ahead := make(chan block, 1)
		c.ahead = ahead
		go func() { ahead <- r.read(index) }()
	}
}

// close closes the run.
func (c *cursor) close() {
	if c.ahead != nil {
		<-c.ahead
	}
	_ = c.run.file.Close() // what was written matters only if it was fsynced
}

// runWriter writes a run, and creates its file with the first block.
type runWriter struct {
	dir   directory
	run   run
	block []byte
	count uint32
	last  int64 // time of the last change in the block
	err   error
}

func (w *runWriter) add(c Change) {
	if len(w.block)+maxChangeBytes > blockBytes {
		clear(w.block[len(w.block):blockBytes])
		w.block = w.block[:blockBytes]
		w.endBlock()
	}
	if w.block == nil {
		w.block = make([]byte, blockHeader, blockBytes)
	}
	w.block = c.append(w.block, w.last)
	w.count++
	w.last = c.At
}

func (w *runWriter) endBlock() {
	binary.BigEndian.PutUint32(w.block[format.SealSize:], w.count)
	format.Seal(w.run.sealName(w.run.blocks()), w.block)
	if w.err == nil && w.run.file == nil {
		w.run.file, w.err = w.dir.fs.Create(w.dir.path(runName(w.run.number)), vfs.WriteCategoryUnspecified)
	}
	if w.err == nil {
		_, w.err = w.run.file.Write(w.block)
	}
	w.run.bytes += int64(len(w.block))
	w.block, w.count, w.last = w.block[:blockHeader], 0, 0
}

// finish returns the run, or nil if it has no change. After an error, or if cause is one, it leaves no file.
func (w *runWriter) finish(cause error) (*run, error) {
	if w.count > 0 && cause == nil {
		w.endBlock()
	}
	err := errors.Join(cause, w.err)
	if w.run.file == nil {
		return nil, err
	}
	if err != nil {
		w.dir.delete(&cursor{run: &w.run})
		return nil, err
	}
	return new(w.run), nil
}

// directory is where the files are.
type directory struct {
	fs  vfs.FS
	dir string
}

func (d directory) path(name string) string { return d.fs.PathJoin(d.dir, name) }

// delete closes and removes a run.
func (d directory) delete(c *cursor) {
	c.close()
	_ = d.fs.Remove(d.path(runName(c.run.number))) // what stays is removed by the next Load
}
