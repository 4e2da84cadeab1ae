package node

import (
	"log/slog"
	"time"

	"shoal/internal/script"
	"shoal/resp"
	"shoal/ring"
)

// What a coordinator lets a script take, while everybody on the node waits. A script takes some 10 ms for its steps.
// The time is for costly commands, and the bytes take about as long to fill. None is lower, because a script that is
// run elsewhere costs far more, and may have to run again and again where others write to its keys.
const (
	scriptSteps = 500_000
	scriptTime  = 20 * time.Millisecond
	scriptBytes = 8 << 20
)

// scriptLevels are those of redis.log.
var scriptLevels = []slog.Level{
	script.LogDebug: slog.LevelDebug, script.LogVerbose: slog.LevelDebug, script.LogNotice: slog.LevelInfo,
	script.LogWarning: slog.LevelWarn,
}

// evaluator runs the scripts of the node's coordinator.
func (n *Node) evaluator() *script.Evaluator {
	return &script.Evaluator{
		Compile: n.catalog.scripts.Compile,
		Limits:  script.Limits{Steps: scriptSteps, Bytes: scriptBytes},
		Hurried: true,
		Stop: func() func() error {
			watch := resp.NewStopwatch(time.Now())
			return func() error {
				if watch.Ran(time.Now()) > scriptTime {
					return script.ErrTooLong
				}
				return nil
			}
		},
		Log: func(level int, text string) { n.log.Log(n.ctx, scriptLevels[level], text) },
		Forbids: func(user string, command [][]byte, asks bool) string {
			return n.server.ForbidsScript(user, command, asks)
		},
		BuiltinName: func(name []byte) []byte { return n.server.Commands().BuiltinName(name) },
		Full:        func(slot ring.Slot) bool { return n.settings.MemoryShort.Load() && n.evictor.full(slot) },
	}
}
