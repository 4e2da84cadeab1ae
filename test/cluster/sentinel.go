package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"shoal/internal/node"
)

func WithSentinel(o *node.Options) { o.Sentinel.Port, o.HideCluster = 26379, true }

func (m *Machine) SentinelLine() Line { return m.Dial(Inside, "26379") }

// NamedMaster returns the machine that this one's Sentinel port names, or nil.
func (m *Machine) NamedMaster() *Machine {
	m.W.T.Helper()
	l := m.SentinelLine()
	defer l.Close()
	reply := l.Ask("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")
	for _, x := range m.W.All {
		if reply.String() == fmt.Sprintf(`*[$%q $"6379"]`, x.IP) {
			return x
		}
	}
	if !reply.Null {
		m.W.T.Fatalf("%s names %s", m.Name, reply)
	}
	return nil
}

// AgreedMaster waits until some machines name the same one of them.
func (w *World) AgreedMaster(within time.Duration, machines ...*Machine) (master *Machine) {
	w.T.Helper()
	w.Eventually(within, "all name one master", func() string {
		master = machines[0].NamedMaster()
		for _, m := range machines {
			if !slices.Contains(machines, master) || m.NamedMaster() != master {
				return m.Name + " disagrees, or names none of them"
			}
		}
		return ""
	})
	return master
}

// WithSentinels runs a test in both modes, on three ready nodes with Sentinel ports.
func WithSentinels(t *testing.T, test func(t *testing.T, w *World, master *Machine)) {
	for name, mode := range map[string]Change{"standalone": Standalone, "merging": func(*node.Options) {}} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				w.AwaitReadiness(w.Three(mode, WithSentinel))
				test(t, w, w.AgreedMaster(time.Second, w.All...))
			})
		})
	}
}
