package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"
)

// dimension is one aspect of a scenario. A seed draws one of its options, or any number if they are independent.
type dimension struct {
	name        string
	independent bool
	options     []option
}

type option struct {
	name   string
	weight int // relative to the other options, or a percentage if they are independent
	apply  func(*scenario)
}

// scenario is what one seed has drawn.
type scenario struct {
	seed  uint64
	drawn []string // as dimension=option

	// The cluster
	nodes      int      // in the site of the clients
	flags      []string // of shoal serve
	threads    []string // that the nodes take in turn; nil: the default
	smallDisks bool     // the state fills disks
	prefers    bool     // see withPreferences
	state      state    // nil: healthy

	// The other site
	otherNodes       int // 0: the cluster has no sites
	placement        placement
	strikesOtherSite bool // the state's victim is there

	// The data
	database int
	strong   bool
	spread   bool // the keys are in different slots
	values   valueForm

	// The clients
	pipelines, blocking, tracking, ttls, acls bool

	wrappers []func(*generator, string) unit // ways to send commands, other than on their own
	episodes []episode                       // drawn again and again
	once     []episode                       // each happens once
	aimed    []aimedEpisode                  // what may happen to a key that a client watches, caches or waits for
}

// episode generates steps that belong together, and aimedEpisode those that concern a given key.
type (
	episode      func(*generator)
	aimedEpisode func(g *generator, client int, key string)
)

// often adds an episode with a weight.
func (s *scenario) often(weight int, e episode) {
	s.episodes = append(s.episodes, slices.Repeat([]episode{e}, weight)...)
}

func (s *scenario) hasSites() bool { return s.otherNodes > 0 }

// nodeFlags returns the flags of the scenario's nodes. Scenarios can share a cluster if these are equal.
func (s *scenario) nodeFlags() []string {
	memory := "16mb"
	if s.values.onDisk {
		memory = "64kb" // rows leave memory as soon as a checkpoint has them
	}
	return append([]string{"--memory", memory}, s.flags...)
}

// choices holds the options that the command line has chosen, by dimension.
type choices map[string][]string

// parseChoices reads a list such as mode=strong,features=watch,features=ttls.
func parseChoices(list string) (choices, error) {
	c := choices{}
	for word := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		if !slices.Contains(allOptions(), word) {
			return nil, fmt.Errorf("there is no option %s: choose from %s", word, strings.Join(allOptions(), " "))
		}
		name, value, _ := strings.Cut(word, "=")
		c[name] = append(c[name], value)
	}
	return c, nil
}

// excludes reports whether the choices keep an option, given as dimension=option, from being drawn.
func (c choices) excludes(word string) bool {
	name, value, _ := strings.Cut(word, "=")
	return c[name] != nil && !slices.Contains(c[name], value)
}

func allOptions() (names []string) {
	for _, d := range dimensions {
		for _, o := range d.options {
			names = append(names, d.name+"="+o.name)
		}
	}
	return names
}

// randomFor returns a seed's random numbers for one purpose, so that a new dimension does not change the other draws.
func randomFor(seed uint64, purpose string) *rand.Rand {
	return rand.New(rand.NewPCG(xxh3.HashStringSeed(purpose, seed), seed))
}

func drawScenario(seed uint64, only choices) *scenario {
	s := &scenario{seed: seed, aimed: []aimedEpisode{aimedRequest, aimedRequest, aimedRequest, comeAndGo}}
	s.often(8, plainRequest)
	s.often(1, refill)
	for _, d := range dimensions {
		for _, o := range d.draw(randomFor(seed, d.name), only[d.name]) {
			o.apply(s)
			s.drawn = append(s.drawn, d.name+"="+o.name)
		}
	}
	return s
}

// draw picks among the named options, or among all if none is named.
func (d dimension) draw(r *rand.Rand, named []string) (drawn []option) {
	var weighted []option
	for _, o := range d.options {
		switch {
		case named != nil && !slices.Contains(named, o.name):
		case !d.independent:
			weighted = append(weighted, slices.Repeat([]option{o}, o.weight)...)
		case named != nil || r.IntN(100) < o.weight:
			drawn = append(drawn, o)
		}
	}
	if d.independent {
		return drawn
	}
	return []option{one(r, weighted...)}
}
