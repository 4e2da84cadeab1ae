package cluster

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"shoal/internal/node"
	"shoal/test/resptest"
)

func withSentinel(o *node.Options) { o.Sentinel.Port, o.HideCluster = 26379, true }

// line is one connection, which is never replaced.
type line struct {
	*resptest.Client
	t *testing.T
}

func (m *machine) dial(from, port string) line {
	m.w.t.Helper()
	conn, err := m.w.net.Host(from).Dial(background, m.ip+":"+port)
	if err != nil {
		m.w.t.Fatal(err)
	}
	c := resptest.NewClient(conn)
	c.KeepOrder = true
	m.w.atEnd(c.Close)
	return line{c, m.w.t}
}

func (m *machine) line() line         { return m.dial(inside, "6379") }
func (m *machine) sentinelLine() line { return m.dial(inside, "26379") }

func (l line) ask(command string) resptest.Reply {
	l.t.Helper()
	reply, err := l.Ask(strings.Fields(command)...)
	if err != nil {
		l.t.Fatalf("%s: %v", command, err)
	}
	return reply
}

// want checks the beginning of a reply.
func (l line) want(command, prefix string) {
	l.t.Helper()
	if got := l.ask(command).String(); !strings.HasPrefix(got, prefix) {
		l.t.Fatalf("%s answers %s, want %s", command, got, prefix)
	}
}

// send does not wait for the reply.
func (l line) send(command string) {
	l.t.Helper()
	if err := l.Send([][]string{strings.Fields(command)}); err != nil {
		l.t.Fatalf("%s: %v", command, err)
	}
}

// next returns what arrives within a time, or "closed" or "nothing".
func (l line) next(within time.Duration) string {
	l.Timeout = within
	defer func() { l.Timeout = resptest.Patience }()
	switch reply, err := l.Receive(); {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "nothing"
	case err != nil:
		return "closed"
	default:
		return reply.String()
	}
}

func (l line) expect(within time.Duration, want string) {
	l.t.Helper()
	if got := l.next(within); got != want {
		l.t.Fatalf("within %v: %s, want %s", within, got, want)
	}
}

// namedMaster returns the machine that this one's Sentinel port names, or nil.
func (m *machine) namedMaster() *machine {
	m.w.t.Helper()
	l := m.sentinelLine()
	defer l.Close()
	reply := l.ask("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")
	for _, x := range m.w.all {
		if reply.String() == fmt.Sprintf(`*[$%q $"6379"]`, x.ip) {
			return x
		}
	}
	if !reply.Null {
		m.w.t.Fatalf("%s names %s", m.name, reply)
	}
	return nil
}

// agreedMaster waits until some machines name the same one of them.
func (w *world) agreedMaster(within time.Duration, machines ...*machine) (master *machine) {
	w.t.Helper()
	w.eventually(within, "all name one master", func() string {
		master = machines[0].namedMaster()
		for _, m := range machines {
			if !slices.Contains(machines, master) || m.namedMaster() != master {
				return m.name + " disagrees, or names none of them"
			}
		}
		return ""
	})
	return master
}

func allBut(machines []*machine, m *machine) []*machine {
	return slices.DeleteFunc(slices.Clone(machines), func(x *machine) bool { return x == m })
}

func (m *machine) subscribeToSwitches() line {
	l := m.sentinelLine()
	l.want("SUBSCRIBE +switch-master", `*[$"subscribe"`)
	return l
}

func switchMessage(from, to *machine) string {
	return fmt.Sprintf(`*[$"message" $"+switch-master" $"mymaster %s 6379 %s 6379"]`, from.ip, to.ip)
}

// withSentinels runs a test in both modes, on three ready nodes with Sentinel ports.
func withSentinels(t *testing.T, test func(t *testing.T, w *world, master *machine)) {
	for name, mode := range map[string]change{"standalone": standalone, "merging": func(*node.Options) {}} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				w.awaitReadiness(w.three(mode, withSentinel))
				test(t, w, w.agreedMaster(time.Second, w.all...))
			})
		})
	}
}

func TestSentinelMovesTheMasterOncePerFailure(t *testing.T) {
	withSentinels(t, func(t *testing.T, w *world, master *machine) {
		if master.opts.Standalone && databaseStatus(t, master.client(), 0).Leader != master.name {
			t.Fatalf("the master %s is not the leader", master.name)
		}
		for range 3 {
			others := allBut(w.all, master)
			events := others[0].subscribeToSwitches()
			master.kill()
			next := w.agreedMaster(2*time.Second, others...)
			events.expect(time.Second, switchMessage(master, next))
			next.line().want("INCR n", ":")

			w.awaitReadiness(master.up())
			events.expect(15*time.Second, "nothing")
			if master = w.agreedMaster(0, w.all...); master != next {
				t.Fatalf("the master went from %s to %s without a failure", next.name, master.name)
			}
		}
		master.line().want("GET n", `$"3"`)
	})
}

func TestAStoppingMasterNamesItsSuccessor(t *testing.T) {
	withSentinels(t, func(t *testing.T, w *world, master *machine) {
		others := allBut(w.all, master)
		own, elsewhere := master.subscribeToSwitches(), others[0].subscribeToSwitches()
		master.stop()
		next := w.agreedMaster(0, others...)
		own.expect(time.Millisecond, switchMessage(master, next))
		elsewhere.expect(time.Millisecond, switchMessage(master, next))
	})
}

func TestSentinelFailover(t *testing.T) {
	withSentinels(t, func(t *testing.T, w *world, master *machine) {
		for _, asked := range w.all {
			events := asked.subscribeToSwitches()
			asked.dial(outside, "26379").want("SENTINEL FAILOVER mymaster", "-NOPERM")
			asked.sentinelLine().want("SENTINEL FAILOVER mymaster", "+OK")
			got := events.next(7 * time.Second)
			next := w.agreedMaster(time.Second, w.all...)
			if next == master || got != switchMessage(master, next) {
				t.Fatalf("from %s to %s, with the event %s", master.name, next.name, got)
			}
			events.expect(10*time.Second, "nothing")
			master = next
		}
	})
}

func TestACutOffNodeSendsItsClientsAway(t *testing.T) {
	withSentinels(t, func(t *testing.T, w *world, master *machine) {
		others := allBut(w.all, master)
		idle, blocked, events, operator := master.line(), master.line(), master.subscribeToSwitches(), master.line()
		elsewhere := others[0].line()
		blocked.send("BLPOP jobs 0")
		operator.want("RING SERVING", "+OK")
		time.Sleep(time.Second)
		for _, m := range others {
			w.net.CutBoth(master.ip, m.ip)
		}
		w.agreedMaster(2*time.Second, others...)
		time.Sleep(time.Second)
		if m := master.namedMaster(); m != nil {
			t.Fatalf("the node that is cut off names %s", m.name)
		}
		master.sentinelLine().want("SENTINEL CKQUORUM mymaster", "-NOQUORUM")
		if flags := master.sentinelLine().ask("SENTINEL MASTERS").String(); !strings.Contains(flags, "s_down") {
			t.Errorf("SENTINEL MASTERS answers %s", flags)
		}
		idle.expect(4*time.Second, "closed")
		events.expect(time.Second, "closed")
		if got := blocked.next(time.Second); got != "closed" && !strings.HasPrefix(got, "-CLUSTERDOWN") {
			t.Errorf("the blocked client gets %s", got)
		}
		operator.want("RING SERVING", "-CLUSTERDOWN")
		elsewhere.want("RING SERVING", "+OK")

		late := master.line()
		late.want("PING", "+PONG")
		late.expect(4*time.Second, "closed")
		if why := master.life.node.NotReady(); why != "" {
			t.Errorf("/readyz has changed its meaning: %s", why)
		}

		w.net.HealAll()
		w.agreedMaster(5*time.Second, w.all...)
		operator.want("RING SERVING", "+OK")
		master.line().expect(10*time.Second, "nothing")
	})
}

func TestOnlyStandaloneNodesDisconnectClientsWithoutASentinelPort(t *testing.T) {
	for _, isStandalone := range []bool{true, false} {
		inBubble(t, func(t *testing.T, w *world) {
			n1, n2, n3 := w.three(func(o *node.Options) { o.Standalone = isStandalone })
			w.awaitReadiness(n1, n2, n3)
			idle := n1.line()
			n2.kill()
			idle.expect(10*time.Second, "nothing")
			idle.want("SENTINEL MASTERS", "-ERR unknown command 'SENTINEL'")
			n3.kill()
			idle.expect(10*time.Second, map[bool]string{true: "closed", false: "nothing"}[isStandalone])
			n1.line().want("RING SERVING", "-CLUSTERDOWN")
		})
	}
}

func TestTheSentinelPort(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(standalone, withSentinel, func(o *node.Options) {
			o.Password, o.Sentinel.Password, o.Sentinel.Name = "data", "guard", "cache"
		})
		w.awaitReadiness(n1, n2, n3)
		time.Sleep(2 * time.Second)
		n3.kill()
		time.Sleep(2 * time.Second)
		l := n1.dial(outside, "26379")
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
			l.want(x[0], x[1])
		}
		for command, parts := range map[string][]string{
			"INFO":                  {"redis_mode:sentinel", "tcp_port:26379", "master0:name=cache,status=ok"},
			"SENTINEL MASTER cache": {`$"num-other-sentinels" $"2"`, `$"flags" $"master"`},
			"SENTINEL SENTINELS cache": {
				`$"ip" $"10.0.0.2" $"port" $"26379"`, `$"flags" $"sentinel"`, `$"s_down,sentinel,disconnected"`,
			},
		} {
			got := l.ask(command).String()
			if i := slices.IndexFunc(parts, func(part string) bool { return !strings.Contains(got, part) }); i >= 0 {
				t.Errorf("%s lacks %s: %s", command, parts[i], got)
			}
		}

		everything, app := n2.sentinelLine(), n2.line()
		everything.want("AUTH guard", "+OK")
		everything.want("PSUBSCRIBE news*", `*[$"psubscribe"`)
		app.want("AUTH data", "+OK")
		app.want("PUBLISH news private", ":0")
		everything.expect(time.Second, "nothing")
	})
}

func TestASentinelPortWithTLSNamesTheTLSPort(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		certs := w.certificates()
		w.awaitReadiness(w.three(standalone, withSentinel, func(o *node.Options) {
			o.TLS, o.Sentinel.TLS = node.TLS{Certificates: certs, Port: 6380}, true
		}))
		for _, m := range w.all {
			conn, err := w.tlsDialer(certs)(background, "tcp", m.ip+":26379")
			if err != nil {
				t.Fatal(err)
			}
			l := line{resptest.NewClient(conn), t}
			if got := l.ask("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster").String(); !strings.HasSuffix(got, `$"6380"]`) {
				t.Errorf("%s names %s", m.name, got)
			}
			l.Close()
		}
	})
}

// Each process of an application keeps a connection to the Sentinel port, also where open files are scarce.
func TestTheSentinelPortServesManyClients(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1 := w.machine("n1", withSentinel, oneThread)
		n1.files = 1024
		n1.up()
		for range 132 {
			n1.sentinelLine().want("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", `*[$"`+n1.ip)
		}
		n1.sentinelLine().expect(time.Second, "-ERR max number of clients reached")
		want(t, n1.client(), "map[maxclients:396]", "CONFIG", "GET", "maxclients")
		n1.line().want("CONFIG SET maxclients 397", "-ERR CONFIG SET failed")
	})
}
