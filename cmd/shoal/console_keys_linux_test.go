package main

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
)

// The parts of TestConsoleInABrowser that browse and edit keys.

// choose picks an option of the list with a label.
func (v *consoleVisit) choose(within, label, option string) {
	v.t.Helper()
	v.with(within+" label:has(select)", label, `const list = e.querySelector('select');
		list.value = `+asJSON(option)+`; list.dispatchEvent(new Event('change'))`)
}

func (v *consoleVisit) seeNoMarkup() {
	v.t.Helper()
	v.with("main", "", "if (e.querySelector('script, img')) throw 'a key or value became markup'")
}

// openKey goes to a key's address, by way of one without a key, so that nothing of the last key is left.
func (v *consoleVisit) openKey(db int, key string) {
	v.t.Helper()
	address := fmt.Sprintf("#/keys?db=%d&match=none", db)
	v.with("main", "", "location.hash = "+asJSON(address))
	v.see("h3", "No key is open")
	v.with("main", "", "location.hash = "+asJSON(address+"&hex="+hex.EncodeToString([]byte(key))))
	v.see(".key .badge", "TTL")
}

// submit clicks the main button of a dialog, and waits until the dialog has closed.
func (v *consoleVisit) submit() {
	v.t.Helper()
	v.click("dialog .primary", "")
	v.see("body:not(:has(dialog))", "")
}

// failToSubmit is submit for a dialog that is to refuse, and then cancels it.
func (v *consoleVisit) failToSubmit(reason string) {
	v.t.Helper()
	v.click("dialog .primary", "")
	v.see("dialog [role=alert]", reason)
	v.click("dialog button", "Cancel")
}

// clickInRow clicks a button in the table row that shows a text.
func (v *consoleVisit) clickInRow(text, button string) {
	v.t.Helper()
	v.with("tbody tr", text, `[...e.querySelectorAll('button')].find((b) => b.textContent.includes(`+
		asJSON(button)+`)).click()`)
}

// replaceInValue changes a part of the text that an editor has loaded.
func (v *consoleVisit) replaceInValue(old, replacement string) {
	v.t.Helper()
	v.with("dialog textarea", "", fmt.Sprintf(`if (!e.value.includes(%s)) throw e.value;
		e.value = e.value.replace(%[1]s, %s); e.dispatchEvent(new Event('input'))`, asJSON(old), asJSON(replacement)))
}

func (v *consoleVisit) expectList(want string, words ...string) {
	v.t.Helper()
	if got := fmt.Sprint(v.run(words...)); got != want {
		v.t.Fatalf("%q: got %q, want %q", words, got, want)
	}
}

// farDeadline is when the keys of these tests expire, in unix ms. An edit must not move it.
const farDeadline = 4_000_000_000_000

func (v *consoleVisit) expireLater(key string) { v.run("PEXPIREAT", key, fmt.Sprint(farDeadline)) }

func (v *consoleVisit) search(pattern string) {
	v.t.Helper()
	v.fill("input[name=match]", pattern)
	v.click("button", "Search")
}

func (v *consoleVisit) browseKeys() {
	users := []string{"MSET"}
	for i := range 3000 {
		users = append(users, "user:"+strconv.Itoa(i), "v")
	}
	v.run(users...)
	v.run("SADD", "user:"+markupValue, "member\u202e")
	v.run("SET", "binary[\xff", "\x00\xff")
	v.run(append([]string{"RPUSH", "long"}, append(make([]string, 100), "last")...)...)

	v.goTo("Keys")
	v.search("user:*")
	v.see("h2", "3,001 keys")
	v.click(".pager button", "Next")
	v.see(".key-list a", "user:150")
	v.choose("[role=search]", "Type", "set")
	v.see(".key-list:not(:has(li + li)) .badge", "set")
	v.click(".key-list a", markupValue)
	v.see(".key td", `member\xe2\x80\xae`)
	v.seeNoMarkup()
	v.choose("[role=search]", "Type", "any")
	v.see("h2", "3,001 keys")
	v.search(`binary[\xff`) // which is no valid pattern, but a name
	v.click(".key-list a", `binary[\xff`)
	v.see(".key pre", "00 ff")
	v.search("missing")
	v.see("h3", "No key matches")

	v.openKey(0, "long")
	v.see(".key .badge", "101 items")
	v.click(".key .pager button", "Next")
	v.see(".key td", "last")
}

func (v *consoleVisit) editStrings() {
	const key, rest = "bytes\xff", "\r\n\x00\xff\\x41é"
	v.run("SET", key, "old"+rest)
	v.expireLater(key)
	v.openKey(0, key)
	v.click("button", "Edit")
	v.replaceInValue("old", markupValue)
	v.choose("dialog", "Format", "Hex")
	v.replaceInValue("0d 0a", "0d 0d 0a")
	v.submit()
	v.expect(markupValue+"\r"+rest, "GET", key)
	v.expect(int64(farDeadline), "PEXPIRETIME", key)

	v.click("button", "Edit")
	v.fill("dialog textarea", "mine")
	v.run("SET", key, "theirs")
	v.failToSubmit("another client has changed")
	v.expect("theirs", "GET", key)

	// The border between the first two pages is within a character.
	before, after := strings.Repeat("€", 25_000), strings.Repeat("€", 200_000)
	v.run("SET", "large", before+"old"+after)
	v.expireLater("large")
	v.openKey(0, "large")
	v.click(".key .pager button", "Next")
	v.see(".key pre", "€old€")
	v.click("button", "Edit this page")
	v.replaceInValue("old", "longer")
	v.click("dialog .primary", "")
	v.see("dialog [role=alert]", "must keep its")
	v.replaceInValue("longer", "new")
	v.submit()
	if v.run("GET", "large") != before+"new"+after {
		v.t.Fatal("the edit of one page has damaged the string")
	}
	v.expect(int64(farDeadline), "PEXPIRETIME", "large")

	v.click(".tabs a", "Largest")
	v.click("button", "Find the largest")
	v.see("tbody tr:first-child", "large")
}

func (v *consoleVisit) editCollections(db int) {
	v.run("SELECT", strconv.Itoa(db))
	v.run("HSET", "hash", "field\xff", "old")
	v.run("HPEXPIREAT", "hash", fmt.Sprint(farDeadline-1), "FIELDS", "1", "field\xff")
	v.run("SADD", "set", "only")
	v.run("ZADD", "zset", "0.1", "only")
	v.run("RPUSH", "list", "twin", "middle", "twin")
	v.run("XADD", "stream", "7-1", "field", markupValue)
	keys := []string{"hash", "set", "zset", "list", "stream"}
	for _, key := range keys {
		v.expireLater(key)
	}

	v.editAHash(db)
	v.editSets(db)
	v.editAList(db)
	v.openKey(db, "stream")
	v.see(".key td", markupValue)
	v.seeNoMarkup()
	v.click("button", "Add entry")
	v.fill("dialog input[name=id]", "8-1")
	v.fill("dialog textarea", "new")
	v.submit()
	v.see(".key td", "8-1")
	v.clickInRow("7-1", "Delete")
	v.submit()
	v.expectList("[[8-1 [ new]]]", "XRANGE", "stream", "-", "+")

	for _, key := range keys {
		v.expect(int64(farDeadline), "PEXPIRETIME", key)
	}
	v.run("SELECT", "0")
}

func (v *consoleVisit) editAHash(db int) {
	v.openKey(db, "hash")
	v.clickInRow(`field\xff`, "Edit")
	v.fill("dialog textarea", markupValue)
	v.run("HSET", "hash", "other", "1") // which is no obstacle
	v.submit()
	v.see(".key td", markupValue)
	v.seeNoMarkup()
	v.expect(markupValue, "HGET", "hash", "field\xff")
	v.expectList(fmt.Sprint([]int64{farDeadline - 1}), "HPEXPIRETIME", "hash", "FIELDS", "1", "field\xff")

	v.click("button", "Add field")
	v.fill("dialog input[name=field]", "other")
	v.failToSubmit("exists already")
	v.clickInRow("other", "Delete")
	v.run("HSET", "hash", "other", "2")
	v.failToSubmit("another client has changed")
	v.expect("2", "HGET", "hash", "other")
}

// editSets renames the only member of each, which must not end the key's TTL.
func (v *consoleVisit) editSets(db int) {
	v.openKey(db, "set")
	v.clickInRow("only", "Edit")
	v.fill("dialog textarea", "renamed")
	v.submit()
	v.expectList("[renamed]", "SMEMBERS", "set")

	v.openKey(db, "zset")
	v.clickInRow("only", "Edit")
	v.fill("dialog textarea", "renamed")
	v.fill("dialog input[name=score]", "1e999")
	v.click("dialog .primary", "")
	v.see("dialog [role=alert]", "must be a number")
	v.fill("dialog input[name=score]", "2.5")
	v.submit()
	v.expectList("[renamed 2.5]", "ZRANGE", "zset", "0", "-1", "WITHSCORES")
}

func (v *consoleVisit) editAList(db int) {
	v.openKey(db, "list")
	v.clickInRow("2twin", "Delete")
	v.submit()
	v.see(".key tbody tr:last-child", "middle")
	v.clickInRow("middle", "Edit")
	v.fill("dialog textarea", "edited")
	v.submit()
	v.clickInRow("edited", "Delete")
	v.run("LPUSH", "list", "first") // the index now names another item
	v.failToSubmit("another client has changed")
	v.expectList("[first twin edited]", "LRANGE", "list", "0", "-1")
}

func (v *consoleVisit) manageAKey() {
	v.click("button", "New key")
	v.fill("dialog input[name=key]", "set")
	v.click("dialog .primary", "")
	v.see("dialog [role=alert]", "exists already")
	v.fill("dialog input[name=key]", "fresh")
	v.choose("dialog .stack >", "Type", "list")
	v.fill("dialog textarea[name=item]", "item")
	v.fill("dialog input[name=ttl]", "90000")
	v.submit()
	v.see(".key .badge", "TTL 1 d")
	v.expectList("[item]", "LRANGE", "fresh", "0", "-1")

	v.click("button", "Set TTL")
	v.fill("dialog input[name=ttl]", "")
	v.submit()
	v.expect(int64(-1), "TTL", "fresh")
	v.click("button", "Set TTL")
	v.fill("dialog input[name=ttl]", "50")
	v.choose("dialog", "Unit", "hours")
	v.submit()
	v.see(".key .badge", "TTL 2 d")

	v.click("button", "Rename")
	v.fill("dialog input[name=key]", "moved")
	v.submit()
	v.see(".key h2", "moved")
	v.click("button", "Delete key")
	v.submit()
	v.expect(int64(0), "EXISTS", "fresh", "moved")
}
