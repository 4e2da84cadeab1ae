package node

import (
	"log/slog"

	"shoal/internal/process"
	"shoal/ring"
)

// env is what all parts of a node share. It does not change once the node has its identity.
type env struct {
	opts  *Options
	world *World
	log   *slog.Logger
	tasks *process.Tasks
	clock *process.Clock
	self  ring.Member // with the addresses of this boot
	boot  uint64      // the store's incarnation

	copied copyRecord // zero unless the directory was opened as a copy with a ring map of one member
}
