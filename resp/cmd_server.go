package resp

import (
	"strconv"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

func serverCommands() []*Command {
	return []*Command{
		{Name: "command", Arity: -1, Flags: FlagLoading | FlagStale, Run: runCommand, Subcommands: commandCommands()},
		{Name: "config", Arity: -2, Subcommands: configCommands()},
		{Name: "info", Arity: -1, Flags: FlagLoading | FlagStale, Run: runInfo},
		{Name: "time", Arity: 1, Flags: FlagLoading | FlagStale | FlagFast, Run: runTime},
		{Name: "lastsave", Arity: 1, Flags: FlagLoading | FlagStale | FlagFast, Run: runLastSave},
		{Name: "dbsize", Arity: 1, Flags: FlagReadonly | FlagFast, Run: runDBSize, mayBlock: true},
		{Name: "role", Arity: 1, Flags: FlagNoscript | FlagLoading | FlagStale | FlagFast, Run: runRole},
		{Name: "module", Arity: -2, Subcommands: []*Command{
			{Name: "list", Arity: 2, Flags: FlagAdmin | FlagNoscript,
				Run: func(_ *Server, _ *Conn, _ [][]byte, w *Writer) { w.Array(0) }},
		}},
		{Name: "pfselftest", Arity: 1, Flags: FlagAdmin, Run: runSelfTest},
		{Name: "lolwut", Arity: -1, Flags: FlagReadonly | FlagFast, Run: runLolwut},
		{Name: "wait", Arity: 3, Run: runWait, nonBlocking: true},
		{Name: "waitaof", Arity: 4, Flags: FlagBlocking, Run: runWaitAOF, leavesLoop: true},
		{Name: "shutdown", Arity: -1,
			Flags: FlagAdmin | FlagNoscript | FlagLoading | FlagStale | FlagNoMulti | FlagAllowBusy, Run: runShutdown},
		{Name: "flushall", Arity: -1, Flags: FlagWrite, Run: runFlush},
		{Name: "flushdb", Arity: -1, Flags: FlagWrite, Run: runFlush},
		{Name: "move", Arity: 3, Flags: FlagWrite | FlagFast, FirstKey: 1, LastKey: 1, KeyStep: 1, Run: runMove,
			leavesLoop: true},
	}
}

func runTime(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	us := s.Now().UnixMicro()
	w.Array(2)
	w.BulkString(strconv.FormatInt(us/1e6, 10))
	w.BulkString(strconv.FormatInt(us%1e6, 10))
}

// runSelfTest checks the accuracy of HyperLogLog estimates.
func runSelfTest(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	if failure := types.CheckHyperLogLog(uint64(s.Now().UnixNano())); failure != "" {
		w.Error(failure)
		return
	}
	w.OK()
}

func runDBSize(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	n, res := c.backend.DBSize(c.DB())
	writeCount(w, n, res)
}

func writeCount(w *Writer, n int64, res wire.Result) {
	if !writeFailure(w, res) {
		w.Int(n)
	}
}

// runFlush drops every key of the cluster, or of the database. ASYNC and SYNC are accepted and mean the same: the keys
// are gone when the reply is sent, and their rows are deleted in the background.
func runFlush(_ *Server, c *Conn, args [][]byte, w *Writer) {
	if len(args) > 2 || len(args) == 2 && !types.Is(args[1], "async") && !types.Is(args[1], "sync") {
		w.Error(errSyntax)
		return
	}
	all, dbs := types.Is(args[0], "flushall"), ring.AllDatabases
	if !all {
		dbs = ring.OneDatabase(c.DB())
	}
	if isFrozenFor(c, dbs) {
		w.Error(types.ErrImporting)
		return
	}
	c.noteFlush(dbs)
	var res wire.Result
	if all {
		res = flushAll(keyspaceOf(c, dbs))
	} else {
		res = flushDatabase(c)
	}
	if !writeFailure(w, res) {
		w.OK()
	}
}

// runLolwut is LOLWUT [VERSION n ...], with Redis's reply for a version that has no drawing.
func runLolwut(s *Server, _ *Conn, args [][]byte, w *Writer) {
	if len(args) > 2 && types.Is(args[1], "version") {
		if _, ok := types.ParseInt(args[2]); !ok {
			w.Error(errNotInteger)
			return
		}
	}
	w.Verbatim("txt", "Redis ver. "+s.RedisVersion().String()+"\n")
}

// runRole is ROLE. Every node accepts writes, so each reports master.
func runRole(_ *Server, _ *Conn, _ [][]byte, w *Writer) {
	w.Array(3)
	w.BulkString("master")
	w.Int(0)
	w.Array(0)
}
