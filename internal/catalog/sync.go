package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"shoal/ring"
)

// Users and function libraries reach the other members in two ways. A change is pushed to every reachable member, with
// retries, before the client gets its reply. And members compare digests when they connect and periodically, which
// repairs whatever a push missed.

const (
	compareEvery   = 5 * time.Second
	compareTimeout = 30 * time.Second // for one comparison, which may transfer everything

	// minConfirmTimeout is how long a small change waits for confirmations. It is below the 3 seconds after which many
	// clients give up. A large change gets another second for each maxPushBytes.
	minConfirmTimeout = 2 * time.Second

	// maxPushBytes is the most entries that fit into one request, which is at most 1 MiB and holds them in base64.
	maxPushBytes = 760 << 10

	// hangsAfter separates a member that hangs from one that has stopped, whose address refuses requests at once.
	hangsAfter = 500 * time.Millisecond

	firstRetryPause = 10 * time.Millisecond
	maxRetryPause   = 250 * time.Millisecond
)

var errTooLargeForPeer = errors.New("it runs an older release, which fetches an entry this large only when it restarts")

// entrySet is a last-writer-wins map whose entries travel as a JSON array.
type entrySet interface {
	Digest() string
	MissingFrom(peer []byte) ([]byte, error)
}

// replicatedSet is the users, the libraries, the policies or the times of saves, with the requests that carry them.
type replicatedSet struct {
	entrySet
	merge    func(entries []byte) error
	pull     Request
	push     func(entries []byte) Request
	digestIn func(Reply) string

	sending chan struct{} // holds a token while a pushBatch is sent
	mu      sync.Mutex
	next    *pushBatch // collects the changes that are made meanwhile
}

func newUserSet(users entrySet, merge func([]byte) error) *replicatedSet {
	return &replicatedSet{
		entrySet: users, merge: merge, pull: Request{Users: true},
		push:     func(entries []byte) Request { return Request{UserEntries: entries} },
		digestIn: func(r Reply) string { return r.Users },
		sending:  make(chan struct{}, 1),
	}
}

func newLibrarySet(libraries *Libraries) *replicatedSet {
	return &replicatedSet{
		entrySet: libraries, merge: libraries.Merge, pull: Request{Libraries: true},
		push:     func(entries []byte) Request { return Request{LibraryEntries: entries} },
		digestIn: func(r Reply) string { return r.Libraries },
		sending:  make(chan struct{}, 1),
	}
}

func newSaveSet(saves *Saves) *replicatedSet {
	return &replicatedSet{
		entrySet: saves, merge: saves.Merge, pull: Request{Saves: true},
		push:     func(entries []byte) Request { return Request{SaveEntries: entries} },
		digestIn: func(r Reply) string { return r.Saves },
		sending:  make(chan struct{}, 1),
	}
}

func newPolicySet(policies *Policies) *replicatedSet {
	return &replicatedSet{
		entrySet: policies, merge: policies.Merge, pull: Request{Policies: true},
		push:     func(entries []byte) Request { return Request{PolicyEntries: entries} },
		digestIn: func(r Reply) string { return r.Policies },
		sending:  make(chan struct{}, 1),
	}
}

// pushBatch is the changes of concurrent clients, which are sent together: a member serves few requests at a time.
type pushBatch struct {
	entries []json.RawMessage
	done    chan struct{}
	err     error
}

// replicator replicates sets to the other members.
type replicator struct {
	self    ring.NodeID
	peers   Peers
	sets    []*replicatedSet
	timeout time.Duration // see minConfirmTimeout

	allowance func() time.Duration // see Config.Allowance
}

// publish pushes changed entries to all reachable members. The error names those that did not confirm them.
func (s *replicator) publish(ctx context.Context, set *replicatedSet, encoded []byte) error {
	var entries []json.RawMessage
	if err := json.Unmarshal(encoded, &entries); err != nil || len(entries) == 0 {
		return err
	}
	set.mu.Lock()
	if set.next == nil {
		set.next = &pushBatch{done: make(chan struct{})}
	}
	batch := set.next
	batch.entries = append(batch.entries, entries...)
	set.mu.Unlock()

	select {
	case <-batch.done:
		return batch.err
	case set.sending <- struct{}{}:
		defer func() { <-set.sending }()
	}
	set.mu.Lock()
	unsent := set.next == batch
	if unsent {
		set.next = nil
	}
	set.mu.Unlock()
	if unsent {
		batch.err = s.pushToAll(ctx, set, splitEntries(batch.entries, maxPushBytes))
		close(batch.done)
	}
	return batch.err
}

func (s *replicator) pushToAll(ctx context.Context, set *replicatedSet, chunks [][]byte) error {
	size := 0
	for _, chunk := range chunks {
		size += len(chunk)
	}
	timeout := s.timeout + time.Duration(size/maxPushBytes)*time.Second
	if s.allowance != nil {
		timeout += s.allowance()
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	peers := s.peers.Reachable()
	failures := make([]string, len(peers))
	var all sync.WaitGroup
	for i, peer := range peers {
		all.Go(func() {
			if err := s.retry(ctx, peer.ID, func() error { return s.push(ctx, peer, set, chunks) }); err != nil {
				failures[i] = fmt.Sprintf("node %s did not confirm it (%v)", peer.Name, err)
			}
		})
	}
	all.Wait()
	if failures = slices.DeleteFunc(failures, func(text string) bool { return text == "" }); len(failures) > 0 {
		return errors.New(strings.Join(failures, ", "))
	}
	return nil
}

// retry calls try until it succeeds, ctx ends or the member disconnects. A member that has stopped is not an error: it
// catches up when it connects again. One that hangs is, because it may still be serving clients.
func (s *replicator) retry(ctx context.Context, peer ring.NodeID, try func() error) error {
	for pause := firstRetryPause; ; pause = min(2*pause, maxRetryPause) {
		began := time.Now()
		err := try()
		if err == nil || errors.Is(err, errTooLargeForPeer) {
			return err
		}
		if _, ok := s.member(peer); !ok {
			if time.Since(began) >= hangsAfter {
				return err
			}
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pause):
		}
	}
}

// member finds a reachable member.
func (s *replicator) member(id ring.NodeID) (ring.Member, bool) {
	for _, x := range s.peers.Reachable() {
		if x.ID == id {
			return x, true
		}
	}
	return ring.Member{}, false
}

// push delivers entries to one member. If they exceed one request, the member is asked to pull them, because a reply
// may be large and is then applied at once. An older release cannot do that, and gets the chunks one by one.
func (s *replicator) push(ctx context.Context, peer ring.Member, set *replicatedSet, chunks [][]byte) error {
	if len(chunks) > 1 || len(chunks[0]) > maxPushBytes {
		if reply, err := s.call(ctx, peer, Request{SyncFrom: s.self}); reply != nil || err != nil {
			return err
		}
	}
	var skipped error
	for _, chunk := range chunks {
		if len(chunk) > maxPushBytes {
			skipped = errTooLargeForPeer
		} else if _, err := s.call(ctx, peer, set.push(chunk)); err != nil {
			return err
		}
	}
	return skipped
}

// call sends a request whose reply is a Reply. The reply is nil if the member runs an older release.
func (s *replicator) call(ctx context.Context, peer ring.Member, q Request) (*Reply, error) {
	raw, err := s.peers.Request(ctx, peer, q)
	if err != nil || len(raw) == 0 {
		return nil, err
	}
	reply := new(Reply)
	if err := json.Unmarshal(raw, reply); err != nil {
		return nil, err
	}
	if reply.Error != "" {
		return nil, errors.New(reply.Error)
	}
	return reply, nil
}

// compare exchanges entries with a member, in both directions, for each set whose digests differ.
func (s *replicator) compare(ctx context.Context, id ring.NodeID) error {
	peer, ok := s.member(id)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	return s.retry(ctx, id, func() error {
		return s.pullDiffering(ctx, peer, func(set *replicatedSet, theirs []byte) error {
			missing, err := set.MissingFrom(theirs)
			if missing == nil {
				return err
			}
			var entries []json.RawMessage
			if err := json.Unmarshal(missing, &entries); err != nil {
				return err
			}
			return s.push(ctx, peer, set, splitEntries(entries, maxPushBytes))
		})
	})
}

// pullFrom merges a member's entries, at that member's request.
func (s *replicator) pullFrom(ctx context.Context, id ring.NodeID) error {
	peer, ok := s.member(id)
	if !ok {
		return errors.New("it is not connected to this node")
	}
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	return s.pullDiffering(ctx, peer, func(*replicatedSet, []byte) error { return nil })
}

// pullDiffering merges a member's copy of each set whose digest differs or is unknown, and passes that copy to then.
func (s *replicator) pullDiffering(
	ctx context.Context, peer ring.Member, then func(set *replicatedSet, theirs []byte) error,
) error {
	digests, err := s.call(ctx, peer, Request{Digests: true})
	if err != nil {
		return err
	}
	var errs []error
	for _, set := range s.sets {
		if digests != nil && set.digestIn(*digests) == set.Digest() {
			errs = append(errs, set.merge([]byte("[]"))) // repeats a save that failed earlier
			continue
		}
		theirs, err := s.peers.Request(ctx, peer, set.pull)
		if err == nil {
			err = set.merge(theirs)
		}
		if err == nil {
			err = then(set, theirs)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// splitEntries encodes entries as JSON arrays of at most limit bytes. A larger entry gets an array of its own.
func splitEntries(entries []json.RawMessage, limit int) (chunks [][]byte) {
	for _, e := range entries {
		if last := len(chunks) - 1; last >= 0 && len(chunks[last])+len(e)+1 <= limit {
			chunks[last][len(chunks[last])-1] = ','
			chunks[last] = append(append(chunks[last], e...), ']')
		} else {
			chunks = append(chunks, slices.Concat([]byte("["), e, []byte("]")))
		}
	}
	return chunks
}
