package resp

import (
	"crypto/rand"
	"encoding/hex"
	"time"

	"shoal/internal/catalog"
	"shoal/internal/snapshot/online"
	"shoal/internal/types"
	"shoal/ring"
)

// The commands that produce an RDB file of the whole cluster.

const errNoDisk = "ERR this server has no disk"

func rdbContents(s *Server) online.Contents {
	contents := online.Contents{Release: ShoalVersion}
	for _, lib := range s.opts.Libraries.List() {
		contents.Libraries = append(contents.Libraries, lib.Code)
	}
	return contents
}

func startSave(s *Server) (<-chan error, error) {
	return s.opts.Saver.Start(rdbContents(s), func() {
		_ = s.opts.Saves.Record(catalog.SavedRDB, s.Now()) // the nodes that it has not reached get the time later
	})
}

// runSave fsyncs this node's data, and writes the RDB file. During an upgrade it only fsyncs, as earlier releases do,
// because their nodes take no snapshots.
func runSave(s *Server, c *Conn, _ [][]byte, w *Writer) {
	if s.opts.Sync == nil {
		w.Error(errNoDisk)
		return
	}
	err := s.opts.Sync()
	if err == nil && s.opts.Saver != nil && c.backend.Ring().Level() >= ring.Level3 {
		var result <-chan error
		if result, err = startSave(s); err == nil {
			err = <-result
		}
	}
	if err != nil {
		w.Error("ERR " + err.Error())
		return
	}
	w.OK()
}

// runBackgroundSave is BGSAVE [SCHEDULE]. In Redis, SCHEDULE waits for other background work, and there is none.
func runBackgroundSave(s *Server, _ *Conn, args [][]byte, w *Writer) {
	if len(args) > 2 || len(args) == 2 && !types.Is(args[1], "schedule") {
		w.Error(errSyntax)
	} else if _, err := startSave(s); err != nil {
		w.Error("ERR " + err.Error())
	} else {
		w.Simple("Background saving started")
	}
}

// saveFields are the fields of INFO persistence about this node's BGSAVE.
func saveFields(s *Server) []InfoField {
	var status online.SaveStatus
	if s.opts.Saver != nil {
		status = s.opts.Saver.Status()
	}
	running, outcome, took, elapsed := "0", "ok", "-1", "-1"
	if !status.Began.IsZero() {
		running, elapsed = "1", itoa(int64(time.Since(status.Began).Seconds()))
	}
	if status.Ended > 0 {
		took = itoa(int64(status.Took.Seconds()))
	}
	if status.Failed {
		outcome = "err"
	}
	return []InfoField{
		{"rdb_bgsave_in_progress", running},
		{"rdb_last_save_time", itoa(lastSave(s))},
		{"rdb_last_bgsave_status", outcome},
		{"rdb_last_bgsave_time_sec", took},
		{"rdb_current_bgsave_time_sec", elapsed},
	}
}

// runReplConf takes the options that redis-cli --rdb and --functions-rdb send before SYNC.
func runReplConf(_ *Server, c *Conn, args [][]byte, w *Writer) {
	if len(args)%2 == 0 {
		w.Error(errSyntax)
		return
	}
	for rest := args[1:]; len(rest) > 0; rest = rest[2:] {
		switch option, value := rest[0], rest[1]; {
		case types.Is(option, "capa"):
			c.export.endMark = c.export.endMark || types.Is(value, "eof")
		case types.Is(option, "rdb-only"):
			c.export.rdbOnly = string(value) == "1"
		case types.Is(option, "rdb-filter-only") && (len(value) == 0 || types.Is(value, "functions")):
			c.export.noKeys = len(value) > 0
		default:
			w.Error("ERR REPLCONF takes only the options of redis-cli --rdb. " + noReplication)
			return
		}
	}
	w.OK()
}

// runSync sends an RDB file and closes the connection. A replica would wait for later writes in vain, so the client
// must have said that it wants only the file.
func runSync(s *Server, c *Conn, _ [][]byte, w *Writer) {
	if !c.export.rdbOnly || !c.export.endMark {
		w.Error("ERR SYNC works only for redis-cli --rdb, version 6.2 or later. " + noReplication)
		return
	}
	contents, out := rdbContents(s), &markedTransfer{w: w}
	contents.NoKeys = c.export.noKeys
	_, err := s.opts.Saver.Cluster.Export(out, contents)
	switch {
	case err == nil:
		w.Raw(out.mark)
	case out.mark == nil:
		w.Error("ERR " + err.Error())
		return
	default: // the client notices that the mark is missing
		s.opts.Log.Warn("sending an RDB file failed", "client", c.RemoteAddr(), "err", err)
	}
	c.closing = true
}

// markedTransfer sends a file of unknown length, which a random mark ends.
type markedTransfer struct {
	w    *Writer
	mark []byte // nil until the first Write
}

func (t *markedTransfer) Write(b []byte) (int, error) {
	if t.mark == nil {
		var random [20]byte
		rand.Read(random[:])
		t.mark = hex.AppendEncode(nil, random[:])
		t.w.Raw([]byte("$EOF:" + string(t.mark) + "\r\n"))
	}
	t.w.Raw(b)
	t.w.Flush()
	return len(b), t.w.Err()
}
