package load

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
)

// examine refuses a target that the import must not write to, and returns what unfinished imports have left there. It
// changes nothing.
func (f *Files) examine(ctx context.Context, t *apply.Target, o Options, planned *Report) ([]leftover, error) {
	if planned.Commands > 0 {
		if err := RequireOwnKeys(ctx, t, f.stream(o).Name); err != nil {
			return nil, err
		}
	}
	leftovers, err := f.decidedLeftovers(ctx, t, o, planned)
	if err != nil {
		return nil, err
	}
	if err := refuseOtherImports(ctx, t, planned.Targets(), abandoned(leftovers, o.SetAside)); err != nil {
		return nil, err
	}
	return leftovers, refuseOverwrites(ctx, t, planned, o.Replace)
}

// RequireOwnKeys fails if the user may not use the keys that the import of a stream keeps for itself. Without them it
// could neither finish nor be undone.
func RequireOwnKeys(ctx context.Context, t *apply.Target, stream string) error {
	_, err := exists(ctx, t, 0, rewrite.NewNames(stream).Aside())
	if redis.HasErrorPrefix(err, "NOPERM") {
		return fmt.Errorf("%w: the importer's user needs the ACL rules +exists and ~%s*", err, types.ImportPrefix)
	}
	return err
}

// decidedLeftovers returns what unfinished imports have left, unless the user must first decide about it.
func (f *Files) decidedLeftovers(ctx context.Context, t *apply.Target, o Options, planned *Report) ([]leftover, error) {
	leftovers, err := findLeftovers(ctx, t, planned.Targets())
	if err != nil {
		return nil, err
	}
	if err := refuseRepeat(leftovers, o.SetAside, f.name, f.stream(o).Name); err != nil {
		return nil, err
	}
	return leftovers, refuseUndecided(leftovers, o.SetAside)
}

// abandoned returns the databases that may be taken from their imports, which a decision about the leftovers allows.
func abandoned(leftovers []leftover, d Decision) []int {
	if d == "" {
		return nil
	}
	return databasesOf(leftovers)
}

// clearUnfinished prepares for files without commands: it removes what unfinished imports have left, ends their import
// mode, and loads the libraries.
func (f *Files) clearUnfinished(
	ctx context.Context, t *apply.Target, o Options, planned *Report, found []leftover,
) error {
	if len(found) > 0 {
		leftovers, err := stopImports(ctx, o, t, found)
		if err != nil {
			return err
		}
		if err := clearLeftovers(ctx, t, leftovers, o.SetAside, ""); err != nil {
			return err
		}
		if err := setImportMode(ctx, t, "END", databasesOf(found)); err != nil {
			return err
		}
	}
	return PutLibraries(ctx, t, planned.Code)
}

// reserve is clearUnfinished for a log. It puts the target databases into import mode and examines them again, because
// others could write until then. If it fails, only those stay in that mode that an unfinished import had left so.
func (f *Files) reserve(
	ctx context.Context, t *apply.Target, o Options, planned *Report, found []leftover,
) (err error) {
	importing, err := underImport(ctx, t)
	if err != nil {
		return err
	}
	wereOpen := slices.DeleteFunc(planned.Targets(), func(db int) bool { return slices.Contains(importing, db) })
	defer func() {
		if err != nil {
			err = errors.Join(err, release(ctx, t, wereOpen))
		}
	}()
	if err := takeOver(ctx, t, abandoned(found, o.SetAside)); err != nil {
		return err
	}
	if err := setImportMode(ctx, t, "BEGIN", planned.Targets()); err != nil {
		return err
	}
	t.Close() // so that the writes of others settle first
	leftovers, err := f.decidedLeftovers(ctx, t, o, planned)
	if err != nil {
		return err
	}
	if err := refuseOverwrites(ctx, t, planned, o.Replace); err != nil {
		return err
	}
	if err := clearLeftovers(ctx, t, leftovers, o.SetAside, f.stream(o).Name); err != nil {
		return err
	}
	return PutLibraries(ctx, t, planned.Code)
}
