package engine

// gate admits goroutines in the order of their arrival, either side by side or alone. Unlike a sync.RWMutex, it may be
// held across a wait.
type gate struct {
	entry  chan struct{} // held by the goroutine that is next
	places chan struct{} // holds a token for each place that is taken
}

func newGate(places int) gate { return gate{make(chan struct{}, 1), make(chan struct{}, places)} }

// pass runs f inside the gate.
func (g gate) pass(alone bool, f func()) {
	n := 1
	if alone {
		n = cap(g.places)
	}
	g.entry <- struct{}{}
	for range n {
		g.places <- struct{}{}
	}
	<-g.entry
	defer func() {
		for range n {
			<-g.places
		}
	}()
	f()
}

// contended reports whether a goroutine waits to enter.
func (g gate) contended() bool { return len(g.entry) > 0 }
