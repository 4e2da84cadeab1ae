package catalog

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/acl"
	"shoal/internal/script"
)

// Each test would deadlock if the lookup took the lock, which a slow disk or another thread can hold.

func TestAFunctionIsFoundWhileTheLibrariesAreSaved(t *testing.T) {
	l, found := NewLibraries(), false
	l.Save = func([]byte) error {
		_, _, found = l.Function([]byte("GET"))
		found = found && len(l.List()) == 1
		return nil
	}
	if _, _, err := l.load(Author{}, []byte(library), false, 1); err != nil || !found {
		t.Errorf("found: %v, error: %v", found, err)
	}
}

func TestAUserIsFoundWhileTheUsersAreLocked(t *testing.T) {
	u := newUserStore().Users
	ann := acl.New(u.commands.Current)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.commit(change{"ann": ann}, 1)
	if u.Named("ann") != ann {
		t.Error("a new user is not found")
	}
	u.commit(change{"ann": nil}, 2)
	if u.Named("ann") != nil {
		t.Error("a removed user is found")
	}
}

func compiled(t *testing.T, s *Scripts, text string) *script.Program {
	t.Helper()
	p, err := s.Compile([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestAScriptInUseIsFoundWhileTheCacheIsLocked(t *testing.T) {
	s := NewScripts()
	p := compiled(t, s, "return 1")
	if s.Named([]byte(strings.ToUpper(p.SHA))) != p {
		t.Fatal("the script is not cached")
	}
	s.mu.Lock()
	if s.Named([]byte(p.SHA)) != p || s.WithText(p.Text) != p {
		t.Error("another script is found")
	}
	s.mu.Unlock()
	s.Forget()
	if s.Named([]byte(p.SHA)) != nil || s.WithText(p.Text) != nil {
		t.Error("the script outlives SCRIPT FLUSH")
	}
}

func TestUsesWithoutTheLockKeepAScriptInTheCache(t *testing.T) {
	s := NewScripts()
	s.cache = script.NewCache(64<<10, 0)
	hot, cold := compiled(t, s, "return 'hot'"), compiled(t, s, "return 'cold'")
	s.WithText(cold.Text)
	for i := range 200 {
		if s.WithText(hot.Text) != hot {
			t.Fatalf("a script in constant use was evicted after %d others", i)
		}
		compiled(t, s, fmt.Sprint("return ", i))
	}
	if s.WithText(cold.Text) != nil {
		t.Error("an evicted script is still found")
	}
}
