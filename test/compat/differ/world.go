package main

import (
	"math/rand/v2"
	"slices"
	"strconv"
)

// call is one command of a world.
type call struct {
	args    []string
	compare string
	script  bool // sent by a script
}

// pipeline is what is sent at once, to one node.
type pipeline struct {
	node  int
	multi bool
	calls []call
}

// databaseOf is the database of world number n. In those other than 0 all keys may be used together.
func databaseOf(n uint64) int {
	if n/2%4 == 3 {
		return int(1 + n%15)
	}
	return 0
}

// newWorld makes the pipelines of world number n.
func newWorld(seed, n uint64, nodes int) (list []pipeline) {
	r := rand.New(rand.NewPCG(seed, n))
	w := &words{tags: []string{"{" + strconv.Itoa(r.IntN(1000)) + "}"}}
	together := databaseOf(n) != 0
	spread := nodes > 1 && r.IntN(3) == 0 && !together
	for (spread || together) && len(w.tags) < 4 {
		w.tags = append(w.tags, "{"+strconv.Itoa(r.IntN(1000))+"}")
	}
	chosen := make([]kind, 12+r.IntN(40)) // the fewer, the more they have to do with each other
	for i := range chosen {
		chosen[i] = one(r, forms...)
	}
	for range 20 + r.IntN(40) {
		p := pipeline{node: r.IntN(nodes), multi: r.IntN(10) == 0}
		w.tag = r.IntN(len(w.tags))
		if together {
			w.tag = -1
		}
		for range 1 + r.IntN(1+r.IntN(20)) {
			p.calls = append(p.calls, newCall(r, w, one(r, chosen...), spread && !p.multi))
			if !p.multi && !together {
				w.tag = r.IntN(len(w.tags))
			}
		}
		list = append(list, p)
	}
	return list
}

// newCall makes one call. Some are sent by a script, and some have an argument too many or too few.
func newCall(r *rand.Rand, w *words, k kind, spread bool) call {
	tag := w.tag
	if k.across && spread {
		w.tag = -1
	}
	to := &writer{Rand: r, words: w}
	k.form.write(to)
	w.tag = tag
	switch r.IntN(200) {
	case 0:
		if k.compare != exact {
			break // SPOP without a count takes any
		}
		to.call = to.call[:len(to.call)-1]
	case 1:
		to.call = append(to.call, one(r, junk...))
	}
	if len(to.call) == 0 {
		to.call = []string{k.name}
	}
	w.setApart(to.call)
	c := call{args: to.call, compare: k.compare}
	if c.script = r.IntN(25) == 0 && !(k.across && spread) && scripted(k.name); c.script {
		c.args = append([]string{"eval", "return redis.call(unpack(ARGV))", "0"}, c.args...)
	}
	return c
}

// setApart gives an EXPIRE or PEXPIRE that compares ends a time that no other command near it has. With the same time
// its reply would tell whether a millisecond has passed in between.
func (w *words) setApart(args []string) {
	unit := map[string]int{"expire": 1, "pexpire": 1000}[args[0]]
	if unit == 0 || !slices.Contains(args, "gt") && !slices.Contains(args, "lt") || len(args) < 3 {
		return
	}
	if n, err := strconv.Atoi(args[2]); err == nil && n >= 100*unit && n < 1<<40 {
		w.compared++
		args[2] = strconv.Itoa(n + unit*2*(1+w.compared%45))
	}
}

// scripted says whether a script may call a command here.
func scripted(name string) bool { return name != "keys" && name != "scan" && name != "dbsize" }

// commands are what goes over the wire for a pipeline.
func (p pipeline) commands() (list []call) {
	if !p.multi {
		return p.calls
	}
	list = append(list, call{args: []string{"multi"}})
	for _, c := range p.calls {
		list = append(list, call{args: c.args})
	}
	return append(list, call{args: []string{"exec"}})
}
