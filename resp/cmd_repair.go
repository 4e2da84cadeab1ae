package resp

import (
	"fmt"
	"shoal/internal/types"
)

// The commands for hash-based anti-entropy.

// runDivergence answers [peer, partitions compared, keys that differed, ms since] per peer.
func runDivergence(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	rows := c.backend.Divergence()
	w.Array(len(rows))
	for _, d := range rows {
		w.Array(4)
		w.BulkString(d.Peer.Hex())
		w.Int(int64(d.Partitions))
		w.Int(int64(d.Differed))
		w.Int(d.AgeMs)
	}
}

// runDigest answers [partition, live keys, hash] per partition of this node.
func runDigest(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	rows := c.backend.Digests()
	w.Array(len(rows))
	for _, d := range rows {
		w.Array(3)
		w.Int(int64(d.Partition))
		w.Int(d.Keys)
		w.BulkString(fmt.Sprintf("%016x", d.Hash))
	}
}

// runRepair starts hash-based anti-entropy for one partition or all, and replies with the number of comparisons.
func runRepair(_ *Server, c *Conn, args [][]byte, w *Writer) {
	partition := -1
	m := c.backend.Ring()
	switch {
	case m == nil:
		w.Error("CLUSTERDOWN The node has no ring map yet")
		return
	case len(args) > 3:
		w.Error(errArity("cluster|repair"))
		return
	case len(args) == 3:
		p, ok := types.ParseInt(args[2])
		if !ok {
			w.Error(errNotInteger)
			return
		}
		if p < 0 || p >= int64(m.Q) {
			w.Error(errInvalidPartition)
			return
		}
		partition = int(p)
	}
	w.Int(int64(c.backend.Repair(partition)))
}
