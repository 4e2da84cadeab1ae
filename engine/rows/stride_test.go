package rows

import "testing"

// The first tenth of the steps must not favor any tenth of the table.
func TestAStrideVisitsEveryCellOnceAndSpreadsEvenly(t *testing.T) {
	for _, size := range []int{0, 1, 8, 1024, 30030, 174762} {
		stride, seen, inTenth := strideOver(size), make([]bool, size), [10]int{}
		for step := range size {
			cell := int(uint64(step) * stride % uint64(size))
			if seen[cell] {
				t.Fatalf("cell %d of %d is visited twice", cell, size)
			}
			seen[cell] = true
			if step < size/10 {
				inTenth[cell*10/size]++
			}
		}
		for _, n := range inTenth {
			if n > size/80+1 {
				t.Errorf("the first steps over %d cells are spread as %v", size, inTenth)
			}
		}
	}
}
