package sites

import (
	"fmt"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

// restartSite stops all nodes of a site, and starts them again after meanwhile has run.
func restartSite(t *testing.T, x *WAN, site string, meanwhile func()) {
	for _, m := range x.Sites[site] {
		m.Stop()
	}
	meanwhile()
	for _, m := range x.Sites[site] {
		if err := m.Start(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestARestartedSiteIsReadyOnlyWithTheWritesThatItMissed(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		exists := []any{"EXISTS"}
		restartSite(t, x, "us", func() {
			c := x.Sites["eu"][0].Client()
			for i := range 200 {
				key := fmt.Sprint("k", i)
				Do(t, c, "SET", key, RandomValue(4<<10))
				exists = append(exists, key)
			}
			limitLink(x, slowBandwidth)
		})
		for _, m := range x.Sites["us"] {
			m.AwaitReadyz(30 * time.Second)
			if n := Do(t, m.Client(), exists...); n != int64(200) {
				t.Errorf("%s is ready with %d of 200 keys", m.Name, n)
			}
		}
	})
}

func TestARestartedSiteWaitsForTheOthersToConnect(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		restartSite(t, x, "us", func() {
			Do(t, x.Sites["eu"][0].Client(), "SET", "k", "v")
			x.CutOff("us")
		})
		heal := time.AfterFunc(time.Second, x.Net.HealAll)
		defer heal.Stop()
		m := x.Sites["us"][2] // which has started last
		m.AwaitReadyz(30 * time.Second)
		Want(t, m.Client(), "v", "GET", "k")
	})
}

func TestASlowLinkDelaysReadinessByAMinuteAtMost(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		restartSite(t, x, "us", func() {
			Do(t, x.Sites["eu"][0].Client(Patient), "SET", "large", RandomValue(6*slowValue))
			limitLink(x, slowBandwidth)
		})
		time.Sleep(30 * time.Second)
		m := x.Sites["us"][0]
		if why := m.Life.Node.NotReady(); !strings.Contains(why, "the writes of other sites are still arriving") {
			t.Errorf("the reason is %q", why)
		}
		m.AwaitReadyz(35 * time.Second)
		x.WantLogged("may lack writes of other sites")
	})
}

func TestASiteThatIsCutOffBecomesReady(t *testing.T) {
	InTwoSites(t, func(t *testing.T, x *WAN) {
		restartSite(t, x, "us", func() { x.CutOff("us") })
		for _, m := range x.Sites["us"] {
			m.AwaitReadyz(15 * time.Second)
		}
		x.WantLogged("may lack writes of other sites")
	})
}

func TestASiteWarnsIfTooFewOwnersOfAnotherAreUp(t *testing.T) {
	for down := range 3 {
		t.Run(fmt.Sprint(down, " down"), func(t *testing.T) {
			InTwoSites(t, func(t *testing.T, x *WAN) {
				restartSite(t, x, "us", func() {
					for _, m := range x.Sites["eu"][:down] {
						m.Stop()
					}
				})
				for _, m := range x.Sites["us"] {
					m.AwaitReadyz(15 * time.Second)
				}
				if warns := strings.Contains(x.Logs.String(), "may lack writes of other sites"); warns != (down == 2) {
					t.Errorf("a node warns: %t", warns)
				}
			})
		})
	}
}
