package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"shoal/internal/conf"
	"shoal/resp"
)

func writeFile(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// Redis has none of these forms. The released versions of shoal accept them.
func TestReleasedCommandLinesKeepTheirMeaning(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "my.cfg", "zone file\n")
	writeFile(t, "1", "zone wrong\n")
	for _, c := range []struct{ args, want string }{
		{"--port 7000 my.cfg", "port=7000 zone=file"},
		{"--port=7000 my.cfg --r 1", "port=7000 zone=file r=1"},
		{"--strict my.cfg", "strict=true zone=file"},
		{"--bind 127.0.0.1 my.cfg", "bind=127.0.0.1 zone=file"},
		{"--save '' my.cfg", "zone=file"},
		{"--save '60 1' my.cfg", "zone=file"},
		{"--save 60 1", "zone="},
		{"--join a:1 my.cfg --join b:1,c:1", "join=[a:1,b:1,c:1] zone=file"},
		{"--user 'a on' my.cfg", "zone=file"},
		{"--no-loop -- my.cfg", "no-loop=true zone=file"},
		{"--strict=false --staged --restored", "strict=false staged=true restored=true"},
		{"--pprof no --strict YES", "pprof=false strict=true"},
		{"--requirepass -", "requirepass=-"},
		{"--requirepass=a=b --zone=", "requirepass=a=b zone="},
		{"--cluster-secret-file -none", "cluster-secret-file=-none"},
		{"--rename-command '' --replicaof ''", "zone="},
		{"--memory '' --hints-max 01GB --log-max +1kb", "memory=0 hints-max=1073741824 log-max=1024"},
		{"--name n --listen 127.0.0.1:7000 --peer 127.0.0.1:7001 --dir d --announce h:1 --announce-peer h:2 --zone z " +
			"--weight 2 --n 3 --r 1 --w 3 --appendfsync one --memory 4gb --timeout 500ms --compare-every 0 --http :1",
			"name=n peer=127.0.0.1:7001 dir=d announce=h:1 weight=2 w=3 appendfsync=one deadline=500ms http=:1"},
	} {
		args, _ := conf.Words(c.args)
		s, err := configure(t, "", nil, args...)
		if err != nil {
			t.Errorf("%s: %v", c.args, err)
			continue
		}
		for _, pair := range strings.Fields(c.want) {
			name, want, _ := strings.Cut(pair, "=")
			if got := s.Lookup(name).Value.String(); got != want {
				t.Errorf("%s: %s is %q, want %q", c.args, name, got, want)
			}
		}
	}
}

func TestATimeoutWithAUnitIsTheDeadline(t *testing.T) {
	for _, c := range []struct {
		file, variable, args string
		deadline             time.Duration
		idle                 string
	}{
		{args: "--timeout 500ms", deadline: 500 * time.Millisecond, idle: "0"},
		{args: "--timeout=1m30s", deadline: 90 * time.Second, idle: "0"},
		{args: "--timeout 0", deadline: time.Second, idle: "0"},
		{args: "--timeout 300", deadline: time.Second, idle: "300"},
		{variable: "2s", deadline: 2 * time.Second, idle: "0"},
		{file: "timeout 0.5s", deadline: 500 * time.Millisecond, idle: "0"},
		{file: "timeout 300", args: "--timeout 2s", deadline: 2 * time.Second, idle: "300"},
		{variable: "2s", args: "--timeout 300", deadline: 2 * time.Second, idle: "300"},
		{file: "deadline 3s", variable: "2s", deadline: 2 * time.Second, idle: "0"},
		{file: "timeout 3s", args: "--deadline 2s", deadline: 2 * time.Second, idle: "0"},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			if c.variable != "" {
				t.Setenv("SHOAL_TIMEOUT", c.variable)
			}
			s, err := configure(t, c.file, nil, strings.Fields(c.args)...)
			if idle := s.Lookup("timeout").Value.String(); err != nil || s.Timeout != c.deadline || idle != c.idle {
				t.Errorf("deadline %v, idle timeout %s, %v", s.Timeout, idle, err)
			}
		})
	}
}

func TestConfigRewriteKeepsADeadlineThatIsWrittenAsTimeout(t *testing.T) {
	path := writeFile(t, filepath.Join(t.TempDir(), "shoal.conf"), "timeout 500ms\n")
	if err := rewrite(path, []resp.InfoField{{Name: "timeout", Value: "6"}}); err != nil {
		t.Fatal(err)
	}
	s, err := configure(t, "", nil, path)
	if err != nil || s.Timeout != 500*time.Millisecond || s.Lookup("timeout").Value.String() != "6" {
		t.Errorf("%v, %v, %v", s.Timeout, s.Config, err)
	}
}

func TestUsersAddUpAndTheCommandLineWinsForTheSameName(t *testing.T) {
	s, err := configure(t, "user a off\nuser b off", map[string]string{"SHOAL_USER": "c on"}, "--user", "a on")
	if got := fmt.Sprint(s.Users); err != nil || got != "[[b off] [c on] [a on]]" {
		t.Errorf("%s, %v", got, err)
	}
}

func TestANodeWithoutTCPNeedsAPeerAddressToJoin(t *testing.T) {
	if _, err := configure(t, "port 0\nunixsocket s\njoin a:1", nil); err == nil ||
		!strings.Contains(err.Error(), "set --peer") {
		t.Error(err)
	}
	s, err := configure(t, "port 0\nunixsocket s\njoin a\npeer 127.0.0.1:7", nil)
	if err != nil || len(s.endpoints.peers) != 1 || s.AnnouncePeer != "127.0.0.1:7" || s.Join[0] != "a:7" {
		t.Errorf("%+v, %v", s.Options, err)
	}
}

func TestOverlappingBindAddressesAreOpenedOnce(t *testing.T) {
	for bind, want := range map[string][]bindAddress{
		"127.0.0.1 127.0.0.1": {{host: "127.0.0.1", family: ipv4}},
		"localhost * ::1":     {{host: "0.0.0.0", family: ipv4}, {host: "::1", family: ipv6}},
		"::0 ::1 0.0.0.0":     {{}},
		"-":                   {{host: "-", optional: true}},
	} {
		if got := withoutOverlap(parseBind(bind)); !slices.Equal(got, want) {
			t.Errorf("%s: %v", bind, got)
		}
	}
}

func TestServeIsImpliedByItsFlagsAndFiles(t *testing.T) {
	for args, want := range map[string]string{
		"--save 60 1": "serve", "--requirepass x": "serve", "/etc/redis.conf": "serve", "redis-server": "serve",
		"--version": "shoal", "--help": "shoal", "--bogus": "shoal", "serv": "shoal", "--port 1 dev": "dev",
	} {
		root := shoal()
		if c, _, _ := root.Find(withCommand(root, strings.Fields(args))); c.Name() != want {
			t.Errorf("%s runs %s", args, c.Name())
		}
	}
}

func TestVersionHelpAndCompletion(t *testing.T) {
	version := "shoal " + resp.ShoalVersion + "\n"
	for args, want := range map[string]string{
		"version": version, "--version": version, "serve -v": version, "serve --port 1 -h": "Run one node",
		"__complete serve --appendfsync a": "always\n",
	} {
		root, out := shoal(), new(bytes.Buffer)
		root.SetArgs(strings.Fields(args))
		root.SetOut(out)
		root.SetErr(new(bytes.Buffer))
		if err := root.Execute(); err != nil || !strings.HasPrefix(out.String(), want) {
			t.Errorf("%s: %q, %v", args, out, err)
		}
	}
}
