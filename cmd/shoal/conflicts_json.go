package main

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"shoal/internal/conflict"
)

// jsonBytes is untrusted bytes: a string if they are UTF-8, and otherwise {"base64": "..."}.
type jsonBytes string

// MarshalJSON escapes all that is not printable. Package json leaves DEL and the C1 controls, which terminals obey.
func (s jsonBytes) MarshalJSON() ([]byte, error) {
	if !utf8.ValidString(string(s)) {
		return json.Marshal(map[string][]byte{"base64": []byte(s)})
	}
	b := []byte{'"'}
	for _, r := range s {
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case strconv.IsPrint(r):
			b = utf8.AppendRune(b, r)
		default:
			for _, unit := range utf16.AppendRune(nil, r) {
				b = fmt.Appendf(b, `\u%04x`, unit)
			}
		}
	}
	return append(b, '"'), nil
}

type jsonKey struct {
	DB  int       `json:"db"`
	Key jsonBytes `json:"key"`
}

type jsonConflict struct {
	Kind    string      `json:"kind"`
	Element *jsonBytes  `json:"element"`
	Rivals  []jsonRival `json:"rivals"`
}

type jsonRival struct {
	ID      jsonBytes  `json:"id"`
	Value   *jsonBytes `json:"value"` // null: a deletion
	Written int64      `json:"written_ms"`
	Expiry  int64      `json:"expiry_ms"` // 0: none
}

func conflictAsJSON(x conflict.Conflict) jsonConflict {
	out := jsonConflict{Kind: x.Kind.String()}
	if x.Kind.OfElement() {
		out.Element = new(jsonBytes(x.Element))
	}
	for _, r := range x.Rivals {
		rival := jsonRival{ID: jsonBytes(r.ID), Written: r.Written, Expiry: r.Expiry}
		if !r.Deleted {
			rival.Value = new(jsonBytes(r.Value))
		}
		out.Rivals = append(out.Rivals, rival)
	}
	return out
}

func printIndented[T any](out io.Writer, document T) error {
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	return e.Encode(document)
}

func printKeysAsJSON(out io.Writer, keys []conflictedKey) error {
	type entry struct {
		jsonKey
		Kinds []string `json:"kinds"`
	}
	list := []entry{}
	for _, k := range keys {
		list = append(list, entry{jsonKey{k.db, jsonBytes(k.name)}, k.kinds})
	}
	return printIndented(out, list)
}

func printConflictsAsJSON(out io.Writer, db int, key, context string, conflicts []conflict.Conflict) error {
	list := []jsonConflict{}
	for _, x := range conflicts {
		list = append(list, conflictAsJSON(x))
	}
	return printIndented(out, struct {
		jsonKey
		Context   string         `json:"context"`
		Conflicts []jsonConflict `json:"conflicts"`
	}{jsonKey{db, jsonBytes(key)}, context, list})
}

func printLogAsJSON(out io.Writer, entries []conflict.Entry) error {
	type entry struct {
		Time int64     `json:"time_ms"`
		Node jsonBytes `json:"node"`
		jsonKey
		jsonConflict
	}
	list := []entry{}
	for _, e := range entries {
		list = append(list, entry{e.At, jsonBytes(e.Node), jsonKey{e.DB, jsonBytes(e.Key)}, conflictAsJSON(e.Conflict)})
	}
	return printIndented(out, list)
}
