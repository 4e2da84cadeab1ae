package strongsim

import "math/rand/v2"

// random is a seeded generator. It uses only PCG's raw output, which is the same in every Go release.
type random struct{ *rand.PCG }

func newRandom(seed uint64) random { return random{rand.NewPCG(seed, mix(seed, 1))} }

// between returns least to most, both included.
func (r random) between(least, most int) int { return least + int(r.Uint64()%uint64(most-least+1)) }

// ms is between for durations.
func (r random) ms(least, most int) int64 { return int64(r.between(least, most)) }

func (r random) percent(p int) bool { return r.between(0, 99) < p }

// delay is mostly near mean, and sometimes up to ten times that.
func (r random) delay(mean int) int64 {
	if r.percent(4) {
		return r.ms(mean, 10*mean)
	}
	return r.ms(0, 2*mean)
}

func pick[T any](r random, list ...T) T { return list[r.between(0, len(list)-1)] }
