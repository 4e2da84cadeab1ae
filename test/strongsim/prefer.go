package strongsim

import "slices"

// preferenceSeeds is added to a seed to give its run an operator who changes the preferred node. The seeds below it
// keep their histories.
const preferenceSeeds = 1_000_000_000_000_000

// followTime is how long, in ms, the leaders may take to follow a preference. A new leader keeps its role for 5 s, and
// so does one whose handover has failed.
const followTime = 12_000

func hasPreferences(seed uint64) bool { return seed/preferenceSeeds == 1 }

// addPreferences makes about a third of the faults changes of the preference.
func (c *config) addPreferences() {
	c.prefers = true
	f := fault{name: "preference", inject: (*world).prefer}
	if c.oneAtATime {
		f.inject = (*world).preferAlone
	}
	c.faults = slices.Concat(c.faults, slices.Repeat([]fault{f}, (len(c.faults)+1)/2))
}

// prefer makes a random member the preferred one, or ends the preference.
func (w *world) prefer(*node) {
	m := w.ring()
	if _, set := m.Preferred(); set && w.random.percent(30) {
		w.decide(m.WithoutPreferred(), "prefer none")
	} else if next, err := m.WithPreferred(pick(w.random, m.Members...).ID); err == nil {
		w.decide(next, "prefer")
	}
}

// preferAlone changes the preference while nothing fails. No operation may fail, and the first owners must come to
// lead.
func (w *world) preferAlone(n *node) {
	w.settle()
	w.runFor(w.config.timeout) // for the operations that an earlier fault has met
	w.preferring = true
	w.prefer(n)
	follows := func() bool {
		w.hurry(5)
		return !slices.ContainsFunc(w.databases, func(db *database) bool {
			leader, s := w.leader(db)
			return !s.Serving || leader.id != w.ring().OwnersOf(w.ring().Home(db.number))[0]
		})
	}
	require(w.runUntil(followTime, 100, follows), "the leaders do not follow the preference")
	w.runFor(w.config.timeout)
	w.preferring = false
	w.coverage["preferences followed"]++
}
