package arch

import (
	"os"
	"strings"
	"testing"
)

// module is the import path of the repository's root.
const module = "shoal"

// floors is the import order, ground floor first. A package imports only packages of lower floors, so packages of one
// floor never import each other: coord and antientropy meet in member, and resp and statushttp declare the
// interfaces they need instead of importing it. A package that is not listed has no place yet; give it one here.
//
// The top floor is cmd/* and test/*. Nothing under test is imported, with two exceptions: packages under test import
// each other, and the binary may carry the simulator (topFloor).
var floors = [][]string{
	{"internal/binread", "internal/carve"},
	{"internal/btree", "internal/tally", "internal/loglimit", "internal/lua/libm", "engine/files", "internal/conflict",
		"internal/tool/backup/store", "internal/tool/progress", "internal/tool/harness", "internal/tool/refusal",
		"internal/sleep", "internal/invariant", "internal/timeline"},
	{"internal/causal", "ring", "internal/rdb", "internal/conf", "internal/lua",
		"internal/tool/migrate/spool", "internal/tool/verify"},
	{"internal/types", "internal/lua/stdlib", "internal/process", "internal/sentinel"},
	{"internal/wire", "internal/script", "internal/acl", "internal/transport/secure", "internal/snapshot",
		"internal/tool/migrate/rewrite"},
	{"internal/transport/loop", "internal/pubsub", "engine/format", "resp/plan", "resp/proto", "internal/topkeys",
		"internal/evict", "internal/durable", "internal/snapshot/online", "internal/conflict/policy", "internal/runner",
		"internal/tool/migrate/aof", "internal/tool/remote"},
	{"engine/wal", "engine/sorted", "engine/pages", "internal/catalog", "internal/statushttp", "ring/gossip",
		"internal/tool/migrate/apply", "internal/tool/migrate/psync", "internal/tool/room", "internal/strong",
		"engine/expiries", "internal/shipping"},
	{"engine/rows", "engine/rowfiles", "engine/format1", "internal/transport/tcp", "coord", "antientropy",
		"resp", "internal/tool/migrate/load", "internal/tool/backup"},
	{"engine", "handoff", "internal/webconsole", "internal/tool/migrate/compare", "internal/tool/migrate/scan"},
	{"internal/member", "internal/stats", "internal/tool/migrate/follow", "internal/tool/migrate/survey"},
	{"internal/discovery", "internal/admin"},
	{"internal/executor"},
	{"internal/node"},
}

// tools holds the clients of a cluster. Only the top floor and other tools may import them.
const tools = "internal/tool"

// examples holds the programs of the manual. They are on the top floor, and tests may import them.
const examples = "docs/examples"

// topFloor says which packages of the top floor may be imported from where (both are prefixes of whole path elements).
var topFloor = []struct{ importer, imported string }{
	{"test", "test"},
	{"test", examples},
	{examples, examples},
	{"cmd", "test/sim"},
}

// pure packages are values in, values out. Time comes in as a number, chance as a seed; effects go out as values.
// That makes a whole cluster replayable from one seed. They import pure packages only.
var pure = []string{
	"internal/carve",
	"internal/binread", "internal/discovery", "resp/plan", "internal/lua", "internal/lua/libm", "internal/lua/stdlib",
	"internal/btree", "internal/tally", "internal/causal", "ring", "internal/rdb", "internal/conf", "internal/types",
	"internal/script", "internal/acl", "internal/wire", "internal/pubsub", "engine/format", "coord", "handoff",
	"antientropy", "internal/conflict", "internal/member", "internal/evict", "internal/durable", "internal/snapshot",
	"internal/tool/migrate/rewrite", "internal/conflict/policy", "internal/strong", "internal/invariant",
	"internal/shipping",
	"internal/runner", "internal/sentinel",
}

// impureImports are the standard packages a pure package must not import, each with everything below it.
var impureImports = []struct{ path, why string }{
	{"crypto/rand", "chance comes in as a seed"},
	{"hash/maphash", "its seed differs from run to run"},
	{"log", "it writes; return what is worth telling"},
	{"math/rand", "chance comes in as a seed"},
	{"net", "no input or output"},
	{"os", "no input or output"},
	{"reflect", "it walks maps in no order"},
	{"runtime", "it sees goroutines and finalizers"},
	{"sync", "no locks: one caller owns the value"},
	{"syscall", "no input or output"},
	{"time", "time comes in as now int64, unix ms"},
	{"unsafe", "bytes decoded from peers must not reach it"},
}

// unsafeFile is the one file of a pure package that may import unsafe. It packs a Lua value into two words.
const unsafeFile = "internal/lua/value.go"

// pureThirdParty are the packages of others that pure code may import: they are pure themselves, as far as it uses
// them.
var pureThirdParty = []string{
	"github.com/cespare/xxhash/v2", "github.com/dchest/siphash", "github.com/zeebo/xxh3",
	"go.etcd.io/raft/v3", "go.etcd.io/raft/v3/raftpb", "go.etcd.io/raft/v3/tracker", "google.golang.org/protobuf/proto",
}

// signature is the comment that allows a channel in the signature of a function, on its line. After it stands the
// interface that asks for one.
const signature = "// signature: "

// orderFree is the comment that allows a walk over a map in pure code, on the line of the walk or above it. After it
// stands why the order cannot reach what the package returns.
const orderFree = "// order-free: "

// maxLines is the longest a file may be. It is reported as a failure so that a god file is seen while it is young.
const maxLines = 600

// maxColumns is the widest a line of Go may be, where a tab takes tabColumns. Strings of several lines are data, and as
// wide as they must be.
const maxColumns, tabColumns = 120, 4

// maxFields is how many fields a struct in the packages of smallStructs may have, so that a reader can keep its state
// in mind. The types of plainData are configuration and counters, which have no invariants between their fields.
const maxFields = 25

var (
	smallStructs = []string{"coord", "internal/executor", "internal/node"}
	plainData    = []string{"coord.Config", "coord.Stats", "node.Options", "stats.Status"}
)

// backPointers are the accepted pointers from a type to one that holds it, each with its reason. A part should get
// values or a small interface instead, so this list only shrinks.
var backPointers = []string{
	// These types form a cycle, but no value points to its owner: a change log caches its delta, which is another Row.
	"causal.Elements -> causal.since",
	"causal.Row -> causal.Elements",
	"causal.Row -> causal.since",

	// elements is a command's view of the row in its Call, which holds it only to reuse its memory.
	"types.elements -> types.Call",
}

// sleepers are the folders whose tests may call time.Sleep: chaos, harness, migration and benchmarks wait for real
// processes, and all of cluster runs in testing/synctest bubbles, where time is virtual. Elsewhere a sleeping test is
// slow and flaky at once, except in a file that imports testing/synctest or test/bubble itself.
var sleepers = []string{
	"test/chaos", "internal/tool/harness", "test/cluster", "test/bench/coldreads", "test/bench/ondisk",
	"test/migration",
}

// bubbles is the one package that may call synctest.Test, which by itself crashes the race detector now and then.
const bubbles = "test/bubble"

// rules is every rule, with the name that failures and the self-test use.
var rules = []rule{
	{"place", "a package stands on a floor", checkPlace},
	{"order", "a package imports only packages of lower floors", checkOrder},
	{"pure-imports", "a pure package imports only pure packages", checkPureImports},
	{"pure-goroutine", "a pure package has no go statement, no select and no channel", checkPureGoroutine},
	{"pure-print", "a pure package prints nothing", checkPurePrint},
	{"pure-map-order", "a pure package walks a map only where the order is free", checkPureMapOrder},
	{"doc", "a package says in doc.go what it is", checkDoc},
	{"length", "a file has at most 600 lines", checkLength},
	{"width", "a line has at most 120 columns", checkWidth},
	{"condition", "an if or a switch hides no statement before its condition", checkConditions},
	{"fields", "a struct of coord, executor or node has at most 25 fields", checkFields},
	{"owners", "a part holds no pointer to its owner", checkOwners},
	{"faults", "a goroutine that can reach a paged row has a boundary for its faults", checkFaults},
	{"sleep", "a test does not sleep", checkSleep},
	{"bubble", "a bubble is started by bubble.Test", checkBubble},
}

// TestHouse applies every rule to the repository.
func TestHouse(t *testing.T) {
	h, err := load(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	if len(h.packages) < 2 {
		t.Fatalf("only %d packages found: the rules looked at nothing", len(h.packages))
	}
	for _, r := range rules {
		t.Run(r.name, func(t *testing.T) {
			if broken := r.check(h); len(broken) > 0 {
				t.Errorf("%s:\n\t%s", r.says, strings.Join(broken, "\n\t"))
			}
		})
	}
}
