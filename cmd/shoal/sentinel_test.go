package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestSentinelPassword(t *testing.T) {
	path := writeFile(t, filepath.Join(t.TempDir(), "file"), "from-file\n")
	for variable, want := range map[string]string{path: "from-file", "-" + path + ".none": "sesame"} {
		s, err := configure(t, "sentinel-port 26379\nsentinel-password sesame",
			map[string]string{"SHOAL_SENTINEL_PASSWORD_FILE": variable})
		if err != nil || s.Sentinel.Password != want {
			t.Fatalf("with %s: %+v, %v", variable, s.Sentinel, err)
		}
		if shown := fmt.Sprint(s.shown()); strings.Contains(shown, want) {
			t.Errorf("CONFIG GET shows the password: %s", shown)
		}
	}
}

func TestWrongSentinelSettingsAreRefused(t *testing.T) {
	for file, want := range map[string]string{
		"sentinel-port 6379":                                      "already a port",
		"sentinel-port 16379":                                     "already a port",
		"sentinel-port 70000":                                     "want 1 to 65535",
		"sentinel-port 26379\nsentinel-name 'a b'":                "without spaces",
		"sentinel-port 26379\nsentinel-tls yes":                   "needs a certificate",
		"sentinel-password a\nsentinel-password-file /some/where": "both set",
	} {
		if _, err := configure(t, file, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", file, err, want)
		}
	}
}

func TestPingFailsOnlyWithServingIfTheNodeCannotWrite(t *testing.T) {
	addr := scriptedNode(t, map[string]string{"PING": "+PONG\r\n", "RING SERVING": "-CLUSTERDOWN no leader\r\n"})
	if out, err := runAgainst(pingCommand(), addr, ""); err != nil || out != "PONG\n" {
		t.Errorf("without --serving: %q, %v", out, err)
	}
	_, err := runAgainst(pingCommand(), addr, "--serving")
	if err == nil || !strings.Contains(err.Error(), "no leader") {
		t.Errorf("with --serving: %v", err)
	}
}
