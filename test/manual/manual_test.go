package manual

import (
	"bufio"
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/test/resptest"
)

// parse reads a page that has ~~~ for its fences.
func parse(text string) (Page, error) { return parsePage("p", strings.ReplaceAll(text, "~~~", "```")) }

func TestExamplesThatNoTestWouldSeeAreRefused(t *testing.T) {
	for _, text := range []string{"~~~\nSET a b\n~~~", "~~~sh\nshoal dev", "<!-- test: cut -->\n\n~~~console\n~~~"} {
		if _, err := parse(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
	if _, _, err := (Block{Lines: []Line{{Text: "SET a b"}}}).Transcript(); err == nil {
		t.Error("a command without a prompt is accepted")
	}
}

func TestTranscriptHasSetupCommandsAndReplies(t *testing.T) {
	page, err := parse("<!-- test: cut; heal -->\n~~~console\n$ shoal dev\n> GET 'a b'\n(nil)\n" +
		"$ redis-cli -p 6381 keys *\n1) x\n2) y\n~~~")
	if err != nil {
		t.Fatal(err)
	}
	const want = "[cut heal shoal dev] [{p:4 0 [GET a b] [(nil)]} {p:6 2 [keys *] [1) x 2) y]}] <nil>\n"
	if got := fmt.Sprintln(page.Blocks[0].Transcript()); got != want {
		t.Error(got)
	}
}

func TestInvocationsAreFoundInShellCode(t *testing.T) {
	page, err := parse("~~~sh\ngo install ./cmd/shoal x\necho a | shoal serve - # why\n  shoal a \\\n 'b c' ... &\n~~~")
	if err != nil {
		t.Fatal(err)
	}
	found, err := Invocations(page.Blocks[0].Lines)
	if got := fmt.Sprintf("%q", found); err != nil || got != `[{"p:3" ["serve" "-"]} {"p:4" ["a" "b c"]}]` {
		t.Error(got, err)
	}
}

func TestOnlyTheShownReplyMatches(t *testing.T) {
	reply, err := resptest.Read(bufio.NewReader(strings.NewReader("*3\r\n$2\r\n\xffa\r\n*2\r\n:1\r\n$-1\r\n*0\r\n")))
	if err != nil {
		t.Fatal(err)
	}
	for shown, want := range map[string]bool{
		`1) "\xffa"|2) 1) (integer) 1|   2) (nil)|3) (empty array)`: true,

		`1) "<id>"|...`:                 true,
		`...|2) 1) (int...|...`:         true,
		`1) "<id>"`:                     false,
		`...|2) 1) (integer) 2|...`:     false,
		`...|2) 1) "<id>"|...`:          false,
		`...|3) (empty array)|4) (nil)`: false,
	} {
		if got := (Placeholders{}).Match(strings.Split(shown, "|"), Show(reply)); got != want {
			t.Errorf("%s: match is %v", shown, got)
		}
	}
	p := Placeholders{}
	p.Match([]string{`1) "<id>"`, ellipsis}, Show(reply))
	if got := p.Fill([]string{"GET", "<id>"}); !slices.Equal(got, []string{"GET", "\xffa"}) {
		t.Errorf("%q", got)
	}
}
