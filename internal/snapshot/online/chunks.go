package online

import (
	"fmt"
	"io"

	"shoal/internal/causal"
	"shoal/internal/snapshot"
	"shoal/internal/types"
	"shoal/ring"
)

// The limits of a chunk. That of rows keeps a request short among tombstones.
const (
	chunkBytes = 128 << 10
	chunkRows  = 1024
)

// chunker encodes the rows of a snapshot as a stream of entries.
type chunker struct {
	rows *Keys
	at   int64 // when the snapshot was taken, Unix ms

	unsent    []byte
	ended     bool          // all rows are encoded
	uncovered causal.Vector // joins the rows' vectors that the merging replica's clock does not cover
	saved     []byte        // scratch
}

// next returns the next bytes of the stream, and reports whether they are the last. The caller may keep them.
func (c *chunker) next() (data []byte, end bool, err error) {
	for n := 0; !c.ended && len(c.unsent) < chunkBytes && n < chunkRows; n++ {
		if err := c.encodeRow(); err != nil {
			return nil, false, err
		}
	}
	size := min(len(c.unsent), chunkBytes)
	data, c.unsent = c.unsent[:size:size], c.unsent[size:]
	return data, c.ended && len(c.unsent) == 0, nil
}

func (c *chunker) encodeRow() error {
	stored, row, err := c.rows.Next()
	if c.ended = err == io.EOF; c.ended {
		return nil
	}
	if err != nil {
		return err
	}
	db, key := ring.DatabaseOf(stored)
	if !c.rows.strong.Has(db) && !c.rows.clock.CoversVector(row.Vector) {
		c.uncovered = c.uncovered.Join(row.Vector.Dots())
	}
	if unreadable := causal.Try(func() { c.saved, err = types.SaveRow(c.saved[:0], row, c.at) }); unreadable != nil {
		err = unreadable
	}
	if err != nil {
		return fmt.Errorf("key %q of database %d: %w", key, db, err)
	}
	if len(c.saved) > 0 {
		c.unsent = snapshot.Entry{DB: db, Key: key, Row: c.saved}.Append(c.unsent)
	}
	if len(c.saved) > chunkBytes {
		c.saved = nil
	}
	return nil
}

// gaps returns the dots that the rows' vectors cover, but that the replica had not processed.
func (c *chunker) gaps() (gaps causal.Clock) {
	clock := c.rows.clock
	for _, last := range c.uncovered {
		next := clock.Base(last.Actor) + 1
		for e := range clock.Entries() {
			for _, run := range e.Above {
				if e.Actor == last.Actor && run.From <= last.Seq {
					gaps.AddRange(last.Actor, causal.Range{From: next, To: run.From - 1})
					next = run.To + 1
				}
			}
		}
		if next <= last.Seq {
			gaps.AddRange(last.Actor, causal.Range{From: next, To: last.Seq})
		}
	}
	return gaps
}
