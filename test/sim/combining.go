package sim

import (
	"slices"
	"strconv"
	"strings"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// combining is the workload of hot keys. Many clients send the same command to the same key at the same moment, so
// that their node combines them. Each command adds elements that no other command names, so its reply is known in
// advance, whatever the faults are. It checks that each client gets the reply to its own command, and that in the end
// an acknowledged command has taken effect exactly once and a refused one not at all.
type combining struct {
	w     *World
	types []*hotKey // one for each key of the world
	sent  []*hotWrite
	byOp  map[*operation]*hotWrite
}

// hotKey describes a command that can be combined.
type hotKey struct {
	command string
	// add returns the arguments and the reply of a command with a unique number n, and the lines that it adds to the
	// reply of list. An empty reply means that it depends on other clients.
	add  func(n int) (args []string, reply string, lines []string)
	list []string // command and arguments after the key
}

// hotWrite is what one operation is expected to do.
type hotWrite struct {
	op      *operation
	replies []string // one for each command
	lines   []string
}

// names returns between one and three element names that belong to the number n.
func names(n int) (list []string) {
	for i := range 1 + n%3 {
		list = append(list, "e"+strconv.Itoa(n)+"."+strconv.Itoa(i))
	}
	return list
}

var hotKeys = []*hotKey{
	{"sadd", func(n int) ([]string, string, []string) {
		return names(n), strconv.Itoa(len(names(n))), names(n)
	}, []string{"smembers"}},
	{"hincrby", func(n int) ([]string, string, []string) {
		field, by := names(n)[0], strconv.Itoa(n+1)
		return []string{field, by}, by, []string{field, by}
	}, []string{"hgetall"}},
	{"zincrby", func(n int) ([]string, string, []string) {
		member, by := names(n)[0], strconv.Itoa(n+1)
		return []string{by, member}, by, []string{member, by}
	}, []string{"zrange", "0", "-1", "withscores"}},
	{"hset", func(n int) (args []string, _ string, _ []string) {
		for _, field := range names(n) {
			args = append(args, field, "of "+field)
		}
		return args, strconv.Itoa(len(names(n))), args
	}, []string{"hgetall"}},
	{"rpush", func(n int) ([]string, string, []string) {
		return names(n), "", names(n)
	}, []string{"lrange", "0", "-1"}},
}

// shapeCombining lets clients send in a few large bursts, because the collections only grow.
func shapeCombining(c *Config, r *random) bool {
	c.clients, c.burst, c.load = r.between(5, 9), int64(r.between(200, 400)), min(c.load, 2500)
	return !c.force
}

func startCombining(w *World) workload {
	b := &combining{w: w, byOp: map[*operation]*hotWrite{}}
	for i := range w.rand.between(1, 2) {
		w.keys = append(w.keys, "hot"+strconv.Itoa(i))
		b.types = append(b.types, hotKeys[w.rand.below(len(hotKeys))])
	}
	return b
}

// draw makes one operation on each of some keys: a single command, or the chain that a pipeline becomes.
func (b *combining) draw(*client) (batch []*operation) {
	w := b.w
	for i := w.rand.below(len(w.keys)); i < len(w.keys); i++ {
		code := types.Named(b.types[i].command)
		x := &hotWrite{op: w.newOp(code, w.keys[i])}
		var chain types.Chain
		for j := range 1 + w.rand.below(10)/8 {
			args, reply, lines := b.types[i].add(2*x.op.id + j)
			x.op.args, x.replies, x.lines = nil, append(x.replies, reply), append(x.lines, lines...)
			chain.Add(code, x.op.with(args).args)
		}
		x.op.any = true
		if len(x.replies) > 1 {
			x.op.code, x.op.args = chain.Code, chain.Args
		}
		b.sent, b.byOp[x.op] = append(b.sent, x), x
		batch = append(batch, x.op)
	}
	return batch
}

func (b *combining) ended(op *operation) {
	x := b.byOp[op]
	if x == nil || op.status != wire.OK && op.status != wire.Failed {
		return
	}
	rest := op.result
	for _, want := range x.replies {
		r := rest
		if len(x.replies) > 1 {
			r = rest.CutReply()
		}
		if r.Status == wire.Failed && b.w.cfg.faults || strings.HasPrefix(r.Err, "MISCONF") {
			return // a corrupt row or a full disk
		}
		got := strings.Join(linesOf(&r), " ")
		if r.Status != wire.OK || got != want && want != "" {
			b.w.fail("wrong reply: op %d on %s is answered %q %s instead of %q", op.id, op.key, got, r.Err, want)
		}
	}
}

// linesOf returns the strings and numbers of a reply.
func linesOf(r *wire.Result) []string {
	switch r.Form {
	case types.Int:
		return []string{strconv.FormatInt(r.Int, 10)}
	case types.Bulk:
		return []string{string(r.Value)}
	}
	return slices.DeleteFunc(strings.Split(string(resp2(r)), "\r\n"), func(line string) bool {
		return line == "" || line[0] == '*' || line[0] == '$'
	})
}

func (b *combining) settled() {
	w := b.w
	for i, key := range w.keys {
		list := b.types[i].list
		times := map[string]int{}
		for _, line := range linesOf(&w.askAny(w.newCommand(list[0], append([]string{key}, list[1:]...)...)).result) {
			times[line]++
		}
		for _, x := range b.sent {
			if x.op.key != key {
				continue
			}
			want := 0
			if x.op.status == wire.OK || x.op.status == wire.Uncertain && times[x.lines[0]] > 0 {
				want = 1
			}
			for _, line := range x.lines {
				if times[line] != want {
					w.fail("not applied once: op %d ended with status %d, and %s has its %q %d times",
						x.op.id, x.op.status, key, line, times[line])
				}
			}
		}
	}
}
