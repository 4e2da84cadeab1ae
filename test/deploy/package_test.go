package deploy

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// postinstall runs the packages' script as on a machine with systemd, where the shell command restart stands for
// systemctl try-restart. The script's wait is cut to a second.
func postinstall(t *testing.T, restart string) (output string, err error) {
	t.Helper()
	if _, err := exec.LookPath("timeout"); err != nil {
		t.Skip("timeout is not installed")
	}
	bin := t.TempDir()
	for name, body := range map[string]string{
		"getent": "true", "chown": "true", "systemctl": `if [ "$1" = try-restart ]; then ` + restart + "; fi",
	} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+body+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	adapt := strings.NewReplacer("/run/systemd/system", bin, " 30 systemctl", " 1 systemctl")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", adapt.Replace(read(t, "../../deploy/package/postinstall.sh")))
	cmd.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH")}
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestInstallationEndsWhileTheNodeWaitsForItsCluster(t *testing.T) {
	out, err := postinstall(t, "exec sleep 120")
	if err != nil || !strings.Contains(out, "still starting") {
		t.Errorf("%v: %s", err, out)
	}
}

func TestInstallationReportsAFailedRestart(t *testing.T) {
	if out, err := postinstall(t, "true"); err != nil {
		t.Errorf("after a restart: %v: %s", err, out)
	}
	if out, err := postinstall(t, "exit 1"); err == nil {
		t.Errorf("the script succeeds after a failed restart: %s", out)
	}
}
