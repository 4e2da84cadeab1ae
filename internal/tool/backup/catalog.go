package backup

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/remote"
)

// catalog is what a cluster holds besides keys. Its JSON is part of the format.
type catalog struct {
	Libraries []definition `json:"libraries,omitempty"`
	Users     []definition `json:"users,omitempty"`
	Policies  []definition `json:"policies,omitempty"`
}

// definition is a library with its code, a user with the rules that ACL LIST shows, or the pattern of a merge policy
// with its action. Neither part need be UTF-8.
type definition struct {
	Name []byte `json:"name"`
	Text []byte `json:"text"`
}

// definitions maps names to texts.
type definitions map[string]string

func (d definitions) sorted() (list []definition) {
	for _, name := range slices.Sorted(maps.Keys(d)) {
		list = append(list, definition{[]byte(name), []byte(d[name])})
	}
	return list
}

func (c *Cluster) libraries(ctx context.Context) (definitions, error) {
	all := definitions{}
	err := c.retry(ctx, func(node remote.Options) error {
		list, err := c.client(node, 0).FunctionList(ctx, redis.FunctionListQuery{WithCode: true}).Result()
		for _, library := range list {
			all[library.Name] = library.Code
		}
		return err
	})
	return all, err
}

func (c *Cluster) users(ctx context.Context) (definitions, error) {
	all := definitions{}
	err := c.retry(ctx, func(node remote.Options) error {
		lines, err := c.client(node, 0).ACLList(ctx).Result()
		for _, line := range lines {
			name, rules, _ := strings.Cut(strings.TrimPrefix(line, "user "), " ")
			all[name] = rules
		}
		return err
	})
	return all, err
}

func (c *Cluster) readCatalog(ctx context.Context, withUsers bool) (catalog, error) {
	libraries, err := c.libraries(ctx)
	if err != nil {
		return catalog{}, fmt.Errorf("function libraries: %w", err)
	}
	var users definitions
	if withUsers {
		if users, err = c.users(ctx); err != nil {
			return catalog{}, fmt.Errorf("users: %w", err)
		}
	}
	return catalog{Libraries: libraries.sorted(), Users: users.sorted()}, nil
}

// readWholeCatalog is readCatalog with the merge policies.
func (c *Cluster) readWholeCatalog(ctx context.Context, withUsers bool) (catalog, error) {
	saved, err := c.readCatalog(ctx, withUsers)
	if err == nil {
		saved.Policies, err = c.readPolicies(ctx)
	}
	return saved, err
}

// restoreDefinitions calls set for the saved definitions that the cluster lacks, and with replace for those that
// differ. One that the cluster already has counts as restored.
func restoreDefinitions(saved []definition, live definitions, replace bool, set func(definition) error) (Count, error) {
	var count Count
	for _, d := range saved {
		switch text, exists := live[string(d.Name)]; {
		case exists && text == string(d.Text):
		case exists && !replace:
			count.keep(d.Name)
			continue
		default:
			if err := set(d); err != nil {
				return count, fmt.Errorf("%q: %w", d.Name, err)
			}
		}
		count.Restored++
	}
	return count, nil
}

// restoreLibraries leaves out a library if another one has a function of the same name, and returns the reason for each
// of those. It tries them again after the others, which may have replaced that one.
func (c *Cluster) restoreLibraries(
	ctx context.Context, saved []definition, replace bool,
) (count Count, skipped []error, err error) {
	live, err := c.libraries(ctx)
	if err != nil {
		return count, nil, err
	}
	var clashing []definition
	load := func(d definition) error {
		err := c.do(ctx, "FUNCTION", "LOAD", "REPLACE", d.Text)
		if !isFunctionClash(err) {
			return err
		}
		clashing = append(clashing, d)
		skipped = append(skipped, fmt.Errorf("the library %q (%w): remove the library that has that function with "+
			"FUNCTION DELETE", d.Name, err))
		return nil
	}
	count, err = restoreDefinitions(saved, live, replace, load)
	count.Restored -= int64(len(clashing))
	for tried := saved; err == nil && len(clashing) > 0 && len(clashing) < len(tried); {
		tried, clashing, skipped = clashing, nil, nil
		var again Count
		again, err = restoreDefinitions(tried, live, replace, load)
		count.Restored += again.Restored - int64(len(clashing))
	}
	return count, skipped, err
}

func isFunctionClash(err error) bool {
	return redis.HasErrorPrefix(err, "Function ") && strings.HasSuffix(err.Error(), " already exists")
}

// restoreUsers changes the connection's own user last, because that may end its access.
func (c *Cluster) restoreUsers(ctx context.Context, saved []definition, replace bool) (Count, error) {
	live, err := c.users(ctx)
	if err != nil {
		return Count{}, err
	}
	self := cmp.Or(c.current().User, "default")
	if i := slices.IndexFunc(saved, func(d definition) bool { return string(d.Name) == self }); i >= 0 {
		saved = slices.Concat(saved[:i], saved[i+1:], saved[i:i+1])
	}
	return restoreDefinitions(saved, live, replace, func(d definition) error {
		args := []any{"ACL", "SETUSER", d.Name, "reset"}
		for rule := range strings.SplitSeq(string(d.Text), " ") {
			args = append(args, rule)
		}
		return c.do(ctx, args...)
	})
}
