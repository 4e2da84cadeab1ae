package follow

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"

	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/load"
)

// comparer compares the source with the target.
type comparer interface {
	// all also returns how many keys the source has.
	all(ctx context.Context, report func(compare.Difference)) (int64, error)
	some(ctx context.Context, keys []compare.Key, report func(compare.Difference)) error
	// libraries fails if a function library differs.
	libraries(ctx context.Context) error
}

// servers is the comparer that reads both sides.
type servers struct {
	target  load.Options
	source  *source
	claims  *claims
	display *display
}

func (s servers) options() compare.Options {
	return compare.Options{Options: s.target, Source: s.source.servers(), Also: s.claims.list()}
}

func (s servers) all(ctx context.Context, report func(compare.Difference)) (int64, error) {
	o := s.options()
	o.Compared = func(keys int64) { s.display.annotate(humanize.Comma(keys) + " keys compared") }
	defer s.display.annotate("")
	return compare.All(ctx, o, report)
}

func (s servers) some(ctx context.Context, keys []compare.Key, report func(compare.Difference)) error {
	if len(keys) == 0 {
		return nil
	}
	return compare.Keys(ctx, s.options(), keys, report)
}

func (s servers) libraries(ctx context.Context) error {
	differences, err := compare.Libraries(ctx, s.options())
	if len(differences) > 0 {
		return errors.New(strings.Join(differences, "; "))
	}
	return err
}

// verifyAgain checks a cut-over that an earlier process has verified but not finished. Both sides may have changed
// since, and the stream cannot be continued, because its marks may be gone.
func (i *importer) verifyAgain(ctx context.Context) error {
	if _, err := i.source.settledMaster(ctx); err != nil {
		return err
	}
	if i.Finish == Freeze || i.Finish == AwaitFreeze {
		frozen, err := i.source.frozen(ctx)
		if err != nil {
			return err
		}
		if !frozen {
			return errors.New("the source is no longer frozen")
		}
	}
	var still stillness
	_ = still.checkIfReported(ctx, i.source) // the first check only counts
	both := servers{target: i.Options.Options, source: i.source, claims: i.claims, display: i.display}
	var differs error
	_, err := both.all(ctx, func(d compare.Difference) {
		differs = fmt.Errorf("the target differs from the source in %s", d)
	})
	if err != nil || differs != nil {
		return errors.Join(err, differs)
	}
	return errors.Join(both.libraries(ctx), still.checkIfReported(ctx, i.source))
}
