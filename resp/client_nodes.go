package resp

import (
	"errors"
	"slices"
	"time"

	"shoal/internal/types"
	"shoal/ring"
)

// A standalone cluster is one Redis, whichever node a client reaches. So the subcommands of CLIENT that concern other
// connections run on all nodes that can be reached.

// NodeControl takes the commands of RING NODE to other nodes. All methods but Reachable may block.
type NodeControl interface {
	// Reachable lists the other members to which there is a route.
	Reachable() []ring.Member
	// AskClients has members call AnswerClientRequest, and returns one result for each.
	AskClients(members []ring.Member, q ClientRequest) []ClientResult
	// ConfigOn has a member call RunConfig.
	ConfigOn(member ring.Member, args []string) ConfigResult
	// ShareConfig has the reachable members call LearnConfig.
	ShareConfig(values SharedValues)
}

// ClientRequest concerns the connections of another node. Either Command or Redirect is set. Its JSON is a wire format.
type ClientRequest struct {
	To       ring.NodeID `json:"To"`                 // another node may have the member's address by now
	Command  [][]byte    `json:"Command,omitempty"`  // a call of one of the clientActions
	Redirect int64       `json:"Redirect,omitempty"` // the client that is to get the sender's invalidations
}

// Delay returns for how long the node that answers may wait, besides the time that any request takes.
func (q ClientRequest) Delay() time.Duration {
	if len(q.Command) > 1 && types.Is(q.Command[1], "kill") {
		return killGrace
	}
	return 0
}

// ClientReply is one node's part of the outcome. Its JSON is a wire format.
type ClientReply struct {
	Error string `json:"Error,omitempty"` // Redis's, with its prefix
	Count int64  `json:"Count,omitempty"` // the connections that were found
	Lines []byte `json:"Lines,omitempty"` // of CLIENT LIST or INFO

	Slow []SlowCall `json:"Slow,omitempty"` // of SLOWLOG GET
}

// ClientResult is a member's reply, or why there is none.
type ClientResult struct {
	ClientReply
	Node ring.Member
	Err  error
}

// ErrOldNode is the ClientResult.Err of a node that does not know the request.
var ErrOldNode = errors.New("its version is older than 0.4.0")

// clientAction is a command that can run on another node: INFO, a subcommand of SLOWLOG, or one of CLIENT that concerns
// other connections.
type clientAction struct {
	// run does a node's part. caller is nil on another node than the caller's.
	run func(s *Server, caller *Conn, args [][]byte) ClientReply
	// reply writes the sum of the nodes' parts.
	reply func(w *Writer, args [][]byte, sum ClientReply)
	// pauses means that the command changes the pause, and fails if a reachable node does not answer.
	pauses bool
}

// clientActionOf returns the action of a call of CLIENT with a valid number of arguments.
func clientActionOf(args [][]byte) (_ clientAction, ok bool) {
	if len(args) < 2 {
		return clientAction{}, false
	}
	switch sub := folded(clip(args[1], maxErrorArg)); {
	case sub == "list":
		return clientAction{run: listClients, reply: writeLines}, true
	case sub == "kill" && len(args) > 2:
		return clientAction{run: killClients, reply: writeKilled}, true
	case sub == "unblock" && len(args) > 2:
		return clientAction{run: unblockClient, reply: writeSum}, true
	case sub == "pause" && len(args) > 2:
		return clientAction{run: pauseClients, reply: writeDone, pauses: true}, true
	case sub == "unpause" && len(args) == 2:
		return clientAction{run: unpauseClients, reply: writeDone, pauses: true}, true
	}
	return clientAction{}, false
}

func writeSum(w *Writer, _ [][]byte, sum ClientReply)   { w.Int(sum.Count) }
func writeLines(w *Writer, _ [][]byte, sum ClientReply) { w.Verbatim("txt", string(sum.Lines)) }
func writeDone(w *Writer, _ [][]byte, _ ClientReply)    { w.OK() }

// runClientAction is the handler of the clientActions of CLIENT.
func runClientAction(s *Server, c *Conn, args [][]byte, w *Writer) {
	action, _ := clientActionOf(args)
	results := []ClientResult{{ClientReply: action.run(s, c, args)}}
	if results[0].Error == "" && s.isOneRedis() {
		nodes := s.opts.Nodes
		peers := nodes.AskClients(nodes.Reachable(), ClientRequest{Command: args})
		results = append(results, slices.DeleteFunc(peers, func(r ClientResult) bool {
			return r.Error != "" || errors.Is(r.Err, ErrOldNode) || r.Err != nil && !action.pauses
		})...)
		if action.pauses {
			s.sharePause()
		}
	}
	action.write(w, args, results)
}

// write replies with the results of some nodes.
func (a clientAction) write(w *Writer, args [][]byte, results []ClientResult) {
	var sum ClientReply
	var outcomes []ConfigResult
	for _, r := range results {
		if r.Error != "" {
			w.Error(r.Error)
			return
		}
		sum.Count += r.Count
		sum.Lines = append(sum.Lines, r.Lines...)
		sum.Slow = append(sum.Slow, r.Slow...)
		outcomes = append(outcomes, ConfigResult{Node: r.Node.Name, Err: r.Err})
	}
	if err := unconfirmed(outcomes); err != nil {
		writeOutcome(w, err)
		return
	}
	a.reply(w, args, sum)
}

// isOneRedis reports whether CLIENT and CONFIG reach the other nodes.
func (s *Server) isOneRedis() bool {
	return s.opts.Nodes != nil && s.opts.Backend.Ring().IsStandalone()
}

// AnswerClientRequest does this node's part of another node's command.
func (s *Server) AnswerClientRequest(q ClientRequest) ClientReply {
	if q.Redirect != 0 {
		return ClientReply{Count: boolInt(s.tracking.acceptRedirect(q.Redirect))}
	}
	action, ok := nodeActionOf(q.Command)
	if !ok {
		return ClientReply{Error: errSyntax}
	}
	return action.run(s, nil, q.Command)
}
