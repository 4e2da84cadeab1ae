package resp

import (
	"slices"
	"strings"
)

// A node that has not joined a cluster knows none of its users, settings and subscribers, and the cluster's will
// replace its own. So it refuses some commands that Redis allows while it loads. SUBSCRIBE is not among them: it takes
// effect with the join, and some clients never repeat one that was refused.

const errUsersUnknown = "LOADING the node has not joined a cluster yet, and its own configuration does not accept " +
	"this user and password"

// needsCluster reports whether a command with FlagLoading is refused until the node has joined a cluster.
func needsCluster(cmd *Command) bool {
	switch container, _, _ := strings.Cut(cmd.FullName(), "|"); container {
	case "acl":
		return cmd.Has(FlagAdmin) && cmd.Name != "log"
	case "pubsub":
		return cmd.Has(FlagPubsub)
	}
	return cmd.Name == "publish" || cmd.Name == "spublish"
}

// loginError is the reply to credentials that the node does not accept. The cluster that it joins may accept them.
func loginError(s *Server, errText string) string {
	if s.opts.Backend.Ready() != "" {
		return errUsersUnknown
	}
	return errText
}

// refuseEarlyConfig refuses a CONFIG SET that may concern the whole cluster, until the node has joined one.
func refuseEarlyConfig(s *Server, pairs []string) (errText string) {
	waitsFor := s.opts.Backend.Ready()
	if waitsFor == "" {
		return ""
	}
	known := parameters(s)
	for pair := range slices.Chunk(pairs, 2) {
		p, ok := known.find(strings.ToLower(pair[0]))
		if ok && (p.isShared() || p.name == "requirepass" || p.name == eventsParameter) {
			return "LOADING " + waitsFor
		}
	}
	return ""
}
