package resp

import (
	"sync/atomic"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
	"shoal/ring"
)

// siteCache decodes the sites once per ring map.
type siteCache struct{ last atomic.Pointer[decodedSites] }

type decodedSites struct {
	of    *ring.Map
	sites *plan.Sites
}

func (x *siteCache) get(m *ring.Map, b Backend) *plan.Sites {
	last := x.last.Load()
	if last == nil || last.of != m {
		last = &decodedSites{m, plan.SitesOf(m, b.Self())}
		x.last.Store(last)
	}
	return last.sites
}

// class returns the class of the whole transaction, when its first segment is planned.
func (e *execution) class(c *Conn) types.Class {
	if c.sites == nil {
		return types.Local
	}
	total := plan.JointClass{Rules: c.sites.Rules}
	total.AddTransaction(&e.plan)
	c.tx.eachKeyed(c.session(), e.added, func(session plan.Session, cmd *Command, args [][]byte) {
		if key := otherDatabaseKey(cmd, args); key != nil && !c.strong.HasKey(key) {
			total.AddKey(key)
			total.AddCommand(classOfCall(session, cmd, args))
		}
		if c.strong.Has(session.DB) && cmd.Name != "move" { // MOVE locks its source in both modes
			return
		}
		total.AddCommand(classOfCall(session, cmd, args))
		for _, key := range cmd.keysOf(args) {
			total.AddKey(session.Key(key))
		}
	})
	return total.Class()
}

// classOfCall returns the class that a call has without rules.
func classOfCall(session plan.Session, cmd *Command, args [][]byte) (class types.Class) {
	switch {
	case cmd.Name == "move":
		return types.OnlyHome
	case cmd.Data == nil:
		return types.Local
	case cmd.Name == "copy":
		if replace, _, _ := types.CopyOptions(args[1:]); replace {
			return types.Local
		}
		return types.OnlyHome
	case cmd.Data.Help.Group == groupScripting:
		return types.ClassOf(cmd.Data.Code, args[1:])
	}
	p, errText := session.Plan(cmd.Data, args)
	for i := 0; errText == "" && i < p.Len(); i++ {
		op := session.Op(&p, i)
		class = max(class, types.ClassOf(op.Code, op.Args))
	}
	return class
}

// watchAtHome prepares the watched keys of a transaction that goes to the home site; see plan.AbsentKeys. If one has
// changed or the home site cannot be reached, it writes the reply to EXEC and returns false. WATCH cannot do this: it
// does not know where the transaction will run, and must not wait for another site.
func (e *execution) watchAtHome(c *Conn) bool {
	keys := e.plan.AbsentKeys(c.sites.Rules)
	if len(keys) == 0 {
		return true
	}
	home := execInBatches(c, keys.Watch(true))
	for _, r := range home {
		if r.Status != wire.Uncertain && writeFailure(&c.w, r) {
			return false
		}
	}
	if !keys.Exchange(home, execInBatches(c, keys.Watch(false))) {
		c.w.NullArray()
		return false
	}
	return true
}
