package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

const (
	maxDepth   = 9     // of nested expansions, before only leaves are chosen
	maxSize    = 1500  // expansions in a program, before only leaves are chosen
	maxCost    = 30000 // estimated evaluations in a run, before no more functions are called
	iterations = 4     // what the estimate assumes for a loop
	attempts   = 8     // productions tried, before a rule's simplest text is used
)

// sharedNames is small, so that variables often shadow each other. The grammar's own variables have other names.
var sharedNames = []string{"a", "b", "c", "d", "e", "f", "g", "h", "_"}

type variable struct {
	name, kind string
	constant   bool
	cost       int // of one call, if the variable holds a function
}

type scope struct {
	function  string // the kind of the innermost function
	loop      bool   // whether break is allowed
	repeats   int    // how often the code is estimated to run
	variables int    // how many variables the enclosing scopes have
}

// A generator expands rules. Programs terminate because loops have fixed bounds, and because a function can call only
// the functions defined before it.
type generator struct {
	grammar           grammar
	random            *rand.Rand
	variables         []variable
	scopes            []scope
	size, cost, names int
	used              map[string]bool // if not nil, it collects the productions that were expanded
}

// An expansion is the state of one production while it is expanded.
type expansion struct {
	node      *node
	depth     int
	slots     [10]string
	pending   []variable
	startCost int
}

// generate returns the program of a seed.
func (g grammar) generate(seed uint64, used map[string]bool) *node {
	gen := generator{grammar: g, random: rand.New(rand.NewPCG(seed, 51)), scopes: []scope{{repeats: 1}}, used: used}
	return gen.expand("program", 0)
}

func (g *generator) scope() scope { return g.scopes[len(g.scopes)-1] }

func (g *generator) expand(name string, depth int) *node {
	r := g.grammar[name]
	if r == nil {
		panic("the grammar has no rule " + name)
	}
	g.size++
	g.cost += g.scope().repeats
	choices := r.all
	tired := depth > maxDepth || g.size > maxSize
	if len(r.leaves) > 0 && (tired || g.random.IntN(maxDepth+3) < depth) {
		choices = r.leaves
	}
	for range attempts {
		production := choices[g.random.IntN(len(choices))]
		variables, scopes := len(g.variables), len(g.scopes)
		e := expansion{node: &node{rule: name}, depth: depth, startCost: g.cost}
		if g.fill(&e, production) {
			if g.used != nil {
				g.used[production] = true
			}
			return e.node
		}
		g.variables, g.scopes = g.variables[:variables], g.scopes[:scopes]
	}
	return &node{text: r.simplest}
}

// fill appends text with its placeholders replaced. It returns false if one of them is impossible here.
func (g *generator) fill(e *expansion, text string) bool {
	for {
		at := placeholder.FindStringIndex(text)
		if at == nil {
			e.node.write(text)
			return true
		}
		e.node.write(text[:at[0]])
		if !g.replace(e, text[at[0]:at[1]]) {
			return false
		}
		text = text[at[1]:]
	}
}

func (g *generator) replace(e *expansion, token string) bool {
	if token[0] == '<' {
		alternatives := strings.Split(token[2:len(token)-2], "|")
		return g.fill(e, alternatives[g.random.IntN(len(alternatives))])
	}
	if token[1] >= '0' && token[1] <= '9' {
		return g.slot(e, token[1]-'0', token[2:])
	}
	switch word, argument, _ := strings.Cut(token[1:], "."); word {
	case ";":
	case "int":
		e.node.write(strconv.Itoa(g.between(argument, ".")))
	case "var":
		v, ok := g.pick(func(v variable) bool { return v.kind == argument && (v.cost == 0 || g.cost < maxCost) })
		g.cost += v.cost * g.scope().repeats
		e.node.write(v.name)
		return ok
	case "bind":
		for _, v := range e.pending {
			if strings.HasSuffix(v.kind, "fn") {
				v.cost = 1 + (g.cost-e.startCost)/g.scope().repeats
			}
			g.variables = append(g.variables, v)
		}
		e.pending = nil
	case "open":
		g.open(argument)
	case "close":
		g.variables = g.variables[:g.scope().variables]
		g.scopes = g.scopes[:len(g.scopes)-1]
	case "in":
		return argument == g.scope().function || argument == "loop" && g.scope().loop
	default:
		name, bounds, repeated := strings.Cut(word, "*")
		count := 1
		if repeated {
			count = g.between(bounds, "-")
		}
		for range count {
			e.node.children = append(e.node.children, g.expand(name, e.depth+1))
		}
	}
	return true
}

// between returns a random integer within bounds such as "2-5".
func (g *generator) between(bounds, separator string) int {
	first, last, _ := strings.Cut(bounds, separator)
	low, _ := strconv.Atoi(first) // the placeholder's syntax allows only digits
	high, _ := strconv.Atoi(last)
	return low + g.random.IntN(high-low+1)
}

func (g *generator) open(kind string) {
	s := g.scope()
	s.variables = len(g.variables)
	switch kind {
	case "block":
	case "loop":
		s.loop, s.repeats = true, s.repeats*iterations
	default:
		s.function, s.loop = kind, false
	}
	g.scopes = append(g.scopes, s)
	if kind == "vararg" {
		g.variables = append(g.variables, variable{name: "arg", kind: "any"})
	}
}

// slot writes the name of a production's numbered variable, after choosing it as spec says.
func (g *generator) slot(e *expansion, index byte, spec string) bool {
	if spec != "" {
		kind, constant := strings.CutSuffix(spec[1:], "!")
		name := sharedNames[g.random.IntN(len(sharedNames))]
		if spec[0] == '=' {
			v, ok := g.pick(func(v variable) bool {
				return v.kind == kind && !v.constant && !slices.Contains(e.slots[:], v.name)
			})
			if !ok {
				return false
			}
			name = v.name
		} else {
			if spec[0] == '+' || slices.Contains(e.slots[:], name) {
				g.names++
				name = fmt.Sprint("v", g.names)
			}
			e.pending = append(e.pending, variable{name: name, kind: kind, constant: constant})
		}
		e.slots[index] = name
	}
	e.node.write(e.slots[index])
	return true
}

// pick chooses among the variables that fit and are not shadowed. It prefers recent ones.
func (g *generator) pick(fits func(variable) bool) (variable, bool) {
	var found []variable
	seen := map[string]bool{}
	for _, v := range slices.Backward(g.variables) {
		if !seen[v.name] && fits(v) {
			found = append(found, v)
		}
		seen[v.name] = true
	}
	if len(found) == 0 {
		return variable{}, false
	}
	return found[min(g.random.IntN(len(found)), g.random.IntN(len(found)))], true
}
