package evict

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/wire"
	"shoal/ring"
)

// A survey samples this many keys of each stratum, in at most so many calls of Store.Sample.
const surveyKeys, surveyCalls = 64, 32

// Times in ms.
const (
	answerWithin = 100 // even if deletions remain; below roundTimeout
	// Owners of the same partitions get the same survey within this time. With different ones they would give their
	// quotas to different evictors, and each would free the whole excess.
	surveyShared = 20
)

// request is an owner's unanswered wish for a survey.
type request struct {
	owner      ring.NodeID
	round      uint64
	partitions []ring.Partition
	answerBy   int64
}

// lastSurvey is the newest survey, if no key was evicted since.
type lastSurvey struct {
	partitions []ring.Partition
	tiers      []wire.Tier
	until      int64
}

// Answer is a survey for an owner, which may be this node.
type Answer struct {
	To ring.NodeID
	wire.Survey
}

func (e *Evictor) addRequest(now int64, owner ring.NodeID, q wire.Quota) {
	e.dropRequest(owner)
	e.requests = append(e.requests, request{owner, q.Round, q.Partitions, now + answerWithin})
}

func (e *Evictor) dropRequest(owner ring.NodeID) {
	e.requests = slices.DeleteFunc(e.requests, func(r request) bool { return r.owner == owner })
}

// Answers returns the surveys to send. They wait for the end of the deletions, so that they describe what is left and
// reach an owner after its data has shrunk.
func (e *Evictor) Answers(now int64) (answers []Answer) {
	if len(e.requests) == 0 {
		return nil
	}
	idle := e.inProgress == 0 && !slices.ContainsFunc(e.quotas, (*quota).unmet)
	waiting := e.requests[:0]
	for _, r := range e.requests {
		if idle || now >= r.answerBy {
			answers = append(answers, Answer{r.owner, wire.Survey{Round: r.round, Tiers: e.survey(now, r.partitions)}})
		} else {
			waiting = append(waiting, r)
		}
	}
	e.requests = waiting
	return answers
}

func (e *Evictor) survey(now int64, partitions []ring.Partition) []wire.Tier {
	if now < e.last.until && slices.Equal(e.last.partitions, partitions) {
		return e.last.tiers
	}
	var tiers []wire.Tier
	x := e.strata(now, partitions)
	for i := range x.list {
		tiers = append(tiers, e.surveyStratum(now, &x.list[i])...)
	}
	e.last = lastSurvey{partitions, merged(tiers), now + surveyShared}
	return e.last.tiers
}

// surveyStratum returns a tier for each sampled key, which stands for an equal part of the stratum's keys.
func (e *Evictor) surveyStratum(now int64, s *stratum) (tiers []wire.Tier) {
	add := func(c Candidate) {
		if e.inProgress == 0 || !e.chosen[xxhash.Sum64(c.Key)] {
			tiers = append(tiers, wire.Tier{Score: c.Score, Bytes: c.Bytes})
		}
	}
	for calls := 0; calls < surveyCalls && len(tiers) < surveyKeys; calls++ {
		e.sampleStratum(now, s, add)
	}
	for i := range tiers {
		tiers[i].Bytes = int64(float64(tiers[i].Bytes) * float64(last(s.keys)) / float64(len(tiers)))
	}
	return tiers
}
