package load

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/redis/go-redis/v9"

	"shoal/internal/rdb"
	"shoal/internal/tool/migrate/apply"
)

// PutLibraries loads function libraries, given as code by name, and overwrites those of the same name.
func PutLibraries(ctx context.Context, t *apply.Target, code map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(code)) {
		err := t.Retry(ctx, func() error { return t.Client(0).FunctionLoadReplace(ctx, code[name]).Err() })
		if redis.HasErrorPrefix(err, "Function ") && len(code) > 1 { // it may have moved from another of them
			err = putTogether(ctx, t, code)
			if err == nil {
				return nil
			}
		}
		if err != nil {
			return fmt.Errorf("cannot load the function library %q, which --skip functions leaves out: %w", name, err)
		}
	}
	return nil
}

// putTogether overwrites all libraries in one step, or none.
func putTogether(ctx context.Context, t *apply.Target, code map[string]string) error {
	var codes [][]byte
	for _, name := range slices.Sorted(maps.Keys(code)) {
		codes = append(codes, []byte(code[name]))
	}
	payload := rdb.EncodeFunctions(codes)
	return t.Retry(ctx, func() error { return t.Client(0).Do(ctx, "FUNCTION", "RESTORE", payload, "REPLACE").Err() })
}
