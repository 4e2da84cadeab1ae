package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"shoal/internal/conf"
	"shoal/internal/transport/secure"
	"shoal/test/launch"
)

func TestStartLines(t *testing.T) {
	debian := strings.Replace(readFile(t, "testdata/redis.conf"), "dir /var/lib/redis\n", "", 1)
	for i, text := range strings.Split(readFile(t, "testdata/startlines.txt"), "\n\n")[1:] {
		for name, server := range servers {
			t.Run(fmt.Sprint(i+1, "/", name), func(t *testing.T) {
				t.Log(text)
				runStartLine(t, text, debian, name == "shoal", server)
			})
		}
	}
}

func runStartLine(t *testing.T, text, debian string, isShoal bool, server serverCommand) {
	dir, port := shortTempDir(t), launch.PortsForTest(t, 1)
	addr := filepath.Join(dir, "redis.sock")
	if strings.Contains(text, "PORT") {
		addr, text = address(port), strings.ReplaceAll(text, "PORT", strconv.Itoa(port))
	}
	files := map[string]string{"debian.conf": debian}
	var p *process
	var do func(...string) any
	var reply string
	for line := range strings.Lines(text) {
		verb, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		words, _ := conf.Words(rest)
		switch verb {
		case "file":
			name, content, _ := strings.Cut(rest, ": ")
			files[name] += content + "\n"
		case "start":
			cmd := server(t, words...)
			cmd.Stdin = files["-"]
			delete(files, "-")
			for name, content := range files {
				writeFile(t, filepath.Join(dir, name), content)
			}
			p = startIn(t, dir, cmd)
		case ">":
			if do == nil {
				do = p.connect(addr)
			}
			reply = fmt.Sprint(do(words...))
		case "<":
			if !strings.HasPrefix(reply, rest) {
				t.Errorf("got %s, want %s", reply, rest)
			}
		case "refused":
			status, said := p.exit().ExitStatus(), p.Output()
			if status == 0 || isShoal && (status != exitUsage || !strings.Contains(said, rest)) {
				t.Errorf("status %d: %s", status, said)
			}
		case "#":
		default:
			t.Fatalf("unknown line %q", line)
		}
	}
	if isShoal && strings.Contains(p.Output(), "sesame") {
		t.Errorf("the password was printed: %s", p.Output())
	}
}

// Redis's cluster bus is on the port that shoal's nodes use, so both must accept at the same addresses on all ports.
func TestBindOpensTheAddressesThatRedisOpens(t *testing.T) {
	if !machineHas(bindAddress{host: "::1", family: ipv6}) {
		t.Skip("this machine has no IPv6 loopback address")
	}
	files, err := secure.Issue(t.TempDir(), "localhost")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ bind, want string }{
		{"", ""},
		{"* -192.0.2.1", "127.0.0.1 127.0.0.2"},
		{"0.0.0.0", "127.0.0.1 127.0.0.2"},
		{"::*", "::1"},
		{"* -::*", "127.0.0.1 127.0.0.2 ::1"},
		{"127.0.0.1 -::*", "127.0.0.1 ::1"},
		{"-192.0.2.1 127.0.0.2 ::1", "127.0.0.2 ::1"},
		{"localhost", "127.0.0.1"},
	} {
		for name, server := range servers {
			t.Run(c.bind+"/"+name, func(t *testing.T) {
				dir, port, tlsPort := shortTempDir(t), launch.PortsForTest(t, 1), launch.PortsForTest(t, 1)
				args := []string{
					"--bind", c.bind, "--port", strconv.Itoa(port), "--unixsocket", "s", "--tls-port",
					strconv.Itoa(tlsPort), "--tls-cert-file", files.Cert, "--tls-key-file", files.Key,
					"--tls-ca-cert-file", files.CA,
				}
				if c.bind != "" { // Redis's bus needs an address
					args = append(args, "--cluster-enabled", "yes")
				}
				p := startIn(t, dir, server(t, args...))
				p.connect(filepath.Join(dir, "s"))("PING") // then all ports are open
				for _, port := range []int{port, port + peerPortOffset, tlsPort} {
					var open []string
					for _, host := range []string{"127.0.0.1", "127.0.0.2", "::1"} {
						if accepts("tcp", net.JoinHostPort(host, strconv.Itoa(port))) {
							open = append(open, host)
						}
					}
					if got := strings.Join(open, " "); got != c.want {
						t.Errorf("port %d is open at %q, want %q", port, got, c.want)
					}
				}
			})
		}
	}
}

func TestRedisDataIsWarnedOfInDirAndInTheWorkingDirectory(t *testing.T) {
	for _, c := range []struct{ file, args string }{
		{"dump.rdb", ""}, {"appendonlydir/x", ""}, {"snapshot", "--dbfilename snapshot"},
		{"data/dump.rdb", "--dir data"}, {"notes.txt", ""},
	} {
		dir := shortTempDir(t)
		writeFile(t, filepath.Join(dir, c.file), "x")
		p := startIn(t, dir, shoalServe(t, strings.Fields("--port 0 --unixsocket s "+c.args)...))
		p.connect(filepath.Join(dir, "s"))
		if warned := strings.Contains(p.Output(), "holds Redis's data"); warned != (c.file != "notes.txt") {
			t.Errorf("%s: %s", c.file, p.Output())
		}
		p.Kill()
	}
}

func readFile(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
