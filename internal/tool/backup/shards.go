package backup

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"shoal/ring"
)

// MaxShards is the most shards that an export writes. All their files are open at once.
const MaxShards = 1000

// Shards divides the slots among the shards of a Redis Cluster.
type Shards struct {
	slots  []string // of each shard, as CLUSTER NODES shows them
	bySlot []int    // the shard of each slot
}

// EvenShards divides the slots among 1 to MaxShards shards as redis-cli --cluster create does.
func EvenShards(n int) (*Shards, error) {
	if n < 1 || n > MaxShards {
		return nil, errShardCount
	}
	var slots []string
	width := float32(ring.Slots) / float32(n) // redis-cli's precision decides the borders
	first, cursor := 0, float32(0)
	for i := range n {
		last := int(math.Round(float64(cursor + width - 1)))
		if i == n-1 {
			last = ring.Slots - 1
		}
		slots = append(slots, fmt.Sprintf("%d-%d", first, last))
		first = last + 1
		cursor += width
	}
	return ParseShards(slots)
}

var errShardCount = fmt.Errorf("the number of shards must be from 1 to %d", MaxShards)

// ParseShards takes the slots of each shard, such as "0-99,200". Every slot must be in exactly one.
func ParseShards(slots []string) (*Shards, error) {
	if len(slots) > MaxShards {
		return nil, errShardCount
	}
	s := &Shards{slots: slots, bySlot: slices.Repeat([]int{-1}, ring.Slots)}
	for shard, text := range slots {
		for part := range strings.SplitSeq(strings.ReplaceAll(text, " ", ","), ",") {
			if err := s.assign(part, shard); err != nil {
				return nil, err
			}
		}
	}
	if slot := slices.Index(s.bySlot, -1); slot >= 0 {
		return nil, fmt.Errorf("slot %d is in no shard: give the slots of every shard", slot)
	}
	return s, nil
}

// assign gives a slot or a range of slots to a shard.
func (s *Shards) assign(text string, shard int) error {
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}
	first, firstErr := strconv.Atoi(from)
	last, lastErr := strconv.Atoi(to)
	if firstErr != nil || lastErr != nil || first > last || last >= ring.Slots {
		return fmt.Errorf("%q is not a slot from 0 to %d, or a range such as 0-5460", text, ring.Slots-1)
	}
	for slot := first; slot <= last; slot++ {
		if s.bySlot[slot] >= 0 {
			return fmt.Errorf("slot %d is given twice: each slot belongs to one shard", slot)
		}
		s.bySlot[slot] = shard
	}
	return nil
}

func (s *Shards) of(key []byte) int { return s.bySlot[ring.SlotOf(key)] }

// files numbers the shards' files from 1, so that dump.rdb becomes dump-1.rdb and so on.
func (s *Shards) files(path string) (files []ExportedFile) {
	extension := filepath.Ext(path)
	for i, slots := range s.slots {
		name := fmt.Sprintf("%s-%d%s", strings.TrimSuffix(path, extension), i+1, extension)
		files = append(files, ExportedFile{Path: name, Slots: slots})
	}
	return files
}
