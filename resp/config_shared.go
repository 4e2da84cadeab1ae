package resp

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"shoal/ring"
)

// In a standalone cluster CONFIG SET applies to all nodes. Each node keeps the newest value of every parameter that was
// set, and passes it on, so a node that was cut off or restarted catches up. Nothing is stored: as in one Redis, the
// values are lost when all nodes are down at once.

// SharedValue is the outcome of a CONFIG SET for one parameter. Its JSON is a wire format.
type SharedValue struct {
	Value string      `json:"Value"`
	At    int64       `json:"At"` // unix ms, by the clock of node By
	By    ring.NodeID `json:"By"`
	// Configured is the value with which node By would have restarted. A node that starts later with another one has
	// been reconfigured by its operator, and keeps that.
	Configured string `json:"Configured"`
	// Earlier has the last few values that Configured had at earlier commands. A node that starts with one of them has
	// not been reconfigured either: it has missed a CONFIG REWRITE, or a flag overrides its file.
	Earlier []string `json:"Earlier,omitempty"`
}

// maxEarlier bounds SharedValue.Earlier. The first entry always stays, because that is the value of a flag.
const maxEarlier = 8

// wasConfigured reports whether a start-up value is one that the command was meant to override.
func (v SharedValue) wasConfigured(value string) bool {
	return value == v.Configured || slices.Contains(v.Earlier, value)
}

// history returns Earlier for the value that replaces v.
func (v SharedValue) history(configured string) []string {
	if v.At == 0 || v.Configured == configured || slices.Contains(v.Earlier, v.Configured) {
		return v.Earlier
	}
	earlier := append(slices.Clone(v.Earlier), v.Configured)
	if len(earlier) > maxEarlier {
		return slices.Delete(earlier, 1, 2)
	}
	return earlier
}

// SharedValues are by name.
type SharedValues map[string]SharedValue

// Equal reports whether both have the outcomes of the same commands.
func (s SharedValues) Equal(other SharedValues) bool {
	return maps.EqualFunc(s, other, func(a, b SharedValue) bool { return a.compare(b) == 0 })
}

func (v SharedValue) compare(to SharedValue) int {
	return cmp.Or(cmp.Compare(v.At, to.At), cmp.Compare(v.By, to.By))
}

// unsharedParameters are about one machine, or reach the other nodes in a way of their own. The parameters that the
// node owns are not shared either.
var unsharedParameters = []string{
	"maxclients", "maxmemory-clients", "protected-mode", "enable-debug-command",
	"requirepass", "notify-keyspace-events",
}

func (p parameter) isShared() bool {
	return p.set != nil && !slices.Contains(unsharedParameters, p.name)
}

// shareConfig passes the parameters of a successful CONFIG SET on to the other nodes of a standalone cluster.
func (s *Server) shareConfig(pairs []string) {
	if !s.isOneRedis() {
		return
	}
	if values := s.stampShared(pairs); len(values) > 0 {
		s.opts.Nodes.ShareConfig(values)
	}
}

// stampShared records the current values of the parameters as the newest, and returns them.
func (s *Server) stampShared(pairs []string) SharedValues {
	c := &s.changed
	c.Lock()
	defer c.Unlock()
	current, values, at := parameters(s), SharedValues{}, s.nextStamp()
	for pair := range slices.Chunk(pairs, 2) {
		if p, ok := current.find(strings.ToLower(pair[0])); ok && p.isShared() {
			configured := c.configuredValue(p)
			values[p.name] = SharedValue{
				Value: p.value, At: at, By: s.Backend().Self(),
				Configured: configured, Earlier: c.shared[p.name].history(configured),
			}
		}
	}
	maps.Copy(c.shared, values)
	return values
}

// nextStamp returns a time after those of all values, because some are two names for one. The lock is held.
func (s *Server) nextStamp() int64 {
	at := s.Now().UnixMilli()
	for _, v := range s.changed.shared {
		at = max(at, v.At+1)
	}
	return at
}

// SharedConfig returns the newest values that this node knows.
func (s *Server) SharedConfig() SharedValues {
	s.changed.Lock()
	defer s.changed.Unlock()
	return maps.Clone(s.changed.shared)
}

// LearnConfig applies those of another node's values that are news.
func (s *Server) LearnConfig(values SharedValues) {
	c := &s.changed
	c.Lock()
	defer c.Unlock()
	oldestFirst := func(a, b string) int { return values[a].compare(values[b]) }
	for _, name := range slices.SortedFunc(maps.Keys(values), oldestFirst) {
		v := values[name]
		if name == pauseName && v.compare(c.shared[name]) > 0 {
			c.shared[name] = v
			s.learnPause(v.Value)
		}
		p, known := parameters(s).find(name)
		if !known || !p.isShared() || v.compare(c.shared[name]) <= 0 {
			continue
		}
		c.shared[name] = v
		if v.Value == p.value || v.At < s.started.UnixMilli() && !v.wasConfigured(c.configuredValue(p)) {
			continue
		}
		if err := s.setConfig([]string{name, v.Value}); err != nil {
			s.opts.Log.Warn("cannot apply another node's CONFIG SET", "name", name, "err", err)
		}
	}
}
