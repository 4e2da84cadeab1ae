package resp

import "shoal/internal/types"

// SlowCall is an entry of the slow log on its way to a client. Its JSON is a wire format.
type SlowCall struct {
	ID     int64    `json:"ID"`
	Unix   int64    `json:"Unix"`
	Micros int64    `json:"Micros"`
	Args   [][]byte `json:"Args"`
	Client string   `json:"Client"`
	Name   string   `json:"Name"`
}

// runSlowLog is the handler of GET, LEN and RESET, which RING NODE can also run on another node.
func runSlowLog(s *Server, c *Conn, args [][]byte, w *Writer) {
	action, _ := slowLogActionOf(args)
	action.write(w, args, []ClientResult{{ClientReply: action.run(s, c, args)}})
}

func readSlowLog(s *Server, _ *Conn, args [][]byte) (r ClientReply) {
	n := int64(10)
	if len(args) > 3 {
		return ClientReply{Error: errArity("slowlog|get")}
	}
	if len(args) == 3 {
		var ok bool
		if n, ok = types.ParseInt(args[2]); !ok || n < -1 {
			return ClientReply{Error: "ERR count should be greater than or equal to -1"}
		}
	}
	for _, x := range s.timer.slowLog.last(int(min(n, 1<<30))) {
		call := SlowCall{ID: x.id, Unix: x.unix, Micros: x.micros, Client: x.client, Name: x.name}
		for _, arg := range x.args {
			call.Args = append(call.Args, []byte(arg))
		}
		r.Slow = append(r.Slow, call)
	}
	return r
}

func writeSlowCalls(w *Writer, _ [][]byte, sum ClientReply) {
	w.Array(len(sum.Slow))
	for _, x := range sum.Slow {
		w.Array(6)
		w.Int(x.ID)
		w.Int(x.Unix)
		w.Int(x.Micros)
		w.Array(len(x.Args))
		for _, arg := range x.Args {
			w.BulkString(string(arg))
		}
		w.BulkString(x.Client)
		w.BulkString(x.Name)
	}
}

func countSlowLog(s *Server, _ *Conn, _ [][]byte) ClientReply {
	return ClientReply{Count: int64(len(s.timer.slowLog.last(-1)))}
}

func resetSlowLog(s *Server, _ *Conn, _ [][]byte) ClientReply {
	s.timer.slowLog.reset()
	return ClientReply{}
}
