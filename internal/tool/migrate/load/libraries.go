package load

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"shoal/internal/tool/migrate/apply"
)

// PutLibraries loads function libraries, given as code by name, and overwrites those of the same name.
func PutLibraries(ctx context.Context, t *apply.Target, code map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(code)) {
		err := t.Retry(ctx, func() error { return t.Client(0).FunctionLoadReplace(ctx, code[name]).Err() })
		if err != nil {
			return fmt.Errorf("cannot load the function library %q, which --skip functions leaves out: %w", name, err)
		}
	}
	return nil
}
