package antientropy

// peerScanFactor is how many times as long as this node's scan a peer's may take in addition, because the peer may
// first scan for other nodes.
const peerScanFactor = 4

// scanDeadline returns until when to wait for a peer's scan of a partition, if this node's own scan of it has lasted
// until now. A fixed timeout would always expire for a partition above some size.
func scanDeadline(asked, now, timeout int64) int64 { return now + timeout + peerScanFactor*(now-asked) }
