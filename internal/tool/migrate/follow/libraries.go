package follow

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/load"
)

// libraries changes the function libraries of the target. They belong to no database, so other applications may have
// their own: the import overwrites and deletes only those that it has loaded. It is safe for concurrent use.
type libraries struct {
	store *store

	mu     sync.Mutex
	target *apply.Target
}

// change may be repeated. It deletes first, because a new library may reuse the name of a deleted one's function.
func (l *libraries) change(ctx context.Context, c apply.LibraryChange) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, name := range l.store.get().Libraries {
		_, kept := c.Load[name]
		if kept || !c.Flush && !slices.Contains(c.Delete, name) {
			continue
		}
		if err := l.remove(ctx, name); err != nil {
			return err
		}
	}
	return l.load(ctx, c.Load)
}

// load records the names first, so that a crash leaves no library that the import takes for another's.
func (l *libraries) load(ctx context.Context, code map[string]string) error {
	if len(code) == 0 {
		return nil
	}
	var present map[string]string
	err := l.target.Retry(ctx, func() (err error) {
		present, err = load.Libraries(ctx, l.target.Client(0))
		return err
	})
	if err != nil {
		return err
	}
	own, needed := slices.Clone(l.store.get().Libraries), map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(code)) {
		have, exists := present[name]
		switch {
		case have == code[name]:
			continue
		case slices.Contains(own, name):
		case exists:
			return fmt.Errorf("the cluster has its own function library %q, whose code differs from the source's: "+
				"remove the cluster's library with FUNCTION DELETE at %s, not on the source, or keep it and add "+
				"--skip functions", name, l.target.Options.Addr)
		default:
			own = append(own, name)
		}
		needed[name] = code[name]
	}
	if err := l.store.update(func(s *state) { s.Libraries = own }); err != nil {
		return err
	}
	return load.PutLibraries(ctx, l.target, needed)
}

func (l *libraries) remove(ctx context.Context, name string) error {
	err := l.target.Retry(ctx, func() error { return l.target.Client(0).FunctionDelete(ctx, name).Err() })
	if err != nil && err.Error() != "ERR Library not found" { // an earlier attempt has deleted it
		return fmt.Errorf("cannot delete the function library %q, which --skip functions leaves out: %w", name, err)
	}
	return l.store.update(func(s *state) {
		s.Libraries = slices.DeleteFunc(slices.Clone(s.Libraries), func(own string) bool { return own == name })
	})
}
