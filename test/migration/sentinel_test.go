package migration

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// startSentinel starts a Sentinel that calls a master "first".
func startSentinel(t *testing.T, master *instance) *process {
	host, port, _ := strings.Cut(master.Addr, ":")
	addr, config := freeAddress(t), filepath.Join(t.TempDir(), "sentinel.conf")
	_, own, _ := strings.Cut(addr, ":")
	text := fmt.Sprintf("bind 127.0.0.1\nport %s\nsentinel monitor first %s %s 1\n", own, host, port)
	must(t, os.WriteFile(config, []byte(text), 0o600))
	p := startProcess(t, redis74.path(t), config, "--sentinel")
	p.Addr = addr
	must(t, p.AwaitReply(t.Context(), "PONG", "PING"))
	return p
}

func TestLiveImportFollowsASentinelsFailover(t *testing.T) {
	for _, name := range []string{"old master stays", "old master crashes", "scan"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			old, target := startRedis(t, redis74), startCluster(t, 1)
			host, port, _ := strings.Cut(old.Addr, ":")
			old.do(0, "ACL", "SETUSER", "replica", "on", ">secret", "+@all") // forbid must not break its link
			promoted := startRedis(t, redis74, "--replicaof", host, port, "--masteruser", "replica",
				"--masterauth", "secret")
			old.do(0, "SET", "early", 1)
			old.do(0, "WAIT", 1, 0)
			if name == "scan" {
				forbid(old)
				forbid(promoted)
			}
			sentinel := startSentinel(t, old)
			l := startLiveImport(t, "redis://"+sentinel.Addr, target)
			l.catchUp(old.client(0), 0)
			eventually(t, "the failover", func() error {
				_, err := sentinel.Ask(t.Context(), "SENTINEL", "FAILOVER", "first")
				return err
			})
			eventually(t, "the promotion", func() error {
				return promoted.client(0).Set(t.Context(), "late", 1, 0).Err()
			})
			if name == "old master crashes" {
				old.Kill()
				l.restartAt(target.instance)
				l.catchUp(promoted.client(0), 0)
			}
			eventually(t, "the cut-over", func() error {
				finish := startShoal(t, "import", "--finish", "--freeze", "--state", l.state)
				if finish.wait() != 0 {
					return errors.New(finish.Output())
				}
				return nil
			})
			requireReply(t, target.instance, 0, "[1 1]", "MGET", "early", "late")
			requireReply(t, promoted, 0, "[min-replicas-to-write 99]", "CONFIG", "GET", "min-replicas-to-write")
		})
	}
}

func TestACutOverFailsWhileTheSourceHasTwoPrimaries(t *testing.T) {
	for _, named := range []string{"primary", "replica", "promoted", "Sentinel"} {
		t.Run(named, func(t *testing.T) {
			t.Parallel()
			old, target := startRedis(t, redis74), startCluster(t, 1)
			promoted, stays, gone := startReplicaOf(t, old), startReplicaOf(t, old), startReplicaOf(t, old)
			addr := map[string]string{"primary": old.Addr, "replica": stays.Addr, "promoted": promoted.Addr}[named]
			second := promoted
			if named == "promoted" {
				second = old
			}
			if named == "Sentinel" {
				addr = startSentinel(t, old).Addr
			}
			old.do(0, "SET", "early", 1)
			old.do(0, "WAIT", 3, 0)
			l := startLiveImport(t, "redis://"+addr, target)
			l.catchUp(old.client(0), 0)

			promoted.do(0, "ACL", "SETUSER", "default", "-slaveof") // with which Sentinel would undo the promotion
			promoted.do(0, "REPLICAOF", "NO", "ONE")
			if named == "primary" {
				promoted.do(0, "DEBUG", "CHANGE-REPL-ID") // as in a restart or a second failover
			}
			promoted.do(0, "SET", "late", 1)
			gone.Kill()
			for _, how := range []string{"--freeze", "--frozen"} {
				requireText(t, runShoal(t, 1, "import", "--finish", how, "--state", l.state),
					"a second primary at "+second.Addr)
			}
			requireMinReplicas(t, old, "0")
			if named == "Sentinel" {
				return
			}

			host, port, _ := strings.Cut(promoted.Addr, ":")
			old.do(0, "REPLICAOF", host, port)
			var out string
			eventually(t, "the cut-over", func() error {
				finish := startShoal(t, "import", "--finish", "--freeze", "--state", l.state)
				if finish.wait() != 0 {
					return errors.New(finish.Output())
				}
				out = finish.Output()
				return nil
			})
			requireText(t, out, gone.Addr+" was a server of the source, and cannot be asked")
			requireReply(t, target.instance, 0, "[1 1]", "MGET", "early", "late")
			requireMinReplicas(t, promoted, "99")
		})
	}
}

// startReplicaOf starts a replica, and waits until it has its primary's data.
func startReplicaOf(t *testing.T, primary *instance, args ...string) *instance {
	host, port, _ := strings.Cut(primary.Addr, ":")
	replica := startRedis(t, redis74, append(args, "--replicaof", host, port)...)
	awaitLink(t, replica)
	return replica
}

func awaitLink(t *testing.T, replica *instance) {
	eventually(t, "the replica's link", func() error {
		if replica.info("replication", "master_link_status") != "up" {
			return errors.New("it is down")
		}
		return nil
	})
}

func requireMinReplicas(t *testing.T, server *instance, want string) {
	t.Helper()
	requireReply(t, server, 0, "[min-replicas-to-write "+want+"]", "CONFIG", "GET", "min-replicas-to-write")
}

func TestTheFreezeCoversASentinelsReplicas(t *testing.T) {
	t.Parallel()
	master, target, unrelated := startRedis(t, redis74), startCluster(t, 1), startRedis(t, redis74)
	replica := startReplicaOf(t, master, "--min-replicas-to-write", "1")
	locked, down := startReplicaOf(t, master), startReplicaOf(t, master)
	locked.do(0, "ACL", "SETUSER", "default", "-config|set")
	sentinel := startSentinel(t, master)
	eventually(t, "the Sentinel to know the replicas", func() error {
		text, err := sentinel.Ask(t.Context(), "INFO", "sentinel")
		if !strings.Contains(fmt.Sprint(text), "slaves=3") {
			return fmt.Errorf("it says %v (%v)", text, err)
		}
		return nil
	})
	down.Kill()
	l := startLiveImport(t, "redis://"+sentinel.Addr, target)
	l.catchUp(master.client(0), 0)

	master.do(0, "CONFIG", "SET", "min-replicas-max-lag", 0)
	requireText(t, runShoal(t, 1, "import", "--finish", "--freeze", "--state", l.state), "cannot freeze")
	requireMinReplicas(t, replica, "1")
	master.do(0, "CONFIG", "SET", "min-replicas-max-lag", 10)

	_, port, _ := strings.Cut(unrelated.Addr, ":")
	startReplicaOf(t, master, "--replica-announce-port", port)
	out := l.finishRepairing("--freeze")
	for _, server := range []*instance{locked, down, unrelated} {
		requireText(t, out, "the replica at "+server.Addr+" is not frozen")
	}
	requireMinReplicas(t, unrelated, "0")
	requireMinReplicas(t, replica, "99")
	replica.do(0, "REPLICAOF", "NO", "ONE")
	requireText(t, fmt.Sprint(replica.client(0).Set(t.Context(), "late", 1, 0).Err()), "NOREPLICAS")
}

func TestTheFreezeCoversTheReplicasOfARedisCluster(t *testing.T) {
	t.Parallel()
	shards, client := startRedisCluster(t, redis74)
	replica := startClusterReplicaOf(t, redis74, shards[2])
	l := startLiveImport(t, "redis://"+shards[0].Addr, startCluster(t, 1))
	l.catchUp(client, 0)
	if out := l.finishRepairing("--freeze"); strings.Contains(out, "Warning") {
		t.Error(out)
	}
	requireMinReplicas(t, replica, "99")
}

func TestACutOverFailsWhileAShardHasTwoPrimaries(t *testing.T) {
	t.Parallel()
	shards, client := startRedisCluster(t, valkey) // which can drop all packets
	replica := startClusterReplicaOf(t, valkey, shards[2])
	l := startLiveImport(t, "redis://"+shards[0].Addr, startCluster(t, 1))
	l.catchUp(client, 0)
	for _, shard := range shards {
		shard.do(0, "DEBUG", "DROP-CLUSTER-PACKET-FILTER", -2)
	}
	replica.do(0, "CLUSTER", "FAILOVER", "TAKEOVER")
	requireText(t, runShoal(t, 1, "import", "--finish", "--freeze", "--state", l.state),
		"a second primary at "+replica.Addr)
}

// startClusterReplicaOf adds a replica to a shard of a Redis Cluster, and waits until it has the shard's data.
func startClusterReplicaOf(t *testing.T, p program, shard *instance) *instance {
	_, bus, _ := strings.Cut(freeAddress(t), ":")
	replica := startRedis(t, p, "--cluster-enabled", "yes", "--cluster-port", bus)
	host, port, _ := strings.Cut(replica.Addr, ":")
	shard.do(0, "CLUSTER", "MEET", host, port, bus)
	eventually(t, "the replica to join", func() error {
		return replica.client(0).Do(t.Context(), "CLUSTER", "REPLICATE", shard.do(0, "CLUSTER", "MYID")).Err()
	})
	awaitLink(t, replica)
	return replica
}

func TestAPrimaryThatIsShortOfReplicasIsNotTakenForFrozen(t *testing.T) {
	t.Parallel()
	primary := startRedis(t, redis74)
	l := startLiveImport(t, "redis://"+primary.Addr, startCluster(t, 1))
	l.catchUp(primary.client(0), 0)
	primary.do(0, "CONFIG", "SET", "min-replicas-to-write", 2)
	l.finishRepairing("--freeze")
	requireMinReplicas(t, primary, "99")
}

func TestAFreezeByHandNamesTheReplicas(t *testing.T) {
	t.Parallel()
	primary := startRedis(t, redis74)
	replica := startReplicaOf(t, primary)
	l := startLiveImport(t, "redis://"+primary.Addr, startCluster(t, 1))
	l.catchUp(primary.client(0), 0)
	finish := startShoal(t, "import", "--finish", "--state", l.state)
	l.await("on "+replica.Addr+", a replica: CONFIG SET", 1)
	primary.do(0, "CONFIG", "SET", "min-replicas-to-write", 99)
	if status := finish.wait(); status != 0 {
		t.Errorf("the exit status is %d", status)
	}
	requireText(t, finish.Output(), "the replica at "+replica.Addr+" is not frozen")
}

func TestACutOverWithoutAFreezeWarnsOfASilentReplica(t *testing.T) {
	t.Parallel()
	primary := startRedis(t, redis74)
	replica := startReplicaOf(t, primary)
	l := startLiveImport(t, "redis://"+primary.Addr, startCluster(t, 1))
	l.catchUp(primary.client(0), 0)
	replica.do(0, "ACL", "SETUSER", "default", "-info") // the primary still lists it
	requireText(t, runShoal(t, 0, "import", "--finish", "--frozen", "--state", l.state),
		replica.Addr+" is a server of the source, and cannot be asked")
}

func TestTheFreezeReachesThePrimaryOfAChainOfReplicas(t *testing.T) {
	t.Parallel()
	primary := startRedis(t, redis74)
	middle := startReplicaOf(t, primary)
	last := startReplicaOf(t, middle)
	l := startLiveImport(t, "redis://"+last.Addr, startCluster(t, 1))
	l.catchUp(primary.client(0), 0)

	middle.do(0, "CONFIG", "SET", "masterauth", "wrong")
	primary.do(0, "CLIENT", "KILL", "TYPE", "replica")
	primary.do(0, "SET", "late", 1)
	requireText(t, runShoal(t, 1, "import", "--finish", "--freeze", "--state", l.state),
		"the replica at "+middle.Addr+" has no link to its primary")

	middle.do(0, "CONFIG", "SET", "masterauth", "")
	awaitLink(t, middle)
	l.finishRepairing("--freeze")
	for _, server := range []*instance{primary, middle, last} {
		requireMinReplicas(t, server, "99")
	}
}
