package follow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sync/errgroup"

	"shoal/engine/files"
	"shoal/internal/sleep"
	"shoal/internal/tool/migrate/psync"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/migrate/spool"
)

const (
	snapshotFile = "snapshot.rdb"
	// syncInterval is how often the spool is fsynced and acknowledged while commands arrive. It also bounds the wait of
	// a client that calls WAIT on the source.
	syncInterval = 10 * time.Millisecond
	ackInterval  = time.Second
	// sourcePatience is how long the importer tries to reach a source.
	sourcePatience = 10 * time.Minute
	reconnectPause = 500 * time.Millisecond
)

// generation is one snapshot of a shard, and the stream that follows it.
type generation struct {
	number int
	dir    string
	spool  *spool.Spool
	from   rewrite.Position // where the spool is read first
	loaded bool             // an earlier process has loaded the snapshot
}

// discard deletes a generation that a newer one has replaced, and that is not in use.
func (g *generation) discard() error {
	if g == nil {
		return nil
	}
	return errors.Join(g.spool.Close(), os.RemoveAll(g.dir))
}

// receiver stores what one shard sends, at the shard's speed.
type receiver struct {
	index     int
	source    *source
	store     *store
	display   *display
	spoolSize int64

	current *generation
	// fresh passes a new generation to the replayer, which discards it in the end.
	fresh    atomic.Pointer[generation]
	snapshot atomic.Int64 // bytes of a snapshot that is arriving
	linked   atomic.Bool
}

// resume opens the generation that an earlier process has left.
func (r *receiver) resume() error {
	s := r.store.get().Streams[r.index]
	if s.History == "" {
		return nil
	}
	g := &generation{number: s.Generation, from: s.Applied, loaded: s.Loaded}
	g.dir = r.store.generationDir(r.index, g.number)
	var err error
	if g.spool, err = spool.Open(g.dir, s.Applied.Offset, r.spoolSize); err != nil {
		return err
	}
	r.current = g
	r.fresh.Store(g)
	return nil
}

// run receives until ctx ends, and reconnects after a failure of the link.
func (r *receiver) run(ctx context.Context) error {
	var failedAt time.Time
	for {
		addr := r.source.list()[r.index].Addr
		err := r.receive(ctx, addr)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, psync.ErrForbidden), errors.Is(err, psync.ErrCredentials),
			errors.As(err, new(*fs.PathError)):
			return err
		case r.linked.Swap(false) || failedAt.IsZero():
			failedAt = time.Now()
			r.display.say("The link to %s failed, and is being retried: %v", addr, err)
		case time.Since(failedAt) > sourcePatience:
			return fmt.Errorf("no link to %s for %v: %w", addr, sourcePatience, err)
		}
		sleep.For(ctx, reconnectPause)
		r.source.followMaster(ctx)
	}
}

func (r *receiver) receive(ctx context.Context, addr string) error {
	group, ctx := errgroup.WithContext(ctx)
	link, err := psync.Dial(ctx, r.source.at(addr))
	if err != nil {
		return err
	}
	defer link.Close()
	if err := r.synchronize(link, addr); err != nil {
		return err
	}
	r.linked.Store(true)
	group.Go(func() error { return r.acknowledge(ctx, link) })
	group.Go(func() error { return r.awaitFailover(ctx, addr) })
	group.Go(func() error {
		for buf := make([]byte, 256<<10); ; {
			n, err := link.Read(buf)
			if err == nil {
				err = r.current.spool.Append(ctx, buf[:n])
			}
			if err != nil {
				return err
			}
		}
	})
	err = group.Wait()
	_, syncErr := r.current.spool.Sync()
	return errors.Join(err, syncErr)
}

// awaitFailover returns an error once another server has taken the place of the one at addr, which may stay up.
func (r *receiver) awaitFailover(ctx context.Context, addr string) error {
	for sleep.For(ctx, statusInterval) {
		if now := r.source.list()[r.index].Addr; now != addr {
			return fmt.Errorf("%s has taken its place", now)
		}
	}
	return ctx.Err()
}

// synchronize continues the current generation if the source can, and otherwise begins the next.
func (r *receiver) synchronize(link *psync.Conn, addr string) error {
	known, offset := r.store.get().Streams[r.index], int64(0)
	if r.current != nil {
		offset = r.current.spool.End()
	}
	start, err := link.Sync(known.History, offset)
	switch {
	case err != nil:
		return err
	case !start.Full:
		r.display.say("Continuing the stream of %s at offset %d.", addr, offset)
		return r.store.update(func(s *state) { s.Streams[r.index].History = start.ID })
	case r.current != nil:
		r.display.say("%s cannot continue its stream, so its keys are imported again. Unless it has restarted, raise "+
			"its repl-backlog-size and client-output-buffer-limit for replicas.", addr)
	}
	g := &generation{number: known.Generation + 1, from: rewrite.Position{Offset: start.Offset}}
	g.dir = r.store.generationDir(r.index, g.number)
	if err := r.storeSnapshot(link, g.dir); err != nil {
		return err
	}
	if g.spool, err = spool.Open(g.dir, start.Offset, r.spoolSize); err != nil {
		return err
	}
	if err := r.store.update(func(s *state) {
		s.Streams[r.index] = streamState{
			shard: shard{Addr: addr, Slots: known.Slots}, Generation: g.number, History: start.ID, Applied: g.from,
		}
	}); err != nil {
		return errors.Join(err, g.spool.Close())
	}
	r.current = g
	return r.fresh.Swap(g).discard()
}

func (r *receiver) storeSnapshot(link *psync.Conn, dir string) error {
	if err := errors.Join(os.RemoveAll(dir), files.MakeDirs(vfs.Default, r.store.dir, dir)); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, snapshotFile), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer r.snapshot.Store(0)
	return errors.Join(link.Snapshot(countingWriter{f, &r.snapshot}), f.Sync(), f.Close())
}

type countingWriter struct {
	io.Writer
	count *atomic.Int64
}

func (w countingWriter) Write(p []byte) (int, error) {
	w.count.Add(int64(len(p)))
	return w.Writer.Write(p)
}

// acknowledge fsyncs the spool and reports its end. A request for that is a part of the stream, so it is answered too.
func (r *receiver) acknowledge(ctx context.Context, link *psync.Conn) error {
	var acked int64
	var ackedAt time.Time
	for ok := true; ok; ok = sleep.For(ctx, syncInterval) {
		synced, err := r.current.spool.Sync()
		if err == nil && (synced > acked || time.Since(ackedAt) >= ackInterval) {
			acked, ackedAt, err = synced, time.Now(), link.Ack(synced)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}
