package types

import (
	"fmt"
	"testing"
	"time"
)

// grid is a store in which {k}z is a sorted set of 250 by 200 places, and {k}s a set of their names.
func grid(t *testing.T) *store {
	s := newStore(t)
	s.large = true
	var places, names []string
	for i := range 50_000 {
		names = append(names, fmt.Sprint("m", i))
		places = append(places, fmt.Sprint(float64(i%250)/10), fmt.Sprint(float64(i/250)/10), names[i])
	}
	s.do("geoadd", "{k}z", places...)
	s.do("sadd", "{k}s", names...)
	return s
}

// quickest is the least time that a dialogue takes in some runs: others may have had the processor in the rest.
func (s *store) quickest(text string) time.Duration {
	least := time.Hour
	for range 5 {
		began := time.Now()
		s.dialogue(text)
		least = min(least, time.Since(began))
	}
	return least
}

// cheap fails unless each line takes a small part of the time that a look at all of a grid does.
func (s *store) cheap(lines ...string) {
	s.t.Helper()
	all := s.quickest("sscan {k}s 0 match none count 100000 => [0 []]")
	for _, line := range lines {
		if took := s.quickest(line); took > all/10 {
			s.t.Errorf("%s takes %v, a look at all members %v", line, took, all)
		}
	}
}

func TestASearchCostsWhatIsNear(t *testing.T) {
	grid(t).cheap(
		`geosearch {k}z frommember m1000 byradius 5 km => [m1000]`,
		`geosearch {k}z fromlonlat 0.02 0 bybox 20 20 km asc => [m0 m1]`,
		`georadius_ro {k}z 5 5 9000 km count 1 any => [m0]`,
	)
}

func TestAnIntersectionCostsItsSmallestSet(t *testing.T) {
	s := grid(t)
	s.do("zadd", "{k}few", "2", "m7", "3", "none")
	s.cheap(
		`zinter 2 {k}z {k}few => [m7]`,
		`zinterstore {k}to 3 {k}s {k}few {k}z weights 5 1 0 => 1`,
		`zcount {k}to 7 7 => 1`,
		`zdiff 3 {k}few {k}z {k}s => [none]`,
		`zintercard 2 {k}z {k}s limit 3 => 3`,
		`sintercard 2 {k}s {k}s limit 3 => 3`,
	)
}

// TestWhatHasExpiredCostsNothing: it stays in its row for some seconds, or as long as an owner is away.
func TestWhatHasExpiredCostsNothing(t *testing.T) {
	s := grid(t)
	s.do("pexpire", "{k}z", "10")
	s.now += 10
	s.cheap("zscore {k}z m7 => (nil)", "exists {k}z => 0", "zrem {k}z m7 => 0", "zintercard 1 {k}z => 0")
	s.do("zadd", "{k}z", "1", "new")
	s.dialogue("zrange {k}z 0 -1 => [new]\nttl {k}z => -1")
}
