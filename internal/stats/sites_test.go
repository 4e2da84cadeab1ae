package stats

import (
	"fmt"
	"slices"
	"testing"

	"shoal/resp"
)

func TestNothingOfSitesAppearsWithoutThem(t *testing.T) {
	st := aStatus()
	if fields, section := Info(SitesSection, st, nil), Document(st)[SitesSection]; fields != nil || section != nil {
		t.Errorf("INFO has %v, and /status.json %v", fields, section)
	}
}

func TestSitesInInfo(t *testing.T) {
	var refused Prefixes
	refused.Add([]byte("a,b=\r\n\xff:"))
	st := aStatus()
	st.Sites = SitesStatus{
		Own: "us", Home: "eu", RefusedHome: refused.Top(),
		Others: []SiteStatus{{Name: "eu", Connected: true, LagMs: 40, SentBytes: 7, ReceivedBytes: 9}},
	}
	got := Info(SitesSection, st, nil)
	for name, value := range map[string]string{
		"sites_own": "us", "sites_home": "eu", "site_us": "own=1,home=0",
		"site_eu": "own=0,home=1,connected=1,lag_seconds=0.040000,partitions_behind=0,sent_bytes=7,received_bytes=9",

		"sites_refused_home_top1": `count=1,prefix=a\x2cb\x3d\x0d\x0a\xff:`,
	} {
		if !slices.Contains(got, resp.InfoField{Name: name, Value: value}) {
			t.Errorf("%s:%s is not in %v", name, value, got)
		}
	}
}

func TestAFrequentPrefixOutlastsRareOnes(t *testing.T) {
	var p Prefixes
	for i := range 10_000 {
		p.Add(fmt.Append(nil, "key", i))
		if i >= 5000 && i%10 == 0 {
			p.Add([]byte("lock:"))
		}
	}
	if top := p.Top(); len(p.list) > countedPrefixes || top[0] != (PrefixCount{"lock:", 500}) {
		t.Errorf("%d prefixes are kept, and the top is %v", len(p.list), top)
	}
}
