package resp

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"shoal/internal/acl"
	"shoal/internal/catalog"
	"shoal/test/golden"
)

type memoryFile struct{ text string }

func (f *memoryFile) Name() string            { return "users.acl" }
func (f *memoryFile) Read() (string, error)   { return f.text, nil }
func (f *memoryFile) Write(text string) error { f.text = text; return nil }

// userNode is a server with a configuration and a disk, which survive its restarts.
type userNode struct {
	password string
	lines    []string
	file     *memoryFile
	filesAt  int64 // modification time of all files; 0: they are rewritten at each start, as in Kubernetes

	disk    []byte
	clock   int64
	srv     *Server
	address string
}

func (n *userNode) tryStart(t *testing.T) error {
	n.clock += 1000
	users := catalog.NewUsers(ACLCommands())
	at, now := n.filesAt, time.UnixMilli(cmdNow.UnixMilli()+n.clock)
	if at == 0 {
		at = now.UnixMilli()
	}
	users.PasswordAt = at
	if err := users.Keep(n.disk, func(raw []byte) error { n.disk = raw; return nil }); err != nil {
		return err
	}
	n.srv, n.address = cmdServe(t, scripted(), func(o *Options) {
		o.Users, o.Now = users, func() time.Time { return now }
		o.Settings.SetPassword(n.password)
		if n.file != nil {
			o.ACLFile = n.file
		}
		o.Rewrite = func(values []InfoField) error {
			n.lines = nil
			for _, v := range values {
				if v.Name == "user" && v.Value != "" {
					n.lines = append(n.lines, v.Value)
				}
			}
			return nil
		}
	})
	var lines [][]string
	for _, line := range n.lines {
		lines = append(lines, strings.Fields(line))
	}
	return users.Configure(lines, at)
}

func (n *userNode) start(t *testing.T) *userNode {
	t.Helper()
	if err := n.tryStart(t); err != nil {
		t.Fatal(err)
	}
	return n
}

// run sends commands as the default user. None may fail.
func (n *userNode) run(t *testing.T, lines ...string) {
	t.Helper()
	c := cmdDial(t, n.address)
	c.ask("AUTH " + n.password)
	for _, line := range lines {
		if got := c.ask(line); got[0] == '-' {
			t.Fatalf("%s: %s", line, got)
		}
	}
}

// wantLogins checks logins of the form "user:password". A leading "!" means that it must be refused.
func (n *userNode) wantLogins(t *testing.T, logins ...string) {
	t.Helper()
	for _, login := range logins {
		credentials, refused := strings.CutPrefix(login, "!")
		got := cmdDial(t, n.address).ask("AUTH " + strings.Replace(credentials, ":", " ", 1))
		if (got == "+OK") == refused {
			t.Errorf("%s: %s", login, got)
		}
	}
}

func TestRestartDuringTheNextRotationKeepsItsPassword(t *testing.T) {
	n := (&userNode{password: "first"}).start(t)
	n.run(t, "ACL SETUSER default >second")
	n.password = "second"
	n.run(t, "ACL SETUSER default <first", "ACL SETUSER default >third")
	n.start(t).wantLogins(t, "default:second", "default:third", "!default:first")

	n.password = "third"
	n.start(t).wantLogins(t, "default:third", "!default:second")
}

func TestChangedRequirePassWins(t *testing.T) {
	n := (&userNode{}).start(t)
	n.run(t, "ACL SETUSER default -flushall")
	n.password = "first"
	n.start(t).wantLogins(t, "default:first", "!default:other")

	n.run(t, "ACL SETUSER default >extra")
	n.start(t).wantLogins(t, "default:first", "default:extra")

	n.password = "second"
	n.start(t).wantLogins(t, "default:second", "!default:first", "!default:extra")
	cmdDial(t, n.address).wantPrefixes([]cmdCase{{"GET k", "-NOAUTH"}, {"AUTH second", "+OK"}, {"FLUSHALL", "-NOPERM"}})

	n.password = "" // a forgotten flag must not open the cluster
	n.start(t).wantLogins(t, "default:second", "!default:other")
}

func TestChangedUsersWinAndUnchangedOnesDoNot(t *testing.T) {
	for _, source := range []string{"user lines", "aclfile"} {
		t.Run(source, func(t *testing.T) {
			n, save := &userNode{password: "root"}, "CONFIG REWRITE"
			declare := func(lines ...string) { n.lines = lines }
			if source == "aclfile" {
				save = "ACL SAVE"
				declare = func(lines ...string) { n.file = &memoryFile{"user " + strings.Join(lines, "\nuser ")} }
			}
			declare("a on >1", "b on >1", "c on >1", "d on >1")
			n.start(t).run(t, "ACL SETUSER a resetpass >2", "ACL SETUSER b resetpass >2", "ACL DELUSER c",
				"ACL SETUSER manual on >1")
			n.start(t).wantLogins(t, "a:2", "b:2", "!c:1", "d:1")

			n.filesAt = 1 // an edit wins even if the file is older than the command
			declare("a on >1", "b on >3", "c on >1")
			n.start(t).wantLogins(t, "a:2", "b:3", "!b:2", "!c:1", "!d:1", "manual:1")

			// A file that the node wrote itself is not an edit, and does not hide a changed requirepass.
			n.run(t, "ACL SETUSER default -flushall", save, "ACL DELUSER manual", "ACL SETUSER a resetpass >4")
			n.password = "toor"
			n.start(t).wantLogins(t, "a:4", "!manual:1", "default:toor", "!default:root")
		})
	}
}

func TestMissingConfigurationDoesNotOpenTheNode(t *testing.T) {
	n := (&userNode{file: &memoryFile{"user default on >root\nuser a on >1"}}).start(t)
	n.file = nil
	n.start(t).wantLogins(t, "a:1", "default:root", "!default:other")

	n = (&userNode{lines: []string{"default on >root"}}).start(t)
	n.lines = nil
	n.start(t).wantLogins(t, "default:root", "!default:other")
}

// A node that was down while the default user got its first entry still applies its changed password.
func TestChangedRequirePassWinsOverAnEntryThatArrivesLater(t *testing.T) {
	a, b := (&userNode{password: "old"}).start(t), (&userNode{password: "old"}).start(t)
	a.run(t, "ACL SETUSER default -flushall")
	b.password = "new"
	if err := b.start(t).srv.LearnUsers(a.srv.opts.Users.All()); err != nil {
		t.Fatal(err)
	}
	b.wantLogins(t, "default:new", "!default:old")
}

// legacyDisk is what the previous release stored, given a file and entries at the time 5000.
func legacyDisk(fileRules map[string]string, entries map[string]string) []byte {
	var users []map[string]any
	for name, rules := range entries {
		users = append(users, map[string]any{"Name": []byte(name), "Rules": []byte(rules), "At": 5000})
	}
	raw, err := json.Marshal(map[string]any{"Users": users, "File": map[string]any{"At": 1000, "Rules": fileRules}})
	if err != nil {
		panic(err)
	}
	return raw
}

func TestUsersStoredByThePreviousRelease(t *testing.T) {
	with := func(password string) string { return "on #" + acl.Hash(password) + " resetchannels -@all" }
	for _, x := range []struct {
		name, stored string
		fileAt       int64
		logins       []string
	}{
		{"open", "on nopass ~* &* +@all", 1000, []string{"default:file", "!default:other"}},
		{"file is newer", with("old"), 9000, []string{"default:file", "!default:old"}},
		{"command is newer", with("set"), 1000, []string{"default:set", "!default:file"}},
		{"second password", with("file") + " #" + acl.Hash("set"), 9000, []string{"default:set", "default:file"}},
	} {
		t.Run(x.name, func(t *testing.T) {
			n := &userNode{password: "file", filesAt: x.fileAt}
			n.disk = legacyDisk(nil, map[string]string{"default": x.stored})
			n.start(t).wantLogins(t, x.logins...)
			n.filesAt = 0
			n.start(t).wantLogins(t, x.logins...)
		})
	}
	n := &userNode{lines: []string{"same on >1", "edited on >3"}, disk: legacyDisk(
		map[string]string{"same": with("1"), "edited": with("1"), "removed": with("1")},
		map[string]string{"same": with("2"), "edited": with("2"), "removed": with("1"), "manual": with("1")})}
	n.start(t).wantLogins(t, "same:2", "edited:3", "!removed:1", "manual:1")
}

func TestRightsToScriptsSurviveTheUpgrade(t *testing.T) {
	// The previous release stored both "+@read +@write" and "+@read +@write +eval" like this.
	const stored = "on nopass ~* resetchannels -@all +@write +@read"
	changed := strings.Replace(stored, "nopass", "#"+acl.Hash("2"), 1)
	n := &userNode{
		lines: []string{"declared on nopass ~* +@read +@write", "changed on nopass ~* +@read +@write +eval"},
		disk: legacyDisk(map[string]string{"declared": stored, "changed": stored},
			map[string]string{"declared": stored, "changed": changed, "app": stored, "dev": "on ~* +@all -@admin"}),
	}
	for range 2 {
		n.start(t).wantLogins(t, "changed:2", "!changed:other")
		cmdDial(t, n.address).wantPrefixes([]cmdCase{
			{"ACL DRYRUN app EVAL x 0", "+OK"}, {"ACL DRYRUN changed EVAL x 0", "+OK"},
			{"ACL DRYRUN declared EVAL x 0", `"User declared has no`},
			{"ACL DRYRUN dev DEBUG SLEEP 0", `"User dev has no`}, {"ACL SETUSER app +ping", "+OK"},
		})
	}
}

func TestJoiningNodeAndTheClustersUsers(t *testing.T) {
	cluster := (&userNode{password: "old", lines: []string{"a on >1", "b on >1", "c on >1"}}).start(t)
	cluster.run(t, "ACL SETUSER a resetpass >2", "ACL DELUSER b", "ACL SETUSER default >extra")
	join := func(replaces bool, password string, lines ...string) *userNode {
		n := (&userNode{password: password, lines: lines, clock: 60_000}).start(t)
		if err := n.srv.JoinUsers(cluster.srv.opts.Users.All(), replaces); err != nil {
			t.Fatal(err)
		}
		return n
	}
	// A restart with an empty data directory is like any restart.
	join(true, "old", cluster.lines...).wantLogins(t, "a:2", "!b:1", "c:1", "default:extra")
	join(true, "new", "a on >3", "b on >1").wantLogins(t, "a:3", "!b:1", "!c:1", "default:new", "!default:old")
	// A new member adds users, but changes none.
	join(false, "typo", "a on >3", "d on >1").wantLogins(t, "a:2", "c:1", "d:1", "default:old", "!default:typo")
}

func TestClientsOfAJoiningNodeMustAuthenticate(t *testing.T) {
	cluster := (&userNode{}).start(t)
	cluster.run(t, "ACL SETUSER default >secret")
	n := (&userNode{clock: 60_000}).start(t)
	var c [5]*cmdClient
	for i, first := range []string{"ACL SETUSER mine on nopass ~* +@all", "AUTH default guess", "AUTH default secret",
		"AUTH mine x", "MONITOR"} {
		c[i] = cmdDial(t, n.address)
		c[i].dialogue([]cmdCase{{first, "+OK"}})
	}
	if err := n.srv.JoinUsers(cluster.srv.opts.Users.All(), false); err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"-" + errNoAuth, "-" + errNoAuth, "nil", "closed", "closed"} {
		c[i].dialogue([]cmdCase{{"GET k", want}})
	}
	c[0].dialogue([]cmdCase{{"AUTH secret", "+OK"}, {"ACL USERS", `["default"]`}})
}

// As in Redis, a new password does not affect connected clients, unless they connected after it was set.
func TestClientsAdmittedByANodeThatWasBehind(t *testing.T) {
	cluster := (&userNode{clock: 10_000}).start(t)
	cluster.run(t, "ACL SETUSER default >secret")
	for clock, want := range map[int64]string{0: "nil", 60_000: "-" + errNoAuth} {
		n := (&userNode{clock: clock}).start(t)
		c := cmdDial(t, n.address)
		c.dialogue([]cmdCase{{"GET k", "nil"}})
		if err := n.srv.LearnUsers(cluster.srv.opts.Users.All()); err != nil {
			t.Fatal(err)
		}
		c.dialogue([]cmdCase{{"GET k", want}})
	}
}

func TestConcurrentChangesToOneUserAreAllKept(t *testing.T) {
	n := (&userNode{}).start(t)
	var all sync.WaitGroup
	for i := range 8 {
		c := cmdDial(t, n.address)
		all.Go(func() {
			for j := range 25 {
				c.ask(fmt.Sprintf("ACL SETUSER app >%d-%d", i, j))
			}
		})
	}
	all.Wait()
	if got := len(n.srv.opts.Users.Named("app").Passwords); got != 200 {
		t.Errorf("the user has %d of 200 passwords", got)
	}
}

func TestUnconfirmedChangesAreUncertain(t *testing.T) {
	fail := func([]byte) error { return errors.New("node n2 did not confirm it") }
	users, libraries := catalog.NewUsers(ACLCommands()), catalog.NewLibraries()
	users.Publish, libraries.Publish = fail, fail
	_, address := cmdServe(t, scripted(), func(o *Options) {
		o.Users, o.Libraries, o.ACLFile = users, libraries, &memoryFile{"user a on"}
	})
	const want = "-UNCERTAIN the change is in force on this node, but node n2 did not confirm it"
	cmdDial(t, address).wantPrefixes([]cmdCase{
		{"ACL LOAD", want}, {"ACL USERS", `["a" "default"]`}, {"ACL DELUSER a", want}, {"ACL DELUSER a", want},
		{"FUNCTION LOAD " + lua(library), want}, {"FUNCTION DELETE lib", want},
		{"ACL SETUSER default -flushall", want}, {"CONFIG SET requirepass x", want},
	})
}

// configPeers are the other nodes of a standalone cluster.
type configPeers struct {
	NodeControl
	shared chan SharedValues
}

func (p configPeers) ShareConfig(values SharedValues) { p.shared <- values }

func TestAnUncertainPasswordDoesNotHoldBackTheOtherParameters(t *testing.T) {
	users, b, peers := catalog.NewUsers(ACLCommands()), newCmdBackend(), configPeers{shared: make(chan SharedValues, 1)}
	users.Publish = func([]byte) error { return errors.New("node n2 did not confirm it") }
	b.ring = b.ring.AllStrong()
	_, address := cmdServe(t, b, func(o *Options) { o.Users, o.Nodes = users, peers })
	cmdDial(t, address).wantPrefixes([]cmdCase{{"CONFIG SET requirepass x timeout 500", "-UNCERTAIN"}})
	if len(peers.shared) == 0 || (<-peers.shared)["timeout"].Value != "500" {
		t.Error("the other nodes have not got the timeout")
	}
}

// A node must not confirm entries that it holds only in memory.
func TestAFailedSaveIsRepeated(t *testing.T) {
	source := (&userNode{}).start(t)
	source.run(t, "ACL SETUSER a on", "FUNCTION LOAD "+lua(library))
	full, saves := true, 0
	save := func([]byte) error {
		if full {
			return errors.New("disk full")
		}
		saves++
		return nil
	}
	s := NewServer(Options{Backend: newCmdBackend()})
	s.opts.Libraries.Save = save
	if err := s.opts.Users.Keep(nil, save); err != nil {
		t.Fatal(err)
	}
	for _, full = range []bool{true, true, false, false} {
		usersErr := s.LearnUsers(source.srv.opts.Users.All())
		librariesErr := s.opts.Libraries.Merge(source.srv.opts.Libraries.All())
		if (usersErr != nil) != full || (librariesErr != nil) != full {
			t.Fatalf("full is %v, errors are %v and %v", full, usersErr, librariesErr)
		}
	}
	if saves != 2 {
		t.Errorf("%d saves, want one of users and one of libraries", saves)
	}
}

func TestStoredUsersAndLibrariesKeepTheirForm(t *testing.T) {
	n := (&userNode{password: "root", file: &memoryFile{"user app on >1 ~app:* +get"}}).start(t)
	n.password = "toor"
	n.start(t).run(t, "ACL SETUSER default -flushall", "ACL SETUSER gone", "ACL DELUSER gone",
		"FUNCTION LOAD "+lua("#!lua name=lib\nredis.register_function('f', function() return 1 end)"),
		"FUNCTION LOAD "+lua("#!lua name=gone\nredis.register_function('g', function() end)"), "FUNCTION DELETE gone")
	users, libraries := n.srv.opts.Users, n.srv.opts.Libraries
	corpus := golden.Open(t, "testdata/catalog.golden")
	for _, form := range corpus.Forms("users on disk", n.disk) {
		old := (&userNode{password: n.password, file: n.file, disk: form, clock: n.clock}).start(t)
		old.wantLogins(t, "app:1", "default:toor")
		cmdDial(t, old.address).wantPrefixes([]cmdCase{
			{"AUTH toor", "+OK"}, {"ACL USERS", `["app" "default"]`}, {"FLUSHALL", "-NOPERM"},
		})
	}
	for _, form := range corpus.Forms("users between nodes", users.All()) {
		other := (&userNode{}).start(t)
		if err := other.srv.LearnUsers(form); err != nil {
			t.Fatal(err)
		}
		other.wantLogins(t, "app:1", "default:toor", "!default:other")
	}
	for _, form := range corpus.Forms("libraries", libraries.All()) {
		other := catalog.NewLibraries()
		var entries []json.RawMessage // one of them is a tombstone
		err := errors.Join(other.Merge(form), json.Unmarshal(other.All(), &entries))
		if err != nil || len(other.List()) != 1 || len(entries) != 2 {
			t.Errorf("%s: %d libraries, %d entries, %v", form, len(other.List()), len(entries), err)
		}
	}
	// Nodes of different releases compare their digests.
	corpus.Forms("digests", []byte(users.Digest()+libraries.Digest()))
}
