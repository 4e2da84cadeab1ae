package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// everywhere checks an answer on every node.
func everywhere(t *testing.T, nodes []*redis.Client, answer any, args ...any) {
	t.Helper()
	for _, c := range nodes {
		want(t, c, answer, args...)
	}
}

func TestKeyExpiresOnTimeOnEveryNode(t *testing.T) {
	for _, how := range [][]any{
		{"SET", "k", "v", "EX", "10"},
		{"SET", "k", "v", "PX", "10000"},
		{"SETEX", "k", "10", "v"},
		{"PSETEX", "k", "10000", "v"},
		{"VSET", "k", "", "v", "EX", "10"},
	} {
		inBubble(t, func(t *testing.T, w *world) {
			nodes := clients(w.three())
			do(t, nodes[0], how...)
			time.Sleep(8 * time.Second)
			everywhere(t, nodes, "v", "GET", "k")
			everywhere(t, nodes, 2, "TTL", "k")
			time.Sleep(2100 * time.Millisecond)
			everywhere(t, nodes, "<nil>", "GET", "k")
			everywhere(t, nodes, -2, "TTL", "k")
			everywhere(t, nodes, 0, "EXISTS", "k")
			everywhere(t, nodes, 0, "DBSIZE")
			do(t, nodes[1], "SET", "k", "again")
			everywhere(t, nodes, "again", "GET", "k")
			everywhere(t, nodes, -1, "TTL", "k")
		})
	}
}

func TestAbsoluteExpiryTime(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := clients(w.three())
		at := time.Now().Add(2 * time.Minute)
		do(t, nodes[0], "SET", "a", "v", "EXAT", at.Unix())
		do(t, nodes[1], "SET", "b", "v", "PXAT", at.UnixMilli())
		do(t, nodes[2], "SET", "c", "v")
		want(t, nodes[0], 1, "EXPIREAT", "c", at.Unix())
		do(t, nodes[2], "SET", "d", "v")
		want(t, nodes[0], 1, "PEXPIREAT", "d", at.UnixMilli())
		for _, key := range []string{"a", "b", "c", "d"} {
			everywhere(t, nodes, at.Unix(), "EXPIRETIME", key)
		}
		time.Sleep(2*time.Minute - time.Second)
		everywhere(t, nodes, []any{"v", "v", "v", "v"}, "MGET", "a", "b", "c", "d")
		time.Sleep(2 * time.Second)
		everywhere(t, nodes, []any{nil, nil, nil, nil}, "MGET", "a", "b", "c", "d")
	})
}

func TestTTLIsSetAndRemovedOnAnyNode(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		nodes := clients(w.three())
		do(t, nodes[0], "SET", "k", "v")
		want(t, nodes[1], 1, "EXPIRE", "k", 10)
		everywhere(t, nodes, 10, "TTL", "k")
		want(t, nodes[2], 1, "PERSIST", "k")
		everywhere(t, nodes, -1, "TTL", "k")
		want(t, nodes[0], 0, "PERSIST", "k")
		want(t, nodes[1], 1, "PEXPIRE", "k", 5000)
		time.Sleep(time.Second)
		do(t, nodes[2], "SET", "k", "w", "KEEPTTL")
		everywhere(t, nodes, 4, "TTL", "k")
		do(t, nodes[0], "SET", "k", "x")
		everywhere(t, nodes, -1, "TTL", "k")
		time.Sleep(10 * time.Second)
		everywhere(t, nodes, "x", "GET", "k")
		want(t, nodes[1], 1, "EXPIRE", "k", -1)
		everywhere(t, nodes, "<nil>", "GET", "k")
		want(t, nodes[2], 0, "EXPIRE", "k", 10)
	})
}

func TestTTLSurvivesRestart(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		do(t, n1.client(), "SET", "k", "v", "EX", "60")
		time.Sleep(5 * time.Second)
		powerCut(0, n1, n2, n3)
		for _, m := range w.all {
			if err := m.start(); err != nil {
				t.Fatal(err)
			}
		}
		w.together(15*time.Second, n1, n2, n3)
		nodes := clients(n1, n2, n3)
		everywhere(t, nodes, "v", "GET", "k")
		time.Sleep(time.Minute)
		everywhere(t, nodes, "<nil>", "GET", "k")
	})
}

// Sessions and locks leave no garbage, even while an owner is down. An expired one disappears from the other disks,
// whether it was renewed, logged out or released. Only a row that replaced a value without a TTL waits for the owner
// that may still have that value.
func TestSessionsAreGarbageCollectedWhileOwnerIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		c := clients(n1, n2, n3)[0]
		do(t, c, "SET", "lasting", "v")
		time.Sleep(5 * time.Second)
		n3.stop()
		time.Sleep(5 * time.Second)
		for i := range 100 {
			key := fmt.Sprint("session", i)
			do(t, c, "SET", key, "v", "EX", 60)
			switch i % 4 {
			case 0:
				do(t, c, "SET", key, "renewed", "EX", 70)
			case 1:
				do(t, c, "EXPIRE", key, 80)
			case 2:
				do(t, c, "DEL", key)
			default:
				do(t, c, "SET", "lock", i, "NX", "PX", 30_000)
				want(t, c, 1, "DELIFEQ", "lock", i)
			}
		}
		do(t, c, "SET", "lasting", "v", "EX", 60)
		time.Sleep(3 * time.Minute)
		for _, m := range []*machine{n1, n2} {
			if rows := m.status().Rows; rows != 1 {
				t.Errorf("%d rows are left", rows)
			}
		}
		n3.up()
		w.eventually(time.Minute, "the last one goes when all know", func() string {
			if rows := n1.status().Rows + n2.status().Rows + n3.status().Rows; rows != 0 {
				return fmt.Sprint(rows, " rows")
			}
			return ""
		})
	})
}
