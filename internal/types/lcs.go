package types

import (
	"slices"

	"shoal/internal/causal"
)

var lcsCommand = []*Command{
	{Name: "lcs", Code: 29, Arity: -3, Flags: LargeReply, Keys: twoKeys, Across: lcs, Help: Help{
		Summary: "Finds the longest common subsequence of two strings", Since: "7.0.0", Group: groupString,
		Complexity: "O(N*M) where N and M are the lengths of the strings",
		ACL:        aclString, KeyFlags: keyRead, Args: []Argument{
			{Name: "key1", Kind: "key"}, {Name: "key2", Kind: "key"}, optional(Token("len", "LEN")),
			optional(Token("idx", "IDX")),
			optional(Argument{Name: "min-match-len", Kind: "integer", Token: "MINMATCHLEN"}),
			optional(Token("withmatchlen", "WITHMATCHLEN"))}}},
}

// lcsOptions holds the options of LCS key1 key2 [LEN] [IDX] [MINMATCHLEN n] [WITHMATCHLEN].
type lcsOptions struct {
	length, places, lengths bool
	least                   int64
}

func lcs(s *Space, args [][]byte) Reply {
	if !s.Has(args[0], args[1]) {
		return Reply{Form: Error, Err: s.lack()}
	}
	var texts [2][]byte
	for i := range texts {
		wrong := false
		s.On(args[i], func(c *Call) {
			v := c.shown()
			wrong = v != nil && v.Kind != causal.KindString
			texts[i] = payload(v)
		})
		if wrong {
			return Reply{Form: Error, Err: "ERR The specified keys must contain string values"}
		}
	}
	return lcsOf(texts[0], texts[1], args[2:])
}

// maxTable bounds the cells of the LCS table. Each takes 4 bytes and a few nanoseconds, during which the node does
// nothing else.
const maxTable = (64 << 20) / 4

const errLCSTooLarge = "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"

// lcsOf returns the reply of LCS for two strings and its options.
func lcsOf(a, b []byte, options [][]byte) Reply {
	o, errText := readLCS(options)
	if errText == "" && (len(a)+1)*(len(b)+1) > maxTable {
		errText = errLCSTooLarge
	}
	if errText != "" {
		return Reply{Form: Error, Err: errText}
	}
	table, width := lengths(a, b), len(b)+1
	total := int(table[len(a)*width+len(b)])
	switch {
	case o.length:
		return Reply{Form: Int, Int: int64(total)}
	case !o.places:
		return Reply{Form: Bulk, Value: common(a, b, table, total)}
	}
	return Reply{Form: Tree, Value: o.matches(a, b, table, total)}
}

func readLCS(args [][]byte) (o lcsOptions, errText string) {
	for ; len(args) > 0; args = args[1:] {
		switch {
		case Is(args[0], "len"):
			o.length = true
		case Is(args[0], "idx"):
			o.places = true
		case Is(args[0], "withmatchlen"):
			o.lengths = true
		case Is(args[0], "minmatchlen") && len(args) > 1:
			n, ok := ParseInt(args[1])
			if !ok {
				return o, errNotInteger
			}
			o.least, args = max(0, n), args[1:]
		default:
			return o, errSyntax
		}
	}
	if o.length && o.places {
		return o, "ERR If you want both the length and indexes, please just use IDX."
	}
	return o, ""
}

// lengths holds, for each i and j, the length of the longest common subsequence of a[:i] and b[:j].
func lengths(a, b []byte) []uint32 {
	width := len(b) + 1
	table := make([]uint32, (len(a)+1)*width)
	for i := range a {
		above, row := table[i*width:(i+1)*width], table[(i+1)*width:(i+2)*width]
		for j := range b {
			if a[i] == b[j] {
				row[j+1] = above[j] + 1
			} else {
				row[j+1] = max(above[j+1], row[j])
			}
		}
	}
	return table
}

// back traces the table backwards and calls match with the positions of each common byte, last first. It breaks ties as
// Redis does.
func back(a, b []byte, table []uint32, match func(i, j int)) {
	width := len(b) + 1
	for i, j := len(a), len(b); i > 0 && j > 0; {
		switch {
		case a[i-1] == b[j-1]:
			i, j = i-1, j-1
			match(i, j)
		case table[(i-1)*width+j] > table[i*width+j-1]:
			i--
		default:
			j--
		}
	}
}

func common(a, b []byte, table []uint32, total int) []byte {
	out := make([]byte, 0, total)
	back(a, b, table, func(i, _ int) { out = append(out, a[i]) })
	slices.Reverse(out)
	return out
}

// matches lists the runs that both strings have in common, the last first.
func (o *lcsOptions) matches(a, b []byte, table []uint32, total int) []byte {
	type run struct{ a, b, n int }
	var runs []run
	back(a, b, table, func(i, j int) {
		if last := len(runs) - 1; last >= 0 && runs[last].a == i+1 && runs[last].b == j+1 {
			runs[last] = run{i, j, runs[last].n + 1}
		} else {
			runs = append(runs, run{i, j, 1})
		}
	})
	runs = slices.DeleteFunc(runs, func(r run) bool { return int64(r.n) < o.least })
	out := appendBulk(appendMap(nil, 2), "matches")
	out = appendArray(out, len(runs))
	for _, r := range runs {
		if o.lengths {
			out = appendArray(out, 3)
		} else {
			out = appendArray(out, 2)
		}
		for _, from := range []int{r.a, r.b} {
			out = appendInt(appendInt(appendArray(out, 2), int64(from)), int64(from+r.n-1))
		}
		if o.lengths {
			out = appendInt(out, int64(r.n))
		}
	}
	return appendInt(appendBulk(out, "len"), int64(total))
}
