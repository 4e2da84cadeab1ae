package survey

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"shoal/internal/tool/migrate/load"
)

// Report is what a survey has found.
type Report struct {
	keys        map[int]int64 // by target database
	bytes       int64         // that those keys take in the source
	largest     []key         // descending
	large       int64         // keys that may exceed a limit
	unsupported map[string]int64
	forbidden   map[string]need
	unwatchable error // why a server that forbids PSYNC cannot be followed by notifications either
	refused     map[load.Class]*refusals
	skip        load.Classes
}

// refusals counts the keys of a class that cannot be imported.
type refusals struct {
	keys  int64
	first string
}

func (r *Report) forbids(command string) bool {
	_, forbidden := r.forbidden[command]
	return forbidden
}

func (r *Report) refuse(class load.Class, keys int64, reason string) {
	if r.refused[class] == nil {
		r.refused[class] = &refusals{first: reason}
	}
	r.refused[class].keys += keys
}

func (r *Report) add(target int, k key) {
	r.keys[target]++
	r.bytes += k.bytes
	at, _ := slices.BinarySearchFunc(r.largest, k, func(a, b key) int { return cmp.Compare(b.bytes, a.bytes) })
	if at < largestFew && k.bytes > 0 {
		r.largest = slices.Insert(r.largest, at, k)
		r.largest = r.largest[:min(len(r.largest), largestFew)]
	}
}

func size(bytes int64) string { return humanize.IBytes(uint64(bytes)) }

// Write shows what an import would do.
func (r *Report) Write(w io.Writer) {
	var keys int64
	for _, n := range r.keys {
		keys += n
	}
	fmt.Fprintf(w, "Keys to import: %s\n", humanize.Comma(keys))
	for _, db := range slices.Sorted(maps.Keys(r.keys)) {
		fmt.Fprintf(w, "  database %d: %s\n", db, humanize.Comma(r.keys[db]))
	}
	for _, class := range slices.Sorted(maps.Keys(r.refused)) {
		if r.skip.Has(class) {
			fmt.Fprintf(w, "  skipped %s: %s\n", class, humanize.Comma(r.refused[class].keys))
		}
	}
	if !r.forbids("MEMORY USAGE") {
		fmt.Fprintf(w, "Memory: they take %s in the source. Allow at least as much for each replica.\n", size(r.bytes))
	}
	for _, k := range r.largest {
		fmt.Fprintf(w, "  %s: %s, %s\n", k, k.kind, size(k.bytes))
	}
	if r.large > 0 {
		fmt.Fprintf(w, "Keys that may exceed a size limit: %s. Check a snapshot to be sure.\n", humanize.Comma(r.large))
	}
	if len(r.unsupported) == 0 {
		fmt.Fprintln(w, "shoal has all commands that the source has run since it started.")
	} else {
		fmt.Fprintln(w, "The source has run commands that shoal lacks:")
	}
	for _, name := range slices.Sorted(maps.Keys(r.unsupported)) {
		fmt.Fprintf(w, "  %.60q, calls: %s\n", name, humanize.Comma(r.unsupported[name]))
	}
	r.writePermissions(w)
}

func (r *Report) writePermissions(w io.Writer) {
	if len(r.forbidden) == 0 {
		fmt.Fprintln(w, "The source allows all that an import needs.")
	}
	say := func(n need, consequence string) {
		if commands := r.forbiddenFor(n); commands != "" {
			fmt.Fprintf(w, "The source forbids %s, so %s.\n", commands, consequence)
		}
	}
	say(replicate, "the import will follow it by SCAN and notifications")
	if r.forbiddenFor(replicate) != "" {
		say(track, "notify-keyspace-events must be EA")
	}
	say(freeze, "the cut-over needs --frozen")
	say(measure, "the sizes of its keys are unknown")
}

func (r *Report) forbiddenFor(n need) string {
	var commands []string
	for _, command := range slices.Sorted(maps.Keys(r.forbidden)) {
		if r.forbidden[command] == n {
			commands = append(commands, command)
		}
	}
	return strings.Join(commands, ", ")
}

// Err lists what would stop an import, or returns nil.
func (r *Report) Err() error {
	obstacles := []error{r.unwatchable}
	if commands := r.forbiddenFor(always); commands != "" {
		obstacles = append(obstacles, fmt.Errorf("the source forbids %s, which an import needs", commands))
	}
	for _, class := range slices.Sorted(maps.Keys(r.refused)) {
		if list := r.refused[class]; !r.skip.Has(class) {
			obstacles = append(obstacles, fmt.Errorf("%s; --skip %s leaves out such keys, of which there are %s",
				list.first, class, humanize.Comma(list.keys)))
		}
	}
	return errors.Join(obstacles...)
}
