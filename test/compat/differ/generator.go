package main

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	clientCount  = 4
	stepsPerSeed = 200 // at least; the last episode is completed
)

// generator makes the steps of a scenario. They depend only on the seed, never on a reply.
type generator struct {
	*rand.Rand
	*scenario
	words *words
	forms []kind
	steps []step
}

// family is a group of commands that work on the same types of key.
type family struct {
	group   string // the first command of its paragraphs in forms
	letters []string
}

var families = []family{
	{"get", []string{"s"}}, {"setbit", []string{"b"}}, {"hset", []string{"h"}}, {"sadd", []string{"t"}},
	{"zadd", []string{"z"}}, {"rpush", []string{"l"}}, {"xadd", []string{"x"}},
}

// HyperLogLogs are never mixed with other types, because their bytes differ from those of Redis.
var hyperLogLogs = family{"pfadd", []string{"p"}}

var (
	usesTTL     = regexp.MustCompile(`\b(TTL|MILLIS|AT|ATMS|LATER|LATERMS)\b`)
	takesAnyKey = regexp.MustCompile(`^\w+ KEY\b|^keys |^dbsize`)
)

func generate(s *scenario, reference references) []step {
	g := &generator{Rand: randomFor(s.seed, "steps"), scenario: s, words: &words{careful: true}}
	for i := range 1 + g.IntN(2) {
		g.words.tags = append(g.words.tags, fmt.Sprintf("{%s%c}", tagStem(s.seed), 'a'+i))
	}
	g.chooseForms(reference)
	g.fillAll()
	episodes := slices.Clone(s.once)
	begin, end := stepsPerSeed/5, stepsPerSeed*4/5
	for _, until := range []int{begin, end, stepsPerSeed} {
		for len(g.steps) < until {
			if len(episodes) > 0 && g.IntN(20) == 0 {
				episodes[0](g)
				episodes = episodes[1:]
			}
			one(g.Rand, s.episodes...)(g)
		}
		if s.state != nil && until == begin {
			g.add(beginState{victim: g.IntN(s.nodes), random: g.Uint64()})
		}
		if until == end {
			g.add(survey{node: g.IntN(s.nodes)}, endState{})
		}
	}
	if s.prefers {
		return withPreferences(s, g.steps)
	}
	return g.steps
}

func (g *generator) add(steps ...step) { g.steps = append(g.steps, steps...) }

// chooseForms picks a few families, so that the commands of a seed meet on a few keys.
func (g *generator) chooseForms(reference references) {
	chosen := []family{one(g.Rand, families...), one(g.Rand, families...)}
	switch {
	case g.blocking:
		chosen[0] = one(g.Rand, families[4:]...)
	case g.IntN(16) == 0:
		chosen = []family{hyperLogLogs}
	case g.values.patched:
		chosen[0] = one(g.Rand, families[:2]...)
	}
	for _, f := range chosen {
		g.words.letters = append(g.words.letters, f.letters...)
	}
	for _, k := range forms {
		group := k.group
		if group == "set" {
			group = "get"
		}
		inFamily := slices.ContainsFunc(chosen, func(f family) bool { return f.group == group })
		switch {
		case k.references&reference == 0, !g.ttls && usesTTL.MatchString(k.text) && !strings.Contains(k.text, "["):
		case k.name == "scan" || k.name == "object": // a survey scans, and encodings depend on a value's history
		case k.name == "dbsize" && g.ttls: // it counts expired keys until they are reclaimed
		case inFamily || takesAnyKey.MatchString(k.text):
			g.forms = append(g.forms, k)
		}
	}
}

func (g *generator) client() int { return g.IntN(clientCount) }

// otherClient returns any client but the given one.
func (g *generator) otherClient(not int) int { return (not + 1 + g.IntN(clientCount-1)) % clientCount }

func (g *generator) key() string {
	g.words.tag = -1
	return g.words.pick(g.Rand, "KEY")
}

// useSlotOf makes the following calls use the slot of a key, or any one slot if the key is "". It changes nothing in a
// database that has only one slot.
func (g *generator) useSlotOf(key string) {
	g.words.tag = slices.IndexFunc(g.words.tags, func(tag string) bool { return strings.HasSuffix(key, tag) })
	if key == "" {
		g.words.tag = g.IntN(len(g.words.tags))
	}
	if !g.spread {
		g.words.tag = -1
	}
}

// write makes a call of a form.
func (g *generator) write(k kind) call {
	to := &writer{Rand: g.Rand, words: g.words}
	k.form.write(to)
	if k.name == "xadd" && !g.strong {
		g.chooseSequence(to.call)
	}
	if k.compare == near {
		return call{args: to.call, compare: distant}
	}
	return call{args: to.call, compare: k.compare}
}

// chooseSequence completes an ID of the form ms-*. Around a failover, a merging database generates other sequence
// numbers than Redis does.
func (g *generator) chooseSequence(args []string) {
	for i, arg := range args {
		if ms, generated := strings.CutSuffix(arg, "-*"); generated {
			args[i] = fmt.Sprint(ms, "-", 1000+5*len(g.steps)+g.IntN(5))
		}
	}
}

// call makes a call that accept agrees to, preferably one that names the key.
func (g *generator) call(key string, accept func(kind) bool) call {
	for tries := 0; ; tries++ {
		k := one(g.Rand, g.forms...)
		if !accept(k) {
			continue
		}
		c := g.write(k)
		if key == "" || tries > 200 || slices.Contains(c.args, key) {
			return c
		}
	}
}

// anySlots makes a call that may use keys of several slots, if the command can.
func (g *generator) anySlots(key string) call {
	if g.IntN(4) == 0 {
		g.words.tag = -1
		return g.call(key, func(k kind) bool { return k.name != "eval" && k.name != "pfmerge" })
	}
	g.useSlotOf(key)
	return g.call(key, func(kind) bool { return true })
}

// unit makes a command, a transaction or a script that uses the key, or any keys if that is "".
func (g *generator) unit(key string) unit {
	if len(g.wrappers) > 0 && g.IntN(3) == 0 {
		return one(g.Rand, g.wrappers...)(g, key)
	}
	return unit{calls: []call{g.anySlots(key)}}
}

func (g *generator) transaction(key string) unit {
	u := unit{wrapper: inMulti, calls: []call{g.anySlots(key)}}
	for range g.IntN(5) {
		u.calls = append(u.calls, g.anySlots(one(g.Rand, key, "")))
	}
	return u
}

func (g *generator) script(key string) unit {
	g.useSlotOf(key)
	listsKeys := !g.spread && !g.placement.dividesCommands()
	allowed := func(k kind) bool { return k.name != "eval" && (listsKeys || scripted(k.name)) }
	u := unit{wrapper: inScript, calls: []call{g.call(key, allowed)}}
	for range g.IntN(4) {
		u.calls = append(u.calls, g.call("", allowed))
	}
	if g.IntN(40) == 0 {
		u.wrapper = inLongScript
	}
	keys := u.keys()
	u.declared = keys[:min(len(keys), one(g.Rand, 0, 1, len(keys)))]
	if g.placement.dividesCommands() {
		u.declared = keys
	}
	return u
}

func plainRequest(g *generator) { aimedRequest(g, g.client(), "") }

func aimedRequest(g *generator, client int, key string) {
	units := []unit{g.unit(key)}
	for g.pipelines && len(units) < 6 && g.IntN(2) == 0 {
		units = append(units, g.unit(one(g.Rand, key, "")))
	}
	g.add(request{client: client, units: units})
}

// single is a request with one command.
func single(client int, args ...string) request {
	return request{client: client, units: []unit{{calls: []call{{args: args}}}}}
}

// disturb lets clients other than the given one use a key, and do other things.
func (g *generator) disturb(not int, key string) {
	for range g.IntN(4) {
		switch g.IntN(30) {
		case 0:
			g.add(single(g.otherClient(not), one(g.Rand, "flushdb", "flushall")))
		case 1, 2, 3, 4, 5:
			aimedRequest(g, g.otherClient(not), "")
		default:
			one(g.Rand, g.aimed...)(g, g.otherClient(not), key)
		}
	}
}

// comeAndGo adds something to a key and removes it again, which may leave the value as it was.
func comeAndGo(g *generator, client int, key string) {
	element := "guest" + strconv.Itoa(g.IntN(1000))
	t := valueTypes[key[0]]
	g.add(single(client, t.add(key, []string{element})...))
	if t.remove == nil || g.IntN(3) == 0 {
		g.add(single(client, "del", key))
		return
	}
	g.add(single(client, t.remove(key, element)...))
}

// tagStem is how the hash tags of a seed's keys begin. Seeds on the same cluster therefore use different keys.
func tagStem(seed uint64) string { return strconv.FormatUint(seed%100_000, 10) }
