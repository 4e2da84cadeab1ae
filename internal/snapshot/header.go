package snapshot

// Cluster is the reply to SNAPSHOT INFO. Its JSON is a wire format.
type Cluster struct {
	ID         string `json:"id"`
	Partitions int    `json:"partitions"` // numbered from 0
	Nodes      int    `json:"nodes"`
}

// Header describes a snapshot, and is the reply to SNAPSHOT OPEN. Its JSON is a wire format.
type Header struct {
	Partition int    `json:"partition"`
	Node      string `json:"node"`     // the name of the owner that took it
	TakenAt   int64  `json:"taken_at"` // Unix ms. Keys that had expired by then are left out.
	// Partial means that too few owners were reachable, so acknowledged writes may be missing.
	Partial bool `json:"partial,omitempty"`
}
