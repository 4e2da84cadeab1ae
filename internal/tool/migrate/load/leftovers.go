package load

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
	"shoal/ring"
)

// A copy that is set aside stands for its key only while the import mode keeps other clients from writing. A later
// process cannot know whether that mode has ended in between, so it uses or deletes such a copy only when told to.
// The same holds for a key without a copy that the log uses: it may be the import's own, or a client's.

// Decision is the value of --set-aside: what becomes of the keys that an unfinished import has set aside.
type Decision string

// The decisions. The empty value is none.
const (
	PutBack Decision = "put-back"
	Discard Decision = "discard"
)

// Set accepts the name of a decision.
func (d *Decision) Set(text string) error {
	if Decision(text) != PutBack && Decision(text) != Discard {
		return fmt.Errorf("expected %s or %s", PutBack, Discard)
	}
	*d = Decision(text)
	return nil
}

func (d Decision) String() string { return string(d) }

// Type names the value in a flag's help.
func (Decision) Type() string { return "decision" }

// leftover is what an unfinished import of files has left in one database.
type leftover struct {
	db     int
	stream string
	begun  bool  // all copies were made, so the import may have written
	copies int64 // of keys that the import may have deleted or changed
}

func findLeftovers(ctx context.Context, t *apply.Target, dbs []int) ([]leftover, error) {
	var found []leftover
	for _, db := range dbs {
		copies := map[string]int64{}
		err := forKeys(ctx, t, db, rewrite.Prefix+rewrite.FileStream+"*", func(names []string) error {
			for _, name := range names {
				if !types.IsImportKey(name) {
					continue
				}
				stream, isCopy := types.ImportStreamOf(name)
				count := copies[stream]
				if isCopy {
					count++
				}
				copies[stream] = count
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		for _, stream := range slices.Sorted(maps.Keys(copies)) {
			begun, err := exists(ctx, t, db, rewrite.NewNames(stream).Aside())
			if err != nil {
				return nil, err
			}
			if !begun { // the keys themselves are intact
				copies[stream] = 0
			}
			found = append(found, leftover{db: db, stream: stream, begun: begun, copies: copies[stream]})
		}
	}
	return found, nil
}

// refuseRepeat fails if an unfinished import of the same source has written keys that this one could take for the
// cluster's, or the other way round. source begins the names of all its streams, and own is that of this import.
func refuseRepeat(leftovers []leftover, d Decision, source, own string) error {
	for _, l := range leftovers {
		switch {
		case !l.begun || !strings.HasPrefix(l.stream, source) || d == Discard:
		case l.stream != own:
			return fmt.Errorf("the source, --match or --db have changed since an unfinished import into database %d, "+
				"so the keys that it has written would stay even if the source has deleted them: unless it is still "+
				"running, run shoal import --set-aside put-back without a source, and delete those keys", l.db)
		case d == "" && l.copies == 0: // refuseUndecided reports copies
			return fmt.Errorf("an unfinished import of this source has begun in database %d: unless it is still "+
				"running, add --set-aside put-back, which also undoes what clients have since done to the keys of the "+
				"log, or --set-aside discard, which keeps even those that the log deletes", l.db)
		}
	}
	return nil
}

// refuseUndecided fails if an unfinished import has left keys set aside, and the user has not decided about them.
func refuseUndecided(leftovers []leftover, d Decision) error {
	for _, l := range leftovers {
		if l.copies > 0 && d == "" {
			return fmt.Errorf("an unfinished import has set aside %s of database %d: unless it is still running, add "+
				"--set-aside put-back, which undoes what clients have since done to those keys, or --set-aside discard",
				counted(l.copies, "key", "keys"), l.db)
		}
	}
	return nil
}

func databasesOf(leftovers []leftover) (dbs []int) {
	for _, l := range leftovers {
		dbs = append(dbs, l.db)
	}
	return slices.Compact(dbs)
}

// clearLeftovers carries out a decision, and deletes the imports' own keys. The stream own is about to be repeated:
// with PutBack it must recognize its earlier attempt, and puts the copies back itself.
func clearLeftovers(ctx context.Context, t *apply.Target, leftovers []leftover, d Decision, own string) error {
	for _, l := range leftovers {
		names := rewrite.NewNames(l.stream)
		var err error
		if d != PutBack || !l.begun {
			err = removeKeys(ctx, t, l.db, names.Aside(), names.Prefix()+"*")
		} else if l.stream != own {
			err = undo(ctx, t, l.db, names)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// undo overwrites keys with the copies that a stream has set aside, and deletes the stream's own keys.
func undo(ctx context.Context, t *apply.Target, db int, names rewrite.Names) error {
	err := forKeys(ctx, t, db, names.Aside()+"{*", func(copies []string) error {
		var restore []command
		for _, name := range copies {
			restore = append(restore, command{"COPY", name, originalOf(name), "REPLACE"})
		}
		_, err := pipeline(ctx, t.Client(db), restore)
		return err
	})
	if err != nil {
		return err
	}
	return removeKeys(ctx, t, db, names.Aside(), names.Prefix()+"*")
}

// Decided is the outcome of DecideLeftovers.
type Decided struct {
	Found bool  // an unfinished import had left something
	Keys  int64 // that were set aside
	// Importing lists the databases that are still under import. They have no key of an import of files, so theirs may
	// be a live one.
	Importing []int
}

// DecideLeftovers carries out o.SetAside in all databases, and ends the import mode of those that an unfinished import
// of files has used.
func DecideLeftovers(ctx context.Context, o Options) (d Decided, _ error) {
	o.Name = "leftovers"
	t := o.connect("commands")
	defer t.Close()
	var all []int
	for db := range ring.Databases {
		all = append(all, db)
	}
	found, err := findLeftovers(ctx, t, all)
	if err != nil {
		return d, err
	}
	leftovers, err := stopImports(ctx, o, t, found)
	if err != nil {
		return d, err
	}
	for _, l := range leftovers {
		d.Keys += l.copies
	}
	if err := clearLeftovers(ctx, t, leftovers, o.SetAside, ""); err != nil {
		return d, err
	}
	if err := setImportMode(ctx, t, "END", databasesOf(found)); err != nil {
		return d, err
	}
	d.Found = len(found) > 0
	d.Importing, err = underImport(ctx, t)
	return d, err
}
