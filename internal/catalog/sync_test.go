package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"shoal/internal/acl"
	"shoal/ring"
	"shoal/test/bubble"
)

type userStore struct {
	*Users
	Merge func(entries []byte) error
}

func newUserStore() userStore {
	commands := acl.NewCatalog([]string{"read"}, []acl.Entry{{Name: "get", Categories: []string{"read"}}})
	users := NewUsers(Commands{Current: commands, Unmarked: func() *acl.Catalog { return commands }})
	return userStore{users, func(entries []byte) error {
		_, err := users.Merge(entries)
		return err
	}}
}

// fakeMember is the one other member of a cluster. It replicates users.
type fakeMember struct {
	users  userStore
	source userStore // from which it pulls
	older  bool      // it knows neither Digests nor SyncFrom

	mu       sync.Mutex
	failures []error // of its next requests
	down     bool
	requests int
}

func (m *fakeMember) Reachable() []ring.Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.down {
		return nil
	}
	return []ring.Member{{ID: 2, Name: "n2"}}
}

var errStopped, errSilent = errors.New("connection refused"), errors.New("nothing heard from peer")

func (m *fakeMember) Request(_ context.Context, _ ring.Member, q Request) ([]byte, error) {
	time.Sleep(time.Millisecond)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests++
	if raw, _ := json.Marshal(struct{ Script Request }{q}); len(raw) > 1<<20 {
		return nil, errors.New("the request is too large")
	}
	if len(m.failures) > 0 {
		err := m.failures[0]
		m.failures, m.down = m.failures[1:], err == errStopped || err == errSilent
		if err == errSilent {
			time.Sleep(time.Second)
		}
		return nil, err
	}
	switch {
	case q.Users:
		return m.users.All(), nil
	case q.UserEntries != nil:
		return nil, m.users.Merge(q.UserEntries)
	case m.older:
		return nil, nil
	case q.Digests:
		return Reply{Users: m.users.Digest()}.encode(), nil
	}
	return Reply{}.encode(), m.users.Merge(m.source.All())
}

func newFakeCluster(older bool) (*replicator, *fakeMember) {
	m := &fakeMember{users: newUserStore(), source: newUserStore(), older: older}
	sets := []*replicatedSet{newUserSet(m.source, m.source.Merge)}
	return &replicator{self: 1, peers: m, sets: sets, timeout: time.Second}, m
}

// addUsers adds users whose rules have at least the given size, and returns their entries.
func addUsers(t *testing.T, to userStore, prefix string, count, size int) []byte {
	var entries []string
	for i := range count {
		name, _ := json.Marshal(fmt.Append(nil, prefix, i))
		rules, _ := json.Marshal([]byte("on ~k" + strings.Repeat("x", size)))
		entries = append(entries, fmt.Sprintf(`{"Name":%s,"Rules":%s,"At":1}`, name, rules))
	}
	raw, before := []byte("["+strings.Join(entries, ",")+"]"), to.Digest()
	if err := to.Merge(raw); err != nil || to.Digest() == before {
		t.Fatalf("the users were not added (%v)", err)
	}
	return raw
}

func TestPublishDeliversOrReturnsAnError(t *testing.T) {
	busy := errors.New("busy")
	alwaysBusy := make([]error, 100)
	for i := range alwaysBusy {
		alwaysBusy[i] = busy
	}
	for _, x := range []struct {
		name        string
		older       bool
		count, size int
		failures    []error
		arrives     bool
		wantErr     string
	}{
		{name: "retries", count: 1, failures: []error{busy, busy}, arrives: true},
		{name: "many entries", count: 8, size: 100 << 10, arrives: true},
		{name: "many entries, older peer", older: true, count: 8, size: 100 << 10, arrives: true},
		{name: "large entry", count: 1, size: 1 << 20, arrives: true},
		{name: "large entry, older peer", older: true, count: 1, size: 1 << 20, wantErr: "older release"},
		{name: "stays busy", count: 1, failures: alwaysBusy, wantErr: "node n2 did not confirm it (busy)"},
		{name: "hangs", count: 1, failures: []error{errSilent}, wantErr: "node n2 did not confirm it"},
		{name: "stops", count: 1, failures: []error{errStopped}},
	} {
		t.Run(x.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				s, m := newFakeCluster(x.older)
				m.failures = x.failures
				err := s.publish(t.Context(), s.sets[0], addUsers(t, m.source, "f", x.count, x.size))
				if (err == nil) != (x.wantErr == "") || err != nil && !strings.Contains(err.Error(), x.wantErr) {
					t.Errorf("got the error %v, want %q", err, x.wantErr)
				}
				if arrived := m.users.Digest() == m.source.Digest(); arrived != x.arrives {
					t.Errorf("arrived is %v", arrived)
				}
			})
		})
	}
}

func TestConcurrentChangesShareRequests(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s, m := newFakeCluster(false)
		var all sync.WaitGroup
		for i := range 50 {
			entries := addUsers(t, m.source, fmt.Sprint("f", i, "_"), 1, 0)
			all.Go(func() {
				if err := s.publish(t.Context(), s.sets[0], entries); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if m.requests > 2 || m.users.Digest() != m.source.Digest() {
			t.Errorf("%d requests; digests %q and %q", m.requests, m.users.Digest(), m.source.Digest())
		}
	})
}

func TestCompareRepairsBothSides(t *testing.T) {
	for _, older := range []bool{false, true} {
		bubble.Test(t, func(t *testing.T) {
			s, m := newFakeCluster(older)
			addUsers(t, m.source, "ours", 2, 0)
			addUsers(t, m.users, "theirs", 2, 0)
			if err := s.compare(t.Context(), 2); err != nil || m.users.Digest() != m.source.Digest() {
				t.Fatalf("older is %v: the copies still differ (%v)", older, err)
			}
			m.requests = 0
			if err := s.compare(t.Context(), 2); err != nil || !older && m.requests != 1 {
				t.Errorf("equal copies took %d requests (%v)", m.requests, err)
			}
		})
	}
}
