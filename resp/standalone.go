package resp

import "slices"

// Some clients choose their mode from INFO, HELLO or the reply to CLUSTER SLOTS, and then refuse other databases and
// keys of several slots. For them, a node can present itself as a single Redis.

const errClusterDisabled = "ERR This instance has cluster support disabled"

// hidesCluster reports whether the node presents itself as a single Redis.
func (s *Server) hidesCluster() bool {
	return s.opts.HideCluster || s.opts.Backend.Ring().IsStandalone()
}

// reportedMode returns the mode that INFO and HELLO report.
func (s *Server) reportedMode() string {
	switch {
	case s.isSentinel:
		return "sentinel"
	case s.hidesCluster():
		return "standalone"
	}
	return "cluster"
}

// ownClusterCommands are the subcommands of CLUSTER that Redis lacks, so they tell clients nothing about the mode.
var ownClusterCommands = []string{"divergence", "digest", "repair", "help"}

// restrictToClusterMode makes the commands that only Redis Cluster has fail while the node hides the cluster.
func restrictToClusterMode(t *Table) {
	restricted := []*Command{t.byName["asking"]}
	for _, sub := range t.byName["cluster"].Subcommands {
		if !slices.Contains(ownClusterCommands, sub.Name) {
			restricted = append(restricted, sub)
		}
	}
	for _, cmd := range restricted {
		run := cmd.Run
		cmd.Run = func(s *Server, c *Conn, args [][]byte, w *Writer) {
			if s.hidesCluster() {
				w.Error(errClusterDisabled)
				return
			}
			run(s, c, args, w)
		}
	}
}

// unknownSubcommand returns the error for a subcommand that the table lacks.
func unknownSubcommand(s *Server, container string, sub []byte) string {
	inRedis := unsupportedReason(container+"|"+folded(clip(sub, maxErrorArg))) != ""
	if container == "cluster" && inRedis && s.hidesCluster() {
		return errClusterDisabled
	}
	return errUnknownSubcommand(container, sub)
}
