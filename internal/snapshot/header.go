package snapshot

// Info is the reply to SNAPSHOT INFO. Its JSON is a wire format.
type Info struct {
	Cluster
	Addresses []string `json:"addresses,omitempty"` // of the live nodes of this site, for clients like the caller
	Importing []int    `json:"importing,omitempty"` // the databases in import mode
	Sites     []Site   `json:"sites,omitempty"`     // if the cluster has more than one
}

// Site describes one site of a cluster.
type Site struct {
	Name      string   `json:"name"`
	Nodes     int      `json:"nodes"`
	Replicas  int      `json:"replicas"`            // of each key
	Addresses []string `json:"addresses,omitempty"` // as in Info
}

// Cluster describes a cluster. Its JSON is a wire format, and part of a backup.
type Cluster struct {
	ID         string `json:"id"`
	Partitions int    `json:"partitions"` // numbered from 0
	Nodes      int    `json:"nodes"`
	// Strong lists the strong databases. One that is switching counts with the mode that it had before.
	Strong []int `json:"strong,omitempty"`
}

// Header describes a snapshot, and is the reply to SNAPSHOT OPEN. Its JSON is a wire format.
type Header struct {
	Partition int    `json:"partition"`
	Node      string `json:"node"`     // the name of the owner that took it
	TakenAt   int64  `json:"taken_at"` // Unix ms. Keys that had expired by then are left out.
	// Partial means that too few owners were reachable, so acknowledged writes may be missing.
	Partial bool `json:"partial,omitempty"`
	// BehindSite means that writes of another site may be missing, because they had not crossed.
	BehindSite bool `json:"behind_site,omitempty"`
}
