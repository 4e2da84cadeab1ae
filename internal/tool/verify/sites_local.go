package verify

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

// errMayNotCross replaces the reply to a write whose site is about to be lost.
var errMayNotCross = errors.New("acknowledged by a site that is lost afterwards")

// localCommands sends commands that need no other site, and requires them to succeed while their own site runs.
type localCommands struct {
	through sender
	excused atomic.Uint32 // the nodeSet that is killed, or has yet to recover
	doomed  atomic.Uint32 // the nodeSet whose disks will be lost

	mu       sync.Mutex
	outcomes [3]int
	failures violations
}

func (l *localCommands) excuse(nodes nodeSet) { l.excused.Store(uint32(nodes)) }

// doom makes the outcomes of some nodes' acknowledged writes unknown from now on.
func (l *localCommands) doom(nodes nodeSet) { l.doomed.Store(uint32(nodes)) }

func (l *localCommands) send(ctx context.Context, node int, args ...any) *redis.Cmd {
	excused := l.excused.Load()
	reply := l.through(ctx, node, args...)
	if !nodeSet(excused | l.excused.Load()).has(node) {
		l.record(node, args[0], reply.Err())
	}
	if reply.Err() == nil && nodeSet(l.doomed.Load()).has(node) {
		reply.SetErr(errMayNotCross)
	}
	return reply
}

func (l *localCommands) record(node int, command any, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.outcomes[outcomeOf(err)]++
	if err != nil {
		l.failures.add(1, "%v failed at %s while its site was running: %v", command, nodeName(node), err)
	}
}

func (l *localCommands) result() result {
	l.mu.Lock()
	defer l.mu.Unlock()
	return result{workload: "local commands", checked: "failed", outcomes: l.outcomes, violations: l.failures}
}
