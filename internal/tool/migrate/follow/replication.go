package follow

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"golang.org/x/sync/errgroup"

	"shoal/internal/sleep"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/progress"
)

const (
	pollInterval   = 5 * time.Millisecond
	sampleInterval = 250 * time.Millisecond
)

// replication is the feed that follows all shards by PSYNC.
type replication struct {
	source  *source
	streams []*stream
}

func (r *replication) run(ctx context.Context) error {
	for _, s := range r.streams {
		defer s.close()
		if err := s.receiver.resume(); err != nil {
			return err
		}
	}
	group, ctx := errgroup.WithContext(ctx)
	for i, s := range r.streams {
		group.Go(func() error { return s.receiver.run(ctx) })
		group.Go(func() error {
			for sleep.For(ctx, sampleInterval) {
				if offset, _, err := r.position(ctx, i); err == nil { // the receiver reports a source that is down
					s.lag.sample(time.Now(), offset)
				}
			}
			return nil
		})
	}
	group.Go(func() error { return r.apply(ctx) })
	return group.Wait()
}

// apply gives the streams turns. They share one goroutine, so that nothing is written while one of them recovers.
func (r *replication) apply(ctx context.Context) error {
	for ctx.Err() == nil {
		idle := true
		for _, s := range r.streams {
			busy, err := s.step(ctx)
			if err != nil {
				return err
			}
			idle = idle && !busy
		}
		if idle {
			sleep.For(ctx, pollInterval)
		}
	}
	return ctx.Err()
}

// position returns the end of a shard's stream.
func (r *replication) position(ctx context.Context, shard int) (offset int64, history string, err error) {
	fields, err := r.source.info(ctx, r.source.list()[shard].Addr, "replication")
	return fields.number("master_repl_offset"), fields["master_replid"], err
}

func (r *replication) catchUp(ctx context.Context) error {
	offsets, histories := make([]int64, len(r.streams)), make([]string, len(r.streams))
	for behind := true; behind; {
		behind = false
		for i, s := range r.streams {
			offset, history, err := r.position(ctx, i)
			if err != nil {
				return err
			}
			if history != histories[i] { // at first, and after a restart or failover
				offsets[i], histories[i] = offset, history
			}
			behind = behind || !s.lag.has(histories[i], offsets[i])
		}
		if behind && !sleep.For(ctx, pollInterval) {
			return ctx.Err()
		}
	}
	return nil
}

func (r *replication) mayMissChanges() bool { return false }

func (r *replication) status() status {
	following := status{task: "Following", unit: progress.Bytes}
	var receiving, behind int64
	var age time.Duration
	var trouble string
	for _, s := range r.streams {
		if size := s.loadSize.Load(); size > 0 {
			task := "Loading the snapshot of " + r.source.list()[s.receiver.index].Addr
			return status{task: task, done: s.loaded.Load(), total: size, unit: progress.Bytes}
		}
		bytes, oldest := s.lag.behind(time.Now())
		receiving, behind, age = receiving+s.receiver.snapshot.Load(), behind+bytes, max(age, oldest)
		following.done += s.applied.Load()
		if !s.receiver.linked.Load() {
			trouble = "no stream from " + r.source.list()[s.receiver.index].Addr
		}
	}
	if receiving > 0 {
		return status{task: "Receiving the snapshot", done: receiving, unit: progress.Bytes}
	}
	following.note = trouble
	if trouble == "" {
		following.note = fmt.Sprintf("lag %.1f s and %s", age.Seconds(), humanize.IBytes(uint64(behind)))
	}
	return following
}

func (r *replication) skipped() (lines []string) {
	total := map[rewrite.Class]int64{}
	for _, s := range r.streams {
		if s.applier != nil {
			for class, n := range s.applier.Skipped() {
				if class != rewrite.ExtraDatabases || !s.options.Databases.IsSingle() {
					total[class] += n
				}
			}
		}
	}
	for _, class := range slices.Sorted(maps.Keys(total)) {
		lines = append(lines, fmt.Sprintf("Skipped %s in this run: %s commands", class, humanize.Comma(total[class])))
	}
	return lines
}
