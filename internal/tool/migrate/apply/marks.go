package apply

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"shoal/internal/tool/migrate/rewrite"
	"shoal/ring"
)

// keysPerCommand is how many keys are read, listed or deleted at once.
const keysPerCommand = 2048

// marks caches the marks of one stream.
type marks struct {
	target *Target
	names  rewrite.Names
	known  map[rewrite.Place]int64
}

// forget is called before a mark is written, because the outcome may stay unknown.
func (m *marks) forget(p rewrite.Place) { delete(m.known, p) }

// read makes the marks of some places known. A missing mark is 0.
func (m *marks) read(ctx context.Context, places []rewrite.Place) error {
	for _, db := range databases(places) {
		unknown := slices.DeleteFunc(slices.Clone(places), func(p rewrite.Place) bool {
			_, known := m.known[p]
			return known || p.DB != db
		})
		for some := range slices.Chunk(unknown, keysPerCommand) {
			values, err := m.target.Client(db).MGet(ctx, m.keys(some)...).Result()
			if err != nil {
				return err
			}
			for i, p := range some[:min(len(some), len(values))] {
				if m.known[p], err = parseMark(values[i]); err != nil {
					return final{fmt.Errorf("%w: key %s is not a mark", ErrDiverged, m.names.Mark(p))}
				}
			}
		}
	}
	return nil
}

func (m *marks) keys(places []rewrite.Place) []string {
	keys := make([]string, len(places))
	for i, p := range places {
		keys[i] = string(m.names.Mark(p))
	}
	return keys
}

func parseMark(reply any) (int64, error) {
	if reply == nil {
		return 0, nil
	}
	return strconv.ParseInt(fmt.Sprint(reply), 10, 64)
}

// RemoveMarks deletes the stream's marks. No command may be applied afterward, not even by another process.
func (a *Applier) RemoveMarks(ctx context.Context) error {
	for _, db := range a.config.Claimed() {
		places := []rewrite.Place{{DB: db}}
		slotted := db == 0 && !a.config.Layout.Unslotted
		for slot := ring.Slot(1); slotted && slot < ring.Slots; slot++ {
			places = append(places, rewrite.Place{Slot: slot})
		}
		places = slices.DeleteFunc(places, func(p rewrite.Place) bool {
			mark, known := a.marks.known[p]
			return known && mark == 0 || slotted && a.config.Owns != nil && !a.config.Owns(a.marks.names.Mark(p))
		})
		for some := range slices.Chunk(places, keysPerCommand) {
			remove := func() error { return a.config.Target.Client(db).Del(ctx, a.marks.keys(some)...).Err() }
			if err := a.config.Target.Retry(ctx, remove); err != nil {
				return err
			}
		}
	}
	return nil
}
