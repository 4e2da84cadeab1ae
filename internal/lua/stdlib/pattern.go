package stdlib

import (
	"slices"
	"strings"

	"shoal/internal/lua"
)

// pattern is a compiled Lua pattern. Patterns have no alternatives, so it is a plain sequence of items.
type pattern struct {
	text         string
	anchored     bool
	items        []item
	captureCount int
	first        *byteSet // the bytes with which a match can begin; nil if it can be empty or that is not known
	problem      string   // the error of the last item, if that is an itemInvalid
}

type item struct {
	kind             itemKind
	capture          uint8    // the index, for the kinds that refer to a capture
	opening, closing byte     // of an itemBalanced
	set              *byteSet // for the kinds up to itemFrontier
	next             *byteSet // like pattern.first, for the following items
}

type itemKind uint8

const (
	itemOne      itemKind = iota // x
	itemOptional                 // x?
	itemAny                      // x*
	itemSome                     // x+
	itemLazy                     // x-
	itemFrontier                 // %f[set]
	itemBalanced                 // %bxy
	itemOpen                     // (
	itemClose                    // )
	itemPosition                 // ()
	itemRepeat                   // %1
	itemEnd                      // $
	itemInvalid                  // malformed; as in Redis, that is an error only if a match gets this far
)

// quantifiers are the suffixes of itemOptional to itemLazy.
const quantifiers = "?*+-"

const (
	maxCaptures      = 32
	maxCachedPattern = 128 // bytes of text
	itemBytes        = 64  // the most memory that a byte of a pattern compiles to
)

// patternCache has recently used patterns. Scripts cannot observe it: a hit counts the same steps as a miss.
type patternCache [64]*pattern

// get returns the compiled form of a pattern.
func (cache *patternCache) get(s *lua.State, text string) *pattern {
	s.Spend(len(text))
	if len(text) > maxCachedPattern {
		s.Alloc(len(text) * itemBytes)
		return compilePattern(text)
	}
	hash := uint(0)
	for i := range len(text) {
		hash = hash*31 + uint(text[i])
	}
	slot := &cache[hash%uint(len(cache))]
	if *slot == nil || (*slot).text != text {
		*slot = compilePattern(strings.Clone(text))
	}
	return *slot
}

// patternParser reads a pattern item by item.
type patternParser struct {
	*pattern
	rest string
	open []uint8 // the captures that have not been closed
}

// compilePattern translates a pattern. As in Lua 5.1, a zero byte ends it.
func compilePattern(text string) *pattern {
	p := patternParser{pattern: &pattern{text: text}}
	p.rest, p.anchored = strings.CutPrefix(BeforeZero(text), "^")
	p.items = make([]item, 0, len(p.rest))
	for p.rest != "" {
		p.items = append(p.items, p.item())
	}
	for i := len(p.items) - 1; i >= 0; i-- {
		it := &p.items[i]
		it.next = p.first
		switch it.kind {
		case itemOne, itemSome:
			p.first = it.set
		case itemOpen, itemClose, itemPosition:
		default:
			p.first = nil
		}
	}
	return p.pattern
}

func (p *patternParser) skip(prefix string) (found bool) {
	p.rest, found = strings.CutPrefix(p.rest, prefix)
	return found
}

func (p *patternParser) take() byte {
	c := p.rest[0]
	p.rest = p.rest[1:]
	return c
}

// invalid ends the pattern with an error.
func (p *patternParser) invalid(problem string) item {
	p.rest, p.problem = "", problem
	return item{kind: itemInvalid}
}

func (p *patternParser) item() item {
	switch {
	case p.skip("()"):
		return p.newCapture(itemPosition)
	case p.skip("("):
		p.open = append(p.open, uint8(p.captureCount))
		return p.newCapture(itemOpen)
	case p.skip(")"):
		if len(p.open) == 0 {
			return p.invalid("invalid pattern capture")
		}
		innermost := p.open[len(p.open)-1]
		p.open = p.open[:len(p.open)-1]
		return item{kind: itemClose, capture: innermost}
	case p.rest == "$":
		p.rest = ""
		return item{kind: itemEnd}
	case p.skip("%b"):
		if len(p.rest) < 2 {
			return p.invalid("unbalanced pattern")
		}
		return item{kind: itemBalanced, opening: p.take(), closing: p.take()}
	case p.skip("%f"):
		if !p.skip("[") {
			return p.invalid("missing '[' after '%f' in pattern")
		}
		return p.bracketed(itemFrontier)
	case len(p.rest) > 1 && p.rest[0] == '%' && isDigit(p.rest[1]):
		p.take()
		index := p.take() - '1'
		if int(index) >= p.captureCount || slices.Contains(p.open, index) {
			return p.invalid("invalid capture index")
		}
		return item{kind: itemRepeat, capture: index}
	}
	it := p.single()
	if p.rest != "" {
		if i := strings.IndexByte(quantifiers, p.rest[0]); i >= 0 {
			it.kind, p.rest = itemOptional+itemKind(i), p.rest[1:]
		}
	}
	return it
}

func (p *patternParser) newCapture(kind itemKind) item {
	if p.captureCount == maxCaptures {
		return p.invalid("too many captures")
	}
	p.captureCount++
	return item{kind: kind, capture: uint8(p.captureCount - 1)}
}

// single reads an item that matches one byte.
func (p *patternParser) single() item {
	switch c := p.take(); {
	case c == '.':
		return item{set: &allBytes}
	case c == '[':
		return p.bracketed(itemOne)
	case c != '%':
		return item{set: &literalSets[c]}
	case p.rest == "":
		return p.invalid("malformed pattern (ends with '%')")
	}
	return item{set: &escapeSets[p.take()]}
}

// bracketed reads what follows the "[" of a set. A "]" in the first place is a member.
func (p *patternParser) bracketed(kind itemKind) item {
	negated, text, end := p.skip("^"), p.rest, 0
	for ; end < len(text) && (end == 0 || text[end] != ']'); end++ {
		if text[end] == '%' {
			end++
		}
	}
	if end >= len(text) {
		return p.invalid("malformed pattern (missing ']')")
	}
	p.rest = text[end+1:]
	var set byteSet
	for i := 0; i < end; i++ {
		switch {
		case text[i] == '%':
			i++
			set.addAll(&escapeSets[text[i]])
		case i+2 < end && text[i+1] == '-':
			set.addRange(text[i], text[i+2])
			i += 2
		default:
			set.addAll(&literalSets[text[i]])
		}
	}
	if negated {
		set = set.complement()
	}
	return item{kind: kind, set: &set}
}
