package ring

// want is a bin's claim on a total: a share proportional to weight, between least and most.
type want struct{ weight, least, most int64 }

func newWant(weight, least, most int) want { return want{int64(weight), int64(least), int64(most)} }

// shares divides total among the bins in proportion to weight, clamped to each bin's bounds, and returns every bin's
// exact share rounded down and up. The sum of least must not exceed total, nor total the sum of most.
//
// Each round fixes the bins that violate a bound: those above it if their excess is at least the shortfall of those
// below, and otherwise those below. It then divides the rest again. The remaining shares have a common denominator, so
// all arithmetic is in integers: each term is at most MaxMembers*MaxWeight*Slots*MaxN (48 bits), and a sum has at most
// MaxMembers terms.
func shares(bins []want, total int) (lo, hi []int) {
	lo, hi = make([]int, len(bins)), make([]int, len(bins))
	settled := make([]bool, len(bins))
	for {
		rest, weight := int64(total), int64(0)
		for b, x := range bins {
			if settled[b] {
				rest -= int64(lo[b])
			} else {
				weight += x.weight
			}
		}
		above, below := int64(0), int64(0) // how far the shares exceed the bounds, times weight
		for b, x := range bins {
			if !settled[b] {
				above += max(0, rest*x.weight-x.most*weight)
				below += max(0, x.least*weight-rest*x.weight)
			}
		}
		for b, x := range bins {
			switch {
			case settled[b]:
			case above == 0 && below == 0:
				lo[b], hi[b] = int(rest*x.weight/weight), int((rest*x.weight+weight-1)/weight)
			case above >= below && rest*x.weight >= x.most*weight:
				lo[b], hi[b], settled[b] = int(x.most), int(x.most), true
			case above < below && rest*x.weight <= x.least*weight:
				lo[b], hi[b], settled[b] = int(x.least), int(x.least), true
			}
		}
		if above == 0 && below == 0 {
			return lo, hi
		}
	}
}
