package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// A form says what calls of a command look like. Words in lower case stand for themselves, those in upper case for a
// random argument (arguments.go); [a | b] is one of them or nothing, (a | b) one of them, and a + after either repeats
// it. An @ repeats it too, after the number of repetitions.
type form interface {
	write(w *writer)
}

// writer puts a call together.
type writer struct {
	*rand.Rand
	words *words
	call  []string
}

type (
	literal string
	random  string
	row     []form
	choice  struct {
		of       []row
		optional bool
	}
	repeated struct {
		form
		counted bool
	}
)

func (l literal) write(w *writer) { w.call = append(w.call, string(l)) }

func (r random) write(w *writer) {
	if phrase := phrases[string(r)]; phrase != nil {
		w.call = append(w.call, phrase(w.Rand)...)
		return
	}
	w.call = append(w.call, w.words.pick(w.Rand, string(r)))
}

func (r row) write(w *writer) {
	for _, f := range r {
		f.write(w)
	}
}

func (c choice) write(w *writer) {
	if c.optional && w.IntN(3) != 0 {
		return
	}
	c.of[w.IntN(len(c.of))].write(w)
}

func (r repeated) write(w *writer) {
	n := 1 + w.IntN(4)
	if r.counted {
		w.call = append(w.call, w.words.spoiled(w.Rand, strconv.Itoa(n)))
	}
	for range n {
		r.form.write(w)
	}
}

// parse reads a form. It panics when a bracket is missing: forms are written by programmers.
func parse(text string) form {
	for _, sign := range []string{"[", "]", "(", ")", "|", "+", "@"} {
		text = strings.ReplaceAll(text, sign, " "+sign+" ")
	}
	p := &parser{words: strings.Fields(text)}
	alternatives := p.alternatives("")
	if len(alternatives) != 1 {
		panic("a | without brackets in " + text)
	}
	return alternatives[0]
}

type parser struct{ words []string }

// alternatives reads rows up to the closing bracket.
func (p *parser) alternatives(end string) []row {
	list := []row{nil}
	for {
		if len(p.words) == 0 {
			if end != "" {
				panic("missing " + end)
			}
			return list
		}
		word := p.words[0]
		p.words = p.words[1:]
		last := &list[len(list)-1]
		switch word {
		case end:
			return list
		case "|":
			list = append(list, nil)
		case "[":
			*last = append(*last, choice{p.alternatives("]"), true})
		case "(":
			*last = append(*last, choice{p.alternatives(")"), false})
		case "+", "@":
			(*last)[len(*last)-1] = repeated{(*last)[len(*last)-1], word == "@"}
		case "]", ")":
			panic(fmt.Sprintf("unexpected %s, want %q", word, end))
		default:
			if strings.ToUpper(word) == word && strings.ToLower(word) != word {
				*last = append(*last, random(word))
			} else {
				*last = append(*last, literal(word))
			}
		}
	}
}
