package scan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/remote"
)

const (
	// maxPending bounds the memory of the names that wait to be copied, in bytes.
	maxPending, nameOverhead = 128 << 20, 64
	// silence is how long the source may take to answer.
	silence = time.Minute

	invalidations = "__redis__:invalidate"
	keyEvents     = "__keyevent@*__:*"
)

var (
	errFlushed    = errors.New("a database was flushed or swapped")
	errTooMany    = errors.New("too many keys have changed")
	errNoWatching = errors.New("the source allows neither PSYNC nor CLIENT TRACKING, and has no keyspace " +
		"notifications: allow one of these commands, or set notify-keyspace-events to EA")
)

// watch collects the names of the keys that change on a server, in any database, until it fails.
type watch struct {
	client       *redis.Client
	subscription *redis.PubSub
	changed      chan struct{} // has an element when names may be waiting
	pongs        chan struct{}
	failed       chan struct{}
	err          error // set before failed is closed
	unconfirmed  bool  // the server hides whether it sends the notifications

	mu    sync.Mutex
	names map[string]struct{}
	bytes int
}

// startWatch prefers tracking, which needs no change of the server's configuration.
func startWatch(ctx context.Context, server remote.Options, ask *redis.Client) (*watch, error) {
	o := server.Redis(0)
	o.OnConnect = func(ctx context.Context, c *redis.Conn) error {
		id, err := c.ClientID(ctx).Result()
		if err != nil {
			return err
		}
		return c.Do(ctx, "CLIENT", "TRACKING", "ON", "REDIRECT", id, "BCAST").Err()
	}
	w, err := subscribe(ctx, o, func(s *redis.PubSub) error { return s.Subscribe(ctx, invalidations) })
	if !isRefusal(err) {
		return w, err
	}
	const setting = "notify-keyspace-events"
	config, err := ask.ConfigGet(ctx, setting).Result()
	if err != nil && !isRefusal(err) {
		return nil, err
	}
	flags, shown := config[setting]
	if shown && (!strings.Contains(flags, "E") || !strings.Contains(flags, "A")) {
		return nil, errNoWatching
	}
	w, err = subscribe(ctx, server.Redis(0), func(s *redis.PubSub) error { return s.PSubscribe(ctx, keyEvents) })
	if err != nil {
		return nil, fmt.Errorf("without PSYNC and CLIENT TRACKING, an import needs PSUBSCRIBE and the ACL rules "+
			"&* +psubscribe: %w", err)
	}
	w.unconfirmed = !shown
	return w, nil
}

// Probe subscribes to a server's changes as a Follower would, and ends the subscription. It returns why the server
// refuses that, or else any other failure.
func Probe(ctx context.Context, server remote.Options, ask *redis.Client) (refusal, failure error) {
	w, err := startWatch(ctx, server, ask)
	switch {
	case isRefusal(err), errors.Is(err, errNoWatching):
		return err, nil
	case err != nil:
		return nil, err
	}
	w.close()
	return nil, nil
}

// subscribe returns once the server has confirmed the subscription.
func subscribe(ctx context.Context, o *redis.Options, request func(*redis.PubSub) error) (*watch, error) {
	o.DialerRetries = 1
	w := &watch{
		client: redis.NewClient(o), names: map[string]struct{}{},
		changed: make(chan struct{}, 1), pongs: make(chan struct{}, 1), failed: make(chan struct{}),
	}
	w.subscription = w.client.Subscribe(ctx)
	err := request(w.subscription)
	if err == nil {
		_, err = w.subscription.ReceiveTimeout(ctx, silence)
	}
	if err != nil {
		w.close()
		return nil, err
	}
	go func() {
		for w.err == nil {
			w.err = w.receive(ctx)
		}
		close(w.failed)
	}()
	return w, nil
}

func (w *watch) close() { _ = errors.Join(w.subscription.Close(), w.client.Close()) } // no reply is awaited

// receive handles one message. It waits without a timeout, because no ping is sent while the target is down.
func (w *watch) receive(ctx context.Context) error {
	received, err := w.subscription.Receive(ctx)
	switch m := received.(type) {
	case *redis.Pong:
		select {
		case w.pongs <- struct{}{}:
		default: // only one ping is open at a time
		}
		return nil
	case *redis.Message:
		if m.Channel == invalidations {
			return w.add(m.PayloadSlice...)
		}
		return w.add(m.Payload)
	case *redis.Subscription:
		return errors.New("the subscription was interrupted") // go-redis has renewed it
	}
	if err != nil && strings.Contains(err.Error(), "unsupported pubsub message payload") { // a flush has a null one
		return errFlushed
	}
	return fmt.Errorf("the subscription was lost: %w", err)
}

func (w *watch) add(names ...string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, name := range names {
		if _, has := w.names[name]; !has {
			w.names[name] = struct{}{}
			w.bytes += len(name) + nameOverhead
		}
	}
	if w.bytes > maxPending {
		return errTooMany
	}
	select {
	case w.changed <- struct{}{}:
	default:
	}
	return nil
}

// take returns the names that have arrived since the last call. The caller must read their keys afterwards.
func (w *watch) take() ([]string, error) {
	select {
	case <-w.failed:
		return nil, w.err
	default:
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	names := slices.Collect(maps.Keys(w.names))
	w.names, w.bytes = map[string]struct{}{}, 0
	return names, nil
}

func (w *watch) pending() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.names)
}

// halfFull reports whether the names should be taken before other work is done.
func (w *watch) halfFull() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.bytes > maxPending/2
}

// drain returns once the names of all writes that the server has acknowledged have arrived. The server queues a
// notification before it sends the write's reply, so a ping's reply comes after it. An error ends the watch.
func (w *watch) drain(ctx context.Context) error {
	if err := w.subscription.Ping(ctx); err != nil {
		return err
	}
	select {
	case <-w.pongs:
		return nil
	case <-w.failed:
		return w.err
	case <-time.After(silence):
		return errors.New("the source does not answer")
	case <-ctx.Done():
		return ctx.Err()
	}
}

// isRefusal reports whether the server has answered with an error that repeating the command would not change.
func isRefusal(err error) bool {
	var reply redis.Error
	if !errors.As(err, &reply) || err == redis.Nil {
		return false
	}
	prefix, _, _ := strings.Cut(reply.Error(), " ")
	transient := []string{"LOADING", "BUSY", "MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "MASTERDOWN"}
	return !slices.Contains(transient, prefix) && !redis.IsMaxClientsError(err)
}
