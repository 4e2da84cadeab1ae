package node

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"

	"shoal/engine"
	"shoal/resp"
)

// tunables holds the node's own settings that CONFIG SET changes while it runs. Options has only their values at the
// start. The RESP server makes one change at a time.
type tunables struct {
	quorums    quorums
	takeover   takeoverSwitch
	durability atomic.Uint32 // an engine.Durability

	level   *slog.LevelVar // nil: the log level is fixed
	verbose atomic.Bool    // the operator called the debug level "verbose"

	log           *slog.Logger
	setDurability func(engine.Durability) error
}

func (t *tunables) fsync() engine.Durability { return engine.Durability(t.durability.Load()) }

// parameters lists the tunables for CONFIG GET and CONFIG SET.
func (t *tunables) parameters() []resp.Parameter {
	list := []resp.Parameter{
		t.quorums.parameter("r", &t.quorums.r), t.quorums.parameter("w", &t.quorums.w),
		{Name: "appendfsync", Get: func() string { return t.fsync().String() }, Parse: t.parseFsync},
		takeoverParameter(t.takeover, t.quorums.ring),
	}
	if t.level != nil {
		list = append(list, resp.Parameter{Name: "loglevel", Get: t.levelName, Parse: t.parseLevel})
	}
	return list
}

func (t *tunables) parseFsync(value string) (func() error, error) {
	d, err := engine.ParseDurability(strings.ToLower(value))
	if err != nil {
		return nil, errors.New("argument(s) must be one of the following: everysec, always, no, one")
	}
	return func() error {
		if d == t.fsync() {
			return nil
		}
		if err := t.setDurability(d); err != nil {
			return err
		}
		t.durability.Store(uint32(d))
		t.log.Info("appendfsync changed", "appendfsync", d.String())
		return nil
	}, nil
}

// logLevel is one of Redis's names for a log level.
type logLevel struct {
	name  string
	level slog.Level
}

var logLevels = []logLevel{
	{"debug", slog.LevelDebug}, {"verbose", slog.LevelDebug}, {"notice", slog.LevelInfo},
	{"warning", slog.LevelWarn}, {"nothing", slog.LevelError + 1},
}

func (t *tunables) levelName() string {
	current := t.level.Level()
	if current == slog.LevelDebug && t.verbose.Load() {
		return "verbose"
	}
	if i := slices.IndexFunc(logLevels, func(l logLevel) bool { return current <= l.level }); i >= 0 {
		return logLevels[i].name
	}
	return "nothing"
}

func (t *tunables) parseLevel(value string) (func() error, error) {
	i := slices.IndexFunc(logLevels, func(l logLevel) bool { return strings.EqualFold(l.name, value) })
	if i < 0 {
		return nil, errors.New("argument(s) must be one of the following: debug, verbose, notice, warning, nothing")
	}
	return func() error {
		t.level.Set(logLevels[i].level)
		t.verbose.Store(logLevels[i].name == "verbose")
		return nil
	}, nil
}
