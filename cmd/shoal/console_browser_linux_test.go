package main

import (
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"shoal/test/launch"
)

// The key and one of its values would run as code if a page took them for markup.
const (
	markupKey   = "<script>"
	markupValue = `<img src="x" onerror="console.error('injected')">`
)

// strongDB is the database that the visit makes strong.
const strongDB = 7

// consoleVisit is a browser on the console of a shoal dev process, with a Redis client to check what the pages did.
type consoleVisit struct {
	*browser
	dev   *process
	url   string
	port  int // of the first node
	redis func(words ...string) any
}

// TestConsoleInABrowser is one visit, because a browser and a cluster are expensive to start. Each part builds on the
// state that the one before has left.
func TestConsoleInABrowser(t *testing.T) {
	v := visitConsole(t)
	v.seeTheCluster()
	v.makeAConflict(markupValue, "eggs")
	v.failToResolveAsAReader()
	v.keepARival()
	v.makeAConflict("bread", "tea")
	v.writeAMergedValue()
	v.browseKeys()
	v.editStrings()
	v.editCollections(0)
	v.manageAKey()
	v.useTheCommandLine()
	v.setAPolicy()
	v.seeAStrongDatabase()
	v.editCollections(strongDB)
	v.seeActivity()
	v.seeBackups()
	v.lookAroundAsAViewer()
	v.keepAFieldAndADeletion()
	v.checkForeignSitesAreRefused()

	for _, complaint := range v.complaints {
		if !strings.Contains(complaint, "status of 401") { // a poll can be under way when a user logs out
			t.Errorf("the browser reported %s", complaint)
		}
	}
	if len(v.requests) == 0 {
		t.Error("no request was recorded")
	}
	for _, url := range v.requests {
		if !strings.HasPrefix(url, v.url) {
			t.Errorf("the page asked for %s", url)
		}
	}

	v.dev.Kill()
	v.see("[role=alert]", "Disconnected")
}

func visitConsole(t *testing.T) *consoleVisit {
	v := &consoleVisit{browser: startBrowser(t)}
	port := launch.PortsForTest(t, 3)
	cmd := shoalProcess(t, "dev", "--port", strconv.Itoa(port), "--dir", "data", "--console", "127.0.0.1:0",
		"--deadline", "20s")
	v.dev = startIn(t, t.TempDir(), cmd)
	v.dev.await("has printed the console's URL", func() bool {
		v.url = strings.TrimSpace(regexp.MustCompile(`http://\S+\n`).FindString(v.dev.Output()))
		return v.url != ""
	})
	v.port, v.redis = port, v.dev.connect(address(port))
	v.open(v.url)
	return v
}

func (v *consoleVisit) run(words ...string) any {
	v.t.Helper()
	reply := v.redis(words...)
	if err, failed := reply.(error); failed {
		v.t.Fatalf("%q: %v", words, err)
	}
	return reply
}

func (v *consoleVisit) expect(want any, words ...string) {
	v.t.Helper()
	if got := v.run(words...); got != want {
		v.t.Fatalf("%q: got %q, want %q", words, got, want)
	}
}

func (v *consoleVisit) goTo(page string) {
	v.t.Helper()
	v.click(".side a", page)
	v.see("h1", page)
}

func (v *consoleVisit) logInAs(user, password string) {
	v.t.Helper()
	v.click("button", "Log out")
	v.fill("input[name=user]", user)
	v.fill("input[name=password]", password)
	v.click("button", "Log in")
	v.see(".account", user)
}

func (v *consoleVisit) seeTheCluster() {
	v.see(".figures", "3 of 3")
	v.see(".ring path", "")
	v.see(".chart canvas", "")
	v.goTo("Moves")
	v.see("h3", "Nothing is moving")
	v.see("p", "No replica would move")
}

func (v *consoleVisit) makeAConflict(one, other string) {
	v.goTo("Playground")
	v.fill("input[name=key]", markupKey)
	v.click("button", "Split in two")
	v.see("p", "These sides cannot reach each other")
	for client, value := range map[string]string{"A": one, "B": other} {
		form := `form[aria-label="Client ` + client + `"] `
		v.fill(form+"input", value)
		v.click(form+"button", "SET")
		v.see(form+"output", value)
	}
	v.click("button", "Heal all links")
	v.see(".rival pre", one)
	v.see(".rival pre", other)
}

func (v *consoleVisit) failToResolveAsAReader() {
	v.run("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+@read")
	v.logInAs("reader", "secret")
	v.goTo("Conflicts")
	v.click(".choices a", markupKey)
	v.see(".notice", "You cannot resolve this conflict")
	// The node must refuse too, whatever the page allows.
	v.with(".rival button:disabled", "Keep this", "e.disabled = false; e.click()")
	v.see("[role=alert]", "NOPERM")
	v.expect(int64(1), "CONFLICTS", "COUNT")
	v.logInAs("default", "any")
}

// keepARival keeps the value that reads do not show.
func (v *consoleVisit) keepARival() {
	choice := markupValue
	if v.run("GET", markupKey) == choice {
		choice = "eggs"
	}
	v.see("h2", markupKey)
	v.see(".rival pre", markupValue)
	v.with("main", "", "if (e.querySelector('script, img')) throw 'a key or value became markup'")
	v.see(".rival:nth-child(2) pre", choice)
	v.click(".rival:nth-child(2) button", "Keep this")
	v.see(".notice", "Your choice was saved")
	v.expect(choice, "GET", markupKey)
	v.click(".tabs a", "Log")
	v.see("td", markupValue)
}

func (v *consoleVisit) writeAMergedValue() {
	v.click("button", "Write a merged value")
	v.fill("textarea", "bread and tea")
	v.click("button", "Write this value")
	v.see(".notice", "The conflict is resolved")
	v.expect("bread and tea", "GET", markupKey)
}

func (v *consoleVisit) setAPolicy() {
	v.goTo("Conflicts")
	v.click(".tabs a", "Policies")
	v.fill("input[name=pattern]", "session:*")
	v.click("button", "Set the policy")
	v.click("dialog button", "Set")
	v.see("td", "session:*")
	v.logInAs("reader", "secret")
	v.see(".notice", "You cannot change policies")
	v.see("td", "session:*")
	v.logInAs("default", "any")
	v.click("td button", "Remove")
	v.click("dialog button", "Remove")
	v.see("h3", "No policies")
}

// keepAFieldAndADeletion stops a node, because a delete conflict ends by itself once all owners have its tombstone.
func (v *consoleVisit) keepAFieldAndADeletion() {
	v.run("SELECT", "2") // the list of conflicts covers all databases
	v.run("SET", "doomed", "old")
	v.goTo("Playground")
	// The client would otherwise poll n3 while it stops, and the browser would report the failed request.
	v.with(`form[aria-label="Client B"] select`, "", "e.value = 'n2'; e.dispatchEvent(new Event('change'))")
	v.click("button", "Split in two")
	v.see("p", "These sides cannot reach each other")
	v.click("button", "Stop n3")
	v.see("button:not(:disabled, [aria-disabled=true])", "Start n3")
	write := func(node func(words ...string) any, words ...string) {
		v.dev.await("a side took "+words[0], func() bool {
			_, failed := node(words...).(error)
			return !failed
		})
	}
	otherSide := v.dev.connect(address(v.port + 1))
	otherSide("SELECT", "2")
	write(v.redis, "HSET", "profile", "city", "Oslo")
	write(otherSide, "HSET", "profile", "city", "Lima")
	write(v.redis, "DEL", "doomed")
	write(otherSide, "SET", "doomed", "new")
	v.click("button", "Heal all links")
	v.dev.await("it found both conflicts", func() bool { return v.redis("CONFLICTS", "COUNT") == int64(2) })
	v.seeThatANodeIsDown()
	v.openKey(2, "profile")
	v.see("button:disabled[title*=conflict]", "Edit")

	choice := "Oslo" // the one that reads do not show
	if v.run("HGET", "profile", "city") == choice {
		choice = "Lima"
	}
	v.goTo("Conflicts")
	v.click(".choices a", "profile")
	v.see(".conflict h3", "city")
	v.see(".rival:nth-child(2) pre", choice)
	v.click(".rival:nth-child(2) button", "Keep this")
	v.see(".notice", "Your choice was saved")
	v.expect(choice, "HGET", "profile", "city")
	v.click(".choices a", "doomed")
	v.click(".rival button", "Keep the deletion")
	v.see("h3", "No conflict")
	v.expect(int64(0), "EXISTS", "doomed")
}

func (v *consoleVisit) seeAStrongDatabase() {
	v.goTo("Databases")
	v.see("tbody tr:nth-child(2) td:nth-child(3)", "0")
	v.click(fmt.Sprintf("tbody tr:nth-child(%d) button", strongDB+1), "Make strong")
	// A switch is refused until the cluster has settled after the network partition.
	v.with("main", "", `
		const button = e.querySelector('dialog .primary');
		if (button?.ariaDisabled === null) button.click();
		if (button) continue`)
	v.see("td .badge", "healthy")
	v.goTo("Cluster")
	v.see(`[aria-label="Strong databases"] .badge`, "healthy")
	v.see(`[aria-label="Strong databases"] td`, "3 of 3")
}

func (v *consoleVisit) checkForeignSitesAreRefused() {
	own := strings.TrimSuffix(v.url, "/")
	host := strings.TrimPrefix(own, "http://")
	for _, c := range []struct {
		host, origin string
		allowed      bool
	}{
		{host, own, true},
		{host, "http://foreign.example", false},
		{"foreign.example", "http://foreign.example", false}, // as after DNS rebinding
	} {
		request, err := http.NewRequest(http.MethodPost, v.url+"api/login", strings.NewReader("{}"))
		if err != nil {
			v.t.Fatal(err)
		}
		request.Host, request.Close = c.host, true
		request.Header = http.Header{"Origin": {c.origin}, "Content-Type": {"application/json"}}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			v.t.Fatal(err)
		}
		_ = response.Body.Close()
		if allowed := response.StatusCode == http.StatusOK; allowed != c.allowed {
			v.t.Errorf("login with Host %s and Origin %s: %s", c.host, c.origin, response.Status)
		}
	}
}
