package types

import (
	"bytes"
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

var sortCommands = []*Command{
	{Name: "sort", Code: 342 | Writes, Arity: -2, Flags: Stores | Grows | LargeReply,
		Keys: Keys{First: 1, Last: 1, Step: 1, AfterOptions: "store",
			Options: 2}, Across: sortElements(false), Help: Help{
			Summary: "Returns or stores the elements of a list, a set or a sorted set in order", Since: "1.0.0",
			Group: groupGeneric, Complexity: perRange,
			ACL: aclSort, KeyFlags: keyRead, OtherKeyFlags: keyOverwrite,
			Args: append(argsSort[:len(argsSort):len(argsSort)], Argument{
				Name: "destination", Kind: "key", Token: "STORE", Flags: []string{"optional"},
			})}},
	{Name: "sort_ro", Code: 343, Arity: -2, Flags: LargeReply, Keys: oneKey, Across: sortElements(true), Help: Help{
		Summary: "Returns the elements of a list, a set or a sorted set in order", Since: "7.0.0", Group: groupGeneric,
		Complexity: perRange,
		ACL:        aclSort, KeyFlags: keyRead, Args: argsSort}},
}

var (
	aclSort  = []string{"set", "sortedset", "list", "dangerous"}
	argsSort = []Argument{argKey, {Name: "pattern", Kind: "pattern", Token: "BY", Flags: []string{"optional"}},
		argLimit,
		{Name: "pattern", Kind: "pattern", Token: "GET", Flags: []string{"optional", "multiple", "multiple_token"}},
		Choice("order", Token("asc", "ASC"), Token("desc", "DESC")), optional(Token("sorting", "ALPHA"))}
)

// sortOptions holds the options of SORT.
type sortOptions struct {
	by            *pattern // nil: the elements themselves
	unsorted      bool     // keep the elements' natural order
	alpha, down   bool
	offset, limit int64 // a negative limit: all
	get           []pattern
	to            []byte // the destination key; nil: reply with the result
	fixed         bool   // the same elements must always give the same order
}

// sortElements is SORT key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC | DESC] [ALPHA] [STORE target].
func sortElements(readOnly bool) func(*Space, [][]byte) Reply {
	return func(s *Space, args [][]byte) Reply {
		var o sortOptions
		if errText := o.parse(args[1:], readOnly); errText != "" {
			return Reply{Form: Error, Err: errText}
		}
		if !s.Has(args[0]) || o.to != nil && !s.Has(o.to) {
			return Reply{Form: Error, Err: s.lack()}
		}
		var list []sorted
		o.fixed = o.to != nil || s.scripted
		r := s.On(args[0], func(c *Call) { list = o.elements(c) })
		if r.Form == Error {
			return r
		}
		if errText := o.sort(s, list); errText != "" {
			return Reply{Form: Error, Err: errText}
		}
		from, to := o.window(len(list))
		list = list[from:to]
		values, errText := o.values(s, list)
		switch {
		case errText != "":
			return Reply{Form: Error, Err: errText}
		case o.to == nil:
			return BulkList(values)
		case bulkListSize(values) > MaxReply && len(o.get) > 0:
			return failure(errSortTooLarge)
		}
		return s.On(o.to, func(c *Call) { c.storeList(values, "sortstore") })
	}
}

const errSortTooLarge = "ERR the BY and GET patterns of SORT would take more than 256 MiB: use fewer or shorter " +
	"patterns, or fewer elements"

// tooLarge reports whether looking up every element by every pattern takes more than MaxReply, in key names and in
// references to what is found.
func tooLarge(list []sorted, patterns ...pattern) bool {
	const reference = 24 // a slice header
	elements, size := 0, 0
	for i := range list {
		elements += len(list[i].value)
	}
	for _, p := range patterns {
		size += len(list) * (reference + len(p.before) + len(p.after))
		if !p.constant {
			size += elements
		}
		if size > MaxReply {
			return true
		}
	}
	return false
}

func (o *sortOptions) parse(args [][]byte, readOnly bool) (errText string) {
	o.limit = -1
	for len(args) > 0 {
		take := 2
		switch more := len(args) - 1; {
		case Is(args[0], "asc"), Is(args[0], "desc"):
			o.down, take = Is(args[0], "desc"), 1
		case Is(args[0], "alpha"):
			o.alpha, take = true, 1
		case Is(args[0], "limit") && more >= 2:
			var ok1, ok2 bool
			o.offset, ok1 = ParseInt(args[1])
			if o.limit, ok2 = ParseInt(args[2]); !ok1 || !ok2 {
				return errNotInteger
			}
			take = 3
		case !readOnly && Is(args[0], "store") && more >= 1:
			o.to = args[1]
		case Is(args[0], "by") && more >= 1:
			p := parsePattern(args[1])
			o.by, o.unsorted = &p, o.unsorted || p.constant
		case Is(args[0], "get") && more >= 1:
			o.get = append(o.get, parsePattern(args[1]))
		default:
			return errSyntax
		}
		args = args[take:]
	}
	return ""
}

// SortLeavesSlot reports whether a BY or GET pattern of SORT or SORT_RO names keys that lack the hash tag of the sorted
// key. args begins with that key.
func SortLeavesSlot(args [][]byte) bool {
	var o sortOptions
	if o.parse(args[1:], false) != "" {
		return false
	}
	leaves := func(p pattern) bool {
		slot, tagged := ring.SlotOfAll(p.key([]byte("*")))
		return !p.constant && (!tagged || slot != ring.SlotOf(args[0]))
	}
	return o.by != nil && leaves(*o.by) || slices.ContainsFunc(o.get, leaves)
}

// window returns the range that LIMIT selects from a number of elements.
func (o *sortOptions) window(n int) (from, to int) {
	from = int(max(0, min(o.offset, int64(n))))
	if o.limit >= 0 && o.limit < int64(n-from) {
		return from, from + int(o.limit)
	}
	return from, n
}

// needed returns the range of n elements, in their natural order, that must be read. If they are not sorted, that is
// the LIMIT window, and the limit is then cleared.
func (o *sortOptions) needed(n int) (from, to int) {
	if !o.unsorted {
		return 0, n
	}
	from, to = o.window(n)
	o.offset, o.limit = 0, -1
	if o.down {
		return n - to, n - from
	}
	return from, to
}

// sorted is an element with its sort key.
type sorted struct {
	value  []byte
	weight []byte // nil: none
	number float64
}

// elements reads the elements to sort. A list or sorted set is in its natural order, reversed for an unsorted DESC.
func (o *sortOptions) elements(c *Call) (list []sorted) {
	v := c.shown()
	switch {
	case v == nil:
	case v.Kind == causal.KindList:
		if l, ok := c.list(true); ok {
			for _, x := range l.cut(o.needed(l.len())) {
				list = append(list, sorted{value: notNil(x.value)})
			}
		}
	case v.Kind == causal.KindSortedSet:
		if e, ok := c.read(v.Kind); ok {
			from, to := o.needed(e.len())
			for _, x := range e.byRank(from, to, false) {
				list = append(list, sorted{value: notNil(x.member)})
			}
		}
	case v.Kind == causal.KindSet:
		if e, ok := c.read(v.Kind); ok {
			for member := range e.listed {
				list = append(list, sorted{value: notNil(member)})
			}
		}
		if o.unsorted && o.fixed { // a set has no order, but the stored list does
			o.unsorted, o.alpha, o.by = false, true, nil
		}
	default:
		c.fail(errWrongType)
	}
	if o.unsorted && o.down && v != nil && v.Kind != causal.KindSet {
		slices.Reverse(list)
	}
	return list
}

func (o *sortOptions) sort(s *Space, list []sorted) (errText string) {
	if o.unsorted {
		return ""
	}
	if o.by != nil && tooLarge(list, *o.by) {
		return errSortTooLarge
	}
	if o.by != nil && !o.by.prepare(s, list) {
		return s.lack()
	}
	for i := range list {
		x := &list[i]
		x.weight = x.value
		if o.by != nil {
			x.weight = o.by.look(s, x.value)
		}
		if !o.alpha && len(x.weight) > 0 {
			n, ok := parseDouble(bytes.TrimLeft(x.weight, " \t\n\v\f\r"))
			if !ok {
				return "ERR One or more scores can't be converted into double"
			}
			x.number = n
		}
	}
	slices.SortStableFunc(list, func(a, b sorted) int {
		if o.down {
			a, b = b, a
		}
		switch {
		case !o.alpha:
			return cmp.Or(cmp.Compare(a.number, b.number), bytes.Compare(a.value, b.value))
		case a.weight == nil || b.weight == nil:
			return cmp.Compare(present(a.weight), present(b.weight))
		}
		return bytes.Compare(a.weight, b.weight)
	})
	return ""
}

// notNil turns nil into an empty string, for results in which nil means that there is no value.
func notNil(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}

func present(b []byte) int {
	if b == nil {
		return 0
	}
	return 1
}

// values returns the result for the elements: the elements themselves, or what each GET pattern finds (nil if nothing).
func (o *sortOptions) values(s *Space, list []sorted) (values [][]byte, errText string) {
	if tooLarge(list, o.get...) {
		return nil, errSortTooLarge
	}
	complete := true
	for i := range o.get {
		complete = o.get[i].prepare(s, list) && complete
	}
	if !complete {
		return nil, s.lack()
	}
	for _, x := range list {
		if len(o.get) == 0 {
			values = append(values, x.value)
		}
		for i := range o.get {
			values = append(values, o.get[i].look(s, x.value))
		}
	}
	return values, ""
}

// pattern says where to find a value for an element: in the key formed by substituting the element for the star, in a
// hash field of that key, or in the element itself.
type pattern struct {
	before, after, field []byte // field is nil if the pattern refers to a string
	self, constant       bool
}

func parsePattern(b []byte) (p pattern) {
	star := bytes.IndexByte(b, '*')
	if star < 0 {
		return pattern{self: string(b) == "#", constant: true}
	}
	p.before, p.after = b[:star], b[star+1:]
	if i := bytes.Index(p.after, []byte("->")); i >= 0 && i+2 < len(p.after) {
		p.after, p.field = p.after[:i], p.after[i+2:]
	}
	return p
}

func (p *pattern) key(element []byte) []byte { return slices.Concat(p.before, element, p.after) }

// prepare reports whether the Space has all keys that the pattern names.
func (p *pattern) prepare(s *Space, list []sorted) bool {
	if p.constant {
		return true
	}
	keys := make([][]byte, len(list))
	for i := range list {
		keys[i] = p.key(list[i].value)
	}
	return s.Has(keys...)
}

// look returns the value for an element, or nil if there is none.
func (p *pattern) look(s *Space, element []byte) (value []byte) {
	switch {
	case p.self:
		return element
	case p.constant:
		return nil
	}
	s.On(p.key(element), func(c *Call) {
		v := c.shown()
		switch {
		case v == nil:
		case p.field == nil && v.Kind == causal.KindString:
			value = notNil(v.Payload)
		case p.field != nil && v.Kind == causal.KindHash:
			if e, ok := c.read(v.Kind); ok && e.has(p.field) {
				x, _ := e.get(p.field)
				value = notNil(x)
			}
		}
	})
	return value
}
