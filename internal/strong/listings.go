package strong

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A reply that lists a large collection is a types.Listing: a snapshot that is encoded outside the tick. A local
// client's connection does that. For a peer's client the leader does it in a job, because a Listing cannot be
// sent.

// allowListings lets a peer's operations reply with listings, unless results of theirs may have to be logged.
func allowListings(ops []wire.Op) {
	if slices.ContainsFunc(ops, writes) {
		return
	}
	for i := range ops {
		ops[i].Streams = true
	}
}

// firstListing returns the index of the first result that is a listing, or the number of results.
func firstListing(results []wire.Result) int {
	if i := slices.IndexFunc(results, func(r wire.Result) bool { return r.Listing != nil }); i >= 0 {
		return i
	}
	return len(results)
}

// complete ends a request whose results are all final, as soon as they can be delivered.
func (e *env) complete(r *request) {
	if r.from == 0 || firstListing(r.results[:r.done]) == r.done {
		e.end(r)
		return
	}
	results := slices.Clone(r.results[:r.done])
	if e.jobs.Full() {
		if causal.Try(func() { encodeListings(results) }) == nil {
			r.results = results
		}
		e.end(r)
		return
	}
	db, token := r.db, r.token
	var message []byte
	r.encoding = true
	e.jobs.Add(wire.Job{
		Peer: r.from,
		Run: func() {
			encodeListings(results)
			message = resultsMessage(db, token, results)
		},
		Done: func(_ int64, err error) (again bool) {
			switch {
			case r.ended:
			case err != nil: // the peer repeats the read, which then finds the row unreadable
				e.end(r)
			default:
				r.ended, r.ops, r.results = true, nil, nil
				e.send(r.from, message)
			}
			return false
		},
	})
}

func encodeListings(results []wire.Result) {
	for i := range results {
		if l := results[i].Listing; l != nil {
			results[i].Value, results[i].Listing = l.Encode(), nil
		}
	}
}

// resultsMessage returns the answer to a peer's request. No result may be a listing.
func resultsMessage(db int, token uint64, results []wire.Result) []byte {
	size := 0
	for i := range results {
		size += len(results[i].Value) + len(results[i].Err) + 8
	}
	return wire.AppendResults(appendNumbers(newMessage(msgResults, db, 0, size), token), results)
}
