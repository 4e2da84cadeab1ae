// Package member wires together the state machines of one cluster member: request coordination, anti-entropy, handoff,
// strong databases and agreement on ring maps. It defines how a member starts from its disk, how it applies a new ring
// map, which frames it accepts, and in which order the state machines are called. It also holds the policies for clock
// skew, a full disk, the repair rate limit, batching of replication messages, and joining, replacing and leaving.
//
// Package executor drives a Member with goroutines, a lock, a clock and a disk. The simulators drive the same Member in
// virtual time, so they test the wiring that runs in production. The Member hides from them whether a database is
// merging or strong: see Member.Exec and Member.Locate. State machines that serve client connections and store nothing
// (SCAN, blocked clients, pub/sub) belong to the driver, which adds them with Member.AddPart.
//
// The package is pure, and knows nothing of clients or sockets. Time is passed in as now, in Unix
// milliseconds, and outgoing frames are handed to the driver.
package member
