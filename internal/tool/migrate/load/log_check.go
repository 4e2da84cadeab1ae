package load

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"shoal/internal/tool/migrate/aof"
	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
)

// eachCommand calls fn for the commands of all files, with offsets that increase from one file to the next.
func (f *Files) eachCommand(ctx context.Context, o Options, fn func(args [][]byte, end int64) error) error {
	before := int64(0)
	for _, p := range f.parts {
		if p.from < p.to { // as in Redis, each file begins in database 0
			if err := fn([][]byte{[]byte("SELECT"), []byte("0")}, before+p.from+1); err != nil {
				return err
			}
		}
		err := aof.Each(p.in, p.from, p.to, func(args [][]byte, end int64) error {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			o.progress(before + end)
			return fn(args, before+end)
		})
		if err != nil {
			return err
		}
		before += p.in.Size()
	}
	return nil
}

// stream describes the commands of the files.
func (f *Files) stream(o Options) apply.Config {
	name := fmt.Sprint(f.name, "-", f.Size()) // a log that has grown changes other keys, and so do other options
	if len(o.Match) > 0 || len(o.Databases) > 0 {
		name += fmt.Sprintf("-%.4x", sha256.Sum256(fmt.Appendf(nil, "%q %v", o.Match, map[int]int(o.Databases))))
	}
	c := o.Stream(name)
	c.Alone = true
	return c
}

// checkCommands adds to the report what the commands would do.
func (f *Files) checkCommands(ctx context.Context, o Options, report *Report) error {
	translator := f.stream(o).Translator()
	return f.eachCommand(ctx, o, func(args [][]byte, _ int64) error {
		action, err := translator.Translate(args)
		if action.Global != nil && types.Is(action.Global[0], "function") {
			var change apply.LibraryChange
			change, err = apply.LibraryChangeOf(action.Global)
			change.ApplyTo(report.Code)
		}
		var refusal *rewrite.Refusal
		if errors.As(err, &refusal) {
			class := refusal.Class
			refusal.Class = "" // the report gives the advice
			report.refuse(class, refusal.Error())
			return nil
		}
		if slices.ContainsFunc(args, func(arg []byte) bool { return len(arg) > o.Limits.argument() }) {
			refusal = &rewrite.Refusal{Args: args, Reason: "an argument exceeds proto-max-bulk-len or the query buffer"}
			report.refuse("", refusal.Error())
		}
		if report.usesOversized(&action) {
			refusal = &rewrite.Refusal{Args: args, Reason: "it uses a key that --skip oversized leaves out"}
			report.refuse("", refusal.Error())
		}
		db := o.Databases.Target(translator.DB)
		for _, translated := range commandsOf(&action) {
			reason := whatIsLacking(translated)
			if reason != "" {
				refusal = &rewrite.Refusal{Args: args, Reason: reason}
				report.refuse("", refusal.Error())
			}
			if sortsByPattern(translated) {
				report.unnamedReads[db] = "SORT with patterns"
			}
		}
		complete := action.Changes(func(_ int, key []byte) { report.place(translator.DB, key) })
		if !complete && action.Flush == nil {
			report.unnamedReads[db] = "scripts"
		}
		report.plan(&action)
		return err
	})
}

// usesOversized reports whether an action would build on a key that is left out, and so leave a part of it or a wrong
// result. It forgets a key that the action deletes or overwrites.
func (r *Report) usesOversized(a *rewrite.Action) (uses bool) {
	if len(r.oversized) == 0 {
		return false
	}
	building := rewrite.Action{Barrier: a.Barrier}
	var replaced []keyID
	for _, w := range a.Writes {
		switch name := w.Args[0]; {
		case types.Is(name, "del"), types.Is(name, "set") && len(w.Args) == 3:
			replaced = append(replaced, keyID{w.DB, string(w.Key)})
		case types.Is(name, "pexpireat"), types.Is(name, "persist"): // the key stays missing
		default:
			building.Writes = append(building.Writes, w)
		}
	}
	building.Uses(func(db int, key []byte) { uses = uses || r.oversized[keyID{db, string(key)}] })
	for _, id := range replaced {
		delete(r.oversized, id)
	}
	return uses
}

// plan records what an action would change.
func (r *Report) plan(a *rewrite.Action) {
	if a.Skipped != "" {
		r.Skipped[a.Skipped]++
	}
	switch {
	case a.Flush != nil:
		r.planFlush(*a.Flush)
	case a.Barrier != nil:
		r.planWrite(a.Barrier.DB)
	case a.Global == nil && len(a.Writes) == 0:
		return
	}
	for _, w := range a.Writes {
		r.planWrite(w.DB)
	}
	r.Commands++
}

func (r *Report) planWrite(db int) {
	r.include(db)
	delete(r.flushed, db)
}

func (r *Report) planFlush(f rewrite.Flush) {
	r.flushes[f] = true
	for db := range r.Keys {
		if f.All || db == f.DB {
			r.flushed[db] = true
		}
	}
}

// warnOfFlushes names the databases whose keys the log deletes for good, which may have been an accident.
func (r *Report) warnOfFlushes() {
	for _, db := range r.Targets() {
		if r.flushed[db] {
			r.Warnings = append(r.Warnings, fmt.Sprintf("database %d ends up empty, because the log flushes it after "+
				"its last write", db))
		}
	}
}
