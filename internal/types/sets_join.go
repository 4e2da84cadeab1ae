package types

import (
	"slices"

	"shoal/internal/causal"
)

// Commands on several sets of one slot.

// setMove is SMOVE source destination member.
func setMove(s *Space, args [][]byte) Reply {
	source, destination, member := args[0], args[1], args[2:]
	if !s.Has(source, destination) {
		return Reply{Form: Error, Err: s.lack()}
	}
	exists, there := false, false
	r := s.On(source, func(c *Call) {
		if e, ok := c.read(causal.KindSet); ok {
			exists, there = e.len() > 0, e.has(member[0])
		}
	})
	if exists {
		r = s.On(destination, func(c *Call) { c.read(causal.KindSet) })
	}
	switch {
	case r.Form == Error:
		return r
	case !there:
		return Reply{Form: Int}
	case string(source) != string(destination):
		s.On(source, func(c *Call) { c.Args = member; setRemove(c) })
		s.On(destination, func(c *Call) { c.Args = member; setAdd(c) })
	}
	return Reply{Form: Int, Int: 1}
}

// A join combines several sets into one.
type join func(sets []*elements) *elements

func intersect(sets []*elements) *elements {
	least := slices.MinFunc(sets, func(a, b *elements) int { return a.len() - b.len() })
	return least.where(func(member []byte) bool {
		return !slices.ContainsFunc(sets, func(e *elements) bool { return !e.has(member) })
	})
}

func subtract(sets []*elements) *elements {
	return sets[0].where(func(member []byte) bool {
		return !slices.ContainsFunc(sets[1:], func(e *elements) bool { return e.has(member) })
	})
}

func unite(sets []*elements) *elements {
	out := &elements{kind: causal.KindSet}
	for _, e := range sets {
		for member := range e.listed {
			out.put(member, nil)
		}
	}
	return out
}

func (e *elements) where(fits func(member []byte) bool) *elements {
	out := &elements{kind: causal.KindSet}
	for member := range e.listed {
		if fits(member) {
			out.put(member, nil)
		}
	}
	return out
}

// sets reads the sets at the keys, or returns an error reply.
func (s *Space) sets(keys [][]byte) (list []*elements, refusal *Reply) {
	if !s.Has(keys...) {
		return nil, &Reply{Form: Error, Err: s.lack()}
	}
	for _, key := range keys {
		r := s.On(key, func(c *Call) {
			if e, ok := c.read(causal.KindSet); ok {
				list = append(list, e.detach())
			}
		})
		if r.Form == Error {
			return nil, &r
		}
	}
	return list, nil
}

// detach detaches a collection from its Call, so that it stays valid when the next one is opened.
func (e *elements) detach() *elements {
	mine := *e
	*e = elements{} // the copy now owns the buffers
	return &mine
}

// joinSets implements SINTER, SUNION and SDIFF.
func joinSets(by join) func(*Space, [][]byte) Reply {
	return func(s *Space, keys [][]byte) Reply {
		sets, refusal := s.sets(keys)
		if refusal != nil {
			return *refusal
		}
		e := by(sets)
		return Reply{Form: Tree, Value: e.appendNames(appendSet(nil, e.len()))}
	}
}

// storeSets implements SINTERSTORE, SUNIONSTORE and SDIFFSTORE: destination key [key ...].
func storeSets(by join, event string) func(*Space, [][]byte) Reply {
	return func(s *Space, keys [][]byte) Reply {
		if !s.Has(keys...) {
			return Reply{Form: Error, Err: s.lack()}
		}
		sets, refusal := s.sets(keys[1:])
		if refusal != nil {
			return *refusal
		}
		e := by(sets)
		return s.On(keys[0], func(c *Call) { c.replaceBy(causal.KindSet, e, SetEvents, event) })
	}
}

// countIntersection is SINTERCARD numkeys key [key ...] [LIMIT limit].
func countIntersection(s *Space, args [][]byte) Reply {
	fail := func(text string) Reply { return Reply{Form: Error, Err: text} }
	n, ok := ParseInt(args[0])
	switch {
	case !ok || n < 1:
		return fail("ERR numkeys should be greater than 0")
	case n > int64(len(args)-1):
		return fail("ERR Number of keys can't be greater than number of args")
	}
	limit := int64(0)
	for rest := args[1+n:]; len(rest) > 0; rest = rest[2:] {
		if len(rest) < 2 || !Is(rest[0], "limit") {
			return fail(errSyntax)
		}
		if limit, ok = ParseInt(rest[1]); !ok || limit < 0 {
			return fail("ERR LIMIT can't be negative")
		}
	}
	sets, refusal := s.sets(args[1 : 1+n])
	if refusal != nil {
		return *refusal
	}
	return Reply{Form: Int, Int: countCommon(sets, limit)}
}

// countCommon counts the members that all sets have, up to limit (0: no limit).
func countCommon(sets []*elements, limit int64) (n int64) {
	least := slices.MinFunc(sets, func(a, b *elements) int { return a.len() - b.len() })
	for member := range least.all {
		if slices.ContainsFunc(sets, func(e *elements) bool { return !e.has(member) }) {
			continue
		}
		n++
		if n == limit {
			break
		}
	}
	return n
}
