package load

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"shoal/internal/tool/migrate/rewrite"
)

// maxListed is how many refusals a report lists for each class.
const maxListed = 10

const adviceForCommands = "For a command that cannot be applied, run BGREWRITEAOF on the source, or import its snapshot"

// Report says what an import has done, or would do.
type Report struct {
	Keys      map[int]int64 // from the snapshot, for each target database that is written to
	Expired   int64         // keys that were left out because their TTL had passed
	Unmatched int64         // keys that were left out because of Options.Match
	Bytes     int64         // of the names and elements of Keys
	Libraries int64
	Commands  int64 // of append-only files, that write
	Skipped   map[Class]int64
	Refused   map[Class]*Refusals // the class is "" for what cannot be skipped
	Warnings  []string

	// Code has the function libraries that the source has in the end, by name.
	Code map[string]string

	Aux map[string]string // facts about an RDB file, such as repl-stream-db
	End int64             // the offset after an RDB file's checksum

	lifetimes lifetimes // of Keys
	slots     slotSet   // of the keys of the source's database 0

	otherDatabases bool // of the source than database 0, have keys

	flushes map[rewrite.Flush]bool // of the commands
	flushed map[int]bool           // the databases of Keys that a flush leaves empty
	// unnamedReads says, for a target database, which commands read keys that they do not name. Those keys cannot be
	// set aside.
	unnamedReads map[int]string

	oversized map[keyID]bool // the keys of the snapshot that are left out for their size
}

// Refusals lists the items of one class that cannot be imported.
type Refusals struct {
	Count int64
	First []string
}

func newReport() *Report {
	return &Report{
		Keys: map[int]int64{}, Skipped: map[Class]int64{}, Refused: map[Class]*Refusals{},
		Aux: map[string]string{}, flushes: map[rewrite.Flush]bool{}, flushed: map[int]bool{},
		Code: map[string]string{}, unnamedReads: map[int]string{}, oversized: map[keyID]bool{},
		lifetimes: newLifetimes(time.Now().UnixMilli()),
	}
}

// include lists a database among the targets.
func (r *Report) include(db int) { r.Keys[db] += 0 }

// Targets returns the databases that the import writes to, in order.
func (r *Report) Targets() []int { return slices.Sorted(maps.Keys(r.Keys)) }

// warnOfUnusedMappings notices a mapping that is written the wrong way round.
func (r *Report) warnOfUnusedMappings(d Databases) {
	for _, source := range slices.Sorted(maps.Keys(d)) {
		if _, used := r.Keys[d[source]]; !used && source != unlisted && d[source] != source {
			r.Warnings = append(r.Warnings, fmt.Sprintf("--db %d=%d has no effect, because no key comes from the "+
				"source's database %[1]d", source, d[source]))
		}
	}
}

func (r *Report) refuse(class Class, text string) {
	if r.Refused[class] == nil {
		r.Refused[class] = &Refusals{}
	}
	list := r.Refused[class]
	list.Count++
	if len(list.First) < maxListed {
		list.First = append(list.First, text)
	}
}

// Err lists what cannot be imported and is not skipped, or returns nil.
func (r *Report) Err() error {
	if len(r.Refused) == 0 {
		return nil
	}
	var lines, classes []string
	for _, class := range slices.Sorted(maps.Keys(r.Refused)) {
		list := r.Refused[class]
		lines = append(lines, list.First...)
		if more := list.Count - int64(len(list.First)); more > 0 {
			lines = append(lines, fmt.Sprintf("and %s more like these", humanize.Comma(more)))
		}
		if class != "" {
			classes = append(classes, string(class))
		}
	}
	advice := ""
	if len(classes) > 0 {
		advice = "\nTo import without that, add --skip " + strings.Join(classes, ",")
	}
	if r.Refused[""] != nil {
		advice += "\n" + adviceForCommands
	}
	return fmt.Errorf("some data cannot be imported:\n  %s%s", strings.Join(lines, "\n  "), advice)
}

// isEmpty reports whether the import is known to leave nothing in the cluster.
func (r *Report) isEmpty() bool { return len(r.Keys) == len(r.flushed) && len(r.Code) == 0 }

// Total returns the keys of all databases.
func (r *Report) Total() (keys int64) {
	for _, n := range r.Keys {
		keys += n
	}
	return keys
}

// Summary returns the totals, such as "1,200 keys, 1 function library".
func (r *Report) Summary() string {
	text := counted(r.Total(), "key", "keys")
	if r.Libraries > 0 {
		text += ", " + counted(r.Libraries, "function library", "function libraries")
	}
	if r.Commands > 0 {
		text += ", " + counted(r.Commands, "command", "commands")
	}
	return text
}

// WriteDetails writes the lines that follow the summary.
func (r *Report) WriteDetails(w io.Writer) {
	when := ""
	if r.Commands > 0 {
		when = " before the commands"
	}
	for _, db := range r.Targets() {
		if keys := r.Keys[db]; keys > 0 {
			fmt.Fprintf(w, "  database %d: %s%s\n", db, counted(keys, "key", "keys"), when)
		}
	}
	if r.Expired > 0 {
		fmt.Fprintf(w, "  already expired: %s\n", counted(r.Expired, "key", "keys"))
	}
	if r.Unmatched > 0 {
		fmt.Fprintf(w, "  left out by --match: %s\n", counted(r.Unmatched, "key", "keys"))
	}
	for _, class := range slices.Sorted(maps.Keys(r.Skipped)) {
		fmt.Fprintf(w, "  skipped %s: %s\n", class, humanize.Comma(r.Skipped[class]))
	}
	for _, text := range r.Warnings {
		fmt.Fprintln(w, "  warning:", text)
	}
}

func counted(n int64, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return humanize.Comma(n) + " " + many
}
