package node

// These methods inject faults for tests of repair; see package executor.

// LoseRow drops this node's replica of a key.
func (n *Node) LoseRow(key []byte) { n.executors.ForKey(key).LoseRow(key) }

// CorruptRow flips a bit in this node's replica of a key.
func (n *Node) CorruptRow(key []byte) error { return n.executors.ForKey(key).CorruptRow(key) }

// ForgetLog trims the log of every replica, as if it had reached its size limit.
func (n *Node) ForgetLog() { n.executors.ForgetLog() }
