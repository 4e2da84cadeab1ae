package membership

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

func requirePass(password string) Change { return func(o *node.Options) { o.Password = password } }

func wantPassword(t *testing.T, right, wrong string, machines ...*Machine) {
	t.Helper()
	for _, m := range machines {
		Want(t, As(m, "", right), "PONG", "PING")
		WantError(t, As(m, "", wrong), "WRONGPASS ", "PING")
	}
}

func TestRollingPasswordRotation(t *testing.T) {
	for _, emptyDirectories := range []bool{false, true} {
		InBubble(t, func(t *testing.T, w *World) {
			n1, n2, n3 := w.Three(requirePass("old"))
			restart := func(m *Machine, password string) {
				if emptyDirectories {
					m.Wipe()
				} else {
					m.Stop()
				}
				m.Opts.Password = password
				m.Up()
				w.Together(time.Minute, n1, n2, n3)
			}
			Do(t, As(n1, "", "old"), "ACL", "SETUSER", "default", ">new")
			restart(n2, "old")
			wantPassword(t, "old", "other", n1, n2, n3)
			wantPassword(t, "new", "other", n1, n2, n3)

			restart(n1, "new")
			wantPassword(t, "new", "old", n1, n2, n3)
			if !emptyDirectories {
				restart(n2, "old") // its file is not updated yet
				wantPassword(t, "new", "old", n1, n2, n3)
			}
			restart(n2, "new")
			restart(n3, "new")
			wantPassword(t, "new", "old", n1, n2, n3)
		})
	}
}

func TestClientThatConnectedBeforeTheJoinMustAuthenticate(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, _ := w.Three()
		Do(t, n1.Client(), "ACL", "SETUSER", "default", ">secret")
		n4 := w.Machine("n4", Joining("n1"))
		for _, ip := range []string{IPOf("n1"), IPOf("n2"), IPOf("n3")} {
			w.Net.CutBoth(n4.IP, ip)
		}
		if err := n4.Start(); err != nil {
			t.Fatal(err)
		}
		early := n4.Client()
		Want(t, early, "default", "ACL", "WHOAMI")
		w.Net.HealAll()
		n4.Ready(20 * time.Second)
		WantError(t, early, "NOAUTH ", "SET", "k", "v")
	})
}

type textFile struct{ text *string }

func (textFile) Name() string              { return "users.acl" }
func (f textFile) Read() (string, error)   { return *f.text, nil }
func (f textFile) Write(text string) error { *f.text = text; return nil }

func TestManyUsersReachAllNodesBeforeTheReply(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		var text string
		n1, n2, n3 := w.Three(func(o *node.Options) { o.ACLFile = textFile{&text} })
		var file strings.Builder
		for i := range 4000 {
			fmt.Fprintf(&file, "user u%d on >p%[1]d ~%s:* +ping\n", i, strings.Repeat("k", 100))
		}
		text = file.String()
		Want(t, n1.Client(), "OK", "ACL", "LOAD")
		for _, m := range []*Machine{n2, n3} {
			Want(t, As(m, "u3999", "p3999"), "PONG", "PING")
		}

		// There are more clients than a node serves peer requests at once.
		var all sync.WaitGroup
		for i := range 24 {
			c := n1.Client()
			all.Go(func() {
				if err := c.Do(Background, "ACL", "DELUSER", fmt.Sprint("u", i)).Err(); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		for _, m := range []*Machine{n1, n2, n3} {
			if got := len(Do(t, m.Client(), "ACL", "USERS").([]any)); got != 3977 {
				t.Errorf("%s has %d users, want 3977", m.Name, got)
			}
		}
	})
}

// The nodes form the chain n1, n2, n4, n3. A change travels through at most one node, so only the periodic comparison
// can deliver it to n3.
func TestMissedChangesAreRepairedPeriodically(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n4 := w.Machine("n4", Joining("n1"))
		n4.Up()
		time.Sleep(10 * time.Second)
		c := n1.Client()
		w.Net.CutBoth(n1.IP, n3.IP)
		w.Net.CutBoth(n1.IP, n4.IP)
		w.Net.CutBoth(n2.IP, n3.IP)
		WantError(t, c, "UNCERTAIN the change is in force on this node, but node n3 did not confirm it",
			"ACL", "SETUSER", "app", "on", ">secret", "+ping")
		time.Sleep(5 * time.Second)
		Want(t, c, "lib", "FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() end)")
		time.Sleep(6 * time.Second)
		Want(t, As(n3, "app", "secret"), "PONG", "PING")
		if got := fmt.Sprint(Do(t, n3.Client(), "FUNCTION", "LIST")); !strings.Contains(got, "lib") {
			t.Errorf("n3 has the libraries %s", got)
		}
	})
}

func TestRenamedCommandsInScripts(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three(func(o *node.Options) { o.Renames = [][2]string{{"INCR", "bump"}} })
		for i, c := range Clients(n1, n2, n3) {
			Want(t, c, i+1, "EVAL", "return redis.call('bump', KEYS[1])", 1, "n")
			WantError(t, c, "ERR Unknown Redis command", "EVAL", "return redis.call('incr', KEYS[1])", 1, "n")
		}
	})
}
