package sorted

import (
	"bytes"
	"context"
	"iter"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/sstable/colblk"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// tableFiles reads the files of Pebble's tables directly, and bypasses its caches.
type tableFiles struct {
	fs      vfs.FS
	options sstable.ReaderOptions
}

// table is one of Pebble's tables: the names of a file that are within bounds. After an excision, a file may belong to
// several.
type table struct {
	path   string
	bounds Span
	level  int
	newest pebble.SeqNum
}

// above reports whether Pebble reads t before o, for a name that is within the bounds of both.
func (t table) above(o table) bool {
	return t.level < o.level || t.level == o.level && t.newest > o.newest
}

// flaw is a corrupt part of a file.
type flaw struct {
	extent Span     // Pebble no longer reads the part once these names are excised
	lost   Span     // the names whose newest version in the file the part may have held
	intact [][]byte // the names in extent that the file may have in intact blocks

	nameless bool // the part is no data block, so the file's names can still be read
	total    bool // the file cannot be opened, so every read that reaches it fails
}

// allNames is above and below every keyspace.
var allNames = Span{[]byte{}, []byte{0xFF}}

func (f tableFiles) open(path string) (*sstable.Reader, error) {
	file, err := f.fs.Open(path)
	if err != nil {
		return nil, err
	}
	readable, err := sstable.NewSimpleReadable(file)
	if err == nil {
		var r *sstable.Reader
		if r, err = sstable.NewReader(context.Background(), readable, f.options); err == nil {
			return r, nil
		}
	}
	_ = file.Close() // it was only read
	return nil, err
}

// flaws verifies all blocks of a file. If its index, footer or range deletions are corrupt, all of it is lost.
func (f tableFiles) flaws(path string) ([]flaw, error) {
	r, err := f.open(path)
	var found []flaw
	opened := err == nil
	if opened {
		found, err = flawsOf(r)
		_ = r.Close() // it was only read
	}
	if IsCorrupt(err) {
		return []flaw{{extent: allNames, lost: allNames, total: !opened}}, nil
	}
	return found, err
}

func flawsOf(r *sstable.Reader) (found []flaw, _ error) {
	layout, err := r.Layout()
	if err != nil {
		return nil, err
	}
	for _, h := range []block.Handle{layout.RangeDel, layout.RangeKey} {
		if err := verify(r, h); err != nil {
			return nil, err
		}
	}
	nameless := append([]block.Handle{layout.ValueIndex}, layout.ValueBlock...)
	for _, filter := range layout.Filter {
		nameless = append(nameless, filter.Handle)
	}
	for _, h := range nameless {
		if err := verify(r, h); IsCorrupt(err) {
			found = append(found, flaw{extent: allNames, nameless: true})
		} else if err != nil {
			return nil, err
		}
	}
	blocks, err := dataBlocks(r, layout)
	if err != nil {
		return nil, err
	}
	corrupt, err := corruptBlocks(r, blocks)
	return append(corrupt, found...), err
}

// corruptBlocks returns a flaw for each corrupt data block.
//
// Pebble stops at a bound only when it sees a name beyond it. So the extent begins at a name of an intact block, and
// joins the previous flaw unless another name precedes it. An excision looks for the last name that stays before it,
// and silently drops that side of the table if it meets a corrupt block. So the extent ends at the next intact name.
func corruptBlocks(r *sstable.Reader, blocks []dataBlock) (found []flaw, _ error) {
	for i, b := range blocks {
		if err := verify(r, b.handle); err == nil {
			continue
		} else if !IsCorrupt(err) {
			return nil, err
		}
		f := flaw{extent: Span{allNames.From, successor(b.separator)}}
		f.lost = f.extent
		if next, err := nameFrom(r, f.lost.To); err == nil {
			f.extent.To = next
		} else if !IsCorrupt(err) { // otherwise the next flaw joins this one
			return nil, err
		}
		if i > 0 {
			separator := blocks[i-1].separator
			last, err := nameBefore(r, separator)
			if err == nil {
				_, err = nameBefore(r, last)
			}
			f.extent.From, f.lost.From, f.intact = last, successor(separator), [][]byte{last, separator}
			if IsCorrupt(err) && len(found) > 0 {
				f.extent.From = found[len(found)-1].extent.To
			} else if err != nil {
				return nil, err
			}
		}
		found = append(found, f)
	}
	return found, nil
}

// nameBefore returns a file's last name below a bound, or else a name below all keyspaces. It passes over the deleted
// rows that the file keeps for snapshots, because other readers do not stop at them.
func nameBefore(r *sstable.Reader, bound []byte) ([]byte, error) {
	it, err := r.NewIter(sstable.IterTransforms{HideObsoletePoints: true}, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return nil, err
	}
	defer it.Close()
	if kv := it.SeekLT(bound, 0); kv != nil {
		return bytes.Clone(kv.K.UserKey), nil
	}
	return allNames.From, it.Error()
}

// nameFrom is nameBefore for the first name from a bound on, or else a name above all keyspaces.
func nameFrom(r *sstable.Reader, bound []byte) ([]byte, error) {
	it, err := r.NewIter(sstable.IterTransforms{HideObsoletePoints: true}, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return nil, err
	}
	defer it.Close()
	if kv := it.SeekGE(bound, 0); kv != nil {
		return bytes.Clone(kv.K.UserKey), nil
	}
	return allNames.To, it.Error()
}

// verify reads a block, if the table has it.
func verify(r *sstable.Reader, h block.Handle) error {
	if h.Length == 0 {
		return nil
	}
	b, err := r.ReadValueBlockExternal(context.Background(), h) // it reads any kind of block
	b.Release()
	return err
}

// dataBlock is an entry of a table's index.
type dataBlock struct {
	separator []byte // no name of the block is above it
	handle    block.Handle
}

func dataBlocks(r *sstable.Reader, layout *sstable.Layout) (blocks []dataBlock, _ error) {
	for _, h := range layout.Index {
		b, err := r.ReadValueBlockExternal(context.Background(), h)
		if err != nil {
			return nil, err
		}
		var index colblk.IndexIter
		err = index.Init(r.Comparer, b.BlockData(), sstable.NoTransforms)
		for ok := err == nil && index.First(); ok && err == nil; ok = index.Next() {
			var entry block.HandleWithProperties
			entry, err = index.BlockHandleWithProperties()
			blocks = append(blocks, dataBlock{bytes.Clone(index.Separator()), entry.Handle})
		}
		b.Release()
		if err != nil {
			return nil, err
		}
	}
	return blocks, nil
}

// names yields, in order, the names that a file sets or deletes in some spans. A name is valid until the next one. An
// error ends the sequence.
func (f tableFiles) names(path string, spans Spans) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		if len(spans) == 0 {
			return
		}
		r, err := f.open(path)
		if err != nil {
			yield(nil, err)
			return
		}
		defer r.Close()
		for _, s := range spans {
			if !namesIn(r, s, yield) {
				return
			}
		}
	}
}

// namesIn is names for one span, and reports whether the sequence goes on.
func namesIn(r *sstable.Reader, s Span, yield func([]byte, error) bool) bool {
	it, err := r.NewIter(sstable.NoTransforms, s.From, s.To, sstable.AssertNoBlobHandles)
	if err == nil {
		defer it.Close()
		for kv := it.SeekGE(s.From, 0); kv != nil; kv = it.Next() {
			if !yield(kv.K.UserKey, nil) {
				return false
			}
		}
		err = it.Error()
	}
	if err != nil {
		yield(nil, err)
	}
	return err == nil
}
