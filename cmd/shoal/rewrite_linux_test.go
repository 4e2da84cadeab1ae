package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// Wherever a user is declared, the start after CONFIG REWRITE succeeds and finds the users as they were.
func TestARestartAfterConfigRewriteKeepsAllUsers(t *testing.T) {
	dir := shortTempDir(t)
	writeFile(t, filepath.Join(dir, "shoal.conf"), "port 0\nunixsocket s\nuser own on\ninclude users.conf\n")
	writeFile(t, filepath.Join(dir, "users.conf"), "user kept on\nuser changed on\nuser deleted on\n")
	start := func() (*process, func(...string) any) {
		cmd := shoalServe(t, "shoal.conf", "--user", "flag on", "--user", "deleted-flag on", "-")
		cmd.Stdin = "user piped on\n"
		p := startIn(t, dir, cmd)
		p.awaitReady(1)
		return p, p.connect(filepath.Join(dir, "s"))
	}
	p, do := start()
	for _, line := range []string{
		"ACL SETUSER own off", "ACL SETUSER changed off", "ACL SETUSER flag off", "ACL SETUSER piped off",
		"ACL DELUSER deleted deleted-flag", `ACL SETUSER o'brien on ~it's:* (~"a\b" +get)`, "CONFIG REWRITE",
	} {
		if err, failed := do(strings.Fields(line)...).(error); failed {
			t.Fatalf("%s: %v", line, err)
		}
	}
	before := fmt.Sprint(do("ACL", "LIST"))
	p.Kill()
	_, do = start()
	if after := fmt.Sprint(do("ACL", "LIST")); after != before {
		t.Errorf("the users were\n%s\nand are\n%s", before, after)
	}
}
