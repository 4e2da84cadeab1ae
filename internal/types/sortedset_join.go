package types

import (
	"cmp"
	"math"
	"slices"

	"shoal/internal/causal"
)

// joinOptions describes how ZUNION, ZINTER, ZDIFF and their variants combine sorted sets. Inputs may be plain sets,
// whose members have score 1.
type joinOptions struct {
	does   joinVerb
	stores bool // the first key is the destination
	counts bool // reply only with the count

	keys       [][]byte
	weights    []float64
	aggregate  func(a, b float64) float64 // combines the scores of one member
	withScores bool
	limit      int64 // stop counting here; 0: no limit
}

type joinVerb uint8

const (
	joinUnion joinVerb = iota
	joinInter
	joinDiff
)

func (v joinVerb) event() string { return [...]string{"zunionstore", "zinterstore", "zdiffstore"}[v] }

func sortedSetJoin(how joinOptions) func(*Space, [][]byte) Reply {
	return func(s *Space, args [][]byte) Reply {
		j, target := how, []byte(nil)
		if j.stores {
			target, args = args[0], args[1:]
		}
		errText := j.parseKeys(s.code.Command().Name, args)
		if errText != "" {
			return Reply{Form: Error, Err: errText}
		}
		if !s.Has(j.keys...) || j.stores && !s.Has(target) {
			return Reply{Form: Error, Err: s.lack()}
		}
		sets, refusal := s.scores(j.keys)
		if refusal != nil {
			return *refusal
		}
		if errText = j.parseOptions(args[1+len(j.keys):]); errText != "" {
			return Reply{Form: Error, Err: errText}
		}
		if j.counts {
			return Reply{Form: Int, Int: countCommon(sets, j.limit)}
		}
		list := j.join(sets)
		if j.stores {
			return s.On(target, func(c *Call) { c.storeScores(list, j.does.event()) })
		}
		return members(window(list, 0, len(list), false), j.withScores)
	}
}

// scores reads several sorted sets or sets.
func (s *Space) scores(keys [][]byte) (sets []*elements, refusal *Reply) {
	for _, key := range keys {
		r := s.On(key, func(c *Call) {
			kind := causal.KindSortedSet
			if v := c.shown(); v != nil && v.Kind == causal.KindSet {
				kind = v.Kind
			}
			if e, ok := c.open(kind); ok {
				sets = append(sets, e.detach())
			}
		})
		if r.Form == Error {
			return nil, &r
		}
	}
	return sets, nil
}

// scored lists the members of a sorted set or a set. It may omit members that are not in some.
func (e *elements) scored(some *elements) []ranked {
	if e.len() <= some.len() {
		some = e
	}
	list := make([]ranked, 0, some.len())
	for member, value := range some.all {
		there := some == e
		if !there {
			value, there = e.get(member)
		}
		if there && e.kind == causal.KindSet {
			list = append(list, ranked{member, 1})
		} else if there {
			list = append(list, ranked{member, scoreOf(value)})
		}
	}
	return list
}

// parseKeys reads the number of keys and the keys.
func (j *joinOptions) parseKeys(name string, args [][]byte) (errText string) {
	n, ok := ParseInt(args[0])
	switch {
	case !ok:
		return errNotInteger
	case n < 1:
		return "ERR at least 1 input key is needed for '" + name + "' command"
	case n > int64(len(args)-1):
		return errSyntax
	}
	j.keys = args[1 : 1+n]
	return ""
}

// parseOptions parses those of [WEIGHTS weight ...] [AGGREGATE SUM | MIN | MAX] [WITHSCORES] [LIMIT limit] that the
// command supports.
func (j *joinOptions) parseOptions(args [][]byte) (errText string) {
	j.aggregate = addScore
	for len(args) > 0 {
		scored := j.does != joinDiff && !j.counts
		switch rest := args[1:]; {
		case scored && len(rest) >= len(j.keys) && Is(args[0], "weights"):
			j.weights = make([]float64, len(j.keys))
			for i := range j.weights {
				var ok bool
				if j.weights[i], ok = parseDouble(rest[i]); !ok {
					return "ERR weight value is not a float"
				}
			}
			args = rest[len(j.keys):]
		case scored && len(rest) > 0 && Is(args[0], "aggregate"):
			if j.aggregate = aggregates(rest[0]); j.aggregate == nil {
				return errSyntax
			}
			args = rest[1:]
		case !j.stores && !j.counts && Is(args[0], "withscores"):
			j.withScores, args = true, rest
		case j.counts && len(rest) > 0 && Is(args[0], "limit"):
			var ok bool
			if j.limit, ok = ParseInt(rest[0]); !ok || j.limit < 0 {
				return "ERR LIMIT can't be negative"
			}
			args = rest[1:]
		default:
			return errSyntax
		}
	}
	return ""
}

func aggregates(word []byte) func(a, b float64) float64 {
	switch {
	case Is(word, "sum"):
		return addScore
	case Is(word, "min"):
		return func(a, b float64) float64 {
			if b < a {
				return b
			}
			return a
		}
	case Is(word, "max"):
		return func(a, b float64) float64 {
			if b > a {
				return b
			}
			return a
		}
	}
	return nil
}

// addScore adds two scores, and treats infinity minus infinity as 0.
func addScore(a, b float64) float64 {
	if sum := a + b; !math.IsNaN(sum) {
		return sum
	}
	return 0
}

// join combines the sets, in no particular order. As in Redis it processes smaller sets first, which affects
// floating-point sums.
func (j *joinOptions) join(sets []*elements) []ranked {
	order := make([]int, len(sets))
	for i := range order {
		order[i] = i
	}
	if j.does != joinDiff {
		slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(sets[a].len(), sets[b].len()) })
	}
	var all elements // indexes the members by name
	var list []ranked
	var in []int32 // for each member of the list, the number of sets that contain it
	for nth, i := range order {
		weight := 1.0
		if j.weights != nil {
			weight = j.weights[i]
		}
		matter := sets[order[0]] // no other members can be in an intersection or a difference
		if j.does == joinUnion {
			matter = sets[i]
		}
		for _, x := range sets[i].scored(matter) {
			at, hash, free := all.find(x.member)
			if j.does != joinDiff {
				x.score *= weight
				if math.IsNaN(x.score) && (nth == 0 || j.does == joinUnion) {
					x.score = 0
				}
			}
			switch {
			case at < 0 && (nth == 0 || j.does == joinUnion):
				all.add(element{name: x.member}, hash, free)
				list, in = append(list, x), append(in, 1)
			case at >= 0 && j.does == joinDiff:
				in[at] = 0
			case at >= 0 && (j.does == joinUnion || in[at] == int32(nth)):
				in[at]++
				list[at].score = j.aggregate(list[at].score, x.score)
			}
		}
	}
	keep := list[:0]
	for at, x := range list {
		if in[at] == int32(len(sets)) || j.does == joinUnion || j.does == joinDiff && in[at] > 0 {
			keep = append(keep, x)
		}
	}
	return keep
}

// storeScores overwrites the key with a sorted set of these members and replies with their number. With no members, it
// deletes the key.
func (c *Call) storeScores(list []ranked, event string) {
	c.int(int64(len(list)))
	if len(list) == 0 {
		if c.shown() != nil {
			c.remove()
			c.event(GenericEvents, "del")
		}
		return
	}
	values := make([]causal.Version, len(list))
	for i, x := range list {
		values[i] = causal.Version{
			Kind: causal.KindSortedSet, Payload: causal.ElementPayload(x.member, encodeScore(x.score)),
		}
	}
	c.overwrite(values)
	c.event(SortedSetEvents, event)
}
