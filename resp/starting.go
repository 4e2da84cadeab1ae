package resp

// needsPeers reports whether a command takes the members that this node does not reach to be down, and answers without
// them. Operations on keys wait for their quorums instead, and SHUTDOWN and the like never wait.
func needsPeers(cmd *Command) bool {
	return (cmd.Has(FlagPubsub) || cmd.Has(FlagAdmin) || cmd.Help.Group == groupScripting) && !cmd.Has(FlagAllowBusy)
}

// awaitPeers delays a command until a node that starts has connected to the members that are up.
func awaitPeers(s *Server, c *Conn) {
	started := s.opts.Relay.Starting()
	if started == nil {
		return
	}
	c.outsideLoop(func() {
		select {
		case <-started:
		case <-s.clients.stop:
		}
	})
}
