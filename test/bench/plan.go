//go:build linux

package main

import (
	"fmt"
	"time"
)

// dataset is what a system is loaded with.
type dataset struct {
	Keys      int    `json:"keys"`
	ValueSize int    `json:"value_size"`
	Type      string `json:"type,omitempty"` // of collections, whose elements are counted as keys; "": strings
	Each      int    `json:"each,omitempty"` // elements of one collection
}

// cell is one thing to measure. Its strings are its identity; a system is measured at most once per round in a cell.
type cell struct {
	Data  dataset `json:"data"`
	Shape string  `json:"shape"` // a, b, c, rate or stop
	Op    string  `json:"op"`
	Mode  string  `json:"mode"` // plain, cluster or balanced: what clients do

	like     string // op of the plain cell that the reference is measured in, if not Op
	writes   int    // per cent
	write    verb   // of those, if not SET
	waits    bool   // batches with writes end with WAIT
	multi    int    // keys per command
	zipf     bool
	readonly bool
}

// label is what -only looks at.
func (c cell) label() string { return fmt.Sprintf("%s %s %s %s", c.Data, c.Shape, c.Op, c.Mode) }

const (
	plain     = "plain"
	clustered = "cluster"
	balanced  = "balanced" // plain clients, spread over all nodes
)

// setAndWait is how a client of Redis Cluster writes to two machines: every batch ends with WAIT 1 100.
const setAndWait = "SET, WAIT 1"

// reference is the cell of the reference system that this one is compared with: the same, by a plain client.
func (c cell) reference() cell {
	c.Mode = plain
	if c.like != "" {
		c.Op = c.like
	}
	return c.key()
}

// key is the cell's identity alone, comparable.
func (c cell) key() cell { return cell{Data: c.Data, Shape: c.Shape, Op: c.Op, Mode: c.Mode} }

// shape is how clients ask.
type shape struct {
	clients  int
	pipeline int
	rate     float64 // commands a second, open loop; 0: closed
	stops    bool    // one node is stopped now and then, and clients ask the others
	stock    bool    // redis-benchmark asks
	atLeast  time.Duration
}

// openClients is how many clients a fixed rate has for reads, and as many for writes. 10,000 requests a second need
// about ten; a node that is paused for 100 ms holds up a few hundred.
const openClients = 256

var shapes = map[string]shape{
	"a":    {clients: 50, pipeline: 1},
	"b":    {clients: 50, pipeline: 16},
	"deep": {clients: 64, pipeline: 64},
	"a150": {clients: 150, pipeline: 1},
	"a450": {clients: 450, pipeline: 1},
	"r150": {clients: 150, pipeline: 1, stock: true},
	"r450": {clients: 450, pipeline: 1, stock: true},
	"c":    {clients: 1, pipeline: 1},
	"rate": {clients: openClients, pipeline: 1, rate: 10_000, atLeast: 5 * time.Second},
	"stop": {clients: openClients, pipeline: 1, rate: 10_000, stops: true, atLeast: 10 * time.Second},
}

// stage is systems that are measured in turn, on data of one kind, in the cells that cells names for each.
type stage struct {
	data    dataset
	systems []string
	cells   func(system string) []cell
}

// cellsOf is what is measured of a system.
func (s stage) cellsOf(system string) (cells []cell) {
	for _, c := range s.cells(system) {
		if x, ok := c.of(s.data); ok {
			cells = append(cells, x)
		}
	}
	return cells
}

// suite is a set of stages whose figures are reported together.
type suite struct {
	name   string
	about  string
	stages []stage
}

var (
	small  = dataset{Keys: 100_000, ValueSize: 128}
	medium = dataset{Keys: 100_000, ValueSize: 1 << 10}
	large  = dataset{Keys: 5_000, ValueSize: 64 << 10}
	many   = dataset{Keys: 1_000_000, ValueSize: 128}
)

var suites = []suite{
	{"core", "100,000 keys of 128 bytes in shapes a, b and c", []stage{
		{small, []string{reference, "redis-cluster", "shoal", "redis-always", "shoal-always", "shoal-one"}, coreCells},
	}},
	{"headline", "GET, SET and one write per collection type, with and without pipelining", []stage{
		{small, []string{reference, "shoal"}, readsAndWrites(small, "a", "b")},
		{collectionsOfSize("hash", 1000), []string{reference, "shoal"}, elementWrites},
		{collectionsOfSize("set", 1000), []string{reference, "shoal"}, elementWrites},
		{collectionsOfSize("zset", 1000), []string{reference, "shoal"}, elementWrites},
		{collectionsOfSize("queue", 1000), []string{reference, "shoal"}, elementWrites},
	}},
	{"values", "values of 1 KiB and 64 KiB", []stage{
		{medium, []string{reference, "shoal"}, readsAndWrites(medium, "a", "b")},
		{large, []string{reference, "shoal"}, readsAndWrites(large, "a")},
	}},
	{"keys", "1,000,000 keys, in memory and with memory for a quarter of them", []stage{
		{many, []string{reference, "shoal", "shoal-64mb"}, readsAndWrites(many, "a", "b")},
	}},
	{"mix", "Zipf-distributed keys, MGET and MSET of 20, nine reads to a write", []stage{
		{small, []string{reference, "shoal"}, mixCells},
	}},
	{"rate", "10,000 operations a second, open loop", []stage{
		{small, []string{reference, "shoal"}, readsAndWrites(small, "rate")},
	}},
	{"stop", "10,000 operations a second while one of three nodes is paused for 100 ms in every second", []stage{
		{small, []string{"shoal"}, func(string) []cell {
			return []cell{{Data: small, Shape: "stop", Op: "50/50", Mode: plain, writes: 50}}
		}},
	}},
	{"types", "collections of ten, a thousand and a million elements", []stage{
		{collectionsOfSize("hash", 10), ofTypes, elementCells("a", "b")},
		{collectionsOfSize("hash", 1000), ofTypes, elementCells("a", "b")},
		{collectionsOfSize("set", 1000), ofTypes, elementCells("a", "b")},
		{collectionsOfSize("zset", 1000), ofTypes, elementCells("a", "b")},
		{collectionsOfSize("queue", 1000), ofTypes, elementCells("a", "b")},
		{collectionsOfSize("whole", 10), ofTypes, elementCells("a")},
		{collectionsOfSize("whole", 1000), ofTypes, elementCells("a")},
		{collectionsOfSize("zset", 1_000_000), ofTypes, elementCells("b")},
		{collectionsOfSize("hash", 1_000_000), ofTypes, elementCells("b")},
	}},
	{"leases", "reads with a lease, and with --read-lease 0", []stage{
		{small, []string{reference, "shoal", "shoal-asks"}, readsAndWrites(small, "a", "b", "c")},
	}},
	{"before", "this program and an earlier one in turn", []stage{
		{small, []string{reference, earlier, "shoal"}, readsAndWrites(small, "a", "b")},
	}},
	{"growth", "three and nine nodes on this machine, with as many clients and with as many for each node", []stage{
		{small, []string{reference, "shoal", "shoal-9", "redis-3", "redis-9"}, growthCells},
	}},
}

// collectionsOfSize is collections of so many elements each: 100,000 together, or one of a million.
func collectionsOfSize(kind string, each int) dataset {
	return dataset{max(100_000, each), 32, kind, each}
}

var ofTypes = []string{reference, replicated, earlier, "shoal"}

// elementCells is writes and reads of one element (cell.of knows of what), by plain clients and, where there is a
// cluster, by cluster clients. A queue has as many pushes as pops, and of a whole collection there are only reads.
func elementCells(shapes ...string) func(string) []cell {
	return func(system string) (cells []cell) {
		for _, s := range shapes {
			for _, mode := range []string{plain, clustered} {
				if system != reference && system != replicated || mode == plain {
					cells = append(cells, cell{Shape: s, Op: "write", Mode: mode, writes: 100},
						cell{Shape: s, Op: "read", Mode: mode})
				}
			}
		}
		return cells
	}
}

// elementWrites is writes of one element by plain clients, with and without pipelining.
func elementWrites(string) []cell {
	write := func(shape string) cell { return cell{Shape: shape, Op: "write", Mode: plain, writes: 100} }
	return []cell{write("a"), write("b")}
}

// of is the cell on the elements of a dataset, with the names of its commands.
func (c cell) of(d dataset) (_ cell, ok bool) {
	names := collectionsOf[d.Type]
	if d.Type == "" {
		return c, true
	}
	c.Data = d
	switch {
	case d.Type == "queue" && c.writes == 100:
		c.Op, c.writes = names.write+", "+names.read, 50
	case d.Type == "queue", d.Type == "whole" && c.writes == 100:
		return c, false
	case c.writes == 100:
		c.Op = names.write
	default:
		c.Op = names.read
	}
	return c, true
}

func setAndGet(d dataset, shape, mode string) []cell {
	return []cell{
		{Data: d, Shape: shape, Op: "SET", Mode: mode, writes: 100},
		{Data: d, Shape: shape, Op: "GET", Mode: mode},
	}
}

// readsAndWrites is SET and GET in some shapes: by plain clients and, where there is a cluster, by cluster clients.
func readsAndWrites(d dataset, shapes ...string) func(string) []cell {
	return func(system string) (cells []cell) {
		for _, s := range shapes {
			cells = append(cells, setAndGet(d, s, plain)...)
			if system != reference {
				cells = append(cells, setAndGet(d, s, clustered)...)
			}
		}
		return cells
	}
}

func growthCells(system string) (cells []cell) {
	mode, loads := clustered, []string{"a", "a150", "r150", "a450", "r450"}
	switch system {
	case reference:
		mode = plain
	case "shoal":
		loads = loads[:3]
	case "redis-3": // masters without replicas tell each other nothing: how they grow is the machine's doing
		loads = []string{"a150"}
	case "redis-9":
		loads = []string{"a450"}
	}
	for _, s := range loads {
		cells = append(cells, setAndGet(small, s, mode)...)
	}
	if system == "shoal" || system == "shoal-9" {
		cells = append(cells, setAndGet(small, "a150", plain)...)
	}
	return cells
}

func coreCells(system string) (cells []cell) {
	for _, s := range []string{"a", "b", "c"} {
		write := cell{Data: small, Shape: s, Op: "SET", writes: 100}
		switch system {
		case "redis-always": // reads do not depend on fsync
			cells = append(cells, write.by(plain))
		case "shoal-always", "shoal-one":
			cells = append(cells, write.by(plain), write.by(clustered))
		case "redis-cluster":
			write.Op, write.like, write.waits = setAndWait, "SET", true
			cells = append(cells, write.by(clustered), cell{Data: small, Shape: s, Op: "GET", Mode: clustered})
		case "shoal":
			cells = append(cells, readsAndWrites(small, s)(system)...)
			cells = append(cells, cell{
				Data: small, Shape: s, Op: "GET, R=1", Mode: clustered, like: "GET", readonly: true,
			})
		default:
			cells = append(cells, setAndGet(small, s, plain)...)
		}
	}
	return cells
}

func mixCells(system string) (cells []cell) {
	both := func(c cell) {
		cells = append(cells, c.by(plain))
		if system != reference {
			cells = append(cells, c.by(clustered))
		}
	}
	for _, s := range []string{"a", "b"} {
		both(cell{Data: small, Shape: s, Op: "SET, zipf", writes: 100, zipf: true})
		both(cell{Data: small, Shape: s, Op: "GET, zipf", zipf: true})
		both(cell{Data: small, Shape: s, Op: "90/10", writes: 10})
	}
	// A cluster client would have to take the commands apart: keys of one command may have different slots.
	return append(cells,
		cell{Data: small, Shape: "a", Op: "MSET 20", Mode: plain, writes: 100, multi: 20},
		cell{Data: small, Shape: "a", Op: "MGET 20", Mode: plain, multi: 20})
}

// by is the cell with a mode.
func (c cell) by(mode string) cell {
	c.Mode = mode
	return c
}
