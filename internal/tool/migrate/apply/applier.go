package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
)

// ErrDiverged is part of the error after which the target differs from the source, whatever is applied next.
var ErrDiverged = errors.New("the target no longer matches the source")

// Config describes one stream. Selects, Owns, Checkpoint, Observe and Tolerate may be nil.
type Config struct {
	Name   string // unique among all streams that ever write to the cluster, and the same after a restart
	Target *Target
	Map    func(source int) (target int)
	Skip   []rewrite.Class
	Layout rewrite.Layout // the same after a restart
	// Selects and Alone are those of rewrite.Translator.
	Selects func(key []byte) bool
	Alone   bool

	// Claim puts a target database into import mode. It precedes each batch, so it must skip a database that it has
	// already claimed.
	Claim func(ctx context.Context, db int) error
	// Claimed returns the target databases of the import.
	Claimed func() []int

	// ChangeLibraries is called for each FUNCTION command, and again if that command is replayed.
	ChangeLibraries func(context.Context, LibraryChange) error

	// Owns is set for one shard of a Redis Cluster, whose flushes remove only its own keys.
	Owns func(key []byte) bool
	// Checkpoint durably records that a restart must not begin before a position. Marks cover the rest.
	Checkpoint func(rewrite.Position) error
	// Observe sees each action before it is applied.
	Observe func(*rewrite.Action)
	// Tolerate, if set, is told of a command on keys that cannot be applied, and the stream continues. Those keys, and
	// all that later commands derive from them, may then be wrong: the caller must compare them, and copy them again.
	Tolerate func(*rewrite.Refusal)
}

// Translator returns the translator of the stream.
func (c Config) Translator() *rewrite.Translator {
	return &rewrite.Translator{
		Names: rewrite.NewNames(c.Name), Layout: c.Layout, Map: c.Map, Selects: c.Selects, Skip: c.Skip, Alone: c.Alone,
	}
}

// Applier applies one stream. After an error it must not be used again. It is not safe for concurrent use.
type Applier struct {
	config     Config
	translator *rewrite.Translator
	marks      marks
	batch      rewrite.Batch
	added      rewrite.Position // the end of the batch
	applied    rewrite.Position
	skipped    map[rewrite.Class]int64
}

// New returns an Applier for the commands that follow a position: the start of the stream, or a position that an
// earlier Applier has reported and that is not before its last checkpoint.
func New(c Config, from rewrite.Position) *Applier {
	translator := c.Translator()
	translator.DB = from.DB
	return &Applier{
		config: c, added: from, applied: from, skipped: map[rewrite.Class]int64{},
		translator: translator, batch: rewrite.Batch{Layout: c.Layout},
		marks: marks{target: c.Target, names: translator.Names, known: map[rewrite.Place]int64{}},
	}
}

// Applied returns the position up to which all commands are applied.
func (a *Applier) Applied() rewrite.Position { return a.applied }

// Skipped counts the commands that were left out, wholly or in part.
func (a *Applier) Skipped() map[rewrite.Class]int64 { return a.skipped }

// Add takes the next command, which ends at the given offset, and keeps args until it is applied. It may wait for
// Commit. A command that cannot be applied returns a *rewrite.Refusal, after all earlier commands have been applied.
func (a *Applier) Add(ctx context.Context, args [][]byte, end int64) error {
	action, err := a.translator.Translate(args)
	observed := action
	if err != nil {
		if !a.tolerated(err) {
			return errors.Join(a.Commit(ctx), err)
		}
		observed, err = a.translator.Reach(args), nil
	}
	if a.config.Observe != nil {
		a.config.Observe(&observed)
	}
	if action.Skipped != "" {
		a.skipped[action.Skipped]++
	}
	next := rewrite.Position{Offset: end, DB: a.translator.DB}
	switch {
	case action.Barrier != nil:
		if err = a.barrier(ctx, action.Barrier, end); a.tolerated(err) {
			err = nil
		}
	case action.Flush != nil:
		err = a.unmarked(ctx, next, func() error { return a.Flush(ctx, *action.Flush) })
	case action.Global != nil:
		err = a.unmarked(ctx, next, func() error { return a.global(ctx, action.Global) })
	}
	if err != nil {
		return err
	}
	a.batch.Add(end, action.Writes...)
	a.added = next
	if a.batch.Full() {
		return a.Commit(ctx)
	}
	return nil
}

// tolerated reports whether the stream continues after an error.
func (a *Applier) tolerated(err error) bool {
	var refusal *rewrite.Refusal
	if a.config.Tolerate == nil || !errors.As(err, &refusal) || refusal.Fatal || refusal.Class != "" {
		return false
	}
	a.config.Tolerate(refusal)
	return true
}

// Commit applies all commands that were added.
func (a *Applier) Commit(ctx context.Context) error {
	if places := a.batch.Places(); len(places) > 0 {
		if err := a.claim(ctx, places...); err != nil {
			return err
		}
		if err := a.config.Target.Retry(ctx, func() error { return a.send(ctx, &a.batch) }); err != nil {
			return err
		}
	}
	a.batch, a.applied = rewrite.Batch{Layout: a.config.Layout}, a.added
	return nil
}

func (a *Applier) claim(ctx context.Context, places ...rewrite.Place) error {
	for _, db := range databases(places) {
		if err := a.config.Claim(ctx, db); err != nil {
			return err
		}
	}
	return nil
}

func databases(places []rewrite.Place) (dbs []int) {
	for _, p := range places {
		if !slices.Contains(dbs, p.DB) {
			dbs = append(dbs, p.DB)
		}
	}
	return dbs
}

// send makes one attempt to apply what the marks do not cover, with one transaction for each database.
func (a *Applier) send(ctx context.Context, b *rewrite.Batch) error {
	places := b.Places()
	if err := a.marks.read(ctx, places); err != nil {
		return err
	}
	all := b.Units(a.marks.names, a.marks.known)
	for _, db := range databases(places) {
		units := slices.DeleteFunc(slices.Clone(all), func(u rewrite.Unit) bool { return u.DB != db })
		if len(units) > 0 {
			if err := a.transact(ctx, db, units); err != nil {
				return err
			}
		}
	}
	return nil
}

// transact sends units in one transaction, which makes each of them an atomic operation.
func (a *Applier) transact(ctx context.Context, db int, units []rewrite.Unit) error {
	pipe := a.config.Target.Client(db).Pipeline()
	pipe.Do(ctx, "MULTI")
	for _, u := range units {
		a.marks.forget(u.Place)
		for _, w := range u.Writes {
			pipe.Do(ctx, command(w.Args)...)
		}
		pipe.Do(ctx, command(u.SetMark)...)
	}
	exec := pipe.Do(ctx, "EXEC")
	if _, err := pipe.Exec(ctx); err != nil {
		return err
	}
	replies, err := exec.Slice()
	if err != nil {
		return err
	}
	var failure error
	for _, u := range units {
		if len(replies) <= len(u.Writes) {
			return final{errors.New("the reply to EXEC is too short")}
		}
		if err, failed := replies[len(u.Writes)].(error); failed {
			failure = unconfirmed{err}
		} else if err := a.confirm(u, replies); err != nil {
			return final{fmt.Errorf("%w: %w", ErrDiverged, err)}
		}
		replies = replies[len(u.Writes)+1:]
	}
	return failure
}

// confirm checks the replies of a unit whose mark was stored.
func (a *Applier) confirm(u rewrite.Unit, replies []any) error {
	if was, err := parseMark(replies[len(u.Writes)]); err != nil || was != u.Was {
		return fmt.Errorf("a mark in database %d is %d instead of %d, so the cluster has lost acknowledged writes "+
			"or another client has changed it", u.DB, was, u.Was)
	}
	for i, w := range u.Writes {
		err, failed := replies[i].(error)
		if !failed || a.translator.Harmless(err.Error()) {
			continue
		}
		if refusal := (&rewrite.Refusal{Args: w.Args, Reason: err.Error()}); !a.tolerated(refusal) {
			return refusal
		}
	}
	a.marks.known[u.Place] = u.End
	return nil
}

func (a *Applier) barrier(ctx context.Context, b *rewrite.Barrier, end int64) error {
	into := a.config.Layout.PlaceOf(b.DB, b.Key)
	if err := a.Commit(ctx); err != nil {
		return err
	}
	if err := a.claim(ctx, into); err != nil {
		return err
	}
	return a.config.Target.Retry(ctx, func() error {
		if err := a.marks.read(ctx, []rewrite.Place{into}); err != nil || a.marks.known[into] >= end {
			return err
		}
		for _, args := range b.Prepare {
			if _, err := a.do(ctx, b.From, args); err != nil {
				return err
			}
		}
		reply, err := a.do(ctx, b.From, b.Query)
		if err != nil {
			return err
		}
		result := rewrite.Batch{Layout: a.config.Layout}
		result.Advance(into, end)
		result.Add(end, b.Then(reply)...)
		return a.send(ctx, &result)
	})
}

// unmarked runs a step that no mark records, but that may be repeated while nothing follows it. The checkpoints keep a
// restart from replaying commands whose marks it has removed, and from repeating it after later commands.
func (a *Applier) unmarked(ctx context.Context, next rewrite.Position, step func() error) error {
	if err := a.Commit(ctx); err != nil {
		return err
	}
	if err := a.checkpoint(); err != nil {
		return err
	}
	if err := step(); err != nil {
		return err
	}
	a.added, a.applied = next, next
	return a.checkpoint()
}

func (a *Applier) checkpoint() error {
	if a.config.Checkpoint == nil {
		return nil
	}
	return a.config.Checkpoint(a.applied)
}

func (a *Applier) global(ctx context.Context, args [][]byte) error {
	if types.Is(args[0], "function") {
		change, err := LibraryChangeOf(args)
		if err != nil {
			return err
		}
		return a.config.ChangeLibraries(ctx, change)
	}
	return a.config.Target.Retry(ctx, func() error {
		_, err := a.do(ctx, 0, args)
		return err
	})
}

// do runs a command by itself, and returns its reply as text, or nil for a null.
func (a *Applier) do(ctx context.Context, db int, args [][]byte) ([]byte, error) {
	reply, err := a.config.Target.Client(db).Do(ctx, command(args)...).Result()
	switch {
	case err == nil:
		return fmt.Append([]byte{}, reply), nil
	case errors.Is(err, redis.Nil), a.translator.Harmless(err.Error()):
		return nil, nil
	case transient(err), HasEnded(err):
		return nil, err
	}
	return nil, final{&rewrite.Refusal{Args: args, Reason: err.Error()}}
}
