package cluster

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"shoal/internal/node"
)

func requirePass(password string) change { return func(o *node.Options) { o.Password = password } }

func wantPassword(t *testing.T, right, wrong string, machines ...*machine) {
	t.Helper()
	for _, m := range machines {
		want(t, as(m, "", right), "PONG", "PING")
		wantError(t, as(m, "", wrong), "WRONGPASS ", "PING")
	}
}

func TestRollingPasswordRotation(t *testing.T) {
	for _, emptyDirectories := range []bool{false, true} {
		inBubble(t, func(t *testing.T, w *world) {
			n1, n2, n3 := w.three(requirePass("old"))
			restart := func(m *machine, password string) {
				if emptyDirectories {
					m.wipe()
				} else {
					m.stop()
				}
				m.opts.Password = password
				m.up()
				w.together(time.Minute, n1, n2, n3)
			}
			do(t, as(n1, "", "old"), "ACL", "SETUSER", "default", ">new")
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
	inBubble(t, func(t *testing.T, w *world) {
		n1, _, _ := w.three()
		do(t, n1.client(), "ACL", "SETUSER", "default", ">secret")
		n4 := w.machine("n4", joining("n1"))
		for _, ip := range []string{ipOf("n1"), ipOf("n2"), ipOf("n3")} {
			w.net.CutBoth(n4.ip, ip)
		}
		if err := n4.start(); err != nil {
			t.Fatal(err)
		}
		early := n4.client()
		want(t, early, "default", "ACL", "WHOAMI")
		w.net.HealAll()
		n4.ready(20 * time.Second)
		wantError(t, early, "NOAUTH ", "SET", "k", "v")
	})
}

type textFile struct{ text *string }

func (textFile) Name() string              { return "users.acl" }
func (f textFile) Read() (string, error)   { return *f.text, nil }
func (f textFile) Write(text string) error { *f.text = text; return nil }

func TestManyUsersReachAllNodesBeforeTheReply(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		var text string
		n1, n2, n3 := w.three(func(o *node.Options) { o.ACLFile = textFile{&text} })
		var file strings.Builder
		for i := range 4000 {
			fmt.Fprintf(&file, "user u%d on >p%[1]d ~%s:* +ping\n", i, strings.Repeat("k", 100))
		}
		text = file.String()
		want(t, n1.client(), "OK", "ACL", "LOAD")
		for _, m := range []*machine{n2, n3} {
			want(t, as(m, "u3999", "p3999"), "PONG", "PING")
		}

		// There are more clients than a node serves peer requests at once.
		var all sync.WaitGroup
		for i := range 24 {
			c := n1.client()
			all.Go(func() {
				if err := c.Do(background, "ACL", "DELUSER", fmt.Sprint("u", i)).Err(); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		for _, m := range []*machine{n1, n2, n3} {
			if got := len(do(t, m.client(), "ACL", "USERS").([]any)); got != 3977 {
				t.Errorf("%s has %d users, want 3977", m.name, got)
			}
		}
	})
}

// The nodes form the chain n1, n2, n4, n3. A change travels through at most one node, so only the periodic comparison
// can deliver it to n3.
func TestMissedChangesAreRepairedPeriodically(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three()
		n4 := w.machine("n4", joining("n1"))
		n4.up()
		time.Sleep(10 * time.Second)
		c := n1.client()
		w.net.CutBoth(n1.ip, n3.ip)
		w.net.CutBoth(n1.ip, n4.ip)
		w.net.CutBoth(n2.ip, n3.ip)
		wantError(t, c, "UNCERTAIN the change is in force on this node, but node n3 did not confirm it",
			"ACL", "SETUSER", "app", "on", ">secret", "+ping")
		time.Sleep(5 * time.Second)
		want(t, c, "lib", "FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() end)")
		time.Sleep(6 * time.Second)
		want(t, as(n3, "app", "secret"), "PONG", "PING")
		if got := fmt.Sprint(do(t, n3.client(), "FUNCTION", "LIST")); !strings.Contains(got, "lib") {
			t.Errorf("n3 has the libraries %s", got)
		}
	})
}

func TestRenamedCommandsInScripts(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		n1, n2, n3 := w.three(func(o *node.Options) { o.Renames = [][2]string{{"INCR", "bump"}} })
		for i, c := range clients(n1, n2, n3) {
			want(t, c, i+1, "EVAL", "return redis.call('bump', KEYS[1])", 1, "n")
			wantError(t, c, "ERR Unknown Redis command", "EVAL", "return redis.call('incr', KEYS[1])", 1, "n")
		}
	})
}
