package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// browser is one tab of a headless Chromium, driven with the DevTools protocol over a pair of pipes. The few calls that
// the tests need do not justify compiling a library with the whole protocol.
type browser struct {
	t        *testing.T
	log      string // path of Chromium's output
	commands *os.File
	replies  *os.File
	reader   *bufio.Reader
	lastID   int
	session  string

	requests   []string // the URLs that the tab has asked for
	complaints []string // exceptions, errors, warnings and violations of the content security policy
}

// startBrowser skips the test without Chromium, except in CI.
func startBrowser(t *testing.T) *browser {
	if _, err := exec.LookPath("chromium"); err != nil && os.Getenv("CI") == "true" {
		t.Fatal(err)
	} else if err != nil {
		t.Skip("chromium is not installed")
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := shortTempDir(t)
	cmd := exec.Command("chromium", "--headless", "--remote-debugging-pipe", "--user-data-dir="+dir,
		"--window-size=1280,900", "--no-first-run", "--disable-gpu", "--disable-dev-shm-usage", "--disable-extensions",
		"--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-quic",
		"--no-startup-window", "--force-prefers-reduced-motion", // an animation would keep a core busy
		"--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
	if os.Geteuid() == 0 {
		cmd.Args = append(cmd.Args, "--no-sandbox") // Chromium's sandbox does not start as root
	}
	theirCommands, commands, err := os.Pipe()
	must(err)
	defer theirCommands.Close()
	replies, theirReplies, err := os.Pipe()
	must(err)
	defer theirReplies.Close()
	log, err := os.Create(filepath.Join(dir, "log"))
	must(err)
	defer log.Close()
	cmd.Env = append(os.Environ(), "HOME="+dir, "TMPDIR="+dir, "LANG=en_US.UTF-8", "LC_ALL=")
	cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = log, log, []*os.File{theirCommands, theirReplies}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must(cmd.Start())
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // with its renderers
		_, _, _ = cmd.Wait(), commands.Close(), replies.Close()
	})
	return &browser{t: t, log: log.Name(), commands: commands, replies: replies, reader: bufio.NewReader(replies)}
}

// open creates the tab, and loads a page in it.
func (b *browser) open(url string) {
	target := b.call("Target.createTarget", params{"url": "about:blank"}).TargetID
	b.session = b.call("Target.attachToTarget", params{"targetId": target, "flatten": true}).SessionID
	for _, domain := range []string{"Runtime", "Log", "Network"} {
		b.call(domain+".enable", params{})
	}
	b.call("Page.navigate", params{"url": url})
}

type params map[string]any

// callResult has the fields that the tests read, from the results of all methods.
type callResult struct {
	TargetID         string          `json:"targetId"`
	SessionID        string          `json:"sessionId"`
	ExceptionDetails json.RawMessage `json:"exceptionDetails"`
}

// call sends a command and waits for its result. It records the events that come before that.
func (b *browser) call(method string, arguments params) callResult {
	b.t.Helper()
	check := func(err error) {
		b.t.Helper()
		if err != nil {
			output, _ := os.ReadFile(b.log)
			b.t.Fatalf("%s: %v\n%s", method, err, output)
		}
	}
	b.lastID++
	command := params{"id": b.lastID, "method": method, "params": arguments}
	if b.session != "" {
		command["sessionId"] = b.session
	}
	_, err := b.commands.WriteString(asJSON(command) + "\x00")
	check(err)
	check(b.replies.SetReadDeadline(time.Now().Add(2 * processTimeout))) // a wait in the page ends earlier
	for {
		text, err := b.reader.ReadBytes(0)
		check(err)
		var message struct {
			ID     int             `json:"id"`
			Result callResult      `json:"result"`
			Error  json.RawMessage `json:"error"`
			Method string          `json:"method"`
			Params json.RawMessage `json:"params"`
		}
		check(json.Unmarshal(bytes.TrimSuffix(text, []byte{0}), &message))
		switch {
		case message.ID != b.lastID:
			check(b.record(message.Method, message.Params))
		case message.Error != nil:
			b.t.Fatalf("%s: %s", method, message.Error)
		default:
			return message.Result
		}
	}
}

func (b *browser) record(event string, details json.RawMessage) error {
	var known struct {
		Request struct{ URL string }
		Entry   struct{ Level string }
	}
	switch event {
	case "Runtime.exceptionThrown", "Runtime.consoleAPICalled":
		b.complaints = append(b.complaints, string(details))
	case "Log.entryAdded", "Network.requestWillBeSent":
		if err := json.Unmarshal(details, &known); err != nil {
			return err
		}
	}
	if known.Request.URL != "" {
		b.requests = append(b.requests, known.Request.URL)
	}
	if known.Entry.Level == "error" || known.Entry.Level == "warning" {
		b.complaints = append(b.complaints, string(details))
	}
	return nil
}

func asJSON(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// awaitScript waits for an element that matches a selector and contains a text, and runs statements on it as e.
const awaitScript = `(async () => {
	for (const deadline = Date.now() + %d; Date.now() < deadline; await new Promise((go) => setTimeout(go, 50))) {
		const e = [...document.querySelectorAll(%s)].find((e) => e.checkVisibility() && e.textContent.includes(%s));
		if (e) { %s; return; }
	}
	throw document.body.innerText;
})()`

// with runs JavaScript on an element as soon as it is shown, in the same task, so that the page cannot change between.
func (b *browser) with(selector, text, statements string) {
	b.t.Helper()
	script := fmt.Sprintf(awaitScript, processTimeout.Milliseconds(), asJSON(selector), asJSON(text), statements)
	result := b.call("Runtime.evaluate", params{"expression": script, "awaitPromise": true})
	if result.ExceptionDetails != nil {
		b.t.Fatalf("%s with %q: %s\n%s", selector, text, result.ExceptionDetails, strings.Join(b.complaints, "\n"))
	}
}

// see waits until an element that matches a selector shows a text.
func (b *browser) see(selector, text string) {
	b.t.Helper()
	b.with(selector, text, "")
}

// click waits until an element can be used, and clicks it unless something else covers it.
func (b *browser) click(selector, text string) {
	b.t.Helper()
	b.with(selector+":not(:disabled, [aria-disabled=true])", text, `
		e.scrollIntoView({block: 'center'});
		const box = e.getBoundingClientRect();
		if (!e.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2))) continue;
		e.click()`)
}

// fill replaces the text of an input.
func (b *browser) fill(selector, text string) {
	b.t.Helper()
	b.with(selector, "", "e.focus(); e.select(); document.execCommand('insertText', false, "+asJSON(text)+")")
}
