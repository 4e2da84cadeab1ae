package strong

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
	"shoal/test/resptest"
)

func subscribeToSwitches(m *Machine) Line {
	l := m.SentinelLine()
	l.Want("SUBSCRIBE +switch-master", `*[$"subscribe"`)
	return l
}

func switchMessage(from, to *Machine) string {
	return fmt.Sprintf(`*[$"message" $"+switch-master" $"mymaster %s 6379 %s 6379"]`, from.IP, to.IP)
}

func TestSentinelMovesTheMasterOncePerFailure(t *testing.T) {
	WithSentinels(t, func(t *testing.T, w *World, master *Machine) {
		if master.Opts.Standalone && DatabaseStatus(t, master.Client(), 0).Leader != master.Name {
			t.Fatalf("the master %s is not the leader", master.Name)
		}
		for range 3 {
			others := Without(w.All, master)
			events := subscribeToSwitches(others[0])
			master.Kill()
			next := w.AgreedMaster(2*time.Second, others...)
			events.Expect(time.Second, switchMessage(master, next))
			next.Line().Want("INCR n", ":")

			w.AwaitReadiness(master.Up())
			events.Expect(15*time.Second, "nothing")
			if master = w.AgreedMaster(0, w.All...); master != next {
				t.Fatalf("the master went from %s to %s without a failure", next.Name, master.Name)
			}
		}
		master.Line().Want("GET n", `$"3"`)
	})
}

func TestAStoppingMasterNamesItsSuccessor(t *testing.T) {
	WithSentinels(t, func(t *testing.T, w *World, master *Machine) {
		others := Without(w.All, master)
		own, elsewhere := subscribeToSwitches(master), subscribeToSwitches(others[0])
		master.Stop()
		next := w.AgreedMaster(0, others...)
		own.Expect(time.Millisecond, switchMessage(master, next))
		elsewhere.Expect(time.Millisecond, switchMessage(master, next))
	})
}

func TestSentinelFailover(t *testing.T) {
	WithSentinels(t, func(t *testing.T, w *World, master *Machine) {
		for _, asked := range w.All {
			events := subscribeToSwitches(asked)
			asked.Dial(Outside, "26379").Want("SENTINEL FAILOVER mymaster", "-NOPERM")
			asked.SentinelLine().Want("SENTINEL FAILOVER mymaster", "+OK")
			got := events.Next(7 * time.Second)
			next := w.AgreedMaster(time.Second, w.All...)
			if next == master || got != switchMessage(master, next) {
				t.Fatalf("from %s to %s, with the event %s", master.Name, next.Name, got)
			}
			events.Expect(10*time.Second, "nothing")
			master = next
		}
	})
}

func TestSentinelFailoverDuringAnElectionIsInProgress(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		w.AwaitReadiness(w.Three(Standalone, WithSentinel))
		master := w.AgreedMaster(time.Second, w.All...)
		line := Without(w.All, master)[0].SentinelLine()
		master.Kill()
		time.Sleep(10 * time.Millisecond)
		line.Want("SENTINEL FAILOVER mymaster", "-INPROG")
	})
}

func TestSentinelFailoverBesideABrokenLink(t *testing.T) {
	for cut := range 2 {
		WithSentinels(t, func(t *testing.T, w *World, master *Machine) {
			others := Without(w.All, master)
			w.Net.CutBoth(master.IP, others[cut].IP)
			time.Sleep(3 * time.Second)
			between := others[1-cut]
			between.SentinelLine().Want("SENTINEL FAILOVER mymaster", "+OK")
			time.Sleep(7 * time.Second)
			if next := between.NamedMaster(); next == master || next == nil {
				t.Errorf("the master %s is not replaced", master.Name)
			}
		})
	}
}

// A preferred node that the moves take out of database 0 would never become the master.
func TestSentinelFailoverChoosesANodeThatKeepsDatabase0(t *testing.T) {
	failovers := 0
	for joining := 1; joining <= 4; joining++ {
		InBubble(t, func(t *testing.T, w *World) {
			w.AwaitReadiness(w.Three(Standalone, WithSentinel))
			master := w.AgreedMaster(time.Second, w.All...)
			for i := range joining {
				w.Machine(fmt.Sprint("n", 4+i), Joining("n1"), Staged, Standalone, WithSentinel).Up()
			}
			Want(t, master.Client(), "OK", "RING", "COMMIT")
			if reply := master.SentinelLine().Ask("SENTINEL FAILOVER mymaster"); reply.Failed() {
				if !strings.HasPrefix(reply.Text, "NOGOODSLAVE") {
					t.Errorf("SENTINEL FAILOVER answers %s", reply)
				}
				return
			}
			failovers++
			w.AwaitSettled(master)
			time.Sleep(7 * time.Second)
			WantText(t, master.Client(), "preferred node: "+master.NamedMaster().Name, "RING", "STATUS")
		})
	}
	if failovers == 0 {
		t.Error("SENTINEL FAILOVER is refused during every move")
	}
}

func TestACutOffNodeSendsItsClientsAway(t *testing.T) {
	WithSentinels(t, func(t *testing.T, w *World, master *Machine) {
		others := Without(w.All, master)
		idle, blocked, events, operator := master.Line(), master.Line(), subscribeToSwitches(master), master.Line()
		elsewhere := others[0].Line()
		blocked.Send("BLPOP jobs 0")
		operator.Want("RING SERVING", "+OK")
		time.Sleep(time.Second)
		for _, m := range others {
			w.Net.CutBoth(master.IP, m.IP)
		}
		w.AgreedMaster(2*time.Second, others...)
		time.Sleep(time.Second)
		if m := master.NamedMaster(); m != nil {
			t.Fatalf("the node that is cut off names %s", m.Name)
		}
		master.SentinelLine().Want("SENTINEL CKQUORUM mymaster", "-NOQUORUM")
		if flags := master.SentinelLine().Ask("SENTINEL MASTERS").String(); !strings.Contains(flags, "s_down") {
			t.Errorf("SENTINEL MASTERS answers %s", flags)
		}
		idle.Expect(4*time.Second, "closed")
		events.Expect(time.Second, "closed")
		if got := blocked.Next(time.Second); got != "closed" && !strings.HasPrefix(got, "-CLUSTERDOWN") {
			t.Errorf("the blocked client gets %s", got)
		}
		operator.Want("RING SERVING", "-CLUSTERDOWN")
		elsewhere.Want("RING SERVING", "+OK")

		late := master.Line()
		late.Want("PING", "+PONG")
		late.Expect(4*time.Second, "closed")
		if why := master.Life.Node.NotReady(); why != "" {
			t.Errorf("/readyz has changed its meaning: %s", why)
		}

		w.Net.HealAll()
		w.AgreedMaster(5*time.Second, w.All...)
		operator.Want("RING SERVING", "+OK")
		master.Line().Expect(10*time.Second, "nothing")
	})
}

func TestOnlyStandaloneNodesDisconnectClientsWithoutASentinelPort(t *testing.T) {
	for _, isStandalone := range []bool{true, false} {
		InBubble(t, func(t *testing.T, w *World) {
			n1, n2, n3 := w.Three(func(o *node.Options) { o.Standalone = isStandalone })
			w.AwaitReadiness(n1, n2, n3)
			idle := n1.Line()
			n2.Kill()
			idle.Expect(10*time.Second, "nothing")
			idle.Want("SENTINEL MASTERS", "-ERR unknown command 'SENTINEL'")
			n3.Kill()
			idle.Expect(10*time.Second, map[bool]string{true: "closed", false: "nothing"}[isStandalone])
			n1.Line().Want("RING SERVING", "-CLUSTERDOWN")
		})
	}
}

func TestTheSentinelPort(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(Standalone, WithSentinel, func(o *node.Options) {
			o.Password, o.Sentinel.Password, o.Sentinel.Name = "data", "guard", "cache"
		})
		w.AwaitReadiness(n1, n2, n3)
		time.Sleep(2 * time.Second)
		n3.Kill()
		time.Sleep(2 * time.Second)
		l := n1.Dial(Outside, "26379")
		for _, x := range [][2]string{
			{"SENTINEL MASTERS", "-NOAUTH"},
			{"AUTH data", "-WRONGPASS"},
			{"AUTH guard", "+OK"},
			{"CLIENT SETINFO lib-name test", "+OK"},
			{"ROLE", `*[$"sentinel" *[$"cache"]]`},
			{"SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", "*nil"},
			{"SENTINEL GET-MASTER-ADDR-BY-NAME cache", `*[$"10.0.0.`},
			{"SENTINEL MASTER mymaster", "-ERR No such master with that name"},
			{"SENTINEL MASTERS", `*[*[$"name" $"cache" $"ip" $"10.0.0.`},
			{"SENTINEL REPLICAS cache", "*[]"},
			{"SENTINEL CKQUORUM cache", "+OK 2 usable Sentinels"},
			{"SENTINEL MONITOR other 10.0.0.9 6379 2", "-ERR unknown subcommand"},
			{"SENTINEL HELP", "*[+SENTINEL <subcommand>"},
			{"COMMAND DOCS", `*[$"auth"`},
			{"GET k", "-ERR unknown command"},
			{"PUBLISH +switch-master forged", "-ERR unknown command"},
			{"CLIENT KILL TYPE normal", "-ERR unknown subcommand"},
			{"HELLO 3", "%["},
			{"SENTINEL MASTER cache", `%[$"name" $"cache"`},
			{"SENTINEL FAILOVER cache", "+OK"},
		} {
			l.Want(x[0], x[1])
		}
		for command, parts := range map[string][]string{
			"INFO":                  {"redis_mode:sentinel", "tcp_port:26379", "master0:name=cache,status=ok"},
			"SENTINEL MASTER cache": {`$"num-other-sentinels" $"2"`, `$"flags" $"master"`},
			"SENTINEL SENTINELS cache": {
				`$"ip" $"10.0.0.2" $"port" $"26379"`, `$"flags" $"sentinel"`, `$"s_down,sentinel,disconnected"`,
			},
		} {
			got := l.Ask(command).String()
			if i := slices.IndexFunc(parts, func(part string) bool { return !strings.Contains(got, part) }); i >= 0 {
				t.Errorf("%s lacks %s: %s", command, parts[i], got)
			}
		}

		everything, app := n2.SentinelLine(), n2.Line()
		everything.Want("AUTH guard", "+OK")
		everything.Want("PSUBSCRIBE news*", `*[$"psubscribe"`)
		app.Want("AUTH data", "+OK")
		app.Want("PUBLISH news private", ":0")
		everything.Expect(time.Second, "nothing")
	})
}

func TestASentinelPortWithTLSNamesTheTLSPort(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		certs := w.Certificates()
		w.AwaitReadiness(w.Three(Standalone, WithSentinel, func(o *node.Options) {
			o.TLS, o.Sentinel.TLS = node.TLS{Certificates: certs, Port: 6380}, true
		}))
		for _, m := range w.All {
			conn, err := w.TLSDialer(certs)(Background, "tcp", m.IP+":26379")
			if err != nil {
				t.Fatal(err)
			}
			l := Line{Client: resptest.NewClient(conn), T: t}
			if got := l.Ask("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster").String(); !strings.HasSuffix(got, `$"6380"]`) {
				t.Errorf("%s names %s", m.Name, got)
			}
			l.Close()
		}
	})
}

// Each process of an application keeps a connection to the Sentinel port, also where open files are scarce.
func TestTheSentinelPortServesManyClients(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", WithSentinel, OneThread)
		n1.Files = 1024
		n1.Up()
		for range 132 {
			n1.SentinelLine().Want("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", `*[$"`+n1.IP)
		}
		n1.SentinelLine().Expect(time.Second, "-ERR max number of clients reached")
		Want(t, n1.Client(), "map[maxclients:396]", "CONFIG", "GET", "maxclients")
		n1.Line().Want("CONFIG SET maxclients 397", "-ERR CONFIG SET failed")
	})
}
