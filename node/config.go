package node

import "sync/atomic"

// configuration is what the node knows about its settings and those of its peers.
type configuration struct {
	tunables tunables
	peers    peerConfig
	// ignored is the zone and weight that the node was started with, where its first ring map contradicted them.
	ignored atomic.Pointer[placement]
}
