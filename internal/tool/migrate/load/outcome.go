package load

import (
	"context"
	"errors"
	"fmt"
	"time"

	"shoal/internal/sleep"
	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/room"
)

// DBSIZE may lag behind the acknowledged writes, so a count that is too low is asked for again.
const countPatience, countPause = 10 * time.Second, 100 * time.Millisecond

// confirm checks that the cluster still holds what an import has written, and completes the report. before was measured
// ahead of the first write.
func confirm(ctx context.Context, t *apply.Target, before room.Reading, planned, report *Report) error {
	report.Commands, report.Warnings = planned.Commands, planned.Warnings
	evicted, unchecked := before.Evicted(ctx)
	if err := ctx.Err(); err != nil {
		return err
	}
	if evicted > 0 {
		return fmt.Errorf("the nodes have evicted %s meanwhile: raise maxmemory on every node",
			counted(evicted, "key", "keys"))
	}
	for _, reason := range []error{before.Unchecked, unchecked} {
		if reason != nil {
			report.Warnings = append(report.Warnings, "evictions were not ruled out: "+reason.Error())
		}
	}
	if report.Commands > 0 { // which may have deleted any key
		return nil
	}
	for _, db := range report.Targets() {
		if err := awaitKeys(ctx, t, db, report.lifetimes); err != nil {
			return err
		}
	}
	return nil
}

// awaitKeys fails if a database has fewer keys than expiry can explain.
func awaitKeys(ctx context.Context, t *apply.Target, db int, written lifetimes) error {
	for began := time.Now(); ; {
		var keys int64
		err := t.Retry(ctx, func() (err error) {
			keys, err = t.Client(db).DBSize(ctx).Result()
			return err
		})
		least := written.alive(db, time.Now().UnixMilli())
		if err != nil || keys >= least {
			return err
		}
		if time.Since(began) > countPatience || !sleep.For(ctx, countPause) {
			return fmt.Errorf("database %d has %s, although %s went into it and cannot have expired: check that no "+
				"client deletes keys", db, counted(keys, "key", "keys"), counted(least, "key", "keys"))
		}
	}
}

// withAdvice adds to the error of an import that has begun to write what it leaves behind, and what to do next.
func withAdvice(err error, o Options, planned *Report) error {
	if errors.As(err, new(cleanupError)) {
		return err
	}
	state, advice := "The import is incomplete", "To start again, repeat the command with --replace"
	if o.Replace && planned.Bytes > 0 {
		state += ", and its snapshot may have overwritten keys for good, a large one only in part"
	}
	switch {
	case errors.As(err, new(*rewrite.Refusal)):
		advice = adviceForCommands + ", with --replace"
	case len(planned.flushes) > 0 || len(planned.unnamedReads) > 0: // see refuseOverwrites
		advice = "To start again, delete the keys that it has written, and repeat the command with --replace"
	}
	return fmt.Errorf("%w\n%s. %s", err, state, advice)
}
