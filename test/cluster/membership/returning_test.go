package membership

import (
	"testing"
	"time"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

// These tests are about a node that returns with outdated knowledge.

func TestAReturningNodeFindsTheMembersThatJoinedMeanwhile(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n3.Stop()
		n4, n5 := w.Machine("n4", Joining("n1")).Up(), w.Machine("n5", Joining("n1")).Up()
		time.Sleep(10 * time.Second)
		PowerCut(100, n1, n2)
		n3.Up()
		time.Sleep(3 * time.Second)
		for _, m := range []*Machine{n3, n4, n5} {
			WantError(t, m.Client(), "ERR a majority of the nodes remains", "RING", "FORCE", "n1", "n2")
		}
	})
}

func TestTheFileOfAReturningNodeRevivesNoDeletedUser(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		n3.Stop()
		for _, m := range []*Machine{n1, n3} {
			m.Opts.Users, m.Opts.UsersAt = [][]string{{"temp", "on", ">t", "+ping"}}, time.Now().UnixMilli()
		}
		n1.Stop()
		n1.Up()
		time.Sleep(2 * time.Second)
		Want(t, n2.Client(), 1, "ACL", "DELUSER", "temp")
		n3.Up()
		time.Sleep(2 * time.Second)
		for _, m := range []*Machine{n1, n2, n3} {
			Want(t, m.Client(), "[default]", "ACL", "USERS")
		}
	})
}

func TestANewPasswordOfAReturningNodeKeepsTheRulesThatItMissed(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, n3 := w.Three(func(o *node.Options) { o.Password = "old" })
		admin := As(n1, "default", "old")
		Want(t, admin, "OK", "ACL", "SETUSER", "default", "-debug")
		n3.Stop()
		time.Sleep(time.Second)
		Want(t, admin, "OK", "ACL", "SETUSER", "default", ">new", "-flushall")
		time.Sleep(time.Second)
		n3.Opts.Password = "new"
		n3.Up()
		time.Sleep(2 * time.Second)
		WantError(t, As(n1, "default", "new"), "NOPERM", "FLUSHALL")
	})
}

func TestAReturningNodeHasTheCurrentUsersAndFunctionsForItsFirstClient(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, _, n3 := w.Three()
		c := n1.Client()
		Want(t, c, "OK", "ACL", "SETUSER", "app", "on", ">leaked", "+@all")
		n3.Stop()
		time.Sleep(time.Second)
		Want(t, c, "OK", "ACL", "SETUSER", "app", "<leaked", ">fresh")
		Want(t, c, "new", "FUNCTION", "LOAD", "#!lua name=new\nredis.register_function('f', function() end)")
		time.Sleep(time.Second)
		n3.Up()
		Want(t, n3.Client(), "OK", "ACL", "SETUSER", "app", "-keys")
		Want(t, n3.Client(), "OK", "FUNCTION", "FLUSH")
		time.Sleep(2 * time.Second)
		Want(t, As(n1, "app", "fresh"), "PONG", "PING")
		Want(t, c, "[]", "FUNCTION", "LIST")
	})
}

func TestAReturningNodeTakesNoUsersFromAnotherClusterAtAMembersAddress(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		PowerCut(100, n1, n2, n3)
		stranger := w.Machine("n1").Up()
		Want(t, stranger.Client(), "OK", "ACL", "SETUSER", "foreign", "on", ">password", "+@all")
		n3.Up()
		Want(t, n3.Client(), "[default]", "ACL", "USERS")
	})
}
