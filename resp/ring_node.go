package resp

import (
	"errors"
	"fmt"
	"slices"

	"shoal/internal/types"
	"shoal/ring"
)

var errRingNode = errors.New("RING NODE takes the name of a node, and then CLIENT LIST, KILL, UNBLOCK, PAUSE or " +
	"UNPAUSE; CONFIG GET, SET or REWRITE; SLOWLOG GET, LEN or RESET; or INFO")

// runRingNode is RING NODE name command, which runs CLIENT, CONFIG, SLOWLOG or INFO on exactly one node. The user needs
// the right to run that command, too.
func runRingNode(s *Server, c *Conn, args [][]byte, w *Writer) {
	node, err := memberNamed(c.backend.Ring(), args[2])
	if err != nil {
		writeOutcome(w, err)
		return
	}
	plain := args[3:]
	action, isAction := nodeActionOf(plain)
	switch {
	case isAction:
		if permitsNested(s, c, plain, errRingNode, w) {
			action.write(w, plain, clientsOfNode(s, c, node, action, plain))
		}
	case types.Is(plain[0], "config") && len(plain) > 1 && isRingConfigVerb(plain[1]):
		if permitsNested(s, c, plain, errRingNode, w) {
			configureNode(s, c, node, asStrings(plain[1:]), w)
		}
	default:
		writeOutcome(w, errRingNode)
	}
}

func memberNamed(m *ring.Map, name []byte) (ring.Member, error) {
	at := slices.IndexFunc(m.Members, func(x ring.Member) bool { return x.Name == string(name) })
	if at < 0 {
		return ring.Member{}, fmt.Errorf("no node of this cluster is named %q: see RING STATUS",
			clip(name, maxErrorArg))
	}
	return m.Members[at], nil
}

func isRingConfigVerb(verb []byte) bool {
	return types.Is(verb, "get") || types.Is(verb, "set") || types.Is(verb, "rewrite")
}

// permitsNested checks a call that is a part of a RING command, and writes the error if the client may not make it.
func permitsNested(s *Server, c *Conn, plain [][]byte, usage error, w *Writer) bool {
	if name := folded(plain[0]); !s.Commands().keepsNames(name) {
		writeOutcome(w, errHidden(name))
		return false
	}
	cmd := s.Commands().called(plain)
	if cmd == nil {
		writeOutcome(w, usage)
		return false
	}
	if u := s.access.restrictedUser(c); u != nil {
		if why := s.access.check(c, u, cmd, plain); why != "" {
			w.Error(why)
			return false
		}
	}
	return true
}

func clientsOfNode(s *Server, c *Conn, node ring.Member, action clientAction, args [][]byte) []ClientResult {
	if node.ID == c.backend.Self() {
		return []ClientResult{{ClientReply: action.run(s, c, args)}}
	}
	return s.opts.Nodes.AskClients([]ring.Member{node}, ClientRequest{Command: args})
}

func configureNode(s *Server, c *Conn, node ring.Member, words []string, w *Writer) {
	var r ConfigResult
	if node.ID == c.backend.Self() {
		r.Values, r.Err = s.RunConfig(words)
	} else {
		r = s.opts.Nodes.ConfigOn(node, words)
	}
	switch {
	case r.Err != nil:
		writeOutcome(w, fmt.Errorf("%s: %w", node.Name, r.Err))
	case types.Is([]byte(words[0]), "get"):
		writeParameters(w, r.Values)
	default:
		w.OK()
	}
}
