package follow

import (
	"sync"

	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/rewrite"
)

// maxChanged bounds the memory of the changed keys, in bytes. Beyond it, all keys count as changed.
const maxChanged, keyOverhead = 128 << 20, 64

// changeSet is the keys that may have changed in some period.
type changeSet struct {
	all   bool
	keys  map[compare.Key]struct{}
	bytes int
}

// changes records which keys the import writes during a cut-over. It is safe for concurrent use.
type changes struct {
	mu  sync.Mutex
	set changeSet // records nothing while its keys are nil
}

// reset makes all keys count as changed, and ends the recording until the next take.
func (c *changes) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.set = changeSet{all: true}
}

// take returns what has changed since the last call.
func (c *changes) take() changeSet {
	c.mu.Lock()
	defer c.mu.Unlock()
	taken := c.set
	c.set = changeSet{keys: map[compare.Key]struct{}{}}
	return taken
}

func (c *changes) add(db int, name []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.set.keys == nil {
		return
	}
	before := len(c.set.keys)
	c.set.keys[compare.Key{DB: db, Name: string(name)}] = struct{}{}
	c.set.bytes += (len(c.set.keys) - before) * (len(name) + keyOverhead)
	if c.set.bytes > maxChanged {
		c.set = changeSet{all: true}
	}
}

func (c *changes) observe(a *rewrite.Action) {
	c.mu.Lock()
	recording := c.set.keys != nil
	c.mu.Unlock()
	if recording && !a.Changes(c.add) {
		c.reset()
	}
}

// maxDiffering is the number of consecutive comparisons in which a key must differ, without changing, to count as
// different. After the first, the write that explains it may not have arrived yet. After the second, it may just have
// expired.
const maxDiffering = 3

// suspects counts for each key in how many comparisons it has differed since it last changed.
type suspects map[compare.Key]suspect

type suspect struct {
	strikes int
	reason  string
	copied  bool // again, since it last changed
}

// next returns the suspects after a comparison that covered the changed keys and all suspects.
func (s suspects) next(changed changeSet, differing map[compare.Key]string) suspects {
	next := make(suspects, len(differing))
	for k, reason := range differing {
		earlier := s[k]
		if _, has := changed.keys[k]; has || changed.all {
			earlier = suspect{}
		}
		next[k] = suspect{earlier.strikes + 1, reason, earlier.copied}
	}
	return next
}

// confirmed returns the keys that really differ: those that have not been copied again yet, and those that have.
func (s suspects) confirmed() (stale, lasting suspects) {
	stale, lasting = suspects{}, suspects{}
	for k, suspect := range s {
		switch {
		case suspect.strikes < maxDiffering:
		case suspect.copied:
			lasting[k] = suspect
		default:
			stale[k] = suspect
		}
	}
	return stale, lasting
}
