package main

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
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
	pause time.Duration // before it is sent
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
func newWorld(reference references, seed, n uint64, nodes int, standalone bool) (list []pipeline) {
	r := rand.New(rand.NewPCG(seed, n))
	w := &words{tags: []string{"{" + strconv.Itoa(r.IntN(1000)) + "}"}}
	together := databaseOf(n) != 0 || standalone
	spread := nodes > 1 && r.IntN(3) == 0 && !together
	for (spread || together) && len(w.tags) < 4 {
		w.tags = append(w.tags, "{"+strconv.Itoa(r.IntN(1000))+"}")
	}
	chosen := choose(r, reference)
	expiring := reference != valkey9 && // which counts an expired field even after it was asked for
		slices.ContainsFunc(chosen, func(k kind) bool { return k.name == "hpexpire" })
	if expiring { // DBSIZE counts a hash whose fields have expired until it is reclaimed
		chosen = slices.DeleteFunc(chosen, func(k kind) bool { return k.name == "dbsize" })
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
		if expiring && r.IntN(12) == 0 {
			list = append(list, expireFields(r, w.key(r, "h"), nodes)...)
		}
	}
	return list
}

// choose returns the forms of a world: the fewer, the more they have to do with each other. Half of the worlds take
// most of them from one paragraph.
func choose(r *rand.Rand, reference references) []kind {
	all := slices.DeleteFunc(slices.Clone(forms), func(k kind) bool { return k.references&reference == 0 })
	chosen, focus := make([]kind, 12+r.IntN(40)), one(r, all...).group
	focused := r.IntN(2) == 0
	for i := range chosen {
		for chosen[i] = one(r, all...); focused && i%5 != 0 && chosen[i].group != focus; {
			chosen[i] = one(r, all...)
		}
	}
	return chosen
}

// expireFields lets some or all of the usual fields of a hash expire, and waits for that. Redis counts an expired field
// until it finds it, so the second pipeline asks for each.
func expireFields(r *rand.Rand, key string, nodes int) []pipeline {
	var fields []string
	for _, i := range r.Perm(12)[:one(r, 1, 3, 6, 12)] {
		fields = append(fields, "f"+strconv.Itoa(i))
	}
	expire := append([]string{"hpexpire", key, "2", "fields", strconv.Itoa(len(fields))}, fields...)
	return []pipeline{{node: r.IntN(nodes), calls: []call{{args: expire}}}, {
		node: r.IntN(nodes), pause: 5 * time.Millisecond, calls: []call{
			{args: append([]string{"hmget", key}, fields...)},
			{args: []string{"hlen", key}}, {args: []string{"exists", key}},
		},
	}}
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

// setApart gives an EXPIRE, PEXPIRE, HEXPIRE or HPEXPIRE that compares ends a time that no other command near it has.
// With the same time its reply would tell whether a millisecond has passed in between.
func (w *words) setApart(args []string) {
	unit := map[string]int{"expire": 1, "pexpire": 1000}[strings.TrimPrefix(args[0], "h")]
	if unit == 0 || !slices.Contains(args, "gt") && !slices.Contains(args, "lt") || len(args) < 3 {
		return
	}
	if n, err := strconv.Atoi(args[2]); err == nil && n >= 100*unit && n < 1<<40 {
		w.compared++
		args[2] = strconv.Itoa(n + unit*2*(1+w.compared%45))
	}
}

// scripted says whether a script may call a command here.
func scripted(name string) bool {
	return !slices.Contains([]string{"keys", "scan", "dbsize", "eval"}, name)
}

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
