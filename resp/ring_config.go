package resp

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"shoal/ring"
)

// ClusterConfig is the part of a Backend that runs CONFIG on the other nodes.
type ClusterConfig interface {
	// ConfigOnPeers has every other member call RunConfig, and returns one result for each.
	ConfigOnPeers(args []string) []ConfigResult
}

// ConfigResult is one node's answer to a CONFIG command.
type ConfigResult struct {
	Node   string
	Values []InfoField // of GET
	Err    error       // why the node did not confirm
}

// RunConfig runs CONFIG GET, SET or REWRITE for RING CONFIG; args begins with the subcommand. It neither shows nor
// changes the password, which would cross the network between nodes in plain text. It also takes activeExpireVerb.
func (s *Server) RunConfig(args []string) ([]InfoField, error) {
	if len(args) == 0 {
		return nil, errRingConfig
	}
	if len(args) == 2 && args[0] == activeExpireVerb {
		s.Settings().KeepExpired.Store(args[1] == "0")
		return nil, nil
	}
	if !s.Commands().keepsNames("config") {
		return nil, errHidden("config")
	}
	switch verb, args := strings.ToLower(args[0]), args[1:]; {
	case verb == "get" && len(args) > 0:
		return slices.DeleteFunc(s.GetConfig(args), func(f InfoField) bool { return f.Name == "requirepass" }), nil
	case verb == "set" && len(args) > 1:
		for pair := range slices.Chunk(args, 2) {
			if strings.EqualFold(pair[0], "requirepass") {
				return nil, errors.New("RING does not set requirepass: use ACL SETUSER default, " +
					"which changes the password on all nodes")
			}
		}
		return nil, s.SetConfig(args)
	case verb == "rewrite" && len(args) == 0:
		return nil, s.RewriteConfig()
	}
	return nil, errRingConfig
}

var errRingConfig = errors.New("RING CONFIG takes GET PATTERN ..., SET NAME VALUE ... or REWRITE")

// errHidden refuses a RING command that would run a command that rename-command hides.
func errHidden(name string) error {
	return fmt.Errorf("rename-command hides %s on this node, so RING does not run it either", strings.ToUpper(name))
}

// runRingConfig runs a CONFIG command on all nodes. The user needs the right to run that CONFIG command, too.
func runRingConfig(s *Server, c *Conn, args [][]byte, w *Writer) {
	if !permitsNested(s, c, append([][]byte{[]byte("config")}, args[2:]...), errRingConfig, w) {
		return
	}
	words := asStrings(args[2:])
	verb := strings.ToLower(words[0])
	values, err := s.RunConfig(words)
	if err != nil && (verb != "rewrite" || errors.Is(err, errRingConfig)) { // the other nodes would refuse it, too
		writeOutcome(w, err)
		return
	}
	results := withPeers(c, ConfigResult{Values: values, Err: err}, words)
	if verb == "set" {
		s.shareConfig(words[1:]) // or a node that restarts would take an earlier value
		results = excuseHomeSite(c.backend.Ring(), words[1:], results)
	}
	if verb != "get" {
		writeOutcome(w, unconfirmed(results))
		return
	}
	w.Map(len(results))
	for _, r := range results {
		w.BulkString(r.Node)
		if r.Err != nil {
			w.BulkString(r.Err.Error())
		} else {
			writeParameters(w, r.Values)
		}
	}
}

// withPeers has the other nodes call RunConfig. It returns their results and this node's, sorted by node name.
func withPeers(c *Conn, own ConfigResult, args []string) []ConfigResult {
	self, _ := c.backend.Ring().Member(c.backend.Self())
	own.Node = self.Name
	results := append([]ConfigResult{own}, c.backend.ConfigOnPeers(args)...)
	slices.SortFunc(results, func(a, b ConfigResult) int { return strings.Compare(a.Node, b.Node) })
	return results
}

// SiteTakeover is the parameter that lets another site act as home.
const SiteTakeover = "site-takeover"

// excuseHomeSite leaves out the failures of the home site if only SiteTakeover is set, which is for when they are away.
func excuseHomeSite(m *ring.Map, pairs []string, results []ConfigResult) []ConfigResult {
	if len(pairs) != 2 || !strings.EqualFold(pairs[0], SiteTakeover) {
		return results
	}
	home := m.MembersOf(m.Sites().Home)
	return slices.DeleteFunc(results, func(r ConfigResult) bool {
		return r.Err != nil && slices.ContainsFunc(home, func(x ring.Member) bool { return x.Name == r.Node })
	})
}

// unconfirmed names the nodes that did not confirm a change. It is nil when all did.
func unconfirmed(results []ConfigResult) error {
	var failed []string
	for _, r := range results {
		if r.Err != nil {
			failed = append(failed, fmt.Sprintf("%s (%v)", r.Node, r.Err))
		}
	}
	if failed == nil {
		return nil
	}
	return fmt.Errorf("%d of %d nodes confirmed, but not %s: fix that and repeat the command",
		len(results)-len(failed), len(results), strings.Join(failed, ", "))
}
