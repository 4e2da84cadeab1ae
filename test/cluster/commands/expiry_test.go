package commands

import (
	"fmt"
	"testing"
	"time"

	. "shoal/test/cluster"
)

func TestKeyExpiresOnTimeOnEveryNode(t *testing.T) {
	for _, how := range [][]any{
		{"SET", "k", "v", "EX", "10"},
		{"SET", "k", "v", "PX", "10000"},
		{"SETEX", "k", "10", "v"},
		{"PSETEX", "k", "10000", "v"},
		{"VSET", "k", "", "v", "EX", "10"},
	} {
		InBubble(t, func(t *testing.T, w *World) {
			nodes := Clients(w.Three())
			Do(t, nodes[0], how...)
			time.Sleep(8 * time.Second)
			Everywhere(t, nodes, "v", "GET", "k")
			Everywhere(t, nodes, 2, "TTL", "k")
			time.Sleep(2100 * time.Millisecond)
			Everywhere(t, nodes, "<nil>", "GET", "k")
			Everywhere(t, nodes, -2, "TTL", "k")
			Everywhere(t, nodes, 0, "EXISTS", "k")
			Everywhere(t, nodes, 0, "DBSIZE")
			Do(t, nodes[1], "SET", "k", "again")
			Everywhere(t, nodes, "again", "GET", "k")
			Everywhere(t, nodes, -1, "TTL", "k")
		})
	}
}

func TestAbsoluteExpiryTime(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		at := time.Now().Add(2 * time.Minute)
		Do(t, nodes[0], "SET", "a", "v", "EXAT", at.Unix())
		Do(t, nodes[1], "SET", "b", "v", "PXAT", at.UnixMilli())
		Do(t, nodes[2], "SET", "c", "v")
		Want(t, nodes[0], 1, "EXPIREAT", "c", at.Unix())
		Do(t, nodes[2], "SET", "d", "v")
		Want(t, nodes[0], 1, "PEXPIREAT", "d", at.UnixMilli())
		for _, key := range []string{"a", "b", "c", "d"} {
			Everywhere(t, nodes, at.Unix(), "EXPIRETIME", key)
		}
		time.Sleep(2*time.Minute - time.Second)
		Everywhere(t, nodes, []any{"v", "v", "v", "v"}, "MGET", "a", "b", "c", "d")
		time.Sleep(2 * time.Second)
		Everywhere(t, nodes, []any{nil, nil, nil, nil}, "MGET", "a", "b", "c", "d")
	})
}

func TestTTLIsSetAndRemovedOnAnyNode(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		nodes := Clients(w.Three())
		Do(t, nodes[0], "SET", "k", "v")
		Want(t, nodes[1], 1, "EXPIRE", "k", 10)
		Everywhere(t, nodes, 10, "TTL", "k")
		Want(t, nodes[2], 1, "PERSIST", "k")
		Everywhere(t, nodes, -1, "TTL", "k")
		Want(t, nodes[0], 0, "PERSIST", "k")
		Want(t, nodes[1], 1, "PEXPIRE", "k", 5000)
		time.Sleep(time.Second)
		Do(t, nodes[2], "SET", "k", "w", "KEEPTTL")
		Everywhere(t, nodes, 4, "TTL", "k")
		Do(t, nodes[0], "SET", "k", "x")
		Everywhere(t, nodes, -1, "TTL", "k")
		time.Sleep(10 * time.Second)
		Everywhere(t, nodes, "x", "GET", "k")
		Want(t, nodes[1], 1, "EXPIRE", "k", -1)
		Everywhere(t, nodes, "<nil>", "GET", "k")
		Want(t, nodes[2], 0, "EXPIRE", "k", 10)
	})
}

func TestTTLSurvivesRestart(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		Do(t, n1.Client(), "SET", "k", "v", "EX", "60")
		time.Sleep(5 * time.Second)
		PowerCut(0, n1, n2, n3)
		for _, m := range w.All {
			if err := m.Start(); err != nil {
				t.Fatal(err)
			}
		}
		w.Together(15*time.Second, n1, n2, n3)
		nodes := Clients(n1, n2, n3)
		Everywhere(t, nodes, "v", "GET", "k")
		time.Sleep(time.Minute)
		Everywhere(t, nodes, "<nil>", "GET", "k")
	})
}

// Sessions and locks leave no garbage, even while an owner is down. An expired one disappears from the other disks,
// whether it was renewed, logged out or released. Only a row that replaced a value without a TTL waits for the owner
// that may still have that value.
func TestSessionsAreGarbageCollectedWhileOwnerIsDown(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c := Clients(n1, n2, n3)[0]
		Do(t, c, "SET", "lasting", "v")
		time.Sleep(5 * time.Second)
		n3.Stop()
		time.Sleep(5 * time.Second)
		for i := range 100 {
			key := fmt.Sprint("session", i)
			Do(t, c, "SET", key, "v", "EX", 60)
			switch i % 4 {
			case 0:
				Do(t, c, "SET", key, "renewed", "EX", 70)
			case 1:
				Do(t, c, "EXPIRE", key, 80)
			case 2:
				Do(t, c, "DEL", key)
			default:
				Do(t, c, "SET", "lock", i, "NX", "PX", 30_000)
				Want(t, c, 1, "DELIFEQ", "lock", i)
			}
		}
		Do(t, c, "SET", "lasting", "v", "EX", 60)
		time.Sleep(3 * time.Minute)
		for _, m := range []*Machine{n1, n2} {
			if rows := m.Status().Rows; rows != 1 {
				t.Errorf("%d rows are left", rows)
			}
		}
		n3.Up()
		w.Eventually(time.Minute, "the last one goes when all know", func() string {
			if rows := n1.Status().Rows + n2.Status().Rows + n3.Status().Rows; rows != 0 {
				return fmt.Sprint(rows, " rows")
			}
			return ""
		})
	})
}
