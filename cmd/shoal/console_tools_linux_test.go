package main

import (
	"fmt"
	"strings"
	"time"
)

// The parts of TestConsoleInABrowser that use the command line and the pages for operators.

// enter runs a line, and waits for a text in its output.
func (v *consoleVisit) enter(line, output string) {
	v.t.Helper()
	v.fill("input[name=command]", line)
	v.click("button", "Run")
	v.see(".transcript article:last-child", output)
}

// press presses a key in the command line, and waits for the line that results.
func (v *consoleVisit) press(key, line string) {
	v.t.Helper()
	v.with("input[name=command]", "", "e.dispatchEvent(new KeyboardEvent('keydown', {key: "+asJSON(key)+"}))")
	v.with("input[name=command]", "", "if (e.value !== "+asJSON(line)+") continue")
}

func (v *consoleVisit) useTheCommandLine() {
	v.goTo("Command line")
	v.enter("SELECT 3", "OK")
	v.enter(`RPUSH "two words\xff" '`+markupKey+`' "\x00"`, "(integer) 2")
	v.enter(`LRANGE "two words\xff" 0 -1`, `2) "\x00"`)
	v.seeNoMarkup()
	v.enter("SELECT 0", "OK")
	v.enter("DBSIZE", "(integer) 30")
	v.enter("KEYS user:*", "The reply goes on after these 2,000 lines")
	v.enter("GET large", "675,003 bytes in all")
	v.enter("BLPOP nothing 0", "BLPOP waits")
	v.enter("SUBSCRIBE news", "SUBSCRIBE waits")

	v.fill("input[name=command]", "hrandf")
	v.see(".syntax", "HRANDFIELD")
	v.press("Tab", "HRANDFIELD ")
	v.enter("help client kill", "CLIENT KILL")

	v.enter("ACL SETUSER app on >hunter2", "OK")
	v.enter("AUHT hunter2", "unknown")
	v.with("main", "", `if ((e.textContent + JSON.stringify(sessionStorage)).includes('hunter2')) throw 'a password'`)
	v.press("ArrowUp", "help client kill")
	v.press("ArrowUp", "SUBSCRIBE news")

	v.fill("input[name=command]", "flushall")
	v.click("button", "Run")
	v.click("dialog button", "Go back")
	v.enter("EXISTS large", "(integer) 1")
}

func (v *consoleVisit) seeActivity() {
	other := v.dev.connect(address(v.port + 1))
	other("CLIENT", "SETNAME", markupKey)
	other("CONFIG", "SET", "slowlog-log-slower-than", "0")
	other("ECHO", markupKey+"\xff")
	other("CONFIG", "SET", "slowlog-log-slower-than", "-1")

	v.goTo("Activity")
	v.fill("input[type=search]", "n3 peer down")
	v.see("td", "peer down")
	v.click(".tabs a", "Slow log")
	v.see("h2", "Slow commands")
	v.fill("input[type=search]", "n2 echo")
	v.see("td", `ECHO "`+markupKey+`\xff"`)
	v.seeNoMarkup()
	v.click(".tabs a", "Clients")
	v.clickInRow(markupKey, "Disconnect")
	v.seeNoMarkup()
	v.submit()
	if list := v.run("RING", "NODE", "n2", "CLIENT", "LIST").(string); strings.Contains(list, markupKey) {
		v.t.Fatalf("the client is still connected: %s", list)
	}
}

func (v *consoleVisit) seeBackups() {
	v.goTo("Backups")
	v.see(".figures", "Never")
	v.run("RING", "BACKED-UP", "7200000")
	v.see(".figures", "2 h")
	v.click("button", "Export on")
	v.submit()
	v.see("td .badge", "succeeded")
}

// lookAroundAsAViewer uses the read-only user of the manual.
func (v *consoleVisit) lookAroundAsAViewer() {
	v.run(strings.Fields("ACL SETUSER viewer on >secret ~* +@read +select +command|docs +info +slowlog|get " +
		"+client|list +ring|overview +ring|plan +ring|history +ring|events +ring|node")...)
	v.dev.await("n2 has recorded a sample", func() bool {
		return strings.Contains(v.run("RING", "HISTORY", "NODE", "n2").(string), "samples")
	})
	loggedIn := time.Now().UnixMilli()
	v.logInAs("viewer", "secret")

	v.goTo("Nodes")
	v.click(".tabs a", "n2")
	v.see(".facts", address(v.port+1))
	v.see(".facts", "Free")
	v.with(".chart", "", fmt.Sprintf("if (e.dataset.from >= %d) continue", loggedIn))
	v.see(`[aria-label="Recent events"] td`, "")
	v.click("button", "Show INFO")
	v.see("pre", fmt.Sprint("tcp_port:", v.port+1))

	v.goTo("Activity")
	v.click(".tabs a", "Clients")
	v.see("td button:disabled", "Disconnect")
	v.goTo("Databases")
	v.see("td button:disabled", "Make merging")

	v.openKey(strongDB, "set")
	v.see(".key .notice", "You cannot edit this value")
	for _, button := range []string{"New key", "Set TTL", "Rename", "Delete key", "Add member"} {
		v.see("button:disabled", button)
	}
	// The node must refuse too, whatever the page allows.
	v.with("td button:disabled", "Delete", "e.disabled = false; e.click()")
	v.failToSubmit("NOPERM")

	v.goTo("Command line")
	v.with("main", "", "if (JSON.stringify(sessionStorage).includes('DBSIZE')) throw 'the history of another user'")
	v.enter("DEL large", "NOPERM")
	v.expect(int64(1), "EXISTS", "large")
	v.logInAs("default", "any")
}

// seeThatANodeIsDown needs n3 to be stopped.
func (v *consoleVisit) seeThatANodeIsDown() {
	v.goTo("Activity")
	v.see(".notice", "n3 does not answer")
	v.click(".tabs a", "Clients")
	v.see("td button", "Disconnect")
	v.see(".notice", "n3 does not answer")
	v.goTo("Nodes")
	v.click(".tabs a", "n3")
	v.see(".badge", "unreachable")
}
