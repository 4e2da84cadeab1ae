package load

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"shoal/internal/tool/migrate/apply"
)

// Each process that imports files has a name of its own in the import mode. So a second one is refused, and one that
// takes over from another stops that, even if it was only paused.

// newImportName returns a name for apply.Target.Import.
func newImportName() string { return rand.Text() }

// setImportMode sends IMPORT BEGIN or IMPORT END.
func setImportMode(ctx context.Context, t *apply.Target, verb string, dbs []int) error {
	if len(dbs) == 0 { // IMPORT END would apply to all
		return nil
	}
	args := command{"IMPORT", verb}
	for _, db := range dbs {
		args = append(args, db)
	}
	return t.Retry(ctx, func() error { return t.Client(0).Do(ctx, args...).Err() })
}

// underImport returns the databases that are in import mode.
func underImport(ctx context.Context, t *apply.Target) (dbs []int, _ error) {
	var numbers []int64
	err := t.Retry(ctx, func() (err error) {
		numbers, err = t.Client(0).Do(ctx, "IMPORT", "STATUS").Int64Slice()
		return err
	})
	for _, db := range numbers {
		dbs = append(dbs, int(db))
	}
	return dbs, err
}

// requireImportMode fails if other clients can write to one of the databases.
func requireImportMode(ctx context.Context, t *apply.Target, dbs []int) error {
	own, err := writable(ctx, t)
	if err != nil {
		return err
	}
	for _, db := range dbs {
		if !slices.Contains(own, int64(db)) {
			return fmt.Errorf("database %d has left this import, so other clients may have written to it", db)
		}
	}
	return nil
}

func writable(ctx context.Context, t *apply.Target) (dbs []int64, _ error) {
	err := t.Retry(ctx, func() (err error) {
		dbs, err = t.Writable(ctx)
		return err
	})
	return dbs, err
}

// takeOver makes those of some databases that another import has the target's own. The target must have a name.
func takeOver(ctx context.Context, t *apply.Target, dbs []int) error {
	importing, err := underImport(ctx, t)
	if err != nil {
		return err
	}
	own, err := writable(ctx, t)
	if err != nil {
		return err
	}
	for _, db := range importing {
		if !slices.Contains(dbs, db) || slices.Contains(own, int64(db)) {
			continue
		}
		err := t.Retry(ctx, func() error { return t.Client(0).Do(ctx, "IMPORT", "BEGIN", db, "TAKEOVER").Err() })
		if err != nil {
			return err
		}
	}
	return nil
}

// stopImports takes the databases of some leftovers from their imports, and returns what those have left in the end.
// They stay in import mode.
func stopImports(ctx context.Context, o Options, t *apply.Target, leftovers []leftover) ([]leftover, error) {
	o.Import = newImportName()
	named := o.connect("takeover")
	defer named.Close()
	if err := takeOver(ctx, named, databasesOf(leftovers)); err != nil {
		return nil, err
	}
	t.Close() // so that their writes in flight settle first
	return findLeftovers(ctx, t, databasesOf(leftovers))
}

// release ends the import mode of those databases that are still the target's own, even after an interrupt.
func release(ctx context.Context, t *apply.Target, dbs []int) error {
	t.Patience = cleanupPatience
	if err := setImportMode(context.WithoutCancel(ctx), t, "END", dbs); err != nil {
		return fmt.Errorf("the cluster may still refuse other clients' writes, until you send IMPORT END: %w", err)
	}
	return nil
}

// refuseOtherImports fails if one of some databases is under import, unless it is among the abandoned ones.
func refuseOtherImports(ctx context.Context, t *apply.Target, dbs, abandoned []int) error {
	importing, err := underImport(ctx, t)
	for _, db := range importing {
		if slices.Contains(dbs, db) && !slices.Contains(abandoned, db) {
			return fmt.Errorf("another import is writing to database %d: wait for it, or send IMPORT END %[1]d if it "+
				"was killed", db)
		}
	}
	return err
}
