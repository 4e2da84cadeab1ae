package sites

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"shoal/internal/stats"
	. "shoal/test/cluster"
)

// crossed returns the bytes that the nodes of one site have written to those of another.
func crossed(x *WAN, from, to string) (n int64) {
	for _, a := range x.Sites[from] {
		for _, b := range x.Sites[to] {
			n += x.Net.Written(a.IP, b.IP)
		}
	}
	return n
}

// between is crossed in both directions.
func between(x *WAN, a, b string) int64 { return crossed(x, a, b) + crossed(x, b, a) }

// siteSeenBy returns what a node reports about another site.
func siteSeenBy(m *Machine, site string) stats.SiteStatus {
	for _, other := range m.Status().Sites.Others {
		if other.Name == site {
			return other
		}
	}
	m.W.T.Fatalf("%s knows no site %s", m.Name, site)
	return stats.SiteStatus{}
}

// lagOf returns the largest lag that the nodes of a site report behind another.
func lagOf(x *WAN, site, behind string) (most time.Duration) {
	for _, m := range x.Sites[site] {
		most = max(most, time.Duration(siteSeenBy(m, behind).LagMs)*time.Millisecond)
	}
	return most
}

// awaitKeys waits until every node has a number of keys.
func awaitKeys(x *WAN, within time.Duration, keys int) {
	x.T.Helper()
	x.Eventually(within, "every node has the keys", func() string {
		for _, m := range x.All {
			if have := m.Status().OwnKeys; have != int64(keys) {
				return fmt.Sprintf("%s has %d of %d", m.Name, have, keys)
			}
		}
		return ""
	})
}

const numberedKeySize = 10

// The writes last as long as the interval between two reports of clocks, so the result does not depend on when the
// reports fall.
func TestASteadyWriteCrossesOnce(t *testing.T) {
	expensiveInSites(t, func(t *testing.T, x *WAN) {
		const writes, valueSize, span = 8000, 1000, 10 * time.Second
		eu := x.ClientsIn("eu")
		time.Sleep(3 * time.Second)
		written, back, began := -crossed(x, "eu", "us"), -crossed(x, "us", "eu"), time.Now()
		for i := range writes {
			time.Sleep(time.Until(began.Add(time.Duration(i) * span / writes)))
			Do(t, eu[i%3], "SET", NumberedKey(i), RandomValue(valueSize))
		}
		awaitKeys(x, time.Second, writes)
		written += crossed(x, "eu", "us")
		back += crossed(x, "us", "eu")
		overhead := written/writes - numberedKeySize - valueSize
		t.Logf("a write crosses as key + value + %d bytes, and %d come back, with heartbeats and clocks",
			overhead, back/writes)
		if overhead > 150 {
			t.Error("that is more than 150")
		}
		if back/writes > 40 {
			t.Error("that is enough for a frame in answer to each")
		}

		var sent, received int64
		for i := range 3 {
			sent += int64(siteSeenBy(x.Sites["eu"][i], "us").SentBytes)
			received += int64(siteSeenBy(x.Sites["us"][i], "eu").ReceivedBytes)
		}
		if least, most := written*9/10, crossed(x, "eu", "us"); min(sent, received) < least || sent > most {
			t.Errorf("the metrics say %d sent and %d received, want %d to %d", sent, received, least, most)
		}
	})
}

func TestABacklogCrossesOnce(t *testing.T) {
	expensiveInSites(t, func(t *testing.T, x *WAN) {
		const writes, valueSize = 2000, 1000
		eu := x.ClientsIn("eu")
		x.CutOff("us")
		time.Sleep(4 * time.Second)
		for i := range writes {
			Do(t, eu[i%3], "SET", NumberedKey(i), RandomValue(valueSize))
		}
		time.Sleep(time.Second)
		total := func() int64 { return between(x, "eu", "us") + between(x, "sa", "us") }
		bytes, began := -total(), time.Now()
		x.Net.HealAll()
		awaitKeys(x, time.Minute, writes)
		bytes += total()
		times := float64(bytes) / (writes * (numberedKeySize + valueSize))
		t.Logf("the backlog crosses %.2f times, in %v", times, time.Since(began))
		if most := 1.5 + 0.05*float64(x.MostThreads()-1); times > most { // each connection has its heartbeats
			t.Errorf("that is more than %.2f", most)
		}
	})
}

func TestTheLagIsWithinASecondOfTheTruth(t *testing.T) {
	inSites(t, func(t *testing.T, x *WAN) {
		const every = 200 * time.Millisecond
		eu := x.ClientsIn("eu")
		var writtenAt []time.Time
		var recent []time.Duration          // the truth in the last second
		us, arrived := x.ClientsIn("us"), 0 // the keys before that one have arrived
		watch := func(phase string, d time.Duration) {
			worst := time.Duration(0)
			for range d / every {
				Do(t, eu[0], "SET", NumberedKey(len(writtenAt)), 1)
				writtenAt = append(writtenAt, time.Now())
				time.Sleep(every)
				for arrived < len(writtenAt) && Do(t, us[arrived%3], "EXISTS", NumberedKey(arrived)) == int64(1) {
					arrived++
				}
				truth := x.RoundTrip / 2
				if arrived < len(writtenAt) {
					truth = time.Since(writtenAt[arrived])
				}
				lag := lagOf(x, "us", "eu")
				// A node learns that nothing is missing a few round trips after the last write has arrived.
				recent = append(recent, truth)[max(0, len(recent)+1-int(time.Second/every)):]
				off := max(truth-lag, lag-slices.Max(recent))
				worst = max(worst, off)
				if off > time.Second {
					t.Errorf("%s, the lag is %v, and the oldest missing write is %v old", phase, lag, truth)
				}
			}
			t.Logf("%s, the lag is at most %v from the truth", phase, worst)
		}
		time.Sleep(3 * time.Second)
		watch("before the cut", 3*time.Second)
		x.CutOff("us")
		watch("during the cut", 4*time.Second)
		if siteSeenBy(x.Sites["us"][0], "eu").Connected {
			t.Error("the cut has not been noticed")
		}
		watch("later in the cut", 8*time.Second)
		x.Net.HealAll()
		watch("after the cut", 10*time.Second)
		if lag := lagOf(x, "us", "eu"); lag > x.RoundTrip {
			t.Errorf("in the end the lag is %v", lag)
		}
	})
}

// limitLink sets the bytes per second between each two nodes in different sites.
func limitLink(x *WAN, bandwidth int) {
	x.Net.SetBandwidth(func(from, to string) int {
		a, isNode := x.SiteOf.Load(from)
		b, isPeer := x.SiteOf.Load(to)
		if isNode && isPeer && a != b {
			return bandwidth
		}
		return 0
	})
}

func TestASlowLinkDelaysCopiesAndNotHomeCommands(t *testing.T) { fillSlowLink(t, 1) }

func TestThreadsShareASlowLink(t *testing.T) { fillSlowLink(t, 4) }

func fillSlowLink(t *testing.T, threads int) {
	InBubble(t, func(t *testing.T, w *World) {
		const bandwidth, valueSize, writes = 200 << 10, 16 << 10, 1250
		x := w.ThreePerSite(80*time.Millisecond, TwoSites, WithThreads(threads))
		limitLink(x, bandwidth)
		us := x.ClientsIn("us")
		done := make(chan struct{})
		go func() {
			defer close(done)
			for i := range writes {
				if err := us[i%3].Set(Background, NumberedKey(i), RandomValue(valueSize), 0).Err(); err != nil {
					t.Error(err)
				}
				time.Sleep(12 * time.Millisecond)
			}
		}()
		time.Sleep(5 * time.Second) // the speed of the link is unknown at first
		locks, late, slowest, lag := 0, 0, time.Duration(0), time.Duration(0)
		for end := time.Now().Add(10 * time.Second); time.Now().Before(end); locks++ {
			began := time.Now()
			if us[locks%3].Do(Background, "SET", fmt.Sprint("lock:", locks), 1, "NX", "PX", 1000).Err() != nil {
				late++
			}
			slowest = max(slowest, time.Since(began))
			lag = max(lag, lagOf(x, "eu", "us"))
		}
		<-done
		leftOut := uint64(0)
		for _, m := range x.Sites["us"] {
			leftOut += m.Status().Coord.CopiesLeftOut
		}
		t.Logf("%d of %d copies were left out, the slowest of %d home commands took %v, and the lag reached %v",
			leftOut, writes, locks, slowest, lag)
		if leftOut == 0 || lag < time.Second {
			t.Error("the link was not full")
		}
		if late > locks/10 { // a connection that becomes full for the first time delays some
			t.Errorf("%d of %d home commands have failed", late, locks)
		}
		awaitKeys(x, 2*time.Minute, writes)
	})
}

func TestInfoNamesThePrefixesThatNeedTheHomeSite(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		x := w.ThreePerSite(80*time.Millisecond, TwoSites)
		us := x.ClientsIn("us")
		Do(t, us[0], "SET", "lock:1", 1, "NX")
		x.CutOff("us")
		time.Sleep(6 * time.Second)
		WantError(t, us[0], "NOREPLICAS", "SET", "job\r\n:1", 1, "NX")
		info := ""
		for _, c := range us {
			info += Do(t, c, "INFO").(string)
		}
		for _, line := range []string{
			"# Sites", "sites_own:us", "sites_home:eu", "site_eu:own=0,home=1,connected=0,lag_seconds=",
			"sites_sent_home_top1:count=1,prefix=lock:\r\n", `sites_refused_home_top1:count=1,prefix=job\x0d\x0a:`,
		} {
			if !strings.Contains(info, line) {
				t.Errorf("INFO lacks %q", line)
			}
		}
	})
}

// The request waits for longer than its deadline, as it does behind a large write, while heartbeats still come back.
func TestAPopOutlastsAQueueInTheNetwork(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		us := x.ClientsIn("us")
		Do(t, us[0], "RPUSH", "jobs", "one", "two")
		time.Sleep(time.Second)
		drained := time.Now().Add(1500 * time.Millisecond)
		x.Net.SetLatency(func(from, to string) time.Duration {
			a, isNode := x.SiteOf.Load(from)
			b, isPeer := x.SiteOf.Load(to)
			switch {
			case !isNode || !isPeer || a == b:
				return 100 * time.Microsecond
			case a == "us":
				return x.RoundTrip/2 + max(0, time.Until(drained))
			}
			return x.RoundTrip / 2
		})
		Want(t, us[1], "one", "LPOP", "jobs")

		x.CutOff("us")
		began := time.Now()
		WantError(t, us[1], "UNCERTAIN", "LPOP", "jobs")
		if d := time.Since(began); d > 2*time.Second {
			t.Errorf("on a silent link, LPOP fails after %v", d)
		}
	})
}
