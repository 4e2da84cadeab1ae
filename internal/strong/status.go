package strong

import "shoal/ring"

// Role is a node's part in a strong database.
type Role string

// The roles. They appear in INFO and in the output of commands.
const (
	NoRole   Role = "none"    // the node has no replica, and needs none
	Joining  Role = "joining" // it waits for a snapshot
	Learner  Role = "learner"
	Follower Role = "follower"
	Leader   Role = "leader"
	Retired  Role = "retired" // it keeps rows of a replica that has lost state, or is of another generation
)

// Status is what a node knows about a strong database. Its JSON is a wire format.
type Status struct {
	DB     int         `json:"DB"`
	Role   Role        `json:"Role"`
	Leader ring.NodeID `json:"Leader,omitempty"` // 0: none is known
	// Unconfirmed says that the node was restored as the only member, and cannot know whether the cluster has grown.
	Unconfirmed bool `json:"Unconfirmed,omitempty"`

	// The rest describes the node's stored replica, if it has one.
	Generation uint64         `json:"Generation,omitempty"` // 0: there is none
	Replaces   uint64         `json:"Replaces,omitempty"`   // its generation before a recovery that no map names
	Lost       bool           `json:"Lost,omitempty"`       // it may lack what it had acknowledged
	Rows       ring.Partition `json:"Rows,omitempty"`       // where the Store has its keys
	Term       uint64         `json:"Term,omitempty"`
	Applied    uint64         `json:"Applied,omitempty"`
	LastTerm   uint64         `json:"LastTerm,omitempty"` // of its last log entry
	LastIndex  uint64         `json:"LastIndex,omitempty"`
	LogBytes   int            `json:"LogBytes,omitempty"`
	Voters     []ring.NodeID  `json:"Voters,omitempty"` // see also group.decidingVoters
	Learners   []ring.NodeID  `json:"Learners,omitempty"`

	// Only the leader sets these.
	Serving bool   `json:"Serving,omitempty"` // it answers clients
	InSync  int    `json:"InSync,omitempty"`  // voters that respond and have caught up, itself included
	Settled bool   `json:"Settled,omitempty"` // the voters are exactly the owners, and no change is in progress
	Lag     uint64 `json:"Lag,omitempty"`     // entries by which the slowest replica is behind
}
