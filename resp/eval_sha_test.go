package resp

import (
	"strings"
	"testing"

	"shoal/internal/catalog"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// remoteCoordinator has a script cache of its own, and notes in which form each operation with a script arrives.
type remoteCoordinator struct {
	*cmdBackend
	cache   *catalog.Scripts
	earlier bool // it answers as a release that knows no references
	forms   []string
}

func newRemoteCoordinator() *remoteCoordinator {
	b := &remoteCoordinator{cmdBackend: newCmdBackend(), cache: catalog.NewScripts()}
	b.rows.call.Rules.Scripts = &script.Evaluator{
		Compile: b.cache.Compile, Named: b.cache.Named, Limits: script.Limits{Steps: 20_000, Bytes: 1 << 20},
	}
	return b
}

func (b *remoteCoordinator) Exec(ops []wire.Op, out []wire.Result) {
	for i := range ops {
		bySHA := ops[i].Code == evalSHACode || ops[i].Code == types.Named("evalsha_ro")
		b.mu.Lock()
		if ops[i].Size() > len(padding) {
			b.forms = append(b.forms, "text")
		} else if bySHA {
			b.forms = append(b.forms, "sha")
		}
		b.mu.Unlock()
		out[i] = wire.Reply(types.Reply{Form: types.Error, Err: types.ErrNoScript})
		if !bySHA || !b.earlier {
			b.cmdBackend.Exec(ops[i:i+1], out[i:i+1])
		}
	}
}

func (b *remoteCoordinator) connect(t *testing.T) *cmdClient {
	_, address := cmdServe(t, b.cmdBackend, func(o *Options) {
		o.Backend = b
		inLoop(t, o)
	})
	return cmdDial(t, address)
}

// got checks the forms since the last call.
func (b *remoteCoordinator) got(t *testing.T, want string) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if got := strings.Join(b.forms, " "); got != want {
		t.Errorf("the coordinator got %q, want %q", got, want)
	}
	b.forms = nil
}

var (
	padding   = " -- " + strings.Repeat("x", 200)
	increment = `return redis.call('incr', KEYS[1])` + padding
)

func TestAScriptIsSentOnlyToACoordinatorThatLacksIt(t *testing.T) {
	b := newRemoteCoordinator()
	c, sha := b.connect(t), script.SHA(increment)
	c.dialogue([]cmdCase{{"EVAL " + lua(increment) + " 1 k", ":1"}})
	b.got(t, "text")
	c.dialogue([]cmdCase{{"EVAL " + lua(increment) + " 1 k", ":2"}, {"EVALSHA " + sha + " 1 k", ":3"}})
	b.got(t, "sha sha")
	b.cache.Forget()
	c.dialogue([]cmdCase{{"EVALSHA " + sha + " 1 k", ":4"}, {"EVALSHA " + sha + " 1 k", ":5"}})
	b.got(t, "sha text sha")

	b.cache.Forget()
	c.dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"INCR k", "+QUEUED"}, {"EVALSHA " + sha + " 1 k", "+QUEUED"}, {"EXEC", "[:6 :7]"},
	})
	b.got(t, "sha text")

	library := "#!lua name=l\nredis.register_function('up', function(k) return redis.call('incr', k[1]) end)" + padding
	c.dialogue([]cmdCase{{"FUNCTION LOAD " + lua(library), `"l"`}, {"FCALL up 1 k", ":8"}, {"FCALL up 1 k", ":9"}})
	b.got(t, "sha text sha")
}

func TestAnEarlierReleaseGetsTheTextOfScripts(t *testing.T) {
	b := newRemoteCoordinator()
	b.earlier = true
	sha := script.SHA(increment)
	b.connect(t).dialogue([]cmdCase{
		{"SCRIPT LOAD " + lua(increment), `"` + sha + `"`},
		{"EVALSHA " + sha + " 1 k", ":1"}, {"EVALSHA " + sha + " 1 k", ":2"},
	})
	b.got(t, "sha text text")
}

func TestAScriptsOwnErrorDoesNotMakeItRunTwice(t *testing.T) {
	c := newRemoteCoordinator().connect(t)
	text := `redis.call('incr', KEYS[1]) return redis.error_reply(ARGV[1])` + padding
	for _, err := range []string{types.ErrScriptNotSent, types.ErrScriptNotSent, types.ErrNoScript} {
		if got := c.ask("EVAL " + lua(text) + " 1 k " + lua(err)); !strings.HasPrefix(got, "-"+err) {
			t.Errorf("got %s, want %s", got, err)
		}
	}
	c.dialogue([]cmdCase{{"GET k", `"3"`}})
}
