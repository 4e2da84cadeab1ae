package compare

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"shoal/internal/tool/migrate/load"
)

// batch compares keys of one database of one shard.
type batch struct {
	options            *Options
	source, target     *server
	sourceDB, targetDB int
}

// command holds the arguments of a read.
type command []any

// pair is one key on both sides, as its comparison sees it.
type pair struct {
	*batch
	ctx    context.Context
	name   string
	pipes  *[2]redis.Pipeliner // of the source and of the target
	yield  func(struct{}) bool
	queued []*redis.Cmd
	reason string
	err    error
}

// fromSource queues a read of the source. Its reply is there after wait.
func (p *pair) fromSource(c command) *redis.Cmd { return p.queue(p.pipes[0], c) }

func (p *pair) fromTarget(c command) *redis.Cmd { return p.queue(p.pipes[1], c) }

func (p *pair) fromBoth(c command) (source, target *redis.Cmd) {
	return p.fromSource(c), p.fromTarget(c)
}

func (p *pair) queue(pipe redis.Pipeliner, c command) *redis.Cmd {
	cmd := pipe.Do(p.ctx, c...)
	p.queued = append(p.queued, cmd)
	return cmd
}

const changedMeanwhile = "it changed during the comparison"

// wait suspends the comparison until its reads have their replies. If it returns false, the comparison must end with
// the reason changedMeanwhile.
func (p *pair) wait() bool {
	ok := p.yield(struct{}{})
	for _, cmd := range p.queued {
		if err := cmd.Err(); ok && err != nil && err != redis.Nil {
			ok = false
			if !isAboutKey(err) {
				p.err = fmt.Errorf("cannot read key %.100q with %s: %w", p.name, strings.ToUpper(cmd.Name()), err)
			}
		}
	}
	p.queued = p.queued[:0]
	return ok
}

// isAboutKey reports whether an error only says that a key is not what the read expected.
func isAboutKey(err error) bool {
	return redis.HasErrorPrefix(err, "WRONGTYPE") || redis.HasErrorPrefix(err, "NOGROUP") ||
		redis.HasErrorPrefix(err, "no such key")
}

// compareTwice reports the keys that differ in two comparisons. A key or a field may have expired between the reads of
// the two sides, and is then gone from both.
func (b *batch) compareTwice(ctx context.Context, names []string, compare func(*pair) string) ([]Difference, error) {
	differences, err := b.compare(ctx, names, compare)
	if err != nil || len(differences) == 0 {
		return nil, err
	}
	names = nil
	for _, d := range differences {
		names = append(names, d.Name)
	}
	return b.compare(ctx, names, compare)
}

// compare runs the comparisons in rounds. In each, all that have not ended queue their next reads.
func (b *batch) compare(ctx context.Context, names []string, compare func(*pair) string) ([]Difference, error) {
	pipes := [2]redis.Pipeliner{b.source.client(b.sourceDB).Pipeline(), b.target.client(b.targetDB).Pipeline()}
	pairs, running := make([]pair, len(names)), make([]func() (struct{}, bool), len(names))
	for i, name := range names {
		p := &pairs[i]
		*p = pair{batch: b, ctx: ctx, name: name, pipes: &pipes}
		resume, stop := iter.Pull(func(yield func(struct{}) bool) {
			p.yield = yield
			p.reason = compare(p)
		})
		defer stop()
		running[i] = resume
	}
	for len(running) > 0 {
		waiting := running[:0]
		for _, resume := range running {
			if _, waits := resume(); waits {
				waiting = append(waiting, resume)
			}
		}
		running = waiting
		var both errgroup.Group
		both.Go(func() error { return execute(ctx, b.source, pipes[0]) })
		if err := errors.Join(execute(ctx, b.target, pipes[1]), both.Wait()); err != nil {
			return nil, err
		}
	}
	var differences []Difference
	for i := range pairs {
		if p := &pairs[i]; p.err != nil {
			return nil, p.err
		} else if p.reason != "" {
			differences = append(differences, Difference{Key{b.targetDB, p.name}, p.reason})
		}
	}
	return differences, nil
}

// execute leaves the errors of single commands to their comparisons.
func execute(ctx context.Context, s *server, pipe redis.Pipeliner) error {
	if err := load.Exec(ctx, pipe); err != nil {
		return s.failed(err)
	}
	return nil
}
