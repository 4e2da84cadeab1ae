package acl

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func aCatalog() *Catalog {
	return NewCatalog([]string{"read", "write", "admin", "fast"}, []Entry{
		{Name: "auth", Categories: []string{"fast"}},
		{Name: "config", Sub: []Entry{
			{Name: "get", Categories: []string{"admin"}}, {Name: "set", Categories: []string{"admin"}},
		}},
		{Name: "get", Categories: []string{"read", "fast"}},
		{Name: "keys", Categories: []string{"read"}},
		{Name: "select", Categories: []string{"fast"}},
		{Name: "set", Categories: []string{"write"}},
	})
}

func TestRulesAreShownAsRedisShowsThem(t *testing.T) {
	c := aCatalog()
	for _, x := range []struct{ rules, want string }{
		{"", "off resetchannels -@all"},
		{"on nopass ~* &* +@all", "on nopass ~* &* +@all"},
		{"on >x ~a:* %R~b %W~b %r~c &news +get -set",
			"on #" + Hash("x") + " ~a:* ~b %R~c resetchannels &news -@all +get -set"},
		{"allkeys allchannels allcommands -config|set", "off ~* &* +@all -config|set"},
		{"+@READ +config +select|0", "off resetchannels -@all +@read +config +select|0"},
		{"+get +@read +config|get -set -get -config", "off resetchannels -@all +@read -set -get -config"},
		{"+get +@all -@admin", "off resetchannels +@all -@admin"},
		{"on (~a +get) (%W~b +set &x)",
			"on resetchannels -@all (~a resetchannels -@all +get) (%W~b resetchannels &x -@all +set)"},
		{"+get (~a) clearselectors", "off resetchannels -@all +get"},
		{"on >x reset", "off resetchannels -@all"},
		{">x <x", "off resetchannels -@all"},
	} {
		u, err := New(c).With(c, strings.Fields(x.rules))
		if err != nil {
			t.Errorf("%s: %v", x.rules, err)
		} else if got := strings.Replace(u.Text(), " sanitize-payload", "", 1); got != x.want {
			t.Errorf("%s:\n%s, want\n%s", x.rules, got, x.want)
		}
	}
	for rules, want := range map[string]string{
		"+nosuch":  "Error in ACL SETUSER modifier '+nosuch': Unknown command or category name in ACL",
		"+@nosuch": "Error in ACL SETUSER modifier '+@nosuch': Unknown command or category name in ACL",
		"+config|get|x": "Error in ACL SETUSER modifier '+config|get|x': Allowing first-arg of a subcommand is " +
			"not supported",
		"+get|":       "Error in ACL SETUSER modifier '+get|': Syntax error",
		"%X~a":        "Error in ACL SETUSER modifier '%X~a': Syntax error",
		"what":        "Error in ACL SETUSER modifier 'what': Syntax error",
		"#12":         "Error in ACL SETUSER modifier '#12': " + errHash.Error(),
		"<x":          "Error in ACL SETUSER modifier '<x': " + errNoPassword.Error(),
		"allkeys ~a":  "Error in ACL SETUSER modifier '~a': " + errAllKeys.Error(),
		"&* &a":       "Error in ACL SETUSER modifier '&a': " + errAllChannels.Error(),
		"on (~a +get": "Unmatched parenthesis in acl selector starting at '(~a'.",
	} {
		if _, err := New(c).With(c, strings.Fields(rules)); err == nil || err.Error() != want {
			t.Errorf("%s: %v, want %s", rules, err, want)
		}
	}
}

func TestPermissions(t *testing.T) {
	c := aCatalog()
	u, err := New(c).With(c, strings.Fields("on >right ~both %R~read* +get +select|0 &news* (%W~out +set)"))
	if err != nil {
		t.Fatal(err)
	}
	key := func(name string, a Access) []Use { return []Use{{[]byte(name), a}} }
	for _, x := range []struct {
		command string
		args    []string
		call    Call
		want    Denial
		object  string
	}{
		{"get", nil, Call{Keys: key("reader", Read)}, Allowed, ""},
		{"get", nil, Call{Keys: key("reader", Write)}, NoKey, "reader"},
		{"get", nil, Call{Keys: key("out", Read)}, NoKey, "out"},
		{"set", nil, Call{Keys: key("out", Write)}, Allowed, ""},
		{"set", nil, Call{Keys: key("both", Write)}, NoKey, "both"}, // no selector has the command and the key
		{"keys", nil, Call{}, NoCommand, ""},
		{"auth", nil, Call{Open: true}, Allowed, ""},
		{"select", []string{"select", "0"}, Call{}, Allowed, ""},
		{"select", []string{"select", "1"}, Call{}, NoCommand, ""},
		{"get", nil, Call{Channels: []Channel{{Name: []byte("newspaper")}}}, Allowed, ""},
		{"get", nil, Call{Channels: []Channel{{Name: []byte("news*"), Pattern: true}}}, Allowed, ""},
		{"get", nil, Call{Channels: []Channel{{Name: []byte("newspaper*"), Pattern: true}}}, NoChannel, "newspaper*"},
	} {
		x.call.Command = c.Number(x.command)
		for _, arg := range x.args {
			x.call.Args = append(x.call.Args, []byte(arg))
		}
		if why, object := u.Check(&x.call); why != x.want || string(object) != x.object {
			t.Errorf("%s %+v: %v %q, want %v %q", x.command, x.call, why, object, x.want, x.object)
		}
	}
	if !u.Accepts([]byte("right")) || u.Accepts([]byte("wrong")) || u.Free() || !Everything(c, "").Free() {
		t.Error("Accepts or Free returns a wrong result")
	}
	if off, _ := u.With(c, []string{"off"}); off.Accepts([]byte("right")) {
		t.Error("a user that is off is let in")
	}
}

// Rules that one node writes parse to the same commands on other nodes, however the rules were built.
func TestRulesSurviveBeingWritten(t *testing.T) {
	c := aCatalog()
	rule := rapid.SampledFrom(strings.Fields("+@all -@all +@read -@read +@write -@admin +@fast -@fast +get -get " +
		"+set -set " +
		"+config -config +config|get -config|set +select|0 " +
		"+select -select ~a %R~a %W~b resetkeys allkeys &x resetchannels allchannels on off nopass >p resetpass " +
		"(~c_+get) clearselectors reset %R~* %W~* ~a\\u3000b &\\u00a0allkeys +select|1_+set +select|1) (~c)_+get) ~d)"))
	spaces := strings.NewReplacer("_", " ", `\u3000`, "\u3000", `\u00a0`, "\u00a0")
	rapid.Check(t, func(t *rapid.T) {
		u := New(c)
		for _, r := range rapid.SliceOf(rule).Draw(t, "rules") {
			if next, err := u.With(c, []string{spaces.Replace(r)}); err == nil {
				u = next
			}
		}
		again, err := Parse(c, u.Text())
		if err != nil || again.Text() != u.Text() || u.Free() && !again.Free() {
			t.Fatalf("%s is read as %v (%v)", u.Text(), again, err)
		}
		normal, _ := Parse(c, u.Normalized(c).Text())
		for i := range u.selectors {
			for n := range c.list {
				if may := u.selectors[i].commands.has(n); may != again.selectors[i].commands.has(n) ||
					may != normal.selectors[i].commands.has(n) {
					t.Fatalf("%s: %s", u.Text(), c.list[n].name)
				}
			}
		}
	})
}

// A node that cannot read a user's rules back would drop the user at its next start, and its peers would ignore them.
func TestUnusualRulesAreReadBackOrRefused(t *testing.T) {
	c := aCatalog()
	for _, rules := range [][]string{{"~a\u3000b"}, {"&news\u00a0allkeys"}, {"(~a\u0085b +get)"}, {"%RW~*", "~a"}} {
		u, err := New(c).With(c, rules)
		if err != nil {
			t.Fatalf("%q: %v", rules, err)
		}
		if again, err := Parse(c, u.Text()); err != nil || again.Text() != u.Text() {
			t.Errorf("%q is read as %v (%v)", u.Text(), again, err)
		}
	}
	for _, rule := range []string{"+select|1 allkeys", "(~a) +get)", "(+select|1))"} {
		if u, err := New(c).With(c, []string{rule}); err == nil {
			t.Errorf("%q is stored as %q", rule, u.Text())
		}
	}
}
