package resp

import (
	"shoal/internal/types"
	"shoal/ring"
)

func clusterCommands() []*Command {
	const changesRing = FlagAdmin | FlagStale | FlagNoAsyncLoading
	return []*Command{{Name: "cluster", Arity: -2, Subcommands: []*Command{
		{Name: "slots", Arity: 2, Flags: FlagStale, Run: withTopology(writeSlots)},
		{Name: "shards", Arity: 2, Flags: FlagStale, Run: withTopology(writeShards)},
		{Name: "nodes", Arity: 2, Flags: FlagStale, Run: withTopology(func(_ *Conn, t *topology, w *Writer) {
			w.Verbatim("txt", t.derived().nodes)
		})},
		{Name: "info", Arity: 2, Flags: FlagStale, Run: withTopology(func(c *Conn, t *topology, w *Writer) {
			w.Verbatim("txt", fieldLines(mergeFields(t.infoFields(), c.backend.Info("clusterinfo"))))
		})},
		{Name: "myid", Arity: 2, Flags: FlagStale, Run: runMyID},
		{Name: "myshardid", Arity: 2, Flags: FlagStale, Run: runMyID}, // each member is a shard: see writeShards
		{Name: "links", Arity: 2, Flags: FlagStale, Run: runLinks},
		{Name: "keyslot", Arity: 3, Flags: FlagStale, Run: func(_ *Server, _ *Conn, args [][]byte, w *Writer) {
			w.Int(int64(ring.SlotOf(args[2])))
		}},
		{Name: "countkeysinslot", Arity: 3, Flags: FlagStale, Run: runCountKeysInSlot},
		{Name: "divergence", Arity: 2, Flags: FlagStale, Run: runDivergence},
		{Name: "digest", Arity: 2, Flags: FlagStale, Run: runDigest},
		{Name: "meet", Arity: -4, Flags: changesRing, Run: runClusterMeet},
		{Name: "forget", Arity: 3, Flags: changesRing, Run: runClusterForget},
		{Name: "addslots", Arity: -3, Flags: changesRing, Run: runClusterSlots},
		{Name: "delslots", Arity: -3, Flags: changesRing, Run: runClusterSlots},
		{Name: "setslot", Arity: -4, Flags: changesRing, Run: runClusterSlots},
		{Name: "repair", Arity: -2, Flags: FlagAdmin | FlagStale, Run: runRepair},
	}}}
}

func runMyID(_ *Server, c *Conn, _ [][]byte, w *Writer) { w.BulkString(c.backend.Self().Hex()) }

// withTopology runs a command on the ring as it is now.
func withTopology(run func(c *Conn, t *topology, w *Writer)) Handler {
	return func(s *Server, c *Conn, _ [][]byte, w *Writer) {
		t := s.topology(c.tls)
		if t == nil {
			w.Error("CLUSTERDOWN The node has no ring map yet")
			return
		}
		run(c, t, w)
	}
}

// writeSlots writes [first, last, node, node...] for each range; a node is [host, port, id, metadata]. The preferred
// coordinator comes first, so that clients send each key to it.
func writeSlots(_ *Conn, t *topology, w *Writer) {
	w.Array(len(t.ranges))
	for _, r := range t.ranges {
		w.Array(2 + len(r.owners))
		w.Int(int64(r.first))
		w.Int(int64(r.last))
		for _, id := range r.owners {
			member, _ := t.ring.Member(id)
			host, _ := hostPort(member.Client)
			w.Array(4)
			w.BulkString(host)
			w.Int(t.port(member))
			w.BulkString(id.Hex())
			w.Map(0)
		}
	}
}

// writeShards writes one shard per member, with that member as its only node. A node has one role in a shard, so the
// other owners of a range cannot be listed.
func writeShards(_ *Conn, t *topology, w *Writer) {
	w.Array(len(t.members))
	for _, x := range t.members {
		w.Map(2)
		w.BulkString("slots")
		ranges := t.derived().primary[x.ID]
		w.Array(2 * len(ranges))
		for _, r := range ranges {
			w.Int(int64(r[0]))
			w.Int(int64(r[1]))
		}
		w.BulkString("nodes")
		w.Array(1)
		writeShardNode(t, x, w)
	}
}

func writeShardNode(t *topology, x ring.Member, w *Writer) {
	host, _ := hostPort(x.Client)
	health := "online"
	if !t.live[x.ID] {
		health = "fail"
	}
	fields := 6
	for _, port := range []int64{plainPort(x), int64(x.TLS)} {
		fields += int(min(port, 1))
	}
	w.Map(fields)
	w.BulkString("id")
	w.BulkString(x.ID.Hex())
	if port := plainPort(x); port != 0 {
		w.BulkString("port")
		w.Int(port)
	}
	if x.TLS != 0 {
		w.BulkString("tls-port")
		w.Int(int64(x.TLS))
	}
	w.BulkString("ip")
	w.BulkString(host)
	w.BulkString("endpoint")
	w.BulkString(host)
	w.BulkString("role")
	w.BulkString("master")
	w.BulkString("replication-offset")
	w.Int(0)
	w.BulkString("health")
	w.BulkString(health)
}

// runLinks is CLUSTER LINKS. There is one connection with each other member, which both use.
func runLinks(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	links := c.backend.Links()
	w.Array(len(links))
	for _, l := range links {
		direction, events := "from", "r"
		if l.Dialled {
			direction = "to"
		}
		if l.Waiting > 0 {
			events = "rw"
		}
		w.Map(6)
		w.BulkString("direction")
		w.BulkString(direction)
		w.BulkString("node")
		w.BulkString(l.Peer.Hex())
		w.BulkString("create-time")
		w.Int(l.Since)
		w.BulkString("events")
		w.BulkString(events)
		w.BulkString("send-buffer-allocated")
		w.Int(int64(l.Held))
		w.BulkString("send-buffer-used")
		w.Int(int64(l.Waiting))
	}
}

func runCountKeysInSlot(_ *Server, c *Conn, args [][]byte, w *Writer) {
	slot, ok := types.ParseInt(args[2])
	switch {
	case !ok:
		w.Error(errNotInteger)
		return
	case slot < 0 || slot >= ring.Slots:
		w.Error(errInvalidSlot)
		return
	}
	n, res := c.backend.CountSlot(ring.Slot(slot))
	writeCount(w, n, res)
}
