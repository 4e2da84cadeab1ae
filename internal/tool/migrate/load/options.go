package load

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/remote"
	"shoal/internal/types"
	"shoal/ring"
)

// Options describes an import. The functions may be nil.
type Options struct {
	Target    remote.Options
	Name      string // prefix of the connections' names, which no other running import may have
	Import    string // see apply.Target.Import
	Databases Databases
	Match     []string // glob patterns of the keys that are imported; empty: all
	Skip      Classes
	Limits    Limits
	Layout    rewrite.Layout
	// AllowEmpty accepts a source that has nothing to import.
	AllowEmpty bool
	// AllowLoss lets a live import copy a source again that has lost most of its keys.
	AllowLoss bool
	// Partial accepts files that are only a part of a server's or a Redis Cluster's data.
	Partial bool
	// Replace allows a target that has data. Keys and libraries of the same name are overwritten, and others stay.
	Replace bool
	// SetAside decides about the keys that an unfinished import has set aside. Without it, they stop an import.
	SetAside Decision
	// KeepExpired loads expired keys too, because later commands may renew them. The target must be in import mode.
	KeepExpired bool

	// Claim is called once for each target database, before its first key is written.
	Claim func(ctx context.Context, db int) error
	// Progress is called with the number of bytes read.
	Progress func(offset int64)
	// Waiting is called, perhaps concurrently, when a write has failed and will be repeated.
	Waiting func(cause error)

	patience time.Duration // see apply.Target.Patience
}

func (o *Options) progress(offset int64) {
	if o.Progress != nil {
		o.Progress(offset)
	}
}

// Selects reports whether a key is imported.
func (o *Options) Selects(key []byte) bool {
	matches := func(pattern string) bool { return types.Match([]byte(pattern), key) }
	return len(o.Match) == 0 || slices.ContainsFunc(o.Match, matches)
}

// Stream describes a stream of commands that is applied with these options.
func (o *Options) Stream(name string) apply.Config {
	c := apply.Config{Name: name, Map: o.Databases.Target, Skip: o.Skip, Layout: o.Layout}
	if len(o.Match) > 0 {
		c.Selects = o.Selects
	}
	return c
}

// Databases maps databases of the source to those of the target. It is the value of --db.
type Databases map[int]int

// unlisted is the key of Databases that stands for all databases without a key of their own.
const unlisted = -1

// OnlyDatabase leaves out all databases of the source but one.
func (o *Options) OnlyDatabase(source int) {
	o.Databases = Databases{source: o.Databases.Target(source), unlisted: ring.Databases}
	o.Skip = append(o.Skip, rewrite.ExtraDatabases)
}

// IsSingle reports whether the user has chosen one database, so that leaving out the others is no news.
func (d Databases) IsSingle() bool {
	_, single := d[unlisted]
	return single
}

// Target returns the target of a source database. One that is not mapped keeps its number, unless another is mapped to
// that. A result of ring.Databases or more means that it has no target.
func (d Databases) Target(source int) int {
	if target, ok := d[source]; ok {
		return target
	}
	if target, ok := d[unlisted]; ok {
		return target
	}
	for _, target := range d {
		if target == source {
			return ring.Databases
		}
	}
	return source
}

// Set adds mappings such as "0=1,2=3".
func (d *Databases) Set(text string) error {
	if *d == nil {
		*d = Databases{}
	}
	for pair := range strings.SplitSeq(text, ",") {
		from, to, _ := strings.Cut(pair, "=")
		source, errFrom := strconv.Atoi(from)
		target, errTo := strconv.Atoi(to)
		switch _, mapped := (*d)[source]; {
		case errFrom != nil || errTo != nil || source < 0:
			return fmt.Errorf("expected SOURCE=TARGET, such as 0=1, but got %q", pair)
		case target < 0 || target >= ring.Databases:
			return fmt.Errorf("shoal has the databases 0 to %d", ring.Databases-1)
		case mapped:
			return fmt.Errorf("database %d is mapped twice", source)
		case slices.Contains(slices.Collect(maps.Values(*d)), target):
			return fmt.Errorf("two databases are mapped to database %d", target)
		}
		(*d)[source] = target
	}
	return nil
}

func (d Databases) String() string {
	var pairs []string
	for _, source := range slices.Sorted(maps.Keys(d)) {
		if source == unlisted {
			pairs = append(pairs, "only")
			continue
		}
		pairs = append(pairs, fmt.Sprintf("%d=%d", source, d[source]))
	}
	return strings.Join(pairs, ",")
}

// Type names the value in a flag's help.
func (Databases) Type() string { return "source=target" }

// Class names a kind of data that cannot be imported, and that the user may choose to leave out.
type Class = rewrite.Class

// The classes that only snapshots have.
const (
	ModuleData Class = "module-data" // what modules store besides values, such as the definition of an index
	Oversized  Class = "oversized"
)

// AllClasses lists what --skip accepts.
var AllClasses = Classes{
	rewrite.Modules, ModuleData, rewrite.Arrays, rewrite.StreamExtras, rewrite.Functions, Oversized,
	rewrite.ExtraDatabases,
}

// Classes is the value of --skip.
type Classes []Class

// Has reports whether a class is in the list.
func (c Classes) Has(class Class) bool { return slices.Contains(c, class) }

// Set adds classes such as "modules,arrays".
func (c *Classes) Set(text string) error {
	for name := range strings.SplitSeq(text, ",") {
		if !AllClasses.Has(Class(name)) {
			return fmt.Errorf("%q is not one of %s", name, AllClasses)
		}
		*c = append(*c, Class(name))
	}
	return nil
}

func (c Classes) String() string {
	names := make([]string, len(c))
	for i, class := range c {
		names[i] = string(class)
	}
	return strings.Join(names, ", ")
}

// Type names the value in a flag's help.
func (Classes) Type() string { return "class" }
