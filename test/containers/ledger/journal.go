package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// outcome is what the cluster has acknowledged about a key.
type outcome string

const (
	stored  outcome = "stored"
	deleted outcome = "deleted"
	unknown outcome = "unknown" // a command failed, so the key may or may not exist
)

// entry is one line of the journal. No key has two.
type entry struct {
	Number  int
	Outcome outcome
	At      time.Time
	Error   string `json:",omitempty"`
}

func (e entry) key() string { return "ledger:" + strconv.Itoa(e.Number) }

func (e entry) value() string { return strings.Repeat(e.key()+" ", 1+e.Number%20) }

// readJournal returns the complete lines of a journal, whose writer may be running.
func readJournal(path string) ([]entry, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var entries []entry
	for line := range bytes.Lines(text) {
		if !bytes.HasSuffix(line, []byte("\n")) {
			break
		}
		var e entry
		if err := json.Unmarshal(line, &e); err != nil {
			return nil, fmt.Errorf("%s line %d: %w", path, len(entries)+1, err)
		}
		entries = append(entries, e)
	}
	return entries, nil
}
