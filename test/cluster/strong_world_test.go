package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/admin"
)

func strongStatus(t *testing.T, c *redis.Client) (st admin.StrongStatus) {
	t.Helper()
	if err := json.Unmarshal([]byte(do(t, c, "STRONG", "STATUS", "JSON").(string)), &st); err != nil {
		t.Fatal(err)
	}
	return st
}

// databaseStatus describes a database, even a merging one.
func databaseStatus(t *testing.T, c *redis.Client, db int) admin.DatabaseStatus {
	t.Helper()
	st := strongStatus(t, c)
	for _, d := range st.Databases {
		if d.DB == db {
			return d
		}
	}
	d := admin.DatabaseStatus{DB: db, Mode: "merging", Settled: true}
	if p, ok := st.Ended[db]; ok {
		d.Switch = &p
	}
	return d
}

// awaitMode waits until a database has a mode and has settled in the eyes of each machine.
func (w *world) awaitMode(db int, mode string, machines ...*machine) (d admin.DatabaseStatus) {
	w.t.Helper()
	for _, c := range clients(machines...) {
		w.eventually(time.Minute, fmt.Sprint("database ", db, " is ", mode), func() string {
			if d = databaseStatus(w.t, c, db); d.Mode == mode && d.Settled {
				return ""
			}
			time.Sleep(80 * time.Millisecond)
			return fmt.Sprint(do(w.t, c, "STRONG", "STATUS"))
		})
	}
	return d
}

// makeStrong switches a database, and waits until all the machines serve it.
func (w *world) makeStrong(db int, machines ...*machine) admin.DatabaseStatus {
	w.t.Helper()
	want(w.t, machines[0].client(), "OK", "STRONG", "ON", db, "YES")
	return w.awaitMode(db, "strong", machines...)
}

func (w *world) makeMerging(db int, machines ...*machine) admin.DatabaseStatus {
	w.t.Helper()
	want(w.t, machines[0].client(), "OK", "STRONG", "OFF", db)
	return w.awaitMode(db, "merging", machines...)
}

// awaitSettled is shoal ring status --wait.
func (w *world) awaitSettled(m *machine) {
	w.t.Helper()
	c := m.client()
	w.eventually(time.Minute, "the ring has settled", func() string {
		if strings.HasPrefix(do(w.t, c, "RING", "PROGRESS").(string), "settled:1") {
			return ""
		}
		time.Sleep(180 * time.Millisecond)
		return fmt.Sprint(do(w.t, c, "RING", "STATUS"))
	})
}

// ownersOf returns the machines that own a database's partition, in order.
func (w *world) ownersOf(db int, asked *machine) (owners []*machine) {
	w.t.Helper()
	var v struct {
		Nodes  []struct{ Name string }
		Owners [][]int
	}
	if err := json.Unmarshal([]byte(do(w.t, asked.client(), "RING", "OVERVIEW").(string)), &v); err != nil {
		w.t.Fatal(err)
	}
	for _, i := range v.Owners[db] { // the tests have 16 partitions
		owners = append(owners, w.machines[v.Nodes[i].Name])
	}
	return owners
}

// tickets are clients that take numbers from INCR in one database, and write each under a key of its own.
type tickets struct {
	t    *testing.T
	db   int
	stop func()

	mu       sync.Mutex
	at       []*redis.Client
	taken    []int64
	stored   []int64
	failures []string
}

func startTickets(t *testing.T, db int, at ...*machine) *tickets {
	x := &tickets{t: t, db: db}
	x.through(at...)
	ctx, cancel := context.WithCancel(background)
	var all sync.WaitGroup
	for i := range 3 {
		all.Go(func() {
			for turn := i; ctx.Err() == nil; turn++ {
				x.take(turn)
				time.Sleep(slowdown * 40 * time.Millisecond)
			}
		})
	}
	x.stop = func() { cancel(); all.Wait() }
	t.Cleanup(x.stop)
	return x
}

// through has the clients use other nodes. Commands that are under way have time to end.
func (x *tickets) through(at ...*machine) {
	var list []*redis.Client
	for _, m := range at {
		list = append(list, m.client(database(x.db)))
	}
	x.mu.Lock()
	x.at = list
	x.mu.Unlock()
	time.Sleep(100 * time.Millisecond)
}

func (x *tickets) take(turn int) {
	x.mu.Lock()
	c := x.at[turn%len(x.at)]
	x.mu.Unlock()
	n, err := c.Incr(background, "tickets").Result()
	if err == nil {
		err = c.Set(background, fmt.Sprint("ticket:", n), n, 0).Err()
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if n > 0 {
		x.taken = append(x.taken, n)
	}
	if err == nil {
		x.stored = append(x.stored, n)
	} else {
		x.failures = append(x.failures, err.Error())
	}
}

// end stops the clients, and checks that no number was given twice and that no acknowledged write is lost. It returns
// the errors that the clients got.
func (x *tickets) end(m *machine) (failures []string) {
	x.t.Helper()
	x.stop()
	slices.Sort(x.taken)
	if len(x.stored) == 0 || len(slices.Compact(slices.Clone(x.taken))) < len(x.taken) {
		x.t.Fatalf("the numbers are %v, and the errors %q", x.taken, x.failures)
	}
	c := m.client(database(x.db))
	if next := do(x.t, c, "INCR", "tickets").(int64); next <= slices.Max(x.taken) {
		x.t.Errorf("the next number is %d, after %d", next, slices.Max(x.taken))
	}
	keys := []any{"EXISTS"}
	for _, n := range x.stored {
		keys = append(keys, fmt.Sprint("ticket:", n))
	}
	if found := do(x.t, c, keys...).(int64); int(found) != len(x.stored) {
		x.t.Errorf("%d of %d acknowledged keys exist", found, len(x.stored))
	}
	return slices.Compact(slices.Sorted(slices.Values(x.failures)))
}

// endWithoutFailure is end for clients that must have noticed nothing.
func (x *tickets) endWithoutFailure(m *machine) {
	x.t.Helper()
	if failures := x.end(m); len(failures) > 0 {
		x.t.Errorf("commands have failed with %q", failures)
	}
}
