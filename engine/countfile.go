package engine

import (
	"container/heap"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/internal/binread"
	"shoal/ring"
)

// A clean shutdown saves the counters to a file, so that the next Open need not scan every row. The file names the log
// record at which they were correct, and is used only if the log ends there. A stale, missing or corrupt file therefore
// costs a scan and is otherwise harmless. The file is not written if an unreadable row was found during the run,
// because the counters are then inexact and the scan corrects them.
//
// The file is a sealed value:
//
//	sequence of the last record of the log, number of partitions
//	per partition: number, 1 when a sweep goes on, rows, their bytes, tombstones, data,
//	  number of counts of values, per count: values, rows
//	  live counts, number of databases other than 0, per database: number, its live counts
//	  and by database, as a number of pairs and the pairs: hashes with field TTLs; keys in conflict
//	live counts: settled, lasting, number of expiries, per expiry: its distance from settled (ms), rows, bytes
//
// all of it unsigned varints.
const (
	countsFile = "counts"
	// The name under which the file is sealed. It rejects files of earlier versions, which counted differently.
	countsSeal = "counts, with live data, bytes, large collections from 24 elements on, databases and conflicts"
)

// scanAtMost is the number of rows up to which Open scans even if it has saved counters. The scan loads a small store
// into memory at once, and the store then knows every row that exists.
const scanAtMost = 500_000

var errCounts = errors.New("malformed key counts file")

// saveCounts writes the file, after the last write to the log. Without the file, the next Open takes longer.
func (s *Store) saveCounts() error {
	// A stale file must not remain: if the log loses records, other records reuse their sequence numbers.
	if err := s.fs.Remove(s.fs.PathJoin(s.opt.Dir, countsFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if s.sorted.Corruption.Total() > 0 {
		return nil
	}
	b := make([]byte, format.SealSize, 4096)
	b = binary.AppendUvarint(b, s.wal.Seq())
	b = binary.AppendUvarint(b, s.replicas.count())
	for p, r := range s.replicas.all() {
		b = binary.AppendUvarint(b, uint64(p))
		b = binary.AppendUvarint(b, s.sweepsPartition(p))
		b = r.counts.append(b)
	}
	format.Seal([]byte(countsSeal), b)
	return files.Replace(s.fs, s.opt.Dir, countsFile, b)
}

func (c *counts) append(b []byte) []byte {
	for _, n := range []int64{c.rows, c.bytes, c.tombstones, c.data - c.freed} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	b = binary.AppendUvarint(b, uint64(len(c.values)))
	for values, n := range c.values {
		b = binary.AppendUvarint(b, uint64(values))
		b = binary.AppendUvarint(b, uint64(n))
	}
	b = c.liveCounts.append(b)
	b = binary.AppendUvarint(b, uint64(len(c.databases)))
	for db, x := range c.databases {
		b = x.append(binary.AppendUvarint(b, uint64(db)))
	}
	return c.conflicts.append(c.fieldTTLs.append(b))
}

func (m byDatabase) append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(m)))
	for db, n := range m {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(db)), uint64(n))
	}
	return b
}

func (c *liveCounts) append(b []byte) []byte {
	c.applyLeaving()
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(c.settled)), uint64(c.lasting))
	b = binary.AppendUvarint(b, uint64(len(c.at)))
	for at, n := range c.at {
		b = binary.AppendUvarint(b, uint64(at-c.settled))
		b = binary.AppendUvarint(b, uint64(n.rows))
		b = binary.AppendUvarint(b, uint64(n.bytes))
	}
	return b
}

// savedCounts is the decoded counts file.
type savedCounts struct {
	seq        uint64
	partitions []savedPartition
}

type savedPartition struct {
	p      ring.Partition
	sweeps bool
	counts counts
}

// readCounts returns the saved counters, or nil if there are none for a log that ends at seq.
func (s *opening) readCounts(seq uint64) (*savedCounts, error) {
	f, err := s.fs.Open(s.fs.PathJoin(s.opt.Dir, countsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(f)
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return nil, err
	}
	if b, err = format.Unseal([]byte(countsSeal), b); err != nil {
		return nil, err
	}
	if at, n := binary.Uvarint(b); n <= 0 || at != seq {
		return nil, nil
	}
	return decodeCounts(b)
}

// readNumber reads a number that fits into an int64.
func readNumber(r *binread.Reader) int64 { return int64(r.UvarintUpTo(math.MaxInt64)) }

// minItemBytes is the size of the smallest item of any list in the file: a pair of numbers.
const minItemBytes = 2

func decodeCounts(b []byte) (*savedCounts, error) {
	r := binread.New(b)
	out := &savedCounts{seq: uint64(readNumber(r))}
	for range r.Count(minItemBytes) {
		p := savedPartition{p: ring.Partition(readNumber(r)), sweeps: readNumber(r) == 1}
		p.counts.read(r)
		out.partitions = append(out.partitions, p)
	}
	if !r.Done() {
		return nil, fmt.Errorf("engine: %w: %w", ErrUnreadable, errCounts)
	}
	return out, nil
}

func (c *counts) read(r *binread.Reader) {
	c.rows, c.bytes, c.tombstones, c.data = readNumber(r), readNumber(r), readNumber(r), readNumber(r)
	if n := r.Count(minItemBytes); n > 0 {
		c.values = make(map[int]int64, n)
		for range n {
			values := int(readNumber(r))
			c.values[values] = readNumber(r)
		}
	}
	c.liveCounts.read(r)
	if n := r.Count(minItemBytes); n > 0 {
		c.databases = make(map[int]*liveCounts, n)
		for range n {
			db, x := int(readNumber(r)), new(liveCounts)
			x.read(r)
			c.databases[db] = x
		}
	}
	for _, m := range []*byDatabase{&c.fieldTTLs, &c.conflicts} {
		for range r.Count(minItemBytes) {
			m.add(int(readNumber(r)), readNumber(r))
		}
	}
}

func (c *liveCounts) read(r *binread.Reader) {
	c.settled, c.lasting = readNumber(r), readNumber(r)
	n := r.Count(minItemBytes)
	if n == 0 {
		return
	}
	c.at, c.times = make(map[int64]amount, n), make(timeHeap, 0, n)
	for range n {
		at, rows := c.settled+readNumber(r), readNumber(r)
		c.at[at] = amount{rows, readNumber(r)}
		c.times = append(c.times, at)
		c.expiring += rows
		c.ends += at * rows
	}
	heap.Init(&c.times)
}
