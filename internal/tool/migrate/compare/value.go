package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/causal"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
)

const (
	// A page of a collection begins with minPage elements, and doubles while it has less than pageBytes.
	minPage, maxPage, pageBytes = 16, 1024, 64 << 10
	// ttlTolerance is how far the remaining TTLs may differ if the source cannot tell deadlines.
	ttlTolerance = 2 * time.Second
	noTTL        = -1
)

// compareIfExtra compares a key of the target that the source does not have.
func compareIfExtra(p *pair) string {
	exists := p.fromSource(command{"EXISTS", p.name})
	if p.wait() && integer(exists) == 1 {
		return ""
	}
	return compareKey(p)
}

// compareKey returns how a key differs, or "".
func compareKey(p *pair) string {
	if len(p.name) > types.MaxKey {
		return unlessSkipped(p, load.Oversized, "its name is too long for the target")
	}
	read := command{"PEXPIRETIME", p.name}
	if !p.source.deadlines {
		read[0] = "PTTL"
	}
	sourceType, targetType := p.fromBoth(command{"TYPE", p.name})
	sourceTTL, targetTTL := p.fromBoth(read)
	if !p.wait() {
		return changedMeanwhile
	}
	kind, have := text(sourceType.Val()), text(targetType.Val())
	compare, known := comparisonOf(kind)
	switch {
	case kind == "none" && have == "none":
		return ""
	case kind == "none":
		return "only the target has it"
	case !known && have == "none" && kind == "array":
		return unlessSkipped(p, rewrite.Arrays, "the target lacks it, and has no arrays")
	case !known && have == "none":
		return unlessSkipped(p, rewrite.Modules, "the target lacks it, and has no type "+kind)
	case have == "none" && p.options.Skip.Has(load.Oversized) && mayBeOversized(p):
		return ""
	case have == "none" && kind == "hash" && hasOnlyExpiredFields(p):
		return ""
	case have == "none":
		return "the target lacks it"
	case kind != have:
		return differ("its type", kind, have)
	}
	return cmp.Or(compareTTLs(p, integer(sourceTTL), integer(targetTTL)), compare(p))
}

func comparisonOf(kind string) (compare func(*pair) string, known bool) {
	switch kind {
	case "string":
		return compareString, true
	case "list":
		return compareList, true
	case "set":
		return compareSet, true
	case "zset":
		return compareSortedSet, true
	case "hash":
		return compareHash, true
	case "stream":
		return compareStream, true
	}
	return nil, false
}

func unlessSkipped(p *pair, class load.Class, reason string) string {
	if p.options.Skip.Has(class) {
		return ""
	}
	return reason
}

// hasOnlyExpiredFields reports whether a hash exists in the source only because its expired fields are not removed yet.
func hasOnlyExpiredFields(p *pair) bool {
	scan := p.fromSource(command{"HSCAN", p.name, 0, "COUNT", minPage})
	if !p.wait() {
		return false
	}
	reply := array(scan.Val())
	return len(reply) == 2 && text(reply[0]) == "0" && len(array(reply[1])) == 0
}

// mayBeOversized estimates whether an import has left a key out for its size. The limits apply to the stored form.
func mayBeOversized(p *pair) bool {
	usage := p.fromSource(command{"MEMORY", "USAGE", p.name, "SAMPLES", 0})
	return p.wait() && integer(usage) >= int64(p.options.Limits.Least()/4)
}

func compareTTLs(p *pair, source, target int64) string {
	switch {
	case source == target:
		return ""
	case p.source.deadlines:
		return differ("its deadline", describeDeadline(source), describeDeadline(target))
	case min(source, target) < 0 || max(source-target, target-source) > ttlTolerance.Milliseconds():
		return differ("its TTL in ms", source, target)
	}
	return ""
}

func describeDeadline(at int64) string {
	if at < 0 {
		return "none"
	}
	return time.UnixMilli(at).UTC().Format("2006-01-02 15:04:05.000")
}

// differ describes two values, which it shortens.
func differ(what string, source, target any) string {
	show := func(v any) string {
		if s, ok := v.(string); ok {
			return fmt.Sprintf("%.60q", s)
		}
		return fmt.Sprintf("%.100s", fmt.Sprint(v))
	}
	return fmt.Sprintf("%s is %s in the source and %s in the target", what, show(source), show(target))
}

func text(reply any) string {
	s, _ := reply.(string)
	return s
}

func array(reply any) []any {
	list, _ := reply.([]any)
	return list
}

func integer(cmd *redis.Cmd) int64 {
	n, _ := cmd.Val().(int64)
	return n
}

// nextPage returns the size of the page that follows one of the given size and content.
func nextPage(size int, content []any) int {
	if bytesOf(content) >= pageBytes {
		return max(minPage, size/2)
	}
	return min(2*size, maxPage)
}

func bytesOf(reply any) int {
	n := len(text(reply))
	for _, x := range array(reply) {
		n += bytesOf(x)
	}
	return n
}

func compareString(p *pair) string {
	for from := 0; ; from += pageBytes {
		source, target := p.fromBoth(command{"GETRANGE", p.name, from, from + pageBytes - 1})
		if !p.wait() {
			return changedMeanwhile
		}
		a, b := text(source.Val()), text(target.Val())
		if a != b && !(from == 0 && sameHyperLogLog(a, b)) {
			at := 0
			for at < min(len(a), len(b)) && a[at] == b[at] {
				at++
			}
			if from == 0 && at < 32 {
				return differ("its value", a, b)
			}
			return differ(fmt.Sprint("its value from byte ", from+at), a[at:], b[at:])
		}
		if len(a) < pageBytes {
			return ""
		}
	}
}

// compareLengths waits for all queued reads.
func compareLengths(p *pair, read string) string {
	source, target := p.fromBoth(command{read, p.name})
	switch {
	case !p.wait():
		return changedMeanwhile
	case integer(source) != integer(target):
		return differ("its length", integer(source), integer(target))
	}
	return ""
}

func compareList(p *pair) string {
	return compareRanges(p, "LLEN", 1, func(from, to int) command { return command{"LRANGE", p.name, from, to} })
}

func compareSortedSet(p *pair) string {
	return compareRanges(p, "ZCARD", 2, func(from, to int) command {
		return command{"ZRANGE", p.name, from, to, "WITHSCORES"}
	})
}

// compareRanges compares an ordered collection. Each element has width items, of which the second is a score.
func compareRanges(p *pair, length string, width int, read func(from, to int) command) string {
	if reason := compareLengths(p, length); reason != "" {
		return reason
	}
	for from, size := 0, minPage; ; {
		source, target := p.fromBoth(read(from, from+size-1))
		if !p.wait() {
			return changedMeanwhile
		}
		a, b := array(source.Val()), array(target.Val())
		if len(a) != len(b) {
			return changedMeanwhile
		}
		for i := range a {
			switch {
			case a[i] == b[i]:
			case i%width == 0:
				return differ(fmt.Sprint("element ", from+i/width), a[i], b[i])
			case !sameScore(text(a[i]), text(b[i])):
				return differ(fmt.Sprintf("the score of %.60q", a[i-1]), a[i], b[i])
			}
		}
		if len(a) < size*width {
			return ""
		}
		from, size = from+size, nextPage(size, a)
	}
}

// sameScore ignores the number of digits, which depends on the release.
func sameScore(a, b string) bool {
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return errX == nil && errY == nil && x == y
}

// checkPages scans a collection on one side, and returns the first reason that check gives for a page.
func checkPages(p *pair, read func(command) *redis.Cmd, scan string, check func(page []any) string) (reason string) {
	for cursor, size := "0", minPage; reason == ""; {
		cmd := read(command{scan, p.name, cursor, "COUNT", size})
		if !p.wait() || len(array(cmd.Val())) != 2 {
			return changedMeanwhile
		}
		page := array(array(cmd.Val())[1])
		if len(page) > 0 {
			reason = check(page)
		}
		if cursor, size = text(array(cmd.Val())[0]), nextPage(size, page); cursor == "0" {
			break
		}
	}
	return reason
}

// compareSet looks up the source's members in the target. If the lengths are equal, the target has no others.
func compareSet(p *pair) string {
	if reason := compareLengths(p, "SCARD"); reason != "" {
		return reason
	}
	return checkPages(p, p.fromSource, "SSCAN", func(members []any) string {
		found := p.fromTarget(append(command{"SMISMEMBER", p.name}, members...))
		if !p.wait() {
			return changedMeanwhile
		}
		for i, is := range array(found.Val()) {
			if is != int64(1) {
				return fmt.Sprintf("the target lacks the member %.60q", members[i])
			}
		}
		return ""
	})
}

// compareHash does not rely on the source's length if that may include expired fields that it has not removed yet.
func compareHash(p *pair) string {
	if !p.source.fieldTTLs {
		if reason := compareLengths(p, "HLEN"); reason != "" {
			return reason
		}
	}
	length := p.fromTarget(command{"HLEN", p.name})
	scanned, reason := compareFields(p)
	if reason != "" || scanned == integer(length) {
		return reason
	}
	return checkPages(p, p.fromTarget, "HSCAN", func(page []any) string {
		fields := fieldsOf(page)
		values := p.fromSource(append(command{"HMGET", p.name}, fields...))
		if !p.wait() {
			return changedMeanwhile
		}
		if i := slices.Index(array(values.Val()), nil); i >= 0 {
			return fmt.Sprintf("only the target has the field %.60q", fields[i])
		}
		return ""
	})
}

func fieldsOf(page []any) (fields []any) {
	for i := 1; i < len(page); i += 2 {
		fields = append(fields, page[i-1])
	}
	return fields
}

// compareFields looks up the source's fields in the target, and counts them.
func compareFields(p *pair) (scanned int64, reason string) {
	reason = checkPages(p, p.fromSource, "HSCAN", func(page []any) string {
		fields := fieldsOf(page)
		scanned += int64(len(fields))
		values := p.fromTarget(append(command{"HMGET", p.name}, fields...))
		source := fieldDeadlines(p, p.source, p.fromSource, fields)
		target := fieldDeadlines(p, p.target, p.fromTarget, fields)
		if !p.wait() {
			return changedMeanwhile
		}
		for i, value := range array(values.Val()) {
			switch {
			case value == nil:
				return fmt.Sprintf("the target lacks the field %.60q", fields[i])
			case value != page[2*i+1]:
				return differ(fmt.Sprintf("the field %.60q", fields[i]), page[2*i+1], value)
			case source(i) != target(i):
				return differ(fmt.Sprintf("the deadline of the field %.60q", fields[i]),
					describeDeadline(source(i)), describeDeadline(target(i)))
			}
		}
		return ""
	})
	return scanned, reason
}

// fieldDeadlines queues a read, if the server has field TTLs. The result gives a field's deadline after the wait.
func fieldDeadlines(p *pair, s *server, read func(command) *redis.Cmd, fields []any) func(field int) int64 {
	if !s.fieldTTLs {
		return func(int) int64 { return noTTL }
	}
	cmd := read(append(command{"HPEXPIRETIME", p.name, "FIELDS", len(fields)}, fields...))
	return func(field int) (at int64) {
		if all := array(cmd.Val()); field < len(all) {
			at, _ = all[field].(int64)
		}
		return min(at, causal.MaxFieldDeadline)
	}
}
