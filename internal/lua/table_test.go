package lua

import (
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestTableAgreesWithAMap(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		table, model := NewTable(random.IntN(7), random.IntN(7)), map[int]int{}
		size := 1 + random.IntN(100)
		// Keys are numbered: integers, then fractions, then strings that never share their bytes.
		key := func(n int) Value {
			return [...]Value{Int(n - 1), Number(float64(n) + 0.5), String("key" + strconv.Itoa(n))}[n/size]
		}
		for i := range 500 {
			n := random.IntN(size * (1 + int(seed%3)))
			if random.IntN(3) == 0 {
				table.Set(key(n), Nil)
				delete(model, n)
			} else {
				table.Set(key(n), Int(i))
				model[n] = i
			}
			if end := table.Len(); !table.GetInt(end+1).IsNil() || end > 0 && table.GetInt(end).IsNil() {
				t.Fatalf("seed %d: %d is not a border", seed, end)
			}
		}
		for n := range 3 * size {
			want, present := model[n]
			if got, ok := table.Get(key(n)).AsNumber(); ok != present || int(got) != want {
				t.Fatalf("seed %d: key %s has %v, want %v", seed, show(key(n)), got, want)
			}
		}
		entries := 0
		for k, _, position := table.Entry(0); !k.IsNil(); k, _, position = table.Entry(position) {
			table.Set(k, Nil)
			entries++
			if table.positionAfter(k) != position {
				t.Fatalf("seed %d: the deleted key %s lost its position", seed, show(k))
			}
		}
		if entries != len(model) {
			t.Fatalf("seed %d: traversed %d of %d entries", seed, entries, len(model))
		}
	}
}

func TestTraversalFollowsInsertion(t *testing.T) {
	expect(t, newTestState(), `
		local t, order = {z = 1, [{}] = 2, a = 3}, ""
		t[type], t[1], t.a = 4, 0, 3
		for i = 5, 9 do t[{}] = i end
		for _, v in pairs(t) do order = order .. v end
		return order`, testLimits, "0123456789")
}

// A number may have the same bits as the tag of another type.
func TestNumbersAreNeverTakenForPointers(t *testing.T) {
	text := String("key").withHash()
	for _, other := range []Value{Nil, False, True, text, NewTable(0, 0).Value(), NewNext().Value()} {
		n := Number(other.number())
		_, isString := n.AsString()
		if equal, ok := quickEqual(n, other); equal || !ok || RawEqual(n, other) || RawEqual(other, n) || isString ||
			n.IsNil() || !n.Truthy() || n.Type() != TypeNumber || n.Table() != nil || n.Function() != nil {
			t.Errorf("the number with the bits of %s is mistaken for it", show(other))
		}
	}
	table := NewTable(0, 1)
	table.Set(Number(text.number()), True)
	if table.field(text) != nil || !table.Get(text).IsNil() {
		t.Error("a string finds the number with its bits")
	}
}
