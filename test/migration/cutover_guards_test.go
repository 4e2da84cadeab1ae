package migration

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/rewrite"
)

func TestASlotThatIsHalfMovedFailsTheCutover(t *testing.T) {
	t.Parallel()
	shards, _ := startRedisCluster(t, redis74)
	from, to := shards[2], shards[0]
	const slot = 15495 // of the tag a
	runLines(from, 0, "SET {a}moved 1\nSET {a}left 2")
	to.do(0, "CLUSTER", "SETSLOT", slot, "IMPORTING", from.do(0, "CLUSTER", "MYID"))
	from.do(0, "CLUSTER", "SETSLOT", slot, "MIGRATING", to.do(0, "CLUSTER", "MYID"))
	host, port, _ := strings.Cut(to.Addr, ":")
	from.do(0, "MIGRATE", host, port, "{a}moved", 0, 60_000)
	for _, s := range shards {
		s.do(0, "ACL", "SETUSER", "default", "-psync")
	}
	l := startLiveImport(t, "redis://"+from.Addr, startCluster(t, 1))
	l.await("Following by SCAN", 1)
	requireText(t, runShoal(t, 1, "import", "--finish", "--freeze", "--state", l.state), `"{a}moved" of slot 15495`)
}

func TestTheCutoverFailsIfTheImportModeHasEnded(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis74), startCluster(t, 1)
	source.do(0, "SET", "k", "v")
	l := startLiveImport(t, "redis://"+source.Addr, target)
	l.await("Loaded the snapshot", 1)
	target.do(0, "IMPORT", "END")
	requireText(t, runShoal(t, 1, "import", "--finish", "--freeze", "--state", l.state), "is not in import mode")
	source.do(0, "SET", "k", "thawed")
}

func TestARepeatedImportKeepsKeysThatPrecedeTheImportMode(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis74), startCluster(t, 1)
	source.do(0, "SET", "k", "v")
	target.do(0, "ACL", "SETUSER", "default", "-import|begin")
	l := startLiveImport(t, "redis://"+source.Addr, target)
	l.wait()
	requireText(t, l.Output(), "NOPERM")
	runLines(target.instance, 0, "ACL SETUSER default +import|begin\nSET own 1")
	l.Args = append(l.Args, "--finish", "--freeze")
	l.start()
	l.wait()
	requireText(t, l.Output(), "database 0 of the cluster is not empty")
	requireReply(t, target.instance, 0, "1", "GET", "own")
}

func TestARefusedConnectionIsNotAMissingKey(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis74), startCluster(t, 1)
	runLines(source, 1, "SET k v\nACL SETUSER default -select")
	o := comparisonOf(target, nil, source)
	o.Skip = load.Classes{rewrite.Modules}
	err := compare.Keys(t.Context(), o, []compare.Key{{DB: 1, Name: "k"}}, func(compare.Difference) {})
	requireText(t, fmt.Sprint(err), "NOPERM")
}
