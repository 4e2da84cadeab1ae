package wire

// These values pass between a node's executor and its clients' connections, and are never encoded.

// Turn is the result of a blocked client's operation, or a request that the client run it.
type Turn struct {
	Key        int
	ClientRuns bool // the client must run the operation itself
	Result     Result
}

// Change is a write to a stored key.
type Change struct {
	Key []byte
	By  int64 // ID of the writer if it is a client of this node with NOLOOP (Op.ClientID), otherwise 0
}
