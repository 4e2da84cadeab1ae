package wire

// Progress is a point in the history of a data directory: a boot of its node, and the position of the write-ahead log
// during that boot. Peers remember it, so that a node can detect that its data directory was rolled back.
type Progress struct {
	Boot     uint64 `json:"boot"` // the node's incarnation; 0: nothing is known
	Position uint64 `json:"position"`
}
