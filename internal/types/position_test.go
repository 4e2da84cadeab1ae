package types

import (
	"bytes"
	"math/rand"
	"slices"
	"strconv"
	"strings"
	"testing"

	"shoal/internal/causal"
)

// listOf returns the values of a list in order.
func listOf(s *store, key string) []string {
	c := s.try("lrange", key, "0", "-1")
	lines := strings.Split(string(c.Reply.Value), "\r\n")
	var values []string
	for i := 2; i < len(lines); i += 2 {
		values = append(values, lines[i])
	}
	return values
}

// Three sides of repeated network partitions push, insert, trim and pop, partly in chains. On each side the list
// matches Redis's. After merging, all sides have the same list, the items that one side pushed at an end are
// contiguous, and no position was issued twice.
func TestListsOfThreeSides(t *testing.T) {
	runs := 0
	for seed := range int64(40) {
		r := rand.New(rand.NewSource(seed))
		var sides [3]*store
		for i := range sides {
			sides[i] = newStore(t)
			sides[i].r.ActorID = causal.Actor(10 + i)
		}
		given, next := map[string]string{}, 0
		for range 12 { // network partitions
			var pushed [3][]string
			for i, s := range sides {
				at := r.Intn(2)
				for range r.Intn(6) {
					s.now += int64(r.Intn(2))
					pushed[i] = append(pushed[i], change(t, r, s, at, &next)...)
					if t.Failed() {
						t.Fatalf("seed %d", seed)
					}
					for _, v := range s.rows["k"].Versions {
						if name, value := v.Element(); v.Kind == causal.KindList {
							if was, ok := given[string(name)]; ok && was != string(value) {
								t.Fatalf("seed %d: one position for %s and %s", seed, was, value)
							}
							given[string(name)] = string(value)
						}
					}
				}
			}
			for range 2 { // so that every side receives every write
				meet("k", sides[0], sides[1])
				meet("k", sides[1], sides[2])
				meet("k", sides[0], sides[2])
			}
			merged := listOf(sides[0], "k")
			for i, s := range sides {
				if !slices.Equal(listOf(s, "k"), merged) {
					t.Fatalf("seed %d: %v and %v", seed, merged, listOf(s, "k"))
				}
				if others := slices.Concat(pushed[(i+1)%3], pushed[(i+2)%3]); torn(merged, pushed[i], others) {
					t.Fatalf("seed %d: %v was pushed together and is torn: %v", seed, pushed[i], merged)
				} else if len(pushed[i]) > 1 {
					runs++
				}
			}
		}
	}
	if runs < 250 {
		t.Fatalf("only %d runs of pushes", runs)
	}
}

// torn reports whether another side's item lies between the first and the last item of mine.
func torn(list, mine, others []string) bool {
	is := func(of []string) func(string) bool { return func(x string) bool { return slices.Contains(of, x) } }
	first := slices.IndexFunc(list, is(mine))
	if first < 0 {
		return false
	}
	last := first
	for i := first; i < len(list); i++ {
		if slices.Contains(mine, list[i]) {
			last = i
		}
	}
	return slices.ContainsFunc(list[first:last], is(others))
}

// change applies one operation to a side's list, checks the outcome, and returns what it pushed at the chosen end.
func change(t *testing.T, r *rand.Rand, s *store, at int, next *int) (pushed []string) {
	list := listOf(s, "k")
	value := func() string { *next++; return strconv.Itoa(*next) }
	var want []string
	switch x := r.Intn(12); {
	case x == 0 && len(list) > 0:
		i, v := r.Intn(len(list)), value()
		behind := r.Intn(2)
		s.do("linsert", "k", []string{"before", "after"}[behind], list[i], v)
		want = slices.Insert(slices.Clone(list), i+behind, v)
	case x == 1 && len(list) > 0:
		s.do("lpop", "k")
		want = list[1:]
	case x == 2 && len(list) > 0:
		s.do("rpop", "k", "2")
		want = list[:max(0, len(list)-2)]
	case x == 3: // the first version was never visible, so its dot is reused
		a, b := value(), value()
		s.chain("rpush "+a, "rpop", "rpush "+b)
		want = append(list, b)
	default:
		a, b := value(), value()
		pushed = []string{a, b}
		if at == 0 {
			s.do("lpush", "k", a, b)
			want = append([]string{b, a}, list...)
		} else {
			s.do("rpush", "k", a, b)
			want = append(list, a, b)
		}
	}
	if got := listOf(s, "k"); !slices.Equal(got, want) {
		t.Errorf("%v instead of %v", got, want)
	}
	return pushed
}

// A hundred thousand items inserted at one place have short positions.
func TestPositionsStayShort(t *testing.T) {
	var first, last []byte = between(nil, nil, 1, 1), between(between(nil, nil, 1, 1), nil, 1, 2)
	for _, behind := range []bool{true, false} {
		a, b := first, last
		for at := int64(3); at < 100_000; at++ {
			x := between(a, b, 1, at)
			if bytes.Compare(a, x) >= 0 || bytes.Compare(x, b) >= 0 || len(x) > 2*stepBytes {
				t.Fatalf("%x between %x and %x", x, a, b)
			}
			if behind {
				a = x
			} else {
				b = x
			}
		}
	}
}
