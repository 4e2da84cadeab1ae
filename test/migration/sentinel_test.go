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
			promoted := startRedis(t, redis74, "--replicaof", host, port)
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
