package timeline

// Query selects a part of a node's timeline. Its JSON is a wire format.
type Query struct {
	SamplesAfter *int64 `json:"SamplesAfter,omitempty"` // unix ms; nil: no samples
	Events       int    `json:"Events,omitempty"`       // how many of the latest
}

// Report is one node's answer to a Query. Its JSON is a wire format, and part of the replies of RING HISTORY and RING
// EVENTS.
type Report struct {
	Name    string   `json:"name"`
	Problem string   `json:"problem,omitempty"` // a sentence that says why the node has not answered
	Samples []Sample `json:"samples,omitempty"`
	Events  []Event  `json:"events,omitempty"`
}

// Timeline is what one node keeps. The zero value is empty, and safe for concurrent use.
type Timeline struct {
	History History
	Events  Events
}

// Answer returns a Report without a name.
func (t *Timeline) Answer(q Query) Report {
	r := Report{Events: t.Events.Last(q.Events)}
	if q.SamplesAfter != nil {
		r.Samples = t.History.After(*q.SamplesAfter)
	}
	return r
}
