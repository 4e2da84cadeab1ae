package cluster

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/ring"
)

// InSync waits until every replica of the machines is in sync. Until then, a replica answers reads only together with
// replicas that are.
func (w *World) InSync(within time.Duration, machines ...*Machine) {
	w.T.Helper()
	w.Eventually(within, "every replica is whole", func() string {
		for _, m := range machines {
			if st := m.Status(); st.ReplicasInSync != st.Replicas {
				return fmt.Sprintf("%d of %d replicas of %s", st.ReplicasInSync, st.Replicas, m.Name)
			}
		}
		return ""
	})
}

// Everywhere checks an answer on every node.
func Everywhere(t *testing.T, nodes []*redis.Client, answer any, args ...any) {
	t.Helper()
	for _, c := range nodes {
		Want(t, c, answer, args...)
	}
}

// Settled waits until no node has a hint, a tombstone, a log entry or a retired replica.
func (w *World) Settled(within time.Duration, machines ...*Machine) {
	w.T.Helper()
	w.Eventually(within, "nothing of the past is left", func() string {
		for _, m := range machines {
			if st := m.Status(); st.Hints != 0 || st.Tombstones != 0 || st.LogEntries != 0 || st.Retired != 0 {
				return fmt.Sprintf("%s: %d hints, %d rows of tombstones, %d log entries, %d former replicas",
					m.Name, st.Hints, st.Tombstones, st.LogEntries, st.Retired)
			}
		}
		return ""
	})
}

func (w *World) AwaitRows(rows int64, machines ...*Machine) {
	w.T.Helper()
	w.Eventually(30*time.Second, fmt.Sprint("each node has ", rows, " rows"), func() string {
		for _, m := range machines {
			if n := m.Status().Rows; n != rows {
				return fmt.Sprint(m.Name, " has ", n)
			}
		}
		return ""
	})
}

func (w *World) AwaitLevel(level ring.Level, m *Machine) {
	w.Eventually(10*time.Second, "the feature level is raised", func() string {
		if got := m.Status().FeatureLevel; got != int(level) {
			return fmt.Sprint("it is ", got)
		}
		return ""
	})
}

// Becomes waits until a command has an answer.
func Becomes(w *World, c *redis.Client, answer string, args ...any) {
	w.T.Helper()
	w.Eventually(2*time.Minute, fmt.Sprint(args, " answers ", answer), func() string {
		if got, err := c.Do(Background, args...).Result(); err != nil || fmt.Sprint(got) != answer {
			return fmt.Sprint(got, " ", err)
		}
		return ""
	})
}

// AwaitReadyz waits as a rollout does: until /readyz would answer 200, and no longer.
func (m *Machine) AwaitReadyz(within time.Duration) {
	m.W.T.Helper()
	m.W.Eventually(within, m.Name+" is ready", m.Life.Node.NotReady)
}

// Digests waits until all nodes, which each own every partition, have equal digests and the given number of keys.
func (w *World) Digests(nodes []*redis.Client, keys int64, within time.Duration) {
	w.T.Helper()
	w.Eventually(within, "all owners have equal digests", func() string {
		var first any
		for i, c := range nodes {
			got := Do(w.T, c, "CLUSTER", "DIGEST")
			count := int64(0)
			for _, row := range got.([]any) {
				count += row.([]any)[1].(int64)
			}
			if i == 0 {
				first = got
			}
			if count != keys || !reflect.DeepEqual(got, first) {
				return fmt.Sprintf("node %d has %d keys of %d, the same as the first: %v",
					i, count, keys, reflect.DeepEqual(got, first))
			}
		}
		return ""
	})
}
