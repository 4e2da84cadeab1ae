package sim

import (
	"regexp"
	"slices"
	"strconv"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// A workload replaces the default clients of a world with clients of one feature, and checks the guarantee of that
// feature. The adversary and the oracle run as in any other world.
type workload interface {
	// draw returns the next batch of a client. An empty batch makes the client pause.
	draw(c *client) []*operation
	// ended checks the reply to an operation. If the client's node crashed, the status is Uncertain.
	ended(op *operation)
	// settled runs the final checks, after the faults have ended and the replicas have converged.
	settled()
}

// workloadKind describes the worlds of one workload.
type workloadKind struct {
	name string
	// shape adapts a randomly drawn configuration, or reports false to have another one drawn.
	shape func(c *Config, r *random) bool
	// start sets the keys of the world and creates the workload.
	start func(w *World) workload
}

// workloadKinds determines the seeds of each workload, so new entries go at the end.
var workloadKinds = []workloadKind{
	{"commands", shapeCommands, startCommands},
	{"scripts", shapeScripts, startScripts},
	{"blocking", shapeBlocking, startBlocking},
	{"scan", shapeScan, startScan},
	{"combining", shapeCombining, startCombining},
	{"watch", shapeWatch, startWatch},
	{"crossslot", shapeCrossSlot, startCrossSlot},
	{"jobs", shapeJobs, startJobs},
	{"transfers", shapeTransfers, startTransfers},
	{"longscripts", shapeLongScripts, startLongScripts},
	{"renames", shapeRenames, startRenames},
	{"ledger", shapeLedger, startLedger},
	{"queue", shapeQueue, startQueue},
	{"patching", shapePatching, startPatching},
	{"scriptlock", shapeScripts, startScriptLock},
	{"swaps", shapeSwaps, startSwaps},
	{"fields", shapeFields, startFields},
	{"renewals", shapeRenewals, startRenewals},
	{"absences", shapeAbsences, startAbsences},
	{"evictions", shapeEvictions, startEvictions},
	{"expiries", shapeExpiries, startExpiries},
}

// workloadSeeds is the size of a range of seeds. The first range belongs to the default clients, and each workload has
// one of the following ranges. Adding a workload therefore changes the history of no seed that is in use.
const workloadSeeds = 1_000_000_000_000

// workloadOf returns the workload that a seed runs, or nil for the default clients.
func workloadOf(seed uint64) *workloadKind {
	if i := seed % preferenceSeeds / workloadSeeds; i > 0 && i <= uint64(len(workloadKinds)) {
		return &workloadKinds[i-1]
	}
	return nil
}

// seedBase returns the start of the range of seeds of a workload.
func seedBase(name string) uint64 {
	i := slices.IndexFunc(workloadKinds, func(k workloadKind) bool { return k.name == name })
	if i < 0 {
		panic("sim: unknown workload " + name)
	}
	return uint64(i+1) * workloadSeeds
}

// configure draws the cluster and the faults as for the default clients, and leaves the clients to the workload.
func (k *workloadKind) configure(r *random) Config {
	for {
		c := configure(r)
		if c.sequence || c.locks || c.counts || c.pairs || c.elements || c.vanish {
			continue
		}
		c.owned, c.contexts, c.flushes, c.bulk = false, false, false, false
		c.expiry, c.ages, c.anything, c.caches, c.readers = false, false, false, 0, 0
		if k.shape(&c, r) {
			return c
		}
	}
}

// newCommand creates an operation the way the RESP server does. words are the arguments after the command name.
func (w *World) newCommand(name string, words ...string) *operation {
	cmd := types.Named(name).Command()
	op := w.newOp(cmd.Code, "").with(words)
	call := append([][]byte{[]byte(name)}, op.args...)
	op.code, op.any = cmd.For(call).Code, true
	if cmd.Across == nil {
		op.key, op.args = words[0], op.args[1:]
	} else if keys := cmd.Keys.Of(call); len(keys) > 0 {
		op.key = string(keys[0])
	} else {
		op.key = w.keys[0] // the arguments are invalid
	}
	op.partition = w.partition(op.key)
	return op
}

// nextValue returns a value that no other operation writes. It is the value of the next operation to be created.
func (w *World) nextValue() string { return "v" + strconv.Itoa(len(w.ops)) }

// askAny runs an operation on a random member of the healed cluster and requires it to succeed.
func (w *World) askAny(op *operation) *operation {
	all := w.finalNodes()
	return w.askOp(all[w.rand.below(len(all))].index, op)
}

var valuePattern = regexp.MustCompile(`\r\n(v\d+)\r`)

// valuesIn lists the values in a reply that nextValue has made.
func valuesIn(r *wire.Result) (values []string) {
	if r.Form == types.Bulk {
		return []string{string(r.Value)}
	}
	for _, match := range valuePattern.FindAllSubmatch(resp2(r), -1) {
		values = append(values, string(match[1]))
	}
	return values
}

// resp2 returns an aggregate reply in RESP2.
func resp2(r *wire.Result) []byte {
	if r.Form == types.Tree {
		return types.AppendTree(nil, r.Value, 2)
	}
	return r.Value
}

// focusOnRivals makes some worlds in which a key has two coordinators that both reach a majority, and whose clients
// send at the same moments. Conditional writes then compete, which random faults rarely achieve.
func (c *Config) focusOnRivals(r *random) {
	if c.faults && c.members >= 3 && c.n >= 3 && r.percent(40) {
		c.rivals, c.noElection, c.wild, c.burst = true, true, false, int64(r.between(30, 80))
		c.pause, c.latency = calm, min(c.latency, 8)
	}
}

// separateRivals partitions the first two owners of the last key from each other.
func (w *World) separateRivals() {
	if owners := w.rivals(w.keys[len(w.keys)-1]); len(owners) > 2 {
		w.stats.cuts++
		w.cutLink(owners[0], owners[1], w.now+int64(w.rand.between(1500, 3000)), 0)
	}
}
