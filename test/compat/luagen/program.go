package main

import (
	_ "embed"
	"slices"
	"strings"
)

//go:embed prelude.lua
var prelude string

// A node is a piece of a program: either text, or the expansion of a rule.
type node struct {
	text     string
	rule     string
	children []*node
}

func (n *node) write(text string) {
	if text != "" {
		n.children = append(n.children, &node{text: text})
	}
}

// walk visits n and its descendants in source order.
func (n *node) walk(visit func(*node)) {
	visit(n)
	for _, child := range n.children {
		child.walk(visit)
	}
}

func (n *node) String() string {
	var b strings.Builder
	n.walk(func(n *node) { b.WriteString(n.text) })
	return b.String()
}

// script returns what is sent to the servers.
func (n *node) script() string { return prelude + n.String() }

// shrink simplifies a program in place for as long as differs holds for it.
func (g grammar) shrink(program *node, differs func() bool) {
	for g.shrinkChildren(program, differs) {
	}
}

// shrinkChildren tries to replace each expansion below n with its rule's simplest text, or with a nested expansion of
// the same rule. It reports whether the program became shorter.
func (g grammar) shrinkChildren(n *node, differs func() bool) (shrunk bool) {
	const nestedTries = 12
	for _, child := range slices.Backward(n.children) {
		if child.rule == "" {
			continue
		}
		original, length := *child, len(child.String())
		candidates := []node{{text: g[child.rule].simplest}}
		child.walk(func(nested *node) {
			if nested != child && nested.rule == child.rule && len(candidates) <= nestedTries {
				candidates = append(candidates, *nested)
			}
		})
		for _, candidate := range candidates {
			*child = candidate
			if len(child.String()) < length && differs() {
				shrunk = true
				break
			}
			*child = original
		}
		shrunk = g.shrinkChildren(child, differs) || shrunk
	}
	return shrunk
}
