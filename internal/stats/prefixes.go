package stats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const (
	countedPrefixes = 32
	shownPrefixes   = 5
)

// Prefixes finds the most frequent key prefixes in bounded memory. A new prefix takes the place and the weight of the
// lightest one, so any that makes up more than 1/countedPrefixes of all is kept. The zero value is empty.
type Prefixes struct{ list []countedPrefix }

type countedPrefix struct {
	prefix string
	count  uint64 // since it was last added to the list
	weight uint64 // count, plus the weight of the prefix that it replaced
}

// PrefixCount is how often a prefix was seen, at least.
type PrefixCount struct {
	Prefix string `json:"prefix"` // see escapePrefix
	Count  uint64 `json:"count"`
}

// Add counts a prefix.
func (p *Prefixes) Add(prefix []byte) {
	lightest := 0
	for i := range p.list {
		x := &p.list[i]
		if x.prefix == string(prefix) {
			x.count++
			x.weight++
			return
		}
		if x.weight < p.list[lightest].weight {
			lightest = i
		}
	}
	added := countedPrefix{prefix: string(prefix), count: 1, weight: 1}
	if len(p.list) < countedPrefixes {
		p.list = append(p.list, added)
		return
	}
	added.weight += p.list[lightest].weight
	p.list[lightest] = added
}

// Top returns the most frequent prefixes, in that order.
func (p *Prefixes) Top() []PrefixCount {
	list := slices.Clone(p.list)
	slices.SortStableFunc(list, func(a, b countedPrefix) int { return cmp.Compare(b.count, a.count) })
	top := []PrefixCount{}
	for _, x := range list[:min(len(list), shownPrefixes)] {
		top = append(top, PrefixCount{escapePrefix(x.prefix), x.count})
	}
	return top
}

// escapePrefix writes \xNN for each byte that is not visible ASCII, or that could end a field of INFO.
func escapePrefix(prefix string) string {
	var b strings.Builder
	for _, c := range []byte(prefix) {
		if c <= ' ' || c > '~' || strings.IndexByte(`,=\`, c) >= 0 {
			fmt.Fprintf(&b, `\x%02x`, c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}
