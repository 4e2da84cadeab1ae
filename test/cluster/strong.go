package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/admin"
	"shoal/internal/node"
	"shoal/ring"
)

func StrongStatus(t *testing.T, c *redis.Client) (st admin.StrongStatus) {
	t.Helper()
	if err := json.Unmarshal([]byte(Do(t, c, "STRONG", "STATUS", "JSON").(string)), &st); err != nil {
		t.Fatal(err)
	}
	return st
}

// DatabaseStatus describes a database, even a merging one.
func DatabaseStatus(t *testing.T, c *redis.Client, db int) admin.DatabaseStatus {
	t.Helper()
	st := StrongStatus(t, c)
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

// AwaitMode waits until a database has a mode and has settled in the eyes of each machine.
func (w *World) AwaitMode(db int, mode string, machines ...*Machine) (d admin.DatabaseStatus) {
	w.T.Helper()
	for _, c := range Clients(machines...) {
		w.Eventually(time.Minute, fmt.Sprint("database ", db, " is ", mode), func() string {
			if d = DatabaseStatus(w.T, c, db); d.Mode == mode && d.Settled {
				return ""
			}
			time.Sleep(80 * time.Millisecond)
			return fmt.Sprint(Do(w.T, c, "STRONG", "STATUS"))
		})
	}
	return d
}

// MakeStrong switches a database, and waits until all the machines serve it.
func (w *World) MakeStrong(db int, machines ...*Machine) admin.DatabaseStatus {
	w.T.Helper()
	Want(w.T, machines[0].Client(), "OK", "STRONG", "ON", db, "YES")
	return w.AwaitMode(db, "strong", machines...)
}

func (w *World) MakeMerging(db int, machines ...*Machine) admin.DatabaseStatus {
	w.T.Helper()
	Want(w.T, machines[0].Client(), "OK", "STRONG", "OFF", db)
	return w.AwaitMode(db, "merging", machines...)
}

// AwaitSettled is shoal ring status --wait.
func (w *World) AwaitSettled(m *Machine) {
	w.T.Helper()
	c := m.Client()
	w.Eventually(time.Minute, "the ring has settled", func() string {
		if strings.HasPrefix(Do(w.T, c, "RING", "PROGRESS").(string), "settled:1") {
			return ""
		}
		time.Sleep(180 * time.Millisecond)
		return fmt.Sprint(Do(w.T, c, "RING", "STATUS"))
	})
}

// OwnersOf returns the machines that own a database's partition, in order.
func (w *World) OwnersOf(db int, asked *Machine) (owners []*Machine) {
	w.T.Helper()
	var v struct {
		Nodes  []struct{ Name string }
		Owners [][]int
	}
	if err := json.Unmarshal([]byte(Do(w.T, asked.Client(), "RING", "OVERVIEW").(string)), &v); err != nil {
		w.T.Fatal(err)
	}
	for _, i := range v.Owners[db] { // the tests have 16 partitions
		owners = append(owners, w.Machines[v.Nodes[i].Name])
	}
	return owners
}

// Tickets are clients that take numbers from INCR in one database, and write each under a key of its own.
type Tickets struct {
	t    *testing.T
	db   int
	stop func()

	mu       sync.Mutex
	at       []*redis.Client
	taken    []int64
	stored   []int64
	failures []string
}

func StartTickets(t *testing.T, db int, at ...*Machine) *Tickets {
	x := &Tickets{t: t, db: db}
	x.Through(at...)
	ctx, cancel := context.WithCancel(Background)
	var all sync.WaitGroup
	for i := range 3 {
		all.Go(func() {
			for turn := i; ctx.Err() == nil; turn++ {
				x.take(turn)
				time.Sleep(Slowdown * 40 * time.Millisecond)
			}
		})
	}
	x.stop = func() { cancel(); all.Wait() }
	t.Cleanup(x.stop)
	return x
}

// Through has the clients use other nodes. Commands that are under way have time to end.
func (x *Tickets) Through(at ...*Machine) {
	var list []*redis.Client
	for _, m := range at {
		list = append(list, m.Client(Database(x.db)))
	}
	x.mu.Lock()
	x.at = list
	x.mu.Unlock()
	time.Sleep(100 * time.Millisecond)
}

func (x *Tickets) take(turn int) {
	x.mu.Lock()
	c := x.at[turn%len(x.at)]
	x.mu.Unlock()
	n, err := c.Incr(Background, "tickets").Result()
	if err == nil {
		err = c.Set(Background, fmt.Sprint("ticket:", n), n, 0).Err()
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

// End stops the clients, and checks that no number was given twice and that no acknowledged write is lost. It returns
// the errors that the clients got.
func (x *Tickets) End(m *Machine) (failures []string) {
	x.t.Helper()
	x.stop()
	slices.Sort(x.taken)
	if len(x.stored) == 0 || len(slices.Compact(slices.Clone(x.taken))) < len(x.taken) {
		x.t.Fatalf("the numbers are %v, and the errors %q", x.taken, x.failures)
	}
	c := m.Client(Database(x.db))
	if next := Do(x.t, c, "INCR", "tickets").(int64); next <= slices.Max(x.taken) {
		x.t.Errorf("the next number is %d, after %d", next, slices.Max(x.taken))
	}
	keys := []any{"EXISTS"}
	for _, n := range x.stored {
		keys = append(keys, fmt.Sprint("ticket:", n))
	}
	if found := Do(x.t, c, keys...).(int64); int(found) != len(x.stored) {
		x.t.Errorf("%d of %d acknowledged keys exist", found, len(x.stored))
	}
	return slices.Compact(slices.Sorted(slices.Values(x.failures)))
}

// EndWithoutFailure is end for clients that must have noticed nothing.
func (x *Tickets) EndWithoutFailure(m *Machine) {
	x.t.Helper()
	if failures := x.End(m); len(failures) > 0 {
		x.t.Errorf("commands have failed with %q", failures)
	}
}

func Standalone(o *node.Options) { o.Standalone = true }

// AwaitReadiness waits until /readyz of the machines would answer 200.
func (w *World) AwaitReadiness(machines ...*Machine) {
	w.T.Helper()
	for _, m := range machines {
		w.Eventually(20*time.Second, m.Name+" is ready", m.Life.Node.NotReady)
	}
}

// StandaloneCluster starts three nodes with --standalone, whose scripts can sleep.
func StandaloneCluster(w *World) []*Machine {
	w.T.Helper()
	n1, n2, n3 := w.Three(Standalone, func(o *node.Options) { o.Log = slog.New(Sleeper{w.Logs.Of(o.Name).Handler()}) })
	w.AwaitReadiness(n1, n2, n3)
	return []*Machine{n1, n2, n3}
}

// StrongLeader returns the leader of a database, and the other machines.
func (w *World) StrongLeader(db int, all ...*Machine) (leader *Machine, others []*Machine) {
	leader = w.Machines[w.AwaitMode(db, "strong", all...).Leader]
	return leader, slices.DeleteFunc(slices.Clone(all), func(m *Machine) bool { return m == leader })
}

// ThreeWithAStrongDatabase starts three nodes, and makes database 1 strong.
func (w *World) ThreeWithAStrongDatabase() (leader *Machine, followers []*Machine) {
	n1, n2, n3 := w.Three()
	w.MakeStrong(1, n1, n2, n3)
	return w.StrongLeader(1, n1, n2, n3)
}

// WantOwnersToVote waits for the ring to settle, after which the voters of database 1 must be its owners.
func (w *World) WantOwnersToVote(asked *Machine) {
	w.T.Helper()
	w.AwaitSettled(asked)
	var owners []string
	for _, m := range w.OwnersOf(1, asked) {
		owners = append(owners, m.Name)
	}
	if d := DatabaseStatus(w.T, asked.Client(), 1); !slices.Equal(d.Voters, slices.Sorted(slices.Values(owners))) {
		w.T.Fatalf("the owners are %v, and the status is %+v", owners, d)
	}
}

// AwaitStrongLeader waits until a strong database has settled on as many voters as it should, and returns its leader.
func (w *World) AwaitStrongLeader(db, voters int, all ...*Machine) (leader *Machine) {
	w.T.Helper()
	w.Eventually(30*time.Second, fmt.Sprint("database ", db, " has settled"), func() string {
		for _, m := range all {
			for _, d := range m.Status().Strong {
				if d.DB == db && d.Mode == ring.Strong && d.Serving && d.Settled && d.InSync == voters {
					leader = m
					return ""
				}
			}
		}
		return "no node leads it"
	})
	return leader
}

// ThreeStandalone bootstraps a standalone cluster, and waits for all its databases.
func (w *World) ThreeStandalone(changes ...Change) []*Machine {
	w.T.Helper()
	n1, n2, n3 := w.Three(append(changes, Standalone)...)
	for db := range ring.Databases {
		w.AwaitStrongLeader(db, 3, n1, n2, n3)
	}
	return []*Machine{n1, n2, n3}
}

// DigestOf returns the keys and the hash of a node's replica of a strong database.
func DigestOf(t *testing.T, m *Machine, db int) string {
	for _, row := range Do(t, m.Client(), "CLUSTER", "DIGEST").([]any) {
		if row := row.([]any); row[0] == int64(m.Status().Partitions+db) {
			return fmt.Sprint(row[1:])
		}
	}
	return "missing"
}
