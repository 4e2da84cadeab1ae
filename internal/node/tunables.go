package node

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"shoal/engine"
	"shoal/internal/types"
	"shoal/resp"
)

// tunables holds the node's own settings that CONFIG SET changes while it runs. Options has only their values at the
// start. The RESP server makes one change at a time.
type tunables struct {
	r, w       atomic.Int64
	durability atomic.Uint32 // an engine.Durability

	level   *slog.LevelVar // nil: the log level is fixed
	verbose atomic.Bool    // the operator called the debug level "verbose"

	log           *slog.Logger
	copies        func() int // N
	setQuorums    func(r, w int)
	setDurability func(engine.Durability) error
}

// quorums returns R and W.
func (t *tunables) quorums() (r, w int) { return int(t.r.Load()), int(t.w.Load()) }

func (t *tunables) fsync() engine.Durability { return engine.Durability(t.durability.Load()) }

// parameters lists the tunables for CONFIG GET and CONFIG SET.
func (t *tunables) parameters() []resp.Parameter {
	list := []resp.Parameter{
		t.quorum("r", &t.r), t.quorum("w", &t.w),
		{Name: "appendfsync", Get: func() string { return t.fsync().String() }, Parse: t.parseFsync},
	}
	if t.level != nil {
		list = append(list, resp.Parameter{Name: "loglevel", Get: t.levelName, Parse: t.parseLevel})
	}
	return list
}

func (t *tunables) quorum(name string, current *atomic.Int64) resp.Parameter {
	parse := func(value string) (func() error, error) {
		owners, ok := types.ParseInt([]byte(value))
		switch n := t.copies(); {
		case !ok:
			return nil, errors.New("argument couldn't be parsed into an integer")
		case owners == current.Load(): // also when it exceeds N, as the default does with N=1
			return func() error { return nil }, nil
		case owners < 1 || owners > int64(n):
			return nil, fmt.Errorf("argument must be between 1 and %d inclusive", n)
		}
		return func() error {
			current.Store(owners)
			r, w := t.quorums()
			t.setQuorums(r, w)
			if n := t.copies(); r+w <= n {
				t.log.Warn("quorums changed; R+W is not above N, so a read may miss an acknowledged write",
					"r", r, "w", w, "n", n)
			} else {
				t.log.Info("quorums changed", "r", r, "w", w)
			}
			return nil
		}, nil
	}
	return resp.Parameter{Name: name, Get: func() string { return strconv.FormatInt(current.Load(), 10) }, Parse: parse}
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
