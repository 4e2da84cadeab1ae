package types

import (
	"fmt"
	"strings"
	"testing"
)

func TestRandomElements(t *testing.T) {
	script(t, `
		hrandfield h => (nil)
		hrandfield h 3 => []
		hset h a 1 => 1
		hrandfield h => "a"
		hrandfield h 3 => [a]
		hrandfield h -2 => [a a]
		hrandfield h -2 withvalues => [a:1 a:1]
		hrandfield h 0 => []
		hrandfield h x => ERR value is not an integer or out of range
		hrandfield h 1 withscores => ERR syntax error
		hrandfield h -9223372036854775808 => ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807
		hrandfield h -9223372036854770000 withvalues => ERR value is out of range
	`)
}

// Every element is chosen about as often as any other, and none twice in one answer to a positive count.
func TestRandomElementsAreUniform(t *testing.T) {
	t.Run("small", func(t *testing.T) { randomElementsAreUniform(t, false, 20, 2000) })
	t.Run("few of a large hash", func(t *testing.T) { randomElementsAreUniform(t, true, 100, 6000) })
}

func randomElementsAreUniform(t *testing.T, large bool, fields, rounds int) {
	s := newStore(t)
	s.large = large
	const some = 5
	for i := range fields {
		s.do("hset", "k", fmt.Sprintf("f%02d", i), "v")
	}
	for _, count := range []int{some, -some} {
		chosen := map[string]int{}
		for range rounds {
			once := map[string]bool{}
			for _, word := range strings.Fields(strings.Trim(show(s.try("hrandfield", "k", fmt.Sprint(count)).Reply),
				"[]")) {
				if count > 0 && once[word] {
					t.Fatalf("%s comes twice", word)
				}
				once[word] = true
				chosen[word]++
			}
		}
		for name, n := range chosen {
			if want := rounds * some / fields; n < want*3/4 || n > want*5/4 {
				t.Errorf("count %d: %s was chosen %d times, about %d are fair", count, name, n, want)
			}
		}
		if len(chosen) != fields {
			t.Errorf("count %d: only %d were chosen", count, len(chosen))
		}
	}
}
