package admin

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"shoal/internal/stats"
	"shoal/ring"
)

// owned counts a member's replicas and their keys.
type owned struct {
	replicas int
	keys     int64
}

// byName sorts members so that n2 comes before n10.
func byName(members []ring.Member) []ring.Member {
	list := slices.Clone(members)
	slices.SortFunc(list, func(a, b ring.Member) int { return stats.CompareNames(a.Name, b.Name) })
	return list
}

// owned counts the replicas that a member owns now, and those that it will own once all moves are done.
func (s *survey) owned(m *ring.Map, id ring.NodeID) (has, will owned) {
	for i := range m.Q {
		p := ring.Partition(i)
		if m.Position(p, id) >= 0 {
			has = owned{has.replicas + 1, has.keys + max(0, s.keys[i])}
		}
		if slices.Contains(m.FinalOwnersOf(p), id) {
			will = owned{will.replicas + 1, will.keys + max(0, s.keys[i])}
		}
	}
	return has, will
}

// zones counts the zones of the members that are not being removed, in the site that has the most.
func zones(m *ring.Map) (most int) {
	for _, site := range m.Sites().List {
		seen := map[string]bool{}
		for _, x := range stayingIn(m, site.ID) {
			seen[x.Zone] = true
		}
		most = max(most, len(seen))
	}
	return most
}

// sharingZone counts the partitions that have two replicas in one zone of one site once all moves are done.
func sharingZone(m *ring.Map) (n int) {
	type zone struct {
		site ring.SiteID
		name string
	}
	for i := range m.Q {
		list := m.FinalOwnersOf(ring.Partition(i))
		seen := map[zone]bool{}
		for _, id := range list {
			x, _ := m.Member(id)
			seen[zone{m.SiteOf(id), x.Zone}] = true
		}
		if len(seen) < len(list) {
			n++
		}
	}
	return n
}

// inSite returns the words that limit a statement to a site, or "" if the name is empty.
func inSite(name string) string {
	if name == "" {
		return ""
	}
	return " in site " + name
}

func (x progress) String() string {
	var words []string
	say := func(n int64, one, many string) {
		if n == 1 {
			words = append(words, one)
		} else if n > 0 {
			words = append(words, fmt.Sprintf(many, n))
		}
	}
	say(int64(x.partitions), "1 partition is moving", "%d partitions are moving")
	if x.keys > 0 {
		text := fmt.Sprintf("%d keys to copy at %d per second", x.keys, x.rate)
		if left := x.secondsLeft(); left >= 0 {
			text += ": " + formatSeconds(left) + " left"
		}
		words = append(words, text)
	}
	say(int64(x.fullSyncs), "1 replica is in a full sync", "%d replicas are in a full sync")
	say(int64(x.retired), "1 retired replica awaits deletion", "%d retired replicas await deletion")
	say(int64(x.leaving), "1 node awaits removal", "%d nodes await removal")
	say(int64(x.silent), "1 node does not answer", "%d nodes do not answer")
	say(int64(x.links), "1 link is broken", "%d links are broken")
	say(int64(x.behind), "1 node is catching up", "%d nodes are catching up")
	say(int64(x.databases), "1 strong database has not settled", "%d strong databases have not settled")
	say(int64(x.handovers), "the home site is moving, and awaits 1 node",
		"the home site is moving, and awaits %d nodes")
	if x.stranded > 0 {
		words = append(words, "RING COMMIT must resume the cancelled moves of "+plural(x.stranded, "partition"))
	}
	settled := words == nil
	if settled && x.lost > 0 {
		words = append(words, "data was lost")
	}
	if settled && x.short > 0 {
		words = append(words, "RING COMMIT must still add replicas to "+plural(x.short, "partition"))
	}
	if len(x.full) == 1 {
		words = append(words, "the disk of "+x.full[0]+" is full")
	} else if len(x.full) > 1 {
		words = append(words, "the disks of "+strings.Join(x.full, ", ")+" are full")
	}
	switch {
	case words == nil:
		return "settled"
	case settled:
		return "settled, but " + strings.Join(words, ", and ")
	}
	return strings.Join(words, "; ")
}

// lines is the output of RING PROGRESS, which `shoal ring --wait` parses.
func (x progress) lines() string {
	oneIf := map[bool]int{true: 1}
	return fmt.Sprintf("settled:%d\npartitions:%d\nkeys:%d\nkeys_per_second:%d\nseconds:%d\nfills:%d\nformer:%d\n"+
		"leaving:%d\nsilent:%d\nbehind:%d\nlost:%d\nbroken_links:%d\ndatabases:%d\n"+
		"cancelled:%d\nsilent_leaving:%d\ndatabases_without_majority:%d\nhandovers:%d\nring_without_majority:%d\n"+
		"short:%d\nn:%d\n",
		oneIf[x.done()], x.partitions, x.keys, x.rate, x.secondsLeft(), x.fullSyncs, x.retired,
		x.leaving, x.silent, x.behind, x.lost, x.links, x.databases, x.stranded, x.silentLeaving, x.noMajority,
		x.handovers, oneIf[x.frozen], x.short, x.n)
}

// plural returns a number with its noun.
func plural[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// joinNumbers separates numbers by sep.
func joinNumbers(numbers []int, sep string) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(numbers), "[]"), " ", sep)
}

func formatBytes(n float64) string {
	for _, unit := range []string{"B", "KB", "MB", "GB"} {
		if n < 999.5 { // anything above would be rounded to 1e+03
			return fmt.Sprintf("%.3g %s", n, unit)
		}
		n /= 1000
	}
	return fmt.Sprintf("%.4g TB", n)
}

func formatSeconds(seconds int64) string { return (time.Duration(seconds) * time.Second).String() }
