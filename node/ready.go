package node

// notReady explains why /readyz answers 503. It is empty when the node is ready.
func (n *Node) notReady() string { return backend{n}.Ready() }
