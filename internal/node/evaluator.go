package node

import (
	"log/slog"
	"time"

	"shoal/internal/catalog"
	"shoal/internal/script"
	"shoal/resp"
	"shoal/ring"
)

// Limits of a script in the coordinator's tick, where it blocks the whole node. The steps take about 10 ms, the time
// limit catches expensive commands, and the bytes take about as long to fill. A script that exceeds them begins again
// as a long-running one; see longScripts.
const (
	scriptSteps = 3_000_000
	scriptTime  = 20 * time.Millisecond
	scriptBytes = 8 << 20
)

// scriptLevels maps the levels of redis.log.
var scriptLevels = []slog.Level{
	script.LogDebug: slog.LevelDebug, script.LogVerbose: slog.LevelDebug, script.LogNotice: slog.LevelInfo,
	script.LogWarning: slog.LevelWarn,
}

// newEvaluator returns the evaluator with which the coordinator runs scripts.
func newEvaluator(
	e env, server *resp.Server, scripts *catalog.Scripts, shortage func(ring.Slot) script.Shortage,
) *script.Evaluator {
	var watch resp.Stopwatch // of the running operation
	stop := func() error {
		if watch.Ran(time.Now()) > scriptTime {
			return script.ErrTooLong
		}
		return nil
	}
	return &script.Evaluator{
		Compile: scripts.Compile,
		Named:   scripts.Named,
		Limits:  script.Limits{Steps: scriptSteps, Bytes: scriptBytes},
		Hurried: true,
		Stop: func(*script.Run) func() error {
			watch = resp.NewStopwatch(time.Now())
			return stop
		},
		Log:         func(level int, text string) { e.log.Log(e.tasks.ctx, scriptLevels[level], text) },
		Forbids:     server.ForbidsScript,
		BuiltinName: func(name []byte) []byte { return server.Commands().BuiltinName(name) },
		Shortage:    shortage,
		Host:        server,
	}
}
