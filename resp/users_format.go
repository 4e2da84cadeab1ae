package resp

import (
	"bytes"
	"slices"
	"strings"
	"sync"

	"shoal/internal/acl"
)

// An entry stores a user's rights as rules, so its meaning depends on which commands are in which category. Releases
// before formatMarker had EVAL and FCALL in @write and their _RO forms in @read, and stored "+@write +eval" as
// "+@write". Their entries are read with those categories, so that no user gains or loses scripts in an upgrade. DEBUG
// and ROLE are deliberately read as @admin and @dangerous in all entries.

// formatMarker ends the rules that this release writes. Older releases skip it as an unknown category, and pass it on.
const formatMarker = " -@format-2"

var unmarkedCatalog = sync.OnceValue(func() *acl.Catalog {
	return catalogOf(usersTable(), func(c *Command) []string {
		switch {
		case c.Data == nil || c.Help.Group != groupScripting:
			return c.Categories
		case c.mayWrite():
			return append(slices.Clone(c.Categories), "write")
		}
		return append(slices.Clone(c.Categories), "read")
	})
})

// encodeRules returns the rules of a user as an entry stores them.
func encodeRules(user *acl.User) []byte {
	return []byte(user.Text() + formatMarker)
}

// decodeRules reads the rules of an entry of any release.
func decodeRules(catalog *acl.Catalog, rules []byte) (*acl.User, error) {
	if text, marked := bytes.CutSuffix(rules, []byte(formatMarker)); marked {
		return acl.Parse(catalog, string(text))
	}
	user, err := acl.Parse(unmarkedCatalog(), string(rules))
	if err != nil {
		return nil, err
	}
	return user.Normalized(catalog), nil
}

// declaresSame reports whether an older release would have stored the declared rules as text. It disregards the
// commands whose categories that release lacked.
func declaresSame(rules []string, text string) bool {
	catalog, disregard := unmarkedCatalog(), []string{"-debug", "-role", "-command|getkeysandflags"}
	for _, c := range unsupportedCommands {
		disregard = append(disregard, "-"+c.name)
	}
	for name := range helpCategories {
		disregard = append(disregard, "-"+name+"|help")
	}
	normal := func(rules []string) string {
		user, err := acl.New(catalog).With(catalog, slices.Concat(rules, disregard))
		if err != nil {
			return err.Error()
		}
		return user.Normalized(catalog).Text()
	}
	return normal(rules) == normal(strings.Fields(text))
}
