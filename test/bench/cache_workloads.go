//go:build linux

package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
)

// lookup is one request of an application that uses a cache: it reads a key, and stores it after a miss.
type lookup struct {
	db      int
	key     string
	ttl     int    // seconds
	session bool   // the value is a hash
	limiter string // a counter that the request also increments; "": none
}

var cachedPage = strings.Repeat("p", 1000)

func (l lookup) read() request {
	if l.session {
		return request{"HGET", l.key, "data"}
	}
	return request{"GET", l.key}
}

// writes returns what follows the read.
func (l lookup) writes(hit bool) (list []request) {
	if l.limiter != "" {
		list = append(list, request{"INCR", l.limiter}, request{"EXPIRE", l.limiter, 1})
	}
	switch {
	case hit:
		return list
	case l.session:
		return append(list, request{"HSET", l.key, "data", cachedPage}, request{"EXPIRE", l.key, l.ttl})
	}
	return append(list, request{"SET", l.key, cachedPage, "EX", l.ttl})
}

// cacheWorkload is a sequence of lookups. The same seed gives each system the same sequence.
type cacheWorkload struct {
	name string
	nth  func(rng *rand.Rand, i int) lookup
}

// cacheDatabases is the number of databases that any workload uses.
const cacheDatabases = 6

var cacheWorkloads = []cacheWorkload{
	{"Zipf", func(rng *rand.Rand, _ int) lookup { return popularPage(rng) }},
	{"Zipf with scans", func(rng *rand.Rand, i int) lookup {
		if i%5000 < 1500 {
			return unrepeated(0, i)
		}
		return popularPage(rng)
	}},
	{"Six databases", func(rng *rand.Rand, i int) lookup {
		switch n := rng.IntN(10); {
		case n < 4:
			return lookup{db: 1 + n, key: fmt.Sprintf("user:%08d", rng.IntN(25<<n)), ttl: 7200}
		case n < 6:
			return unrepeated(5, i)
		}
		return popularPage(rng)
	}},
	{"Sessions and rate limiters", func(rng *rand.Rand, i int) lookup {
		l := lookup{key: fmt.Sprintf("user:%08d", zipfRank(rng)), ttl: 3600, session: true}
		if i%4 == 0 {
			l.limiter = fmt.Sprint("rate:", i/cacheRate, ":", l.key)
		}
		return l
	}},
}

func popularPage(rng *rand.Rand) lookup {
	return lookup{key: fmt.Sprintf("page:%08d", zipfRank(rng)), ttl: 3600}
}

func unrepeated(db, i int) lookup { return lookup{db: db, key: fmt.Sprintf("once:%08d", i), ttl: 3600} }

// zipfSums is the running sum of the weights of 25,000 keys, with the exponent 0.9.
var zipfSums = sync.OnceValue(func() (sums []float64) {
	sum := 0.0
	for rank := range 25_000 {
		sum += math.Pow(float64(rank+1), -0.9)
		sums = append(sums, sum)
	}
	return sums
})

func zipfRank(rng *rand.Rand) int {
	sums := zipfSums()
	rank, _ := slices.BinarySearch(sums, rng.Float64()*sums[len(sums)-1])
	return rank
}
