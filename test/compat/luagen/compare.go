package main

import (
	"fmt"
	"strings"

	"shoal/test/resptest"
)

// A comparer runs programs on both servers.
type comparer struct {
	redis, shoal *resptest.Client
	sent         int
}

// An outcome is the two replies to one program.
type outcome struct{ redis, shoal resptest.Reply }

func (c *comparer) run(program *node) (outcome, error) {
	const scriptsPerFlush = 1000 // both servers keep the scripts that they have run
	commands := [][]string{{"eval", program.script(), "1", "key", "3", "text", "2.5"}}
	c.sent++
	if c.sent%scriptsPerFlush == 0 {
		commands = append(commands, []string{"script", "flush"})
	}
	theirs, err := c.redis.Do(commands)
	if err != nil {
		return outcome{}, fmt.Errorf("redis-server: %w", err)
	}
	ours, err := c.shoal.Do(commands)
	if err != nil {
		return outcome{}, fmt.Errorf("shoal: %w", err)
	}
	return outcome{redis: theirs[0], shoal: ours[0]}, nil
}

// shrink simplifies a program whose replies differ, and returns the replies to the result.
func (c *comparer) shrink(g grammar, program *node, last outcome) (outcome, error) {
	var failure error
	g.shrink(program, func() bool {
		if failure != nil {
			return false
		}
		var o outcome
		o, failure = c.run(program)
		// Without one of its declarations, a program could differ for another reason.
		if failure != nil || !o.differs() || o.redis.Failed() && !last.redis.Failed() ||
			o.undeclared() > last.undeclared() {
			return false
		}
		last = o
		return true
	})
	return last, failure
}

func (o outcome) differs() bool { return o.redis.String() != o.shoal.String() }

// undeclared counts the errors about global variables in the reply of Redis.
func (o outcome) undeclared() int {
	text := o.redis.String()
	return strings.Count(text, "nonexistent global") + strings.Count(text, "readonly table")
}

// invalid reports whether Redis could not compile the program, which is a bug in the grammar.
func (o outcome) invalid() bool {
	return o.redis.Failed() && strings.Contains(o.redis.Text, "Error compiling script")
}

// String shows the first part of the replies that differs.
func (o outcome) String() string {
	for i := range min(len(o.redis.Items), len(o.shoal.Items)) {
		if item := (outcome{o.redis.Items[i], o.shoal.Items[i]}); item.differs() {
			return item.String()
		}
	}
	return fmt.Sprintf("  redis-server: %.600s\n  shoal:        %.600s", o.redis, o.shoal)
}
