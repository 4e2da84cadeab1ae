package node

import (
	"log/slog"
	"time"

	"shoal/internal/catalog"
	"shoal/internal/evict"
	"shoal/internal/executor"
	"shoal/internal/script"
	"shoal/internal/timeline"
	"shoal/resp"
	"shoal/ring"
)

// Limits of a script in a tick, where it blocks the whole node. The steps take about 10 ms, the time
// limit catches expensive commands, and the bytes take about as long to fill. A script that exceeds them begins again
// as a long-running one; see runner.LongRun.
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

// clients is the RESP server as the executor uses it. It implements executor.Clients.
type clients struct {
	env
	*resp.Server
	settings *resp.Settings
	scripts  *catalog.Scripts
	hold     *limitHold
}

func (c clients) Commands() int64 { return c.Stats().Commands.Load() }

func (c clients) MaxMemory() (bytes int64, policy *evict.Policy, samples int64) {
	if !c.hold.held.Load() {
		bytes = c.settings.MaxMemory.Load()
	}
	return bytes, c.settings.MemoryPolicy.Load(), c.settings.MemorySamples.Load()
}

func (c clients) KeepsExpired() bool { return c.settings.KeepExpired.Load() }

func (c clients) SetMemoryShort(short bool) { c.settings.MemoryShort.Store(short) }

func (c clients) SetDiskShort(short bool) { c.settings.DiskShort.Store(short) }

func (c clients) NewEvaluator(topics *executor.Topics, shortage func(ring.Slot) script.Shortage) *script.Evaluator {
	var watch resp.Stopwatch // of the running operation
	stop := func() error {
		if watch.Ran(time.Now()) > scriptTime {
			return script.ErrTooLong
		}
		return nil
	}
	unrecorded := timeline.Unrecorded(c.tasks.Ctx)
	return &script.Evaluator{
		Compile: c.scripts.Compile,
		Named:   c.scripts.Named,
		Limits:  script.Limits{Steps: scriptSteps, Bytes: scriptBytes},
		Hurried: true,
		Stop: func(*script.Run) func() error {
			watch = resp.NewStopwatch(time.Now())
			return stop
		},
		Log:         func(level int, text string) { c.log.Log(unrecorded, scriptLevels[level], text) },
		RulesOf:     c.ScriptRules,
		BuiltinName: func(name []byte) []byte { return c.Server.Commands().BuiltinName(name) },
		Shortage:    shortage,
		Host:        c.Server,
		Server:      c.ForHurriedScripts(topics),
	}
}
