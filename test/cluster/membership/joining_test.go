package membership

import (
	"fmt"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// startEmpty starts a node with an empty data directory, cut off from the others.
func startEmpty(w *World, m *Machine, others ...*Machine) {
	m.Wipe()
	w.CutOff(m, others...)
	if err := m.Start(); err != nil {
		w.T.Fatal(err)
	}
}

// The cluster's users and settings replace those of a node that joins, so a change before that would be lost.
func TestAWaitingNodeDoesNotAnswerForTheCluster(t *testing.T) {
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		w.AwaitReadiness(n1, n2, n3) // a new strong database has only one replica at first
		Do(t, n1.Client(), "ACL", "SETUSER", "app", "on", ">secret", "+@all")
		startEmpty(w, n3, n1, n2)
		c := n3.Client()
		for _, command := range [][]any{
			{"ACL", "SETUSER", "app", "off"}, {"ACL", "DELUSER", "app"}, {"ACL", "GETUSER", "app"}, {"ACL", "LIST"},
			{"AUTH", "app", "secret"}, {"AUTH", "secret"}, {"HELLO", 3, "AUTH", "app", "secret"},
			{"CONFIG", "SET", "maxclients", 100, "MAXMEMORY-POLICY", "allkeys-lru"},
			{"CONFIG", "SET", "requirepass", "other"}, {"CONFIG", "SET", "notify-keyspace-events", "Ex"},
			{"PUBLISH", "news", "first"}, {"SPUBLISH", "news", "first"}, {"PUBSUB", "NUMSUB", "news"},
		} {
			WantError(t, c, "LOADING ", command...)
		}
		Want(t, c, "OK", "CONFIG", "SET", "maxclients", 200)
		Do(t, c, "ACL", "LOG")
		s := Subscribed(t, c.Subscribe(Background, "news"), "news")

		w.Net.HealAll()
		n3.AwaitReadyz(30 * time.Second)
		Want(t, As(n3, "app", "secret"), "PONG", "PING")
		WantError(t, n3.Client(), "WRONGPASS ", "AUTH", "app", "other")
		Do(t, n1.Client(), "PUBLISH", "news", "second")
		if got := Next(t, s); got != "news second" {
			t.Errorf("the early subscriber got %q", got)
		}
	})
}

// A FUNCTION LOAD on a node that lacks the library would replace it on all nodes.
func TestAnEmptyNodeHasTheLibrariesBeforeItServes(t *testing.T) {
	const library = "#!lua name=lib\nredis.register_function('f', function() return %d end)"
	InBothModes(t, func(t *testing.T, w *World, mode func(*node.Options)) {
		n1, n2, n3 := w.Three(mode)
		Do(t, n1.Client(), "FUNCTION", "LOAD", fmt.Sprintf(library, 1))
		startEmpty(w, n3, n1, n2)
		c := n3.Client()
		WantError(t, c, "LOADING ", "FUNCTION", "LIST")
		w.Net.HealAll()
		<-n3.Life.Node.Ready()
		w.CutOff(n3, n1, n2)
		WantError(t, c, "ERR Library 'lib' already exists", "FUNCTION", "LOAD", fmt.Sprintf(library, 2))
	})
}
