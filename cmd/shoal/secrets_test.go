package main

import (
	"bytes"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
)

func TestInvisibleCharactersLeaveAPasswordButStayInAClusterSecret(t *testing.T) {
	for _, c := range []struct {
		text, password, secret string
		warned                 bool
	}{
		{"sesame\r\n", "sesame", "sesame", false},
		{"open sesame\n\n", "open sesame", "open sesame", false},
		{"sesame\xa0", "sesame\xa0", "sesame\xa0", false},
		{"\ufeffsesame\n", "sesame", "\ufeffsesame", true},
		{"sesame \r\n", "sesame", "sesame ", true},
		{"sesame\t\n \n", "sesame", "sesame\t\n ", true},
		{"sesame\u00a0", "sesame", "sesame\u00a0", true},
		{" sesame", " sesame", " sesame", true},
		{"sesame\n# note\n", "sesame\n# note", "sesame\n# note", true},
	} {
		path, said := writeFile(t, filepath.Join(t.TempDir(), "file"), c.text), new(bytes.Buffer)
		log := slog.New(slog.NewTextHandler(said, nil))
		password, err := passwordFile(path, log)
		if err != nil || password != c.password || (said.Len() > 0) != c.warned {
			t.Errorf("%q: password %q, %v, logged %q", c.text, password, err, said)
		}
		if secret, err := clusterSecretFile(path, log); err != nil || string(secret) != c.secret {
			t.Errorf("%q: cluster secret %q, %v", c.text, secret, err)
		}
		if strings.Contains(said.String(), "sesame") {
			t.Errorf("the secret was logged: %s", said)
		}
	}
}

func TestAPasswordFileWithoutAUsablePasswordIsRefused(t *testing.T) {
	for text, want := range map[string]string{"\n": "is empty", "\ufeff \n": "white space", "\xff\xfex\x00": "UTF-16"} {
		path := writeFile(t, filepath.Join(t.TempDir(), "file"), text)
		if _, err := configure(t, "", nil, "--requirepass-file", path); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// The container image sets such a variable.
func TestAMissingOptionalPasswordFileLeavesThePasswordOfTheConfiguration(t *testing.T) {
	path := writeFile(t, filepath.Join(t.TempDir(), "file"), "sesame\n")
	for _, file := range []string{"requirepass sesame", "requirepass-file '" + path + "'"} {
		s, err := configure(t, file, map[string]string{"SHOAL_REQUIREPASS_FILE": "-" + path + ".none"})
		if err != nil || s.Password != "sesame" || s.PasswordAt == 0 {
			t.Errorf("%s: %q from %d, %v", file, s.Password, s.PasswordAt, err)
		}
	}
}

func TestAMissingOptionalFileLeavesTheFileOfTheConfiguration(t *testing.T) {
	path := writeFile(t, filepath.Join(t.TempDir(), "file"), "sesame\n")
	file, environment := "bind 127.0.0.1\nsentinel-port 26379\n", map[string]string{}
	for _, name := range []string{"cluster-secret-file", "cluster-secret-accept-file", "sentinel-password-file"} {
		file += name + " '" + path + "'\n"
		environment[variable(name)] = "-" + path + ".none"
	}
	s, err := configure(t, file, environment)
	if got := fmt.Sprintf("%s %s %s", s.Secret, s.AcceptSecret, s.Sentinel.Password); got != "sesame sesame sesame" {
		t.Errorf("the secrets are %q, %v", got, err)
	}
}

func TestAnEmptyNameOfAPasswordFileLeavesThePassword(t *testing.T) {
	s, err := configure(t, "bind 127.0.0.1\nrequirepass sesame", map[string]string{"SHOAL_REQUIREPASS_FILE": ""})
	if err != nil || s.Password != "sesame" {
		t.Errorf("%q, %v", s.Password, err)
	}
}

func TestAClientsPasswordFileOverridesThePasswordOfTheEnvironment(t *testing.T) {
	path := writeFile(t, filepath.Join(t.TempDir(), "file"), "flag\n")
	addr := scriptedNode(t, map[string]string{
		"AUTH FLAG": "+OK\r\n", "AUTH VARIABLE": "-WRONGPASS\r\n", "PING": "+PONG\r\n",
	})
	t.Setenv("SHOAL_REQUIREPASS", "variable")
	if _, err := runAgainst(pingCommand(), addr, "--requirepass-file "+path); err != nil {
		t.Error(err)
	}
}

func TestErrorsAndShownSettingsHoldNoSecrets(t *testing.T) {
	for _, file := range []string{
		"tls-key-file-pass sesame", "loadmodule x.so password sesame", "masterauth open sesame", ">sesame on",
		"requirepass 'sesame", "requirepass:sesame", "rename-command CONFIG open sesame", "user a on sesame",
	} {
		if _, err := configure(t, file, nil); err == nil || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%s: %v", file, err)
		}
	}
	for _, arg := range []string{
		"--user=a on '>sesame", "--requirepass:sesame", "-asesame", "--tls-key-file-pass=sesame",
	} {
		if _, err := configure(t, "", nil, arg); err == nil || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%s: %v", arg, err)
		}
	}
	hash := strings.Repeat("ab", 32)
	s, err := configure(t, "requirepass sesame\nmasterauth sesame\nrename-command CONFIG sesame\nuser b #"+hash, nil,
		"--user", "a on '>open sesame' ~x")
	if shown := fmt.Sprint(s.shown()); err != nil || strings.Contains(shown, "sesame") ||
		strings.Contains(shown, hash) || !strings.Contains(shown, "{user b,a on ~x}") {
		t.Errorf("%s, %v", shown, err)
	}
}
