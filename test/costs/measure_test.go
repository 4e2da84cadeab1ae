package costs

import (
	"crypto/sha1"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"
)

// command is an operation that is measured. "#" in its words stands for the number of a key.
type command struct {
	name  string
	words []string
	lines int // of a reply
}

const limiter = "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end " +
	"return n"

var (
	value    = strings.Repeat("v", 32)
	set      = command{"SET", []string{"SET", "key:#", value}, 1}
	load     = command{"SCRIPT", []string{"SCRIPT", "LOAD", limiter}, 2}
	commands = []command{
		set,
		{"GET", []string{"GET", "key:#"}, 2},
		{"HSET", []string{"HSET", "hash:#", "field", value}, 1},
		{"INCR", []string{"INCR", "counter:#"}, 1},
		{"limiter", []string{"EVALSHA", fmt.Sprintf("%x", sha1.Sum([]byte(limiter))), "1", "limit:#"}, 1},
	}
)

const (
	keyCount = 2048
	window   = 256 * time.Millisecond // of the warm-up, and of the measurement
)

// shape is a length of pipelines, and the time from one to the next.
type shape struct {
	pipeline int
	pace     time.Duration
}

var (
	pipelined = shape{16, 250 * time.Microsecond} // 64,000 operations a second
	single    = shape{1, 62500 * time.Nanosecond} // 16,000
)

func (s shape) pipelines() int { return int(window / s.pace) }

func (s shape) operations() int { return s.pipelines() * s.pipeline }

// measurement is one line of the table.
type measurement struct {
	mode string // merging or strong
	command
	shape
}

func (m measurement) String() string { return fmt.Sprint(m.mode, " ", m.name, " ", m.pipeline) }

func measurements() (all []measurement) {
	for _, mode := range []string{"merging", "strong"} {
		for _, c := range commands {
			all = append(all, measurement{mode, c, pipelined}, measurement{mode, c, single})
		}
	}
	return all
}

// encode returns the pipelines that use each key once, in RESP.
func (c command) encode(pipeline int) [][]byte {
	pipelines := make([][]byte, keyCount/pipeline)
	for key := range keyCount {
		b := fmt.Appendf(pipelines[key/pipeline], "*%d\r\n", len(c.words))
		for _, word := range c.words {
			word = strings.ReplaceAll(word, "#", fmt.Sprintf("%012d", key))
			b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(word), word)
		}
		pipelines[key/pipeline] = b
	}
	return pipelines
}

// measure returns all figures but the instructions.
func (m measurement) measure(t *testing.T) (f figures) {
	withCluster(t, m.mode == "strong", func(nodes *cluster) {
		c := nodes.connect()
		c.exchange(load.encode(1)[0], load.lines, m.pace)
		for _, pipeline := range set.encode(pipelined.pipeline) {
			c.exchange(pipeline, pipelined.pipeline, pipelined.pace)
		}
		pipelines := m.encode(m.pipeline)
		m.send(c, pipelines)

		var before, after runtime.MemStats
		frames, bytes := c.framesSent(), c.net.bytesBetweenNodes()
		runtime.ReadMemStats(&before)
		beginCount()
		m.send(c, pipelines)
		endCount()
		runtime.ReadMemStats(&after)
		operations := float64(m.operations())
		f.allocations = float64(after.Mallocs-before.Mallocs) / operations
		f.frames = float64(c.framesSent()-frames) / operations
		f.bytes = float64(c.net.bytesBetweenNodes()-bytes) / operations
	})
	return f
}

func (m measurement) send(c *client, pipelines [][]byte) {
	for i := range m.pipelines() {
		c.exchange(pipelines[i%len(pipelines)], m.pipeline*m.lines, m.pace)
	}
}
