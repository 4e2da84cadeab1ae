package resp

// Activity counts the commands on keys that a server has run. Commands about the server are left out, so that watching
// a node does not change what it shows.
type Activity struct {
	Calls     int64
	durations [timeClasses]int64 // calls by bucket, without those of blocking commands
}

// Activity returns the counts since the start or the last ResetStats.
func (t *Table) Activity() (a Activity) {
	t.each(func(c *Command) {
		if c.Data == nil {
			return
		}
		a.Calls += c.stats.Calls.Load()
		if from := c.stats.times.Load(); from != nil {
			for i := range from.classes {
				a.durations[i] += from.classes[i].Load()
			}
		}
	})
	return a
}

// Since returns what has been added to earlier counts. If they were reset in between, that is all of it.
func (a Activity) Since(earlier Activity) Activity {
	if a.Calls < earlier.Calls {
		return a
	}
	a.Calls -= earlier.Calls
	for i, n := range earlier.durations {
		a.durations[i] = max(0, a.durations[i]-n)
	}
	return a
}

// Percentile returns the duration in µs that p percent of the calls did not exceed; 0 if there were none.
func (a Activity) Percentile(p float64) int64 {
	var t times
	for i, n := range a.durations {
		t.classes[i].Store(n)
	}
	if t.count() == 0 {
		return 0
	}
	return t.percentile(p)
}
