package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"unicode"
)

// byteOrderMark is what some editors put at the start of a UTF-8 file.
const byteOrderMark = "\ufeff"

// secretFile reads a secret without its final line breaks. "" names no file, and a path that begins with - may be
// missing. Nothing else may ever be removed here: nodes of different versions must derive the same cluster secret.
func secretFile(path string) ([]byte, error) {
	if path == "" {
		return nil, nil
	}
	path, optional := strings.CutPrefix(path, "-")
	b, err := os.ReadFile(path)
	if optional && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if b = bytes.TrimRight(b, "\r\n"); len(b) == 0 {
		return nil, fmt.Errorf("the file %s is empty", path)
	}
	return b, nil
}

// isAbsent reports whether a path is optional (-FILE) and names no file.
func isAbsent(path string) bool {
	path, optional := strings.CutPrefix(path, "-")
	if !optional {
		return false
	}
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// namesFile reports whether a path is neither empty nor absent.
func namesFile(path string) bool { return path != "" && !isAbsent(path) }

// withoutInvisible removes what an editor or a shell adds unseen: a byte order mark and trailing white space.
func withoutInvisible(secret string) string {
	return strings.TrimRightFunc(strings.TrimPrefix(secret, byteOrderMark), unicode.IsSpace)
}

// passwordFile reads the clients' password, "" if there is no file. A byte order mark and trailing white space are
// not part of it. Clients of earlier releases had to send them, so their removal is logged.
func passwordFile(path string, log *slog.Logger) (string, error) {
	raw, err := secretFile(path)
	if err != nil || raw == nil {
		return "", err
	}
	path = strings.TrimPrefix(path, "-")
	if bytes.IndexByte(raw, 0) >= 0 &&
		(bytes.HasPrefix(raw, []byte("\xff\xfe")) || bytes.HasPrefix(raw, []byte("\xfe\xff"))) {
		return "", fmt.Errorf("the password file %s is in UTF-16: save it as UTF-8", path)
	}
	password := withoutInvisible(string(raw))
	if password == "" {
		return "", fmt.Errorf("the password file %s holds only white space: write a password into it", path)
	}
	if password != string(raw) {
		log.Warn("the password file has a byte order mark (BOM) or trailing white space, which is not part of the "+
			"password: clients that still send it are refused. Remove it from the file and from those clients, or "+
			"keep it by setting requirepass to the quoted password", "file", path)
	}
	if strings.ContainsAny(password, "\r\n") || strings.TrimLeftFunc(password, unicode.IsSpace) != password {
		log.Warn("the password file begins with white space or has several lines: all of it is the password",
			"file", path)
	}
	return password, nil
}

// clusterSecretFile reads a cluster secret, and warns of invisible characters, which are part of it.
func clusterSecretFile(path string, log *slog.Logger) ([]byte, error) {
	secret, err := secretFile(path)
	if withoutInvisible(string(secret)) != string(secret) {
		log.Warn("the cluster secret file has a byte order mark (BOM) or trailing white space, which is part of the "+
			"secret: every node needs the same bytes", "file", strings.TrimPrefix(path, "-"))
	}
	return secret, err
}

// secrets reads the files with the clients' password and the cluster secrets.
func (s *settings) secrets() (err error) {
	o := &s.Options
	if s.from["requirepass"] == byFile {
		o.PasswordAt = o.UsersAt // of the configuration file
	}
	switch file, direct := s.from["requirepass-file"], s.from["requirepass"]; {
	case !namesFile(s.passwordFile):
	case file > direct:
		if o.Password, err = passwordFile(s.passwordFile, o.Log); err != nil {
			return err
		}
		if info, err := os.Stat(strings.TrimPrefix(s.passwordFile, "-")); err == nil {
			o.PasswordAt = info.ModTime().UnixMilli()
		}
	default:
		o.Log.Warn("requirepass is set, so requirepass-file is not read", "file", s.passwordFile)
	}
	if o.Secret, err = clusterSecretFile(s.secretFile, o.Log); err != nil {
		return err
	}
	if o.AcceptSecret, err = clusterSecretFile(s.acceptSecretFile, o.Log); err != nil {
		return err
	}
	if len(o.AcceptSecret) > 0 && len(o.Secret) == 0 {
		return errors.New("--cluster-secret-accept-file is a second secret: set the first with --cluster-secret-file")
	}
	return nil
}

// withoutPasswords lists users and their rules, leaving out passwords and their hashes.
func withoutPasswords(users [][]string) string {
	var lines []string
	for _, words := range users {
		lines = append(lines, strings.Join(slices.DeleteFunc(slices.Clone(words), func(rule string) bool {
			return strings.IndexAny(rule, "><#!") == 0
		}), " "))
	}
	return strings.Join(lines, ",")
}
