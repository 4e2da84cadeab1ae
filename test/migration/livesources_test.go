package migration

import (
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// Redis replicates none of these effects in a form that gives the same result.
func TestCutoverCopiesWhatCannotBeReplayed(t *testing.T) {
	for _, flags := range [][]string{nil, {"--standalone"}} {
		t.Run(fmt.Sprint(flags), func(t *testing.T) {
			t.Parallel()
			source, target := startRedis(t, redis88), startCluster(t, 1, flags...)
			runLines(source, 0, "XADD jobs 1-1 f v\nXGROUP CREATE jobs g $\nSET a abc\nSET b bcd")
			l := startLiveImport(t, "redis://"+source.Addr, target)
			l.catchUp(source.client(0), 0)
			sendAll(t, source.client(0), `xreadgroup group g idle streams jobs >; bitop diff d a b; append d x
				bitop one {a}one a {a}none; copy d derived; pfadd p 1; pfadd q 2; pfmerge r p q
				geoadd geo 13.361389 38.115556 a 15.087269 37.502669 b 12.758489 38.788135 c
				geosearchstore near geo fromlonlat 15 37 byradius 500 km storedist`)
			asImporter(t, target, "SET", "stray", 1)
			source.do(0, "RPUSH", "stray", 1)
			l.await(`cannot apply RPUSH to key "stray": WRONGTYPE`, 1)
			l.catchUp(source.client(0), 0)
			l.restartAt(target.instance)
			l.await("Continuing", 1)
			requireText(t, l.finishRepairing("--freeze"), "Copying again", `key "stray"`)
			runShoal(t, 0, "compare", "redis://"+source.Addr, "--at", target.Addr)
			requireReply(t, target.instance, 0, "2", "PFCOUNT", "r")

			target.do(0, "SET", "a", "changed")
			out := runShoal(t, 1, "compare", "redis://"+source.Addr, "--at", target.Addr)
			requireText(t, out, `key "a" in database 0: its value is "abc" in the source`, "differences: 1")
		})
	}
}

func TestLiveImportOfSelectedKeys(t *testing.T) {
	t.Parallel()
	source, target := startRedis(t, redis74), startCluster(t, 1)
	target.do(0, "SET", "other", "application")
	runLines(source, 0, "SET user:0 0\nSET user:moved 1")
	runLines(source, 2, "MSET user:1 1 page:1 1 page:2 2")
	url := "redis://" + source.Addr + "/2"
	l := startLiveImport(t, url, target, "--match", "user:*", "--db", "2=3")
	l.await("Loaded the snapshot", 1)
	runLines(source, 2, "MSET user:2 2 page:3 3\nRENAME page:1 user:3\nRENAME user:1 page:4")
	runLines(source, 0, "MOVE user:moved 2\nFLUSHDB")
	l.finishRepairing("--frozen")
	if out := l.Output() + runShoal(t, 0, "import", url, "--check"); strings.Contains(out, "extra-databases") {
		t.Errorf("the other databases count as skipped:\n%s", out)
	}
	requireReply(t, target.instance, 3, "[2 1 1]", "MGET", "user:2", "user:3", "user:moved")
	requireReply(t, target.instance, 3, "3", "DBSIZE")
	requireReply(t, target.instance, 0, "[other]", "KEYS", "*")
	runShoal(t, 0, "compare", url, "--match", "user:*", "--db", "2=3", "--at", target.Addr)
}

func TestLiveImportFollowsASentinel(t *testing.T) {
	t.Parallel()
	master, target := startRedis(t, redis74), startCluster(t, 1)
	host, port, _ := strings.Cut(master.Addr, ":")
	p := startSentinel(t, master)
	addr := p.Addr

	l := startLiveImport(t, "redis://"+addr, target)
	l.await("Loaded the snapshot of "+master.Addr, 1)
	requireText(t, runShoal(t, 1, "import", "--finish", "--freeze", "--state", l.state), "has no keys to import")
	l.catchUp(master.client(0), 0)
	l.finish("--freeze")

	_, err := p.Ask(t.Context(), "SENTINEL", "MONITOR", "second", host, port, "1")
	must(t, err)
	requireText(t, runShoal(t, 1, "import", "redis://"+addr, "--at", target.Addr), "several masters", `"second" at`)
}

// selfSigned writes a certificate that has only a common name, and its key.
func selfSigned(t *testing.T) (certificate, key string) {
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "redis"}, NotAfter: time.Now().Add(time.Hour),
	}
	signed, err := x509.CreateCertificate(nil, template, template, public, private)
	must(t, err)
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	must(t, err)
	certificate, key = filepath.Join(t.TempDir(), "cert.pem"), filepath.Join(t.TempDir(), "key.pem")
	must(t, os.WriteFile(certificate, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}), 0o600))
	must(t, os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}), 0o600))
	return certificate, key
}

func TestLiveImportFromACertificateWithoutNames(t *testing.T) {
	t.Parallel()
	certificate, key := selfSigned(t)
	stranger, _ := selfSigned(t)
	addr := freeAddress(t)
	_, port, _ := strings.Cut(addr, ":")
	source := startRedis(t, redis74, "--tls-port", port, "--tls-cert-file", certificate, "--tls-key-file", key,
		"--tls-auth-clients", "no")
	source.do(0, "SET", "k", 1)
	check := func(status int, flags ...string) string {
		t.Helper()
		return runShoal(t, status, append([]string{"import", "rediss://" + addr, "--check"}, flags...)...)
	}
	requireText(t, check(1, "--source-cacert", certificate), "--source-any-name")
	requireText(t, check(1, "--source-cacert", certificate, "--source-sni", "elsewhere"), "--source-any-name")
	requireText(t, check(1, "--source-cacert", stranger, "--source-any-name"), "unknown authority")
	requireText(t, check(2, "--source-any-name"), "needs --source-cacert")
	check(0, "--source-insecure")
	source.do(0, "CONFIG", "SET", "tls-ca-cert-file", certificate, "tls-auth-clients", "yes")
	requireText(t, check(1, "--source-insecure"), "--source-cert")
	source.do(0, "CONFIG", "SET", "tls-auth-clients", "no")
	l := startLiveImport(t, "rediss://"+addr, startCluster(t, 1), "--source-cacert", certificate, "--source-any-name")
	l.catchUp(source.client(0), 0)
	l.finish("--freeze")
}

func TestCheckOfARunningSource(t *testing.T) {
	t.Parallel()
	source := startRedis(t, redis88)
	runLines(source, 0, "SET small 1\nSETRANGE large 3000000 x\nARSET array 0 v")
	url := "redis://" + source.Addr
	requireText(t, runShoal(t, 1, "import", url, "--check"), "Keys to import: 2", `key "large" in database 0: string, `,
		`"arset", calls: 1`, "allows all that an import needs", "--skip arrays")
	forbid(source, "-config")
	requireText(t, runShoal(t, 0, "import", url, "--check", "--skip", "arrays"), "skipped arrays: 1",
		"forbids PSYNC, REPLCONF, so the import will follow it by SCAN", "the cut-over needs --frozen")
	forbid(source, "-dump")
	requireText(t, runShoal(t, 1, "import", url, "--check", "--skip", "arrays"), "forbids DUMP, which an import needs")
	if n := source.info("stats", "sync_full"); n != "0" {
		t.Errorf("the checks have caused %s snapshots", n)
	}
}

// documentedRules returns the ACL rules in the manual's table of permissions: those for every import, and those of
// the rows that begin with the given words.
func documentedRules(t *testing.T, rows ...string) (rules []any) {
	manual, err := os.ReadFile("../../docs/migrating.md")
	must(t, err)
	for _, row := range append(rows, "Every import") {
		found := regexp.MustCompile(`(?m)^\| ` + row + "[^|]*\\| `([^`]*)`").FindSubmatch(manual)
		if found == nil {
			t.Fatalf("the manual has no permissions for %q", row)
		}
		for rule := range strings.FieldsSeq(strings.ReplaceAll(string(found[1]), `\|`, "|")) {
			rules = append(rules, rule)
		}
	}
	return rules
}

func TestCheckOfASourceThatCannotBeFollowed(t *testing.T) {
	t.Parallel()
	source := startRedis(t, redis88)
	source.do(0, append([]any{"ACL", "SETUSER", "mover", "on", ">secret"}, documentedRules(t)...)...)
	requireText(t, runShoal(t, 1, "import", "redis://mover:secret@"+source.Addr, "--check"), "+psubscribe")
}

func TestDocumentedPermissionsSuffice(t *testing.T) {
	for _, c := range []struct {
		name, events, finish string
		rows                 []string
	}{
		{"replication", "", "--freeze", []string{"Following as a replica", "`--freeze`"}},
		{"tracking", "", "--frozen", []string{"Following by tracking"}},
		{"events", "EA", "--frozen", []string{"Following by keyspace events"}},
		{"events that are off", "", "--frozen", []string{"Following by keyspace events"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			source, target := startRedis(t, redis74), startCluster(t, 1)
			source.do(0, "CONFIG", "SET", "notify-keyspace-events", c.events)
			source.do(0, append([]any{"ACL", "SETUSER", "mover", "on", ">secret"}, documentedRules(t, c.rows...)...)...)
			writeEveryEncoding(source, redis74)
			url := "redis://mover:secret@" + source.Addr
			runShoal(t, 0, "import", url, "--check")
			l := startLiveImport(t, url, target)
			if c.name == "events that are off" {
				l.await("will compare all keys during the freeze", 1)
				waiting := startShoal(t, "import", "--finish", "--state", l.state)
				l.await("No differences so far", 1)
				source.do(0, "SET", "unreported", 1)
				l.finishRepairing(c.finish)
				waiting.wait()
				requireReply(t, target.instance, 0, "1", "GET", "unreported")
				return
			}
			l.catchUp(source.client(0), 0)
			l.catchUp(source.client(0), 0)
			l.finish(c.finish)
		})
	}
}
