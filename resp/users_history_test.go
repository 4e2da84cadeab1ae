package resp

import (
	"regexp"
	"testing"
)

// learnsFrom gives a node the users of another, as replication does.
func (n *userNode) learnsFrom(t *testing.T, other *userNode) {
	t.Helper()
	if err := n.srv.LearnUsers(other.srv.opts.Users.All()); err != nil {
		t.Fatal(err)
	}
}

func TestACopiedACLFileDoesNotBringBackADeletedUser(t *testing.T) {
	for name, write := range map[string]func(*userNode){
		"edited and loaded": func(a *userNode) {
			a.file.text = "user shop on >new"
			a.run(t, "ACL LOAD")
		},
		"saved": func(a *userNode) { a.run(t, "ACL SETUSER shop resetpass >new", "ACL SAVE") },
	} {
		a := (&userNode{file: &memoryFile{"user shop on >old"}}).start(t)
		b := (&userNode{file: &memoryFile{"user shop on >old"}}).start(t)
		write(a)
		b.learnsFrom(t, a)
		b.file.text, b.filesAt = a.file.text, 1
		b.run(t, "ACL DELUSER shop")
		t.Run(name, func(t *testing.T) { b.start(t).wantLogins(t, "!shop:new", "!shop:old") })
	}
}

func TestAStalePasswordFileDoesNotBringBackARetiredPassword(t *testing.T) {
	for name, c := range map[string]struct {
		filesAt int64
		want    []string
	}{
		"written before it was retired": {1, []string{"default:third", "!default:leaked"}},
		"written again afterwards":      {0, []string{"default:leaked", "!default:third"}},
	} {
		t.Run(name, func(t *testing.T) {
			n := (&userNode{password: "first"}).start(t)
			n.run(t, "ACL SETUSER default >leaked <first", "ACL SETUSER default >third <leaked")
			n.password, n.filesAt = "leaked", c.filesAt
			n.start(t).wantLogins(t, c.want...)
		})
	}
}

func TestAnEmptiedNodeWithAStalePasswordFileTakesTheClustersPassword(t *testing.T) {
	a := (&userNode{password: "old"}).start(t)
	a.run(t, "ACL SETUSER default >new")
	a.password = "new"
	a.start(t)
	b := (&userNode{password: "old", filesAt: 1}).start(t)
	if err := b.srv.JoinUsers(a.srv.opts.Users.All(), true); err != nil {
		t.Fatal(err)
	}
	b.wantLogins(t, "default:new", "!default:old")
}

func TestANodeThatMissedARemovalClosesTheConnectionsOfTheOldUser(t *testing.T) {
	a, b := (&userNode{}).start(t), (&userNode{}).start(t)
	a.run(t, "ACL SETUSER shop on >old +ping")
	b.learnsFrom(t, a)
	old := cmdDial(t, b.address)
	old.dialogue([]cmdCase{{"AUTH shop old", "+OK"}})

	a.run(t, "ACL DELUSER shop", "ACL SETUSER shop on >new +ping", "ACL SETUSER shop +get")
	b.learnsFrom(t, a)
	if got := old.ask("PING"); got != "closed" {
		t.Errorf("the old user's connection gets %s", got)
	}

	successor := cmdDial(t, b.start(t).address)
	successor.dialogue([]cmdCase{{"AUTH shop new", "+OK"}})
	a.run(t, "ACL SETUSER shop +set")
	b.learnsFrom(t, a)
	successor.dialogue([]cmdCase{{"PING", "+PONG"}})
}

func TestAnEntryThatLostItsRemovalInAnOlderReleaseKeepsItsConnections(t *testing.T) {
	a, b := (&userNode{}).start(t), (&userNode{}).start(t)
	a.run(t, "ACL SETUSER shop", "ACL DELUSER shop", "ACL SETUSER shop on >new +ping")
	relayed := regexp.MustCompile(`,"RemovedAt":\d+`).ReplaceAll(a.srv.opts.Users.All(), nil)
	if err := b.srv.LearnUsers(relayed); err != nil {
		t.Fatal(err)
	}
	c := cmdDial(t, b.address)
	c.dialogue([]cmdCase{{"AUTH shop new", "+OK"}})
	a.run(t, "ACL SETUSER shop +get")
	b.learnsFrom(t, a)
	c.dialogue([]cmdCase{{"PING", "+PONG"}})
}

func TestChangingADeclaredUserKeepsItsConnections(t *testing.T) {
	const rights = " +ping +subscribe &news"
	for _, change := range []string{"ACL LOAD", "ACL SETUSER shop >new"} {
		t.Run(change, func(t *testing.T) {
			a := (&userNode{file: &memoryFile{"user shop on >old" + rights}}).start(t)
			b := (&userNode{file: &memoryFile{"user shop on >old" + rights}}).start(t)
			local, remote, subscriber := cmdDial(t, a.address), cmdDial(t, b.address), cmdDial(t, a.address)
			logIn := []cmdCase{{"AUTH shop old", "+OK"}}
			local.dialogue(logIn)
			remote.dialogue(logIn)
			subscriber.dialogue(logIn)
			subscriber.dialogue([]cmdCase{{"SUBSCRIBE news", `["subscribe" "news" :1]`}})

			a.file.text = "user shop on >old >new" + rights
			a.run(t, change)
			b.learnsFrom(t, a)
			local.dialogue([]cmdCase{{"PING", "+PONG"}})
			remote.dialogue([]cmdCase{{"PING", "+PONG"}})
			subscriber.dialogue([]cmdCase{{"PING", `["pong" ""]`}})

			a.run(t, "ACL DELUSER shop", "ACL SETUSER shop on >old"+rights)
			b.learnsFrom(t, a)
			if got := remote.ask("PING"); got != "closed" {
				t.Errorf("the removed user's connection gets %s", got)
			}
		})
	}
}
