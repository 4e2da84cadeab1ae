package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/acl"
	"shoal/internal/catalog"
	"shoal/resp"
)

// users collects the users that the settings name. A user that several sources declare comes from the highest
// one.
func (s *settings) users(commands *resp.Table) error {
	for _, lines := range s.userLines {
		s.Users = slices.DeleteFunc(s.Users, func(earlier []string) bool {
			return slices.ContainsFunc(lines, func(line []string) bool { return line[0] == earlier[0] })
		})
		s.Users = append(s.Users, lines...)
	}
	s.UsersElsewhere = slices.Concat(s.includedUsers, s.userLines[byEnvironment], s.userLines[byFlag])
	if s.aclFile != "" {
		if err := s.findACLFile(); err != nil {
			return err
		}
	}
	// A mistake in a rule is a usage error, and is found before the data directory is opened.
	users := catalog.NewUsers(resp.ACLCommands())
	resp.NewServer(resp.Options{Users: users, ACLFile: s.ACLFile, Commands: commands})
	err := users.Configure(s.Users, s.UsersAt)
	s.admitsAll = s.Password == "" && users.AdmitsAll()
	return err
}

// findACLFile looks for a relative path in --dir, as Redis does. Redis's default for that is the working directory.
func (s *settings) findACLFile() error {
	if len(s.Users) > 0 {
		return errors.New("use either aclfile or user directives, not both")
	}
	path := s.aclFile
	if inDir := filepath.Join(s.Dir, path); !filepath.IsAbs(path) && (s.Changed("dir") || isFile(inDir)) {
		path = inDir
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	s.ACLFile, s.UsersAt = aclFile(path), info.ModTime().UnixMilli()
	return nil
}

// aclFile is the file that ACL SAVE writes and ACL LOAD reads.
type aclFile string

func (f aclFile) Name() string { return string(f) }

func (f aclFile) Read() (string, error) {
	text, err := os.ReadFile(string(f))
	if err != nil {
		return "", acl.Reason(fmt.Sprintf("Error loading ACLs, opening file '%s': %v", string(f), errors.Unwrap(err)))
	}
	return string(text), nil
}

func (f aclFile) Write(text string) error { return replaceFile(vfs.Default, string(f), text) }
