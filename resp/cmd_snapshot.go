package resp

import (
	"encoding/json"
	"io"
	"net"
	"strconv"

	"shoal/internal/snapshot"
	"shoal/internal/snapshot/online"
	"shoal/internal/types"
	"shoal/ring"
)

const snapshotFlags = FlagAdmin | FlagNoscript | FlagNoMulti

// snapshotCommands read the whole cluster: as snapshots of partitions for shoal backup, or as an RDB file.
func snapshotCommands() []*Command {
	return []*Command{
		{Name: "snapshot", Arity: -2, Subcommands: []*Command{
			{Name: "info", Arity: 2, Flags: snapshotFlags, Run: withSnapshots(runSnapshotInfo)},
			{Name: "open", Arity: -3, Flags: snapshotFlags, Run: withSnapshots(runSnapshotOpen)},
			{Name: "read", Arity: 2, Flags: snapshotFlags | FlagSkipSlowlog, Run: runSnapshotRead},
			{Name: "close", Arity: 2, Flags: snapshotFlags, Run: runSnapshotClose},
		}},
		{Name: "save", Arity: 1, Flags: snapshotFlags | FlagNoAsyncLoading, Run: runSave},
		{Name: "bgsave", Arity: -1, Flags: FlagAdmin | FlagNoscript | FlagNoAsyncLoading,
			Run: withSnapshots(runBackgroundSave)},
		{Name: "sync", Arity: 1, Flags: snapshotFlags | FlagNoAsyncLoading, Run: withSnapshots(runSync)},
		{Name: "replconf", Arity: -1, Flags: FlagAdmin | FlagNoscript | FlagLoading | FlagStale | FlagAllowBusy,
			Run: runReplConf},
	}
}

// exportState is what a connection has asked for with SNAPSHOT and REPLCONF.
type exportState struct {
	snapshot *online.Stream // nil: none is open

	rdbOnly, endMark, noKeys bool
}

func (x *exportState) closeSnapshot() {
	if x.snapshot != nil {
		x.snapshot.Close()
		x.snapshot = nil
	}
}

// withSnapshots returns a handler that needs Options.Saver.
func withSnapshots(run Handler) Handler {
	return func(s *Server, c *Conn, args [][]byte, w *Writer) {
		if s.opts.Saver == nil {
			w.Error(errNoDisk)
			return
		}
		run(s, c, args, w)
	}
}

func runSnapshotInfo(s *Server, c *Conn, _ [][]byte, w *Writer) {
	info, t := snapshot.Info{Cluster: s.opts.Saver.Cluster.Describe()}, s.topology(c.tls)
	info.Importing = t.ring.Imports().List()
	info.Addresses = liveAddresses(t, t.members)
	if t.ring.HasSites() {
		for _, site := range t.ring.Sites().List {
			members := t.ring.MembersOf(site.ID)
			info.Sites = append(info.Sites, snapshot.Site{
				Name: site.Name, Nodes: len(members), Replicas: site.Replicas, Addresses: liveAddresses(t, members),
			})
		}
	}
	writeJSON(w, info)
}

// liveAddresses returns where the topology's kind of client reaches those of some members that are live.
func liveAddresses(t *topology, members []ring.Member) (addresses []string) {
	for _, x := range members {
		if host, _ := hostPort(x.Client); t.live[x.ID] && t.port(x) != 0 {
			addresses = append(addresses, net.JoinHostPort(host, strconv.FormatInt(t.port(x), 10)))
		}
	}
	return addresses
}

// runSnapshotOpen is SNAPSHOT OPEN partition [PARTIAL]. It replaces the connection's previous snapshot.
func runSnapshotOpen(s *Server, c *Conn, args [][]byte, w *Writer) {
	p, isNumber := types.ParseInt(args[2])
	switch {
	case len(args) > 4 || len(args) == 4 && !types.Is(args[3], "partial"):
		w.Error(errSyntax)
		return
	case !isNumber || p < 0 || p >= int64(c.backend.Ring().Q):
		w.Error(errInvalidPartition)
		return
	}
	c.export.closeSnapshot()
	stream, err := s.opts.Saver.Cluster.Open(ring.Partition(p), len(args) == 4)
	if err != nil {
		w.Error("TRYAGAIN " + err.Error())
		return
	}
	c.export.snapshot = stream
	writeJSON(w, stream.Header)
}

// runSnapshotRead replies with the next bytes of the snapshot, which may be none, or with null after the last.
func runSnapshotRead(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	if c.export.snapshot == nil {
		w.Error("ERR this connection has no snapshot: send SNAPSHOT OPEN first")
		return
	}
	switch chunk, err := c.export.snapshot.Chunk(); err {
	case nil:
		w.Bulk(chunk)
	case io.EOF:
		w.Null()
	default: // not TRYAGAIN, because repeating the command cannot help
		w.Error("ERR " + err.Error())
	}
}

func runSnapshotClose(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	c.export.closeSnapshot()
	w.OK()
}

func writeJSON[T snapshot.Info | snapshot.Header](w *Writer, value T) {
	text, _ := json.Marshal(value) // both have only numbers and strings
	w.Bulk(text)
}
