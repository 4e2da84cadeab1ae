package resp

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"time"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// debugCommands are for testing clients and applications. The setting enable-debug-command allows them.
func debugCommands() []*Command {
	const f = FlagAdmin | FlagNoscript | FlagLoading | FlagStale
	list := []*Command{
		{Name: "sleep", Arity: 3, Flags: f, Run: runDebugSleep},
		{Name: "protocol", Arity: 3, Flags: f, Run: runDebugProtocol},
		{Name: "object", Arity: 3, Flags: FlagAdmin | FlagNoscript, Run: runDebugObject},
		{Name: "populate", Arity: -3, Flags: FlagAdmin | FlagNoscript, Run: runDebugPopulate},
		{Name: "clock-offset", Arity: 3, Flags: f, Run: runDebugClockOffset},
		{Name: "set-active-expire", Arity: 3, Flags: FlagAdmin | FlagNoscript, Run: runDebugSetActiveExpire},
		{Name: "error", Arity: 3, Flags: f, Run: func(_ *Server, _ *Conn, args [][]byte, w *Writer) {
			w.Error(string(args[2]))
		}},
		{Name: "log", Arity: 3, Flags: f, Run: func(s *Server, c *Conn, args [][]byte, w *Writer) {
			s.opts.Log.Warn("DEBUG LOG", "client", c.remote, "text", string(clip(args[2], 1000)))
			w.OK()
		}},
	}
	for _, cmd := range list {
		cmd.Run = whereAllowed(cmd.Run)
	}
	return []*Command{{Name: "debug", Arity: -2, Flags: f, Subcommands: list}}
}

const errDebug = `ERR DEBUG command not allowed. If the enable-debug-command option is set to "local", you can run ` +
	`it from a local connection, ` +
	"otherwise you need to set this option to yes with CONFIG SET."

// Debug says which clients may use DEBUG: none, local ones, or all.
type Debug int32

// The values of enable-debug-command.
const (
	DebugNo Debug = iota
	DebugLocal
	DebugYes
)

var debugNames = []string{"no", "local", "yes"}

func setDebug(s *Settings, value string) (func(), string) {
	for i, name := range debugNames {
		if strings.EqualFold(value, name) {
			return func() { s.Debug.Store(int32(i)) }, ""
		}
	}
	return nil, "argument(s) must be one of the following: " + strings.Join(debugNames, ", ")
}

func whereAllowed(run Handler) Handler {
	return func(s *Server, c *Conn, args [][]byte, w *Writer) {
		allowed := Debug(c.settings.Debug.Load())
		if allowed == DebugYes || allowed == DebugLocal && s.opts.IsLoopback(c.socket.conn.RemoteAddr()) {
			run(s, c, args, w)
			return
		}
		w.Error(errDebug)
	}
}

// runDebugSleep pauses the clients of this node. The node keeps serving its peers.
func runDebugSleep(s *Server, c *Conn, args [][]byte, w *Writer) {
	seconds, err := strconv.ParseFloat(string(args[2]), 64)
	if err != nil || seconds < 0 || seconds > 1e6 {
		w.Error("ERR value is not a valid float")
		return
	}
	length := time.Duration(seconds * float64(time.Second))
	s.pause.begin(time.Now().Add(length), false)
	c.outsideLoop(func() {
		select {
		case <-time.After(length):
		case <-s.clients.stop:
		}
	})
	w.OK()
}

// runDebugClockOffset shifts this node's wall clock, so that tests can give processes on one machine different clocks.
func runDebugClockOffset(_ *Server, c *Conn, args [][]byte, w *Writer) {
	const year = 365 * 24 * 3600 * 1000
	ms, ok := types.ParseInt(args[2])
	if !ok || ms < -year || ms > year {
		w.Error(errNotInteger)
		return
	}
	c.settings.ClockOffset.Store(ms)
	w.OK()
}

// activeExpireVerb carries DEBUG SET-ACTIVE-EXPIRE to the other nodes' RunConfig. It is not a subcommand of CONFIG.
const activeExpireVerb = "set-active-expire"

// runDebugSetActiveExpire stops or resumes the reclaiming of expired data. It applies to all nodes, because every owner
// of a key reclaims it. A restart resumes it.
func runDebugSetActiveExpire(_ *Server, c *Conn, args [][]byte, w *Writer) {
	on, ok := types.ParseInt(args[2])
	if !ok {
		w.Error(errNotInteger)
		return
	}
	c.settings.KeepExpired.Store(on == 0)
	writeOutcome(w, unconfirmed(withPeers(c, ConfigResult{}, []string{activeExpireVerb, itoa(on)})))
}

// runDebugProtocol replies with a value of any RESP type, for authors of client libraries.
func runDebugProtocol(_ *Server, _ *Conn, args [][]byte, w *Writer) {
	switch strings.ToLower(string(clip(args[2], 10))) {
	case "string":
		w.BulkString("Hello World")
	case "integer":
		w.Int(12345)
	case "double":
		w.Double(3.141)
	case "bignum":
		const n = "1234567999999999999999999999999999999"
		if w.Proto() < 3 {
			w.BulkString(n)
		} else {
			w.Raw([]byte("(" + n + "\r\n"))
		}
	case "null":
		w.Null()
	case "array":
		w.Array(3)
		writeThree(w)
	case "set":
		w.Set(3)
		writeThree(w)
	case "map":
		w.Map(3)
		for i := range int64(3) {
			w.Int(i)
			w.Bool(i == 1)
		}
	case "attrib":
		if w.Proto() >= 3 {
			w.Raw([]byte("|1\r\n$14\r\nkey-popularity\r\n*2\r\n$7\r\nkey:123\r\n:90\r\n"))
		}
		w.BulkString("Some real reply following the attribute")
	case "push":
		if w.Proto() < 3 {
			w.Error("ERR RESP2 is not supported by this command")
			return
		}
		w.Push(2)
		w.BulkString("server-cpu-usage")
		w.Int(42)
		w.BulkString("Some real reply following the push reply")
	case "true", "false":
		w.Bool(types.Is(args[2], "true"))
	case "verbatim":
		w.Verbatim("txt", "This is a verbatim\nstring")
	default:
		w.Error("ERR Wrong protocol type name. Please use one of the following: " +
			"string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false")
	}
}

func writeThree(w *Writer) {
	for i := range int64(3) {
		w.Int(i)
	}
}

// runDebugObject reports the fields of Redis's DEBUG OBJECT that apply to shoal.
func runDebugObject(_ *Server, c *Conn, args [][]byte, w *Writer) {
	var ops []wire.Op
	session := c.session()
	for _, name := range []string{"object|encoding", "dump", "object|idletime"} {
		call := append(bytes.Split([]byte(name), []byte("|")), args[2])
		p, _ := session.Plan(types.Named(name).Command(), call) // a single-key command always has a plan
		ops = append(ops, session.Op(&p, 0))
	}
	res := make([]wire.Result, len(ops))
	c.exec(ops, res)
	for i := range res[:2] { // idle times are not tracked under an LFU policy
		switch {
		case writeFailure(w, res[i]):
			return
		case res[i].Form == types.Null:
			w.Error("ERR no such key")
			return
		}
	}
	w.Simple(fmt.Sprintf("Value at:0x0 refcount:1 encoding:%s serializedlength:%d lru:0 lru_seconds_idle:%d",
		res[0].Value, len(res[1].Value), res[2].Int))
}

// runDebugPopulate is DEBUG POPULATE count [prefix [size]]: it creates those of the keys "prefix:0", "prefix:1", ...
// that do not exist.
func runDebugPopulate(_ *Server, c *Conn, args [][]byte, w *Writer) {
	count, ok := types.ParseInt(args[2])
	prefix, size, sized := "key", int64(0), true
	if len(args) > 3 {
		prefix = string(args[3])
	}
	if len(args) > 4 {
		size, sized = types.ParseInt(args[4])
	}
	if !ok || !sized || count < 0 || size < 0 || size > c.settings.MaxBulk() {
		w.Error(errNotInteger)
		return
	}
	code, each := types.Named("setnx"), int(max(1, min(batchOps, batchArgBytes/(size+100))))
	for from := int64(0); from < count; from += int64(each) {
		ops := make([]wire.Op, min(int64(each), count-from))
		for i := range ops {
			n := strconv.FormatInt(from+int64(i), 10)
			value := make([]byte, max(size, 0))
			copy(value, "value:"+n)
			if size == 0 {
				value = []byte("value:" + n)
			}
			ops[i] = c.session().KeyOp(code, []byte(prefix+":"+n), [][]byte{value})
		}
		res := make([]wire.Result, len(ops))
		c.exec(ops, res)
		for i := range res {
			if writeFailure(w, res[i]) {
				return
			}
		}
	}
	w.OK()
}
