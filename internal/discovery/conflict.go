package discovery

// Contents counts what a data directory holds. Tombstones and hints are data too: without them a deleted key could
// come back, or an acknowledged write could be lost.
type Contents struct {
	Keys, Tombstones, Hints int64
}

// Action is what a node does about a Conflict.
type Action uint8

// The actions.
const (
	Continue         Action = iota // keep running
	RefuseOperations               // keep running, but fail every operation
	Stop                           // exit and leave the data directory as it is
	Erase                          // erase the data directory and restart with a new identity
)

// Conflict is a reason why a node cannot stay in its cluster.
type Conflict struct {
	Reason   string // for the operator
	withData Action // never Erase
}

// Resolve decides what the node does. It is the only source of Erase. The caller must let no write in between counting
// the contents and acting on the result.
func (c Conflict) Resolve(held Contents) Action {
	if held == (Contents{}) {
		return Erase
	}
	return c.withData
}

// Meet is the conflict of a one-node cluster that an operator tells to join the node at addr.
func Meet(addr string) Conflict {
	return Conflict{"CLUSTER MEET told it to join the node at " + addr, Continue}
}
