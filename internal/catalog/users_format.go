package catalog

import (
	"bytes"
	"slices"

	"shoal/internal/acl"
)

// An entry stores a user's rights as rules, so its meaning depends on which commands are in which category. Releases
// before formatMarker had EVAL and FCALL in @write and their _RO forms in @read, and stored "+@write +eval" as
// "+@write". Their entries are read with those categories, so that no user gains or loses scripts in an upgrade. DEBUG
// and ROLE are deliberately read as @admin and @dangerous in all entries.

// formatMarker ends the rules that this release writes. Older releases skip it as an unknown category, and pass it on.
const formatMarker = " -@format-2"

// Commands says which commands and categories the rules of users can name.
type Commands struct {
	Current *acl.Catalog
	// Unmarked returns the catalog with the categories of the releases before formatMarker.
	Unmarked func() *acl.Catalog
	// Uncategorized names the commands whose categories those releases lacked.
	Uncategorized []string
}

// encodeRules returns the rules of a user as an entry stores them.
func encodeRules(user *acl.User) []byte {
	return []byte(user.Text() + formatMarker)
}

// decodeRules reads the rules of an entry of any release.
func (c Commands) decodeRules(rules []byte) (*acl.User, error) {
	if text, marked := bytes.CutSuffix(rules, []byte(formatMarker)); marked {
		return acl.Parse(c.Current, string(text))
	}
	user, err := acl.Parse(c.Unmarked(), string(rules))
	if err != nil {
		return nil, err
	}
	return user.Normalized(c.Current), nil
}

// declaresSame reports whether an older release would have stored the declared rules as text. It disregards the
// commands whose categories that release lacked.
func (c Commands) declaresSame(rules []string, text string) bool {
	catalog := c.Unmarked()
	var disregard []string
	for _, name := range c.Uncategorized {
		disregard = append(disregard, "-"+name)
	}
	normal := func(rules []string) string {
		user, err := acl.New(catalog).With(catalog, slices.Concat(rules, disregard))
		if err != nil {
			return err.Error()
		}
		return user.Normalized(catalog).Text()
	}
	return normal(rules) == normal(acl.Words(text))
}
