package mutants

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// siteMutants break the order between the commands that a site runs itself and those that it sends home.
var siteMutants = []mutant{
	{
		"a read at home does not follow the writes of its site", "coord/site_remote.go",
		"if keepsOrder(p.op) {", "if p.op.Code.Write() {",
		"./test/sim", "TestAReadAtHomeFollowsALocalWrite",
	},
	{
		"the reply to a read at home precedes the writes that it shows", "coord/site_remote.go",
		"if !keepsOrder(p.op) ||", "if !p.op.Code.Write() ||",
		"./test/cluster/sites", "TestASiteKeepsWhatItHasReadAtHome",
	},
	{
		"a read of a home key and another key goes home directly", "coord/site_remote.go",
		"m.Remote.namesLocalKey(op):", "false:",
		"./test/cluster/sites", "TestAReadAtHomeFollowsTheWritesOfItsSite",
	},
	{
		"a read at home leaves from any owner", "coord/election_contest.go",
		"return keepsOrder(op) ||", "return op.Code.Write() ||",
		"./test/sim", "TestAReadAtHomeLeavesFromTheCoordinator",
	},
	{
		"a home command takes one key of a transaction for all", "coord/site_follow.go",
		"rep.Clock.Base(d.Actor) < d.Seq", "!rep.Clock.Contains(d)",
		"./test/sim", "TestHomeCommandsFollowEachKeyOfATransaction",
	},
	{
		"a home command overtakes a flush on a congested link", "coord/site_crossing.go",
		"range x.receivers(p) {", "range x.receivers(p) {\nif x.cfg.Congested(to) { continue }",
		"./test/sim", "TestAHomeCommandFollowsAFlush",
	},
	{
		"a home command gives up on a slow link after one deadline", "coord/site_follow.go",
		"followPatience = linkPatience - 2", "followPatience = 0",
		"./test/sim", "TestAHomeCommandAwaitsItsSitesWriteOnASlowLink",
	},
	{
		"a home command runs without the writes that it has waited for", "coord/site_follow.go",
		"!f.arrived(w) && f.canStore(w)", "w == nil",
		"./test/sim", "TestAHomeCommandIsRefusedUntilItsSitesWriteHasCrossed",
	},
	{
		"a reply precedes its site's quorum for a large collection", "coord/site_confirm.go",
		"if row.Large() {", "if false {",
		"./test/sim", "TestALargeCollectionOfATransactionIsConfirmedByAQuorum",
	},
	{
		"a relayed home command does not follow the writes of its site", "coord/forward.go",
		"f.follower.announce(p.forward.target, p.id, p.origin.keys, 0)", "",
		"./test/sim", "TestARelayedHomeCommandFollowsItsSitesWrite",
	},
	{
		"a relay passes a result on before it has the writes", "coord/forward.go",
		"f.follower.holdResult(p, it.Result)", "false",
		"./test/sim", "TestALocalReadFollowsARelayedHomeCommand",
	},
	{
		"a coordinator takes a relayed home command for one of its own site", "coord/route.go",
		" || it.Has(wire.FlagRelayed)", "",
		"./test/cluster/sites", "TestHomeCommandsFollowTheWritesOfACutWhileTheLinksReturn",
	},
	{
		"small rows are fetched over a congested link", "internal/node/memberconfig.go",
		"OfferBytes: offerBytes", "OfferBytes: 0",
		"./test/cluster/sites", "TestASiteReadsItsHomeWritesBehindLongQueues",
	},
	{
		"rows of any size go with a home command", "coord/site_follow.go",
		"size <= f.cfg.OfferBytes && ", "",
		"./test/sim", "TestALargerRowIsNotSentUnasked",
	},
	{
		"rows with a home rule go with a home command", "coord/site_follow.go",
		" && !f.sites.hasHomeRule(k.Key)", "",
		"./test/sim", "TestARowWithAHomeRuleIsNotSentUnasked",
	},
	{
		"a reply goes without its writes after a short silence", "coord/site_follow.go",
		"f.now < w.until || p.forward.target != 0", "f.now < w.until",
		"./test/sim", "TestAReplyAwaitsItsWritesThroughAShortSilence",
	},
	{
		"a large home command is late on each attempt", "coord/site_remote.go",
		"weight*wire.SlowestLink", "weight",
		"./test/cluster/sites", "TestALargeHomeCommandCrossesASlowLink",
	},
	{
		"a large home command is given up while it crosses", "coord/site_remote.go",
		" + r.cfg.Travel.Time(r.slowWeight(p.op))", "",
		"./test/cluster/sites", "TestALargeHomeCommandCrossesASlowLink",
	},
	{
		"a coordinator ends a lock whose renewal is on a slow link", "coord/lock_keeper.go",
		"k.mail.overdue(h.from, h.expires)", "k.now >= h.expires",
		"./test/cluster/sites", "TestATransactionKeepsItsLocksWhileItsValueCrosses",
	},
	{
		"a link counts as silent while a fragment arrives", "internal/transport/tcp/reader.go",
		"if rd.flow != nil { // on a slow", "if rd.flow != nil && rd.w-rd.r >= n { // on a slow",
		"./test/cluster/sites", "TestATransactionKeepsItsLocksWhileItsValueCrosses",
	},
	{
		"a transaction gives up a lock whose renewal is on a slow link", "coord/lock_acquirer.go",
		"a.mail.overdue(t.path, t.heard+a.cfg.Timeout)", "a.now >= t.heard+a.cfg.Timeout",
		"./test/cluster/sites", "TestATransactionKeepsItsLocksWhileItsValueCrosses",
	},
}

var productSeed = flag.String("product-seed", "1", "the first seed of TestTheProductOnACongestedLink")

// These changes are no bugs: clients must not notice that every copy between sites is left out.
func TestTheProductOnACongestedLink(t *testing.T) {
	t.Run("rows are fetched", func(t *testing.T) {
		runProduct(t, overlayOf(t, "coord/site_crossing.go", "x.cfg.Congested(to)", "true"))
	})
	t.Run("small rows go with home commands", func(t *testing.T) {
		runProduct(t, overlayOf(t, "internal/node/assemble.go", "n.transport.Congested(peer, span)", "true"))
	})
}

// runProduct compares a changed program with Redis. Nothing is evicted, because the other site would choose by its
// outdated rows.
func runProduct(t *testing.T, changed string) {
	const options = "mode=db0,mode=db1,state=healthy,sites=away,sites=mixed-rules,features=watch,features=multi," +
		"features=scripts,features=pipelines,features=blocking,features=tracking,features=ttls"
	program := filepath.Join(t.TempDir(), "shoal")
	for _, args := range [][]string{
		{"build", changed, "-tags", "lowered", "-o", program, "./cmd/shoal"},
		{
			"run", "./test/compat/differ", "product", "--redis", os.Getenv("TEST_REDIS_74"), "--shoal", program,
			"--lowered", "--only", options, "--from", *productSeed, "--seeds", "120", "--failures", "5",
		},
	} {
		run := exec.CommandContext(t.Context(), "go", args...)
		run.Dir, run.Stdout, run.Stderr = root, t.Output(), t.Output()
		must(t, run.Run())
	}
}
