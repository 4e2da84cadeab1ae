package strong

import (
	"slices"
	"testing"
)

func TestSeats(t *testing.T) {
	for _, x := range []struct{ owners, want []int }{
		{[]int{7}, []int{5}},
		{[]int{3, 3}, []int{3, 2}},
		{[]int{2, 3}, []int{2, 1}},
		{[]int{5, 1}, []int{4, 1}},
		{[]int{1, 3}, []int{1, 2}},
		{[]int{3, 3, 3}, []int{2, 2, 1}},
		{[]int{1, 1, 1}, []int{1, 1, 1}},
		{[]int{2, 2, 2, 2, 2, 2}, []int{1, 1, 1, 1, 1, 0}},
	} {
		if got := seats(x.owners); !slices.Equal(got, x.want) {
			t.Errorf("owners %v get %v, want %v", x.owners, got, x.want)
		}
	}
}
