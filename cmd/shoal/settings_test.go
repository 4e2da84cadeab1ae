package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/resp"
)

// configure returns the settings that result from a command line, an environment and a file.
func configure(t *testing.T, file string, environment map[string]string, args ...string) (*settings, error) {
	t.Helper()
	for name, value := range environment {
		t.Setenv(name, value)
	}
	path := ""
	if file != "" {
		path = filepath.Join(t.TempDir(), "shoal.conf")
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := newSettings()
	line, err := s.parse(args)
	if err == nil {
		line.file = cmp.Or(path, line.file)
		err = s.gather(line, strings.NewReader("zone stdin\n"))
	}
	if err == nil {
		err = s.finish()
	}
	return s, err
}

func TestFlagsOverrideEnvironmentWhichOverridesFile(t *testing.T) {
	s, err := configure(t,
		"r 1\nw 1\nzone file\nstrict yes\nmaxmemory 1gb\nslowlog-max-len 5\njoin a:1\njoin b:1\nmaxclients 7\n",
		map[string]string{
			"SHOAL_ZONE": "env", "SHOAL_W": "3", "SHOAL_PORT": "tcp://10.0.0.1:6379", "SHOAL_MAXCLIENTS": "8",
		}, "--w=2", "--slowlog-max-len=6")
	if err != nil {
		t.Fatal(err)
	}
	if s.R != 1 || s.Zone != "env" || s.W != 2 || !s.Strict || s.MaxMemory != 1<<30 ||
		!slices.Equal(s.Join, []string{"a:1", "b:1"}) || s.port != 6379 {
		t.Errorf("%+v", s.Options)
	}
	if want := []resp.InfoField{
		{Name: "maxclients", Value: "8"}, {Name: "slowlog-max-len", Value: "6"},
	}; !slices.Equal(s.Config, want) {
		t.Errorf("%v", s.Config)
	}
}

func TestPrecedenceHoldsBetweenTwoNamesOfAParameter(t *testing.T) {
	s, err := configure(t, "lua-time-limit 1", nil, "--busy-reply-threshold=2")
	if err != nil || s.Config[len(s.Config)-1].Value != "2" {
		t.Errorf("the node applies %v, %v", s.Config, err)
	}
}

func TestVariablesOverrideTheFileThatAVariableIncludes(t *testing.T) {
	included := writeFile(t, filepath.Join(t.TempDir(), "more.conf"), "zone included\nloglevel debug\nsite included")
	s, err := configure(t, "site file",
		map[string]string{"SHOAL_INCLUDE": included, "SHOAL_ZONE": "env", "SHOAL_LOGLEVEL": "warning"})
	if err != nil || s.Zone != "env" || s.level != "warning" || s.Site != "included" {
		t.Errorf("zone %s, loglevel %s, site %s, %v", s.Zone, s.level, s.Site, err)
	}
}

func TestBindAndPortEachOverrideTheirPartOfListen(t *testing.T) {
	for _, c := range []struct{ file, args, want string }{
		{"listen 127.0.0.2:7000", "--port 7001", "127.0.0.2:7001"},
		{"listen 127.0.0.2:7000", "--bind 127.0.0.3", "127.0.0.3:7000"},
		{"listen 127.0.0.2:7000", "--bind 127.0.0.3 --port 7001", "127.0.0.3:7001"},
		{"listen [::1]:7000", "--port 7001", "[::1]:7001"},
		{"listen 0.0.0.0:7000", "--port 7001", ":7001"},
		{"bind 127.0.0.3\nport 7001", "--listen 127.0.0.2:7000", "127.0.0.2:7000"},
	} {
		if s, err := configure(t, c.file, nil, strings.Fields(c.args)...); err != nil || s.Listen != c.want {
			t.Errorf("%q with %s: %s, %v", c.file, c.args, s.Listen, err)
		}
	}
	s, err := configure(t, "listen 127.0.0.2:7000", nil, "--port=0", "--unixsocket=s")
	if err != nil || !s.endpoints.noPlainPort {
		t.Errorf("--port 0 leaves a port open: %+v, %v", s.endpoints, err)
	}
}

// testdata/redis.conf has the directives of Debian's file, without its comments.
func TestARedisConfStartsANode(t *testing.T) {
	text, err := os.ReadFile("testdata/redis.conf")
	if err != nil {
		t.Fatal(err)
	}
	s, err := configure(t, string(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	if s.Listen != "127.0.0.1:6379" || s.Peer != "127.0.0.1:16379" ||
		s.Dir != "/var/lib/redis" {
		t.Errorf("%+v %v", s.Options, s.endpoints)
	}
	if names := strings.Join(s.ignored(), " "); !strings.Contains(names, "daemonize dbfilename") ||
		strings.Contains(names, "slowlog") {
		t.Errorf("without a meaning: %s", names)
	}
}

func TestInvalidSettingsGiveOneSentenceErrors(t *testing.T) {
	for _, c := range []struct{ file, want string }{
		{"port 1\nmaxmemroy 1gb", "line 2: maxmemroy: unknown directive: is it maxmemory?"},
		{"port", "line 1: port: it needs a value"},
		{"port many", `line 1: port: "many": must be a non-negative integer`},
		{"maxmemory much", `line 1: maxmemory: "much": want a size such as 512mb or 4gb`},
		{"timeout -1", `line 1: timeout: "-1": argument must be between 0 and 2147483647 inclusive`},
		{"replicaof 10.0.0.1 6379", "shoal has no master; nodes join each other: see join"},
		{"databases 17", "there are 16 databases here, 0 to 15"},
		{"aclfile x\nuser alice on", "use either aclfile or user directives, not both"},
		{"requirepass \"x", "line 1: unbalanced quotes"},
		{"include none.conf", "none.conf: no such file"},
		{"loglevel loud\nw 0", `w: "0": want a number of at least 1, or majority`},
		{"n 3\nw 4", "--w=4 cannot be more than --n=3"},
		{"listen nowhere", `--listen "nowhere": want host:port`},
		{"port 60000", "client port 60000 + 10000 is not a valid port"},
	} {
		if _, err := configure(t, c.file, nil); err == nil || !strings.Contains(err.Error(), c.want) ||
			strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v", c.file, err)
		}
	}
	if _, err := configure(t,
		"replicaof \"\"\ntls-port 0\nrename-command \"\"\ndatabases 16\ntls-auth-clients-user off",
		nil); err != nil {
		t.Errorf("what is off is refused: %v", err)
	}
	if _, err := configure(t, "", map[string]string{"SHOAL_R": "x"}); err == nil ||
		err.Error() != `SHOAL_R: "x": want a number of at least 1, or majority` {
		t.Errorf("%v", err)
	}
}

func TestListenAndAnnouncedAddresses(t *testing.T) {
	password, secret := filepath.Join(t.TempDir(), "password"), filepath.Join(t.TempDir(), "secret")
	for _, name := range []string{password, secret} {
		if err := os.WriteFile(name, []byte("x\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	own := ownAddress(nil, anyFamily)
	for _, c := range []struct{ args, listen, peer, announce, announcePeer string }{
		{"", ":6379", ":16379", "127.0.0.1:6379", "127.0.0.1:16379"}, // only local connections are accepted
		{"--requirepass-file=" + password, ":6379", ":16379", own + ":6379", "127.0.0.1:16379"},
		{"--user default on >x", ":6379", ":16379", own + ":6379", "127.0.0.1:16379"},
		{"--user default off --user app on >x", ":6379", ":16379", own + ":6379", "127.0.0.1:16379"},
		{"--user app on >x", ":6379", ":16379", "127.0.0.1:6379", "127.0.0.1:16379"}, // default needs no password
		{"--protected-mode=NO --cluster-secret-file=" + secret, ":6379", ":16379", own + ":6379", own + ":16379"},
		{"--listen=127.0.0.1:7000 --port=1", "127.0.0.1:7000", "127.0.0.1:17000", "127.0.0.1:7000", "127.0.0.1:17000"},
		{"--listen 0.0.0.0:7000", ":7000", ":17000", "127.0.0.1:7000", "127.0.0.1:17000"},
		{"--bind 127.0.0.1 10.0.0.7 -::1 --port=7", "10.0.0.7:7", "10.0.0.7:10007", "10.0.0.7:7", "10.0.0.7:10007"},
		{"--bind 10.0.0.7 10.0.0.8 --announce-peer 10.0.0.8:1 --port 7", "10.0.0.8:7", "10.0.0.8:10007", "10.0.0.8:7",
			"10.0.0.8:1"},
		{"--bind * --announce=h:1", ":6379", ":16379", "h:1", "127.0.0.1:16379"},
		{"--bind ::*", "[::]:6379", "[::]:16379", "[::1]:6379", "[::1]:16379"},
		{"--bind -192.0.2.1 127.0.0.1 --port 7", "127.0.0.1:7", "127.0.0.1:10007", "127.0.0.1:7", "127.0.0.1:10007"},
		{"--bind 0.0.0.0 --cluster-port 7 --cluster-announce-ip 10.0.0.7 --cluster-announce-port 8", "0.0.0.0:6379",
			"0.0.0.0:7", "10.0.0.7:8", "10.0.0.7:7"},
		{"--bind * --cluster-announce-hostname h --cluster-announce-bus-port 9", ":6379", ":16379",
			"h:6379", "127.0.0.1:9"},
	} {
		s, err := configure(t, "", nil, strings.Fields(c.args)...)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(c.listen, ":") && !machineHas(bindAddress{host: "::", family: ipv6}) {
			s.Listen, s.Peer = strings.TrimPrefix(s.Listen, "0.0.0.0"), strings.TrimPrefix(s.Peer, "0.0.0.0")
		}
		if s.Listen != c.listen || s.Peer != c.peer || s.Announce != c.announce || s.AnnouncePeer != c.announcePeer {
			t.Errorf("%s: %s %s %s %s", c.args, s.Listen, s.Peer, s.Announce, s.AnnouncePeer)
		}
	}
	s, err := configure(t, "", nil, "--join=a,[::1],b:1", "--port=7000")
	if want := []string{"a:17000", "[::1]:17000", "b:1"}; err != nil || !slices.Equal(s.Join, want) {
		t.Errorf("%v, %v", s.Join, err)
	}
}

func TestConfigGetShowsEverySetting(t *testing.T) {
	s, err := configure(t, "strict yes\njoin a:1\nmaxmemory 1kb\nrequirepass x\nlisten 127.0.0.1:7000", nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []resp.InfoField{
		{Name: "strict", Value: "yes"}, {Name: "join", Value: "a:1"}, {Name: "bind", Value: "127.0.0.1"},
		{Name: "deadline", Value: "1s"},
	} {
		if !slices.Contains(s.shown(), want) {
			t.Errorf("%v is not in %v", want, s.shown())
		}
	}
}

func TestAMisspeltVariableIsNamed(t *testing.T) {
	root := shoal()
	got := unknownVariables(knownVariables(root), []string{
		"SHOAL_MAXMEMROY=1", "SHOAL_AT=x", "SHOAL_MAXCLIENTS=1", "HOME=/", "SHOAL_PORT_6379_TCP=tcp://10.0.0.1:6379",
	})
	if !slices.Equal(got, []string{"SHOAL_MAXMEMROY"}) {
		t.Errorf("%v", got)
	}
}

func TestConfigRewriteKeepsTheFileAndItsMode(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shoal.conf")
	if err := os.WriteFile(path, []byte("# mine\nport 7000\ntimeout 5\n"), 0o640); err != nil {
		t.Fatal(err)
	}
	if err := rewrite(path, []resp.InfoField{{Name: "timeout", Value: "6"}}); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if info, _ := os.Stat(path); err != nil || string(text) != "# mine\nport 7000\ntimeout 6\n" ||
		info.Mode().Perm() != 0o640 {
		t.Errorf("%s %v %v", text, info.Mode(), err)
	}
}

func TestConfigRewriteWritesOneNameOfAParameter(t *testing.T) {
	path := writeFile(t, filepath.Join(t.TempDir(), "shoal.conf"), "busy-reply-threshold 1\nlua-time-limit 1\n")
	err := rewrite(path, []resp.InfoField{
		{Name: "busy-reply-threshold", Value: "2"}, {Name: "lua-time-limit", Value: "2"},
		{Name: "hash-max-listpack-value", Value: "3"}, {Name: "hash-max-ziplist-value", Value: "3"},
	})
	text, _ := os.ReadFile(path)
	want := "busy-reply-threshold 2\n# Generated by CONFIG REWRITE\nhash-max-listpack-value 3\n"
	if err != nil || string(text) != want {
		t.Errorf("%q, %v", text, err)
	}
}

func TestAReplacedFileSurvivesAPowerFailure(t *testing.T) {
	path := writeFile(t, filepath.Join(t.TempDir(), "shoal.conf"), "old")
	var steps []string
	disk := vfs.WithLogging(vfs.Default, func(format string, args ...any) {
		steps = append(steps, fmt.Sprintf(format, args...))
	})
	err := replaceFile(disk, path, "new")
	renamed := slices.IndexFunc(steps, func(step string) bool { return strings.HasPrefix(step, "rename") })
	if err != nil || renamed < 0 || !slices.Contains(steps[renamed:], "sync: "+filepath.Dir(path)) {
		t.Errorf("the directory is not fsynced after the rename: %q, %v", steps, err)
	}
}

func TestConfigRewriteOmitsAUserThatWasIncludedAfterTheStart(t *testing.T) {
	included := writeFile(t, filepath.Join(t.TempDir(), "users.conf"), "")
	s, err := configure(t, "include '"+included+"'\nuser own on", nil)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, included, "user added on")
	err = s.Rewrite([]resp.InfoField{{Name: "user", Value: "added on"}, {Name: "user", Value: "own off"}})
	if err == nil {
		s, err = configure(t, "", nil, s.ConfigFile)
	}
	if got := fmt.Sprint(s.Users); err != nil || got != "[[added on] [own off]]" {
		t.Errorf("%s, %v", got, err)
	}
}

func TestUsageErrorsAreDistinguishedFromFailures(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"", "no command given: to try a cluster, run shoal dev"}, {"bake", `unknown command "bake"`},
		{"serv", `unknown command "serv": is it serve?`},
		{"serve --bogus", "unknown flag: --bogus"}, {"dev now", `unexpected argument "now"`},
		{"serve a b", "serve takes at most one configuration file"},
	} {
		root := shoal()
		root.SetArgs(strings.Fields(c.args))
		root.SetErr(io.Discard)
		root.SetOut(io.Discard)
		var usage usageError
		if err := root.Execute(); err == nil || err.Error() != c.want || !errors.As(err, &usage) {
			t.Errorf("%s: %v", c.args, err)
		}
	}
}

func TestTheReferenceIsUpToDate(t *testing.T) {
	for name, page := range reference() {
		if was, err := os.ReadFile(filepath.Join("../../docs/reference", name)); err != nil || string(was) != page {
			t.Errorf("docs/reference/%s is not up to date: go run ./cmd/shoal reference docs/reference", name)
		}
	}
}
