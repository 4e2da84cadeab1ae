package resp

import "shoal/internal/types"

// nodeActionOf returns the action of a call that RING NODE takes to another node as a ClientRequest.
func nodeActionOf(args [][]byte) (_ clientAction, ok bool) {
	switch {
	case len(args) == 0:
		return clientAction{}, false
	case types.Is(args[0], "info"):
		return clientAction{run: readInfo, reply: writeLines}, true
	case types.Is(args[0], "slowlog") && len(args) > 1:
		return slowLogActionOf(args)
	case types.Is(args[0], "client"):
		return clientActionOf(args)
	}
	return clientAction{}, false
}

func slowLogActionOf(args [][]byte) (_ clientAction, ok bool) {
	switch {
	case types.Is(args[1], "get"):
		return clientAction{run: readSlowLog, reply: writeSlowCalls}, true
	case types.Is(args[1], "len") && len(args) == 2:
		return clientAction{run: countSlowLog, reply: writeSum}, true
	case types.Is(args[1], "reset") && len(args) == 2:
		return clientAction{run: resetSlowLog, reply: writeDone}, true
	}
	return clientAction{}, false
}

func readInfo(s *Server, _ *Conn, args [][]byte) ClientReply {
	return ClientReply{Lines: []byte(infoText(s, args[1:]))}
}
