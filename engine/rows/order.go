package rows

import (
	"bytes"
	"slices"

	"github.com/google/btree"
)

// Order is a sorted index of a partition's rows in memory, so that reading a range costs only the rows in it. It exists
// only while ranges are being read. It is built incrementally, in table order, so that no request stalls the node, and
// it tracks every change to the table from the start.
type Order struct {
	slabs *slabs // where the records are
	tree  *btree.BTreeG[place]
	from  []byte   // search key, represented by the zero place
	next  Position // the rows before it are in the tree
	used  int64    // by the clock of Options.Now, ms
}

// place is the location of a record.
type place struct{ slab, off uint32 }

const (
	orderPerTurn = 4096   // rows sorted between two calls of Maintain
	orderKept    = 10_000 // ms after its last use
	orderLeft    = 1000   // ms after the order was read to its end
	orderSize    = 12     // bytes a row, about
	orderDegree  = 32
)

// Orders is the set of existing orders.
type Orders struct {
	all     []*Part // the partitions that have an order
	sorting int     // rows that may be sorted now
	ranged  int     // rows that were looked at to show them
}

// Range reads the rows of one partition in order, from memory and from the sorted store. It is a view for one
// request, and must not be kept.
type Range struct {
	m     *Memory
	order *Order
}

// OpenRange returns a Range over a partition. ok is false while the partition's order is still being built.
func (m *Memory) OpenRange(r *Part) (_ Range, ok bool) {
	o := m.Orders.of(r, &m.slabs, m.now())
	return Range{m, o}, o != nil
}

// of returns the order of a partition, or nil while it is still being built.
func (x *Orders) of(r *Part, records *slabs, now int64) *Order {
	o := r.order
	if o == nil {
		o = &Order{slabs: records}
		o.tree = btree.NewG(orderDegree, func(a, b place) bool { return bytes.Compare(o.nameAt(a), o.nameAt(b)) < 0 })
		r.order = o
		x.all = append(x.all, r)
	}
	o.used = now
	for !o.next.Done() && x.sorting > 0 {
		var some []Cell
		some, o.next = r.slice(nil, o.next, min(x.sorting, walkAhead))
		x.sorting -= max(1, len(some))
		records.touch(some)
		for _, c := range some {
			o.put(c)
		}
	}
	if !o.next.Done() {
		return nil
	}
	return o
}

func (o *Order) nameAt(at place) []byte {
	if at.slab == 0 {
		return o.from
	}
	return o.slabs.at(at.slab, at.off).Name()
}

// put adds a row or updates the location of its record. The old record must still exist. A nil order is ignored.
func (o *Order) put(c Cell) {
	if o != nil {
		o.tree.ReplaceOrInsert(place{c.slab, c.off})
	}
}

// remove removes a row, whose record must still exist.
func (o *Order) remove(c Cell) {
	if o != nil {
		o.tree.Delete(place{c.slab, c.off})
	}
}

// between returns, in order, the first limit records with a name in [from, to), and the name up to which that list is
// complete.
func (x Range) between(from, to []byte, limit int) (out []Record, upTo []byte) {
	m, o := x.m, x.order
	o.from = from
	o.tree.AscendGreaterOrEqual(place{}, func(at place) bool {
		m.Orders.ranged++
		rec := m.slabs.at(at.slab, at.off)
		if bytes.Compare(rec.Name(), to) >= 0 {
			return false
		}
		if !m.complete || rec.Present() {
			out = append(out, rec)
		}
		return len(out) < limit
	})
	if len(out) < limit {
		return out, to
	}
	return out, append(bytes.Clone(out[limit-1].Name()), 0)
}

// Scan calls fn, in order, with the rows in memory and in the sorted store whose names are in [from, to), until fn
// returns false. whole reports that it never did. Scan examines at most limit rows in memory and returns how far it
// got.
func (x Range) Scan(
	from, to []byte, limit int, fn func(name, value []byte, err error) bool,
) (upTo []byte, whole bool, err error) {
	memory, upTo := x.between(from, to, limit)
	whole = true
	show := func(name, value []byte, err error) bool {
		whole = fn(name, value, err)
		return whole
	}
	if !x.m.complete {
		err = x.m.merge(memory, from, upTo, show)
		return upTo, whole, err
	}
	for _, rec := range memory {
		if rec.Present() && !show(rec.Name(), rec.Value(), nil) {
			break
		}
	}
	return upTo, whole, nil
}

// End records that a reader has reached the end, so that the order is dropped sooner. Every write pays for it, and
// readers usually move on to another partition.
func (x Range) End() { x.order.used = x.m.now() - orderKept + orderLeft }

// Drop forgets the order of a partition; the next range makes it again.
func (x *Orders) Drop(r *Part) {
	x.all = slices.DeleteFunc(x.all, func(p *Part) bool { return p == r })
	r.order = nil
}

// Len is how many partitions have an order.
func (x *Orders) Len() int { return len(x.all) }

// Ranged is how many rows in memory were looked at to show orders.
func (x *Orders) Ranged() int { return x.ranged }

// MaySort reports whether rows may be sorted before the next turn.
func (x *Orders) MaySort() bool { return x.sorting > 0 }

// SortNow lets the given number of rows be sorted before the next turn.
func (x *Orders) SortNow(rows int) { x.sorting = rows }

// tend renews the sorting budget and drops orders that have not been used recently.
func (x *Orders) tend(now int64) {
	x.sorting = orderPerTurn
	for i := len(x.all) - 1; i >= 0; i-- {
		if r := x.all[i]; now-r.order.used > orderKept || now < r.order.used {
			x.Drop(r)
		}
	}
}

// bytes is what the orders take in memory.
func (x *Orders) bytes() (n int64) {
	for _, r := range x.all {
		n += int64(r.order.tree.Len()) * orderSize
	}
	return n
}
