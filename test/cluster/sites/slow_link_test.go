package sites

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// In these tests a value takes sixteen times as long as its deadlines allow for.
const slowBandwidth, slowValue = 256 << 10, 4 << 20

// bytesTo returns what the nodes of eu have sent to those of another site.
func bytesTo(x *WAN, site string) (crossed int64) {
	for _, a := range x.Sites["eu"] {
		for _, b := range x.Sites[site] {
			crossed += x.Net.Written(a.IP, b.IP)
		}
	}
	return crossed
}

// wantCopies waits until a link would have drained, and checks how many copies of the value have crossed it.
func wantCopies(t *testing.T, x *WAN, db int, most int64) {
	t.Helper()
	time.Sleep(time.Minute)
	if copies := bytesTo(x, "us") / slowValue; copies > most {
		t.Errorf("%d copies have crossed, want at most %d", copies, most)
	}
	Want(t, x.Sites["us"][0].Client(Database(db), Patient), slowValue, "STRLEN", "large")
}

func TestALargeWriteIsNotRepeatedOnASlowLink(t *testing.T) {
	for name, db := range map[string]int{"merging": 0, "strong": 1} {
		t.Run(name, func(t *testing.T) {
			InTwoSites(t, func(t *testing.T, x *WAN) {
				x.MakeStrong(1, x.All[0])
				wantVoters(x, 1, "eu", "eu eu eu us us")
				limitLink(x, slowBandwidth)
				Do(t, x.All[0].Client(Database(db), Patient), "SET", "large", RandomValue(slowValue))
				wantCopies(t, x, db, 2) // to two voters; or as a write, and in the sync that has missed it
			})
		})
	}
}

func TestASiteWithALargeValueIsAddedOverASlowLink(t *testing.T) {
	for name, db := range map[string]int{"merging": 0, "strong": 1} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, func(t *testing.T, w *World) {
				x := w.ThreePerSite(oceanTrip, []string{"eu"})
				x.MakeStrong(1, x.All[0])
				c := x.All[0].Client(Database(db), Patient)
				Do(t, c, "SET", "large", RandomValue(slowValue))
				join(x, "us", 3)
				limitLink(x, slowBandwidth)
				Want(t, c, "OK", "SITE", "ADD", "us")
				w.AwaitSettled(x.All[0])
				// A strong database gets two voters there, and the third node may be chosen while partitions move.
				wantCopies(t, x, db, int64(1+2*db))
			})
		})
	}
}

func TestNoSnapshotIsRepeatedForARemovedLearner(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(oceanTrip, []string{"eu"})
		x.MakeStrong(1, x.All[0])
		c := x.All[0].Client(Database(1), Patient)
		Do(t, c, "SET", "large", RandomValue(slowValue))
		join(x, "us", 3)
		limitLink(x, slowBandwidth)
		Want(t, c, "OK", "SITE", "ADD", "us")
		x.Eventually(time.Minute, "a snapshot is under way", func() string {
			if bytesTo(x, "us") < slowValue/4 {
				return "not yet"
			}
			return ""
		})
		Want(t, c, "OK", "RING", "REPLICAS", 0, "SITE", "us")
		time.Sleep(30 * time.Second) // for the copies that have begun
		before := bytesTo(x, "us")
		time.Sleep(20 * time.Second)
		if crossed := bytesTo(x, "us") - before; crossed > slowValue/4 {
			t.Errorf("another %d bytes have crossed", crossed)
		}
	})
}

func TestASwitchEndsOnlyWhenTheOtherSiteHasTheCopy(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		Do(t, x.All[0].Client(Database(1), Patient), "SET", "large", RandomValue(slowValue))
		time.Sleep(5 * time.Second)
		limitLink(x, 2*slowBandwidth)
		c := x.All[0].Client()
		Want(t, c, "OK", "STRONG", "ON", 1)
		x.Eventually(time.Minute, "the database is strong", func() string {
			d := DatabaseStatus(t, c, 1)
			if d.Mode != "strong" {
				return d.Mode
			}
			if len(d.Voters) < 5 || d.Lag > 0 {
				t.Errorf("it is strong before all voters have the copy: %+v", d)
			}
			return ""
		})
		x.AwaitMode(1, "strong", x.All[0])
		before := bytesTo(x, "us")
		x.MakeMerging(1, x.All[0])
		if copies := (bytesTo(x, "us") - before) / slowValue; copies > 2 {
			t.Errorf("%d copies have crossed for the switch back", copies)
		}
	})
}

func TestImportSettleWaitsForTheOtherSite(t *testing.T) {
	for name, db := range map[string]int{"merging": 0, "strong": 1} {
		t.Run(name, func(t *testing.T) {
			InTwoSites(t, func(t *testing.T, x *WAN) {
				x.MakeStrong(1, x.All[0])
				wantVoters(x, 1, "eu", "eu eu eu us us")
				limitLink(x, slowBandwidth)
				c := x.All[0].Client(Database(db), Patient)
				Do(t, c, "SET", "large", RandomValue(slowValue))
				WantError(t, c, "TIMEOUT", "IMPORT", "SETTLE", 5000)
				Want(t, c, "OK", "IMPORT", "SETTLE", 60_000)
				if crossed := bytesTo(x, "us"); crossed < int64(1+db)*slowValue {
					t.Errorf("only %d bytes have crossed", crossed)
				}
			})
		})
	}
}

// healSlowly writes keys with a prefix in eu during a cut, and then connects the sites by a slow link.
func healSlowly(t *testing.T, x *WAN, prefix string, keys, valueSize, bandwidth int) {
	x.CutOff("us")
	awaitCut(x)
	c := x.Sites["eu"][0].Client()
	for i := range keys {
		Do(t, c, "SET", fmt.Sprint(prefix, i), RandomValue(valueSize))
	}
	limitLink(x, bandwidth)
	x.Net.HealAll()
	x.Eventually(10*time.Second, "the sites are connected", func() string {
		for _, m := range x.Sites["us"] {
			if !siteSeenBy(m, "eu").Connected {
				return m.Name + " is not"
			}
		}
		return ""
	})
}

func TestASnapshotHasTheBacklogOfAnotherSiteOrSaysThatItLacksIt(t *testing.T) {
	isBehind := func(t *testing.T, x *WAN) bool {
		header := Do(t, x.Sites["us"][0].Client(Patient), "SNAPSHOT", "OPEN", 0).(string)
		return strings.Contains(header, `"behind_site":true`)
	}
	const inFirstPartition = "{06S}" // slot 0
	t.Run("short backlog", func(t *testing.T) {
		InTwoSites(t, func(t *testing.T, x *WAN) {
			healSlowly(t, x, inFirstPartition, 50, 20<<10, slowBandwidth)
			entries, err := SnapshotOf(t, x.Sites["us"][0], inFirstPartition)
			if err != nil || len(entries) != 50 || isBehind(t, x) {
				t.Errorf("the snapshot has %d of 50 keys: %v", len(entries), err)
			}
		})
	})
	t.Run("long backlog", func(t *testing.T) {
		InTwoSites(t, func(t *testing.T, x *WAN) {
			healSlowly(t, x, inFirstPartition, 500, 20<<10, slowBandwidth)
			if !isBehind(t, x) {
				t.Error("the snapshot claims to be complete")
			}
		})
	})
	t.Run("cut", func(t *testing.T) {
		InTwoSites(t, func(t *testing.T, x *WAN) {
			x.CutOff("us")
			awaitCut(x)
			if !isBehind(t, x) {
				t.Error("the snapshot claims to be complete")
			}
		})
	})
}

// crossBacklog lets a backlog cross a link with that many bytes per second, and returns how many times it has crossed.
func crossBacklog(t *testing.T, x *WAN, bandwidth int) (times float64) {
	const keys, valueSize = 400, 20 << 10
	healSlowly(t, x, "k", keys, valueSize, bandwidth)
	before := bytesTo(x, "us")
	awaitKeys(x, 10*time.Minute, keys)
	return float64(bytesTo(x, "us")-before) / (keys * valueSize)
}

func allPartitions(o *node.Options) { o.Partitions = 256 }

func TestABacklogIsNotRepeatedOnASlowLink(t *testing.T) {
	for _, threads := range Variants([]int{1}, 4) {
		t.Run(fmt.Sprint("threads=", threads), func(t *testing.T) {
			var times [3]float64 // the order of goroutines varies, and with it the number of late answers
			for i := range times {
				InTwoSites(t, func(t *testing.T, x *WAN) {
					times[i] = crossBacklog(t, x, threads*slowBandwidth/8)
				}, allPartitions, WithThreads(threads))
			}
			slices.Sort(times[:])
			if median := times[1]; median > 1.3 {
				t.Errorf("the backlog crosses %.2f times", times)
			}
		})
	}
}

// The network queues half a minute of traffic here, so some connections time out and some rows are repeated.
func TestABacklogCrossesALinkThatIsTooSlowForItsThreads(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		t.Logf("the backlog crosses %.2f times", crossBacklog(t, x, slowBandwidth/8))
	}, allPartitions, WithThreads(4))
}

// Without more time for its second attempt, each one would be late and would fill the link again.
func TestALargeHomeCommandCrossesASlowLink(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		const size = 2 << 20
		x := w.ThreePerSite(80*time.Millisecond, TwoSites)
		limitLink(x, slowBandwidth)
		for _, m := range x.Sites["us"] { // two of them forward it to the third
			c, key := m.Client(Patient), "{large}"+m.Name
			if set, err := c.SetNX(Background, key, RandomValue(size), 0).Result(); !set {
				t.Fatalf("SETNX at %s has failed: %v", m.Name, err)
			}
			time.Sleep(30 * time.Second)
			Want(t, c, size, "STRLEN", key)
		}
	})
}

func TestARefusalNamesTheLinkThatDelaysAHomeCommand(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		delayFrom(x, "us", 2*time.Second)
		time.Sleep(7 * time.Second)
		us := x.Sites["us"][0].Client(Patient)
		WantError(t, us, "TRYAGAIN the command did not reach the other site in time", "SET", "lock", 1, "NX")
	})
}

// delayFrom raises the latency from one site to the others by a third of a second per second, as a growing queue would.
func delayFrom(x *WAN, site string, most time.Duration) {
	began := time.Now()
	x.Net.SetLatency(func(from, to string) time.Duration {
		a, isNode := x.SiteOf.Load(from)
		b, isPeer := x.SiteOf.Load(to)
		switch {
		case !isNode || !isPeer || a == b:
			return 100 * time.Microsecond
		case a != site:
			return x.RoundTrip / 2
		}
		return min(time.Since(began)/3, most)
	})
}
