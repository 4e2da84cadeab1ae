package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"shoal/test/resptest"
)

// match is redis-server on one side and shoal's nodes on the other, in one protocol.
type match struct {
	redis     *resptest.Client
	shoal     []*resptest.Client
	commands  int
	reference references
}

// mismatch is a call whose replies differ without a reason.
type mismatch struct {
	call         call
	theirs, ours string
}

// choose lets all clients select a database.
func (m *match) choose(database int) error {
	for _, c := range append([]*resptest.Client{m.redis}, m.shoal...) {
		if _, err := c.Do([][]string{{"select", strconv.Itoa(database)}}); err != nil {
			return err
		}
	}
	return nil
}

// play runs a world on both sides, up to the first mismatch. It returns how many pipelines it took.
func (m *match) play(world []pipeline) (*mismatch, int, error) {
	flush := []call{{args: []string{"flushall"}}}
	if bad, err := m.send(pipeline{calls: flush}); bad != nil || err != nil {
		return bad, 0, err
	}
	for i, p := range world {
		if bad, err := m.send(p); bad != nil || err != nil {
			if err == errParted {
				return nil, i + 1, nil
			}
			return bad, i + 1, err
		}
	}
	return nil, len(world), nil
}

// errParted says that both sides hold something else now, as is meant.
var errParted = errors.New("a difference that ends the world")

func (m *match) send(p pipeline) (*mismatch, error) {
	time.Sleep(p.pause)
	calls := p.commands()
	m.commands += len(calls)
	var commands [][]string
	for _, c := range calls {
		commands = append(commands, c.args)
	}
	theirs, err := m.redis.Do(commands)
	if err != nil {
		return nil, fmt.Errorf("redis-server: %w", err)
	}
	ours, err := m.shoal[p.node].Do(commands)
	if err != nil {
		return nil, fmt.Errorf("shoal: %w\n%s", err, p)
	}
	if last := len(calls) - 1; p.multi && len(theirs[last].Items) == len(p.calls) &&
		len(ours[last].Items) == len(p.calls) {
		calls, theirs, ours = append(calls[:last:last], p.calls...), append(theirs[:last:last], theirs[last].Items...),
			append(ours[:last:last], ours[last].Items...)
	}
	for i, c := range calls {
		if same(c.compare, theirs[i], ours[i]) {
			continue
		}
		switch d := explanation(m.reference, c, theirs[i], ours[i]); {
		case d == nil:
			return &mismatch{c, theirs[i].String(), ours[i].String()}, nil
		case d.last:
			return nil, errParted
		}
	}
	return nil, nil
}

// explanation returns the intended difference that two replies show, or nil.
func explanation(reference references, c call, theirReply, ourReply resptest.Reply) *difference {
	theirs, ours := ordered(c.compare, theirReply).String(), ordered(c.compare, ourReply).String()
	for _, d := range differences {
		if d.references&reference != 0 && d.explains(c, theirs, ours) {
			d.seen.Add(1)
			return d
		}
	}
	return nil
}

// shrink leaves out of a world what a mismatch of the same command does not need: pipelines first, then single calls.
func (m *match) shrink(world []pipeline, bad *mismatch) ([]pipeline, *mismatch, error) {
	try := func(w []pipeline) (bool, error) {
		found, n, err := m.play(w)
		if found == nil || err != nil || found.call.name() != bad.call.name() {
			return false, err
		}
		world, bad = w[:n], found
		return true, nil
	}
	for size := len(world) / 2; size > 0; size /= 2 {
		for from := 0; from+size <= len(world); {
			left := append(world[:from:from], world[from+size:]...)
			if ok, err := try(left); err != nil {
				return world, bad, err
			} else if !ok {
				from += size
			}
		}
	}
	for i := 0; i < len(world); i++ {
		for j := 0; i < len(world) && j < len(world[i].calls); {
			p := world[i]
			p.calls = append(p.calls[:j:j], p.calls[j+1:]...)
			left := append(append(world[:i:i], p), world[i+1:]...)
			if ok, err := try(left); err != nil {
				return world, bad, err
			} else if !ok {
				j++
			}
		}
	}
	return world, bad, nil
}

// name is the command, also of a call that a script makes.
// key is the call's first argument behind the name, which for most is a key.
func (c call) key() string {
	i := 1
	if c.script && len(c.args) > 3 {
		i = 4
	}
	if i >= len(c.args) {
		return ""
	}
	return c.args[i]
}

func (c call) name() string {
	if c.script && len(c.args) > 3 {
		return c.args[3]
	}
	return c.args[0]
}

func (c call) String() string {
	var words []string
	for _, arg := range c.args {
		if arg == "" || strings.ContainsFunc(arg, func(r rune) bool { return r <= ' ' || r > '~' || r == '"' }) {
			arg = strconv.Quote(arg)
		}
		words = append(words, arg)
	}
	return strings.Join(words, " ")
}

func (p pipeline) String() string {
	var lines []string
	for _, c := range p.commands() {
		lines = append(lines, fmt.Sprintf("  node %d: %s", p.node, c))
	}
	return strings.Join(lines, "\n")
}
