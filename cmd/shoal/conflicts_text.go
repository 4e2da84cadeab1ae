package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
	"unicode/utf8"

	"github.com/rivo/uniseg"
	"golang.org/x/term"

	"shoal/internal/conflict"
)

const (
	defaultWidth   = 120 // columns, if the output is not a terminal
	labelWidth     = 9
	minRivalWidth  = 28 // fits an ID and a time
	rivalGap       = 2
	shownBytes     = 2048 // of a rival's value
	shownLogBytes  = 80
	conflictLayout = "2006-01-02 15:04:05.000 UTC"
)

// printable returns untrusted bytes in a form that cannot control a terminal. It quotes all that could be misread.
func printable(s string) string {
	if s == "" || s[0] == '"' || s != strings.TrimSpace(s) || !utf8.ValidString(s) ||
		strings.ContainsFunc(s, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(s)
	}
	return s
}

// rivalText shows at most limit bytes of a rival's value.
func rivalText(r conflict.Rival, limit int) string {
	const deleted = "(deleted)"
	switch {
	case r.Deleted:
		return deleted
	case string(r.Value) == deleted:
		return strconv.Quote(deleted)
	case len(r.Value) <= limit:
		return printable(string(r.Value))
	}
	return fmt.Sprintf("%q and %s", r.Value[:limit], counted(int64(len(r.Value)-limit), "more byte", "more bytes"))
}

func timeText(unixMs int64) string {
	if unixMs == 0 {
		return "-"
	}
	return time.UnixMilli(unixMs).UTC().Format(conflictLayout)
}

func terminalWidth(out io.Writer) int {
	if f, ok := out.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
			return width
		}
	}
	return defaultWidth
}

func printKeys(out io.Writer, keys []conflictedKey) error {
	if len(keys) == 0 {
		_, err := fmt.Fprintln(out, "No conflicts.")
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "DB\tKIND\tKEY")
	for _, k := range keys {
		fmt.Fprintf(table, "%d\t%s\t%s\n", k.db, strings.Join(k.kinds, ","), printable(k.name))
	}
	return table.Flush()
}

// conflictTitle says where a conflict is and what kind it has.
func conflictTitle(db int, key string, x conflict.Conflict) string {
	title := fmt.Sprintf("%s (database %d): %s conflict", printable(key), db, x.Kind)
	if x.Kind.OfElement() && x.Kind != conflict.Item { // an item's position means nothing to a reader
		title += " on " + printable(string(x.Element))
	}
	return title
}

func printLog(out io.Writer, entries []conflict.Entry) error {
	var b strings.Builder
	if len(entries) == 0 {
		b.WriteString("The conflict log is empty.\n")
	}
	for _, e := range entries {
		fmt.Fprintf(&b, "%s  %s, found by %s\n", timeText(e.At), conflictTitle(e.DB, string(e.Key), e.Conflict),
			printable(e.Node))
		for _, r := range e.Rivals {
			fmt.Fprintf(&b, "    written %s  %s\n", timeText(r.Written), rivalText(r, shownLogBytes))
		}
	}
	_, err := io.WriteString(out, b.String())
	return err
}

// printRivals prints a column for each rival, in as many blocks as the width requires.
func printRivals(out io.Writer, db int, key string, x conflict.Conflict, width int) {
	fmt.Fprintln(out, conflictTitle(db, key, x))
	perBlock := min(len(x.Rivals), max(1, (width-labelWidth)/(minRivalWidth+rivalGap)))
	columnWidth := max(minRivalWidth, (width-labelWidth)/perBlock-rivalGap)
	number := 0
	for block := range slices.Chunk(x.Rivals, perBlock) {
		row := func(label string, cell func(conflict.Rival) string) {
			var cells [][]string
			for _, r := range block {
				cells = append(cells, wrapText(cell(r), columnWidth))
			}
			printCells(out, label, cells, columnWidth)
		}
		row("rival", func(conflict.Rival) string {
			number++
			if number == 1 {
				return "1 (reads show this one)"
			}
			return strconv.Itoa(number)
		})
		row("ID", func(r conflict.Rival) string { return printable(r.ID) })
		row("written", func(r conflict.Rival) string { return timeText(r.Written) })
		if slices.ContainsFunc(x.Rivals, func(r conflict.Rival) bool { return r.Expiry != 0 }) {
			row("expires", func(r conflict.Rival) string { return timeText(r.Expiry) })
		}
		row("value", func(r conflict.Rival) string { return rivalText(r, shownBytes) })
		fmt.Fprintln(out)
	}
}

// printCells prints one row of a table whose cells may have several lines.
func printCells(out io.Writer, label string, cells [][]string, width int) {
	for i := 0; slices.ContainsFunc(cells, func(lines []string) bool { return i < len(lines) }); i, label = i+1, "" {
		line := fmt.Sprintf("%-*s", labelWidth, label)
		for _, lines := range cells {
			text := ""
			if i < len(lines) {
				text = lines[i]
			}
			line += text + strings.Repeat(" ", max(0, width-uniseg.StringWidth(text))+rivalGap)
		}
		fmt.Fprintln(out, strings.TrimRight(line, " "))
	}
}

// wrapText cuts printable text into lines of at most width terminal columns.
func wrapText(text string, width int) (lines []string) {
	line, used := "", 0
	for g := uniseg.NewGraphemes(text); g.Next(); line, used = line+g.Str(), used+g.Width() {
		if used+g.Width() > width {
			lines, line, used = append(lines, line), "", 0
		}
	}
	return append(lines, line)
}
