package golden

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("golden", false,
	"append what is written today and is not kept yet to the files of package golden's users")

// Corpus is a file with lines of the form "name: hexadecimal bytes". A name has a line for each form in which it was
// ever written.
type Corpus struct {
	t     testing.TB
	path  string
	kept  map[string][][]byte
	asked map[string]bool
	fresh []string
}

// Open reads a file. When the test ends it fails if there are names that it never asked for: what was written once is
// to be read for ever.
func Open(t testing.TB, path string) *Corpus {
	t.Helper()
	c := &Corpus{t: t, path: path, kept: map[string][][]byte{}, asked: map[string]bool{}}
	b, err := os.ReadFile(path)
	if err != nil && !*update {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(bytes.NewReader(b))
	for lines.Buffer(nil, 64<<20); lines.Scan(); {
		name, digits, _ := strings.Cut(lines.Text(), ": ")
		form, err := hex.DecodeString(digits)
		if err != nil {
			t.Fatalf("%s: %s: %v", path, name, err)
		}
		c.kept[name] = append(c.kept[name], form)
	}
	t.Cleanup(c.close)
	return c
}

// Forms are all forms in which something was ever written. today is how it is written now; if that is not among them,
// the test fails.
func (c *Corpus) Forms(name string, today []byte) [][]byte {
	c.t.Helper()
	c.asked[name] = true
	for _, form := range c.kept[name] {
		if bytes.Equal(form, today) {
			return c.kept[name]
		}
	}
	if *update {
		c.fresh = append(c.fresh, fmt.Sprintf("%s: %x\n", name, today))
	} else {
		c.t.Errorf("%s: %s is written in a new form. If that is meant, keep it, too: run the test with -golden",
			c.path, name)
	}
	return append(c.kept[name], today)
}

func (c *Corpus) close() {
	for name := range c.kept {
		if !c.asked[name] {
			c.t.Errorf("%s: nobody reads %s any more", c.path, name)
		}
	}
	if len(c.fresh) == 0 {
		return
	}
	f, err := os.OpenFile(c.path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err == nil {
		_, err = f.WriteString(strings.Join(c.fresh, ""))
	}
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		c.t.Error(err)
	}
}
