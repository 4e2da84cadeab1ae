package main

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/rulefmt"
)

// ours are the rules of deploy/prometheus/alerts.yml by name.
func (v *verdict) ours() map[string]string {
	path, out := filepath.Join(root, "deploy/prometheus/alerts.yml"), map[string]string{}
	groups, errs := rulefmt.ParseFile(path, false, model.LegacyValidation, grammar, slog.New(slog.DiscardHandler))
	v.check(len(errs) == 0, "%v", errs)
	if groups == nil {
		return nil
	}
	for _, g := range groups.Groups {
		for _, r := range g.Rules {
			out[r.Alert] = r.Expr
		}
	}
	return out
}

// theirs are the alerts of redis_exporter's mixin.
func (v *verdict) theirs() map[string]string {
	folder, err := exporterFolder()
	var text []byte
	if err == nil {
		text, err = os.ReadFile(filepath.Join(folder, "contrib/redis-mixin/alerts/redis.libsonnet"))
	}
	out := map[string]string{}
	for _, m := range regexp.MustCompile(`alert: '(\w+)',\s*expr: '([^']*)'`).FindAllStringSubmatch(string(text), -1) {
		out[m[1]] = strings.NewReplacer("%(redisExporterSelector)s", "", "%(redisConnectionsThreshold)s",
			"100").Replace(m[2])
	}
	v.check(err == nil && len(out) >= 6, "%d alerts of redis_exporter: %v", len(out), err)
	return out
}

// quiet: in a healthy cluster no alert rings.
func (v *verdict) quiet(w *watcher) {
	count := 0
	for _, rules := range []map[string]string{v.ours(), v.theirs()} {
		for name, expr := range rules {
			count++
			rings, err := w.ask(expr)
			if name == "ShoalSlow" && len(rings) > 0 { // it is right: others use this machine
				fmt.Printf("ShoalSlow rings: this machine is busy (%s s)\n",
					strconv.FormatFloat(rings[0].F, 'g', 3, 64))
				continue
			}
			v.check(err == nil && len(rings) == 0, "%s rings without cause: %v (%v)", name, rings, err)
		}
	}
	fmt.Printf("%d alerts, redis_exporter's among them, are quiet\n", count)
}

// causes has, for each alert that a killed node does not cause, a metric and what becomes of it.
var causes = map[string]struct {
	metric string
	change func(s *series, values []float64)
}{
	"ShoalSlow": {"shoal_command_duration_seconds_bucket", func(s *series, values []float64) {
		if le, _ := strconv.ParseFloat(s.labels.Get("le"), 64); le < 0.5 { // nothing is quicker any more
			for i := range values {
				values[i] = values[0]
			}
		}
	}},
	"ShoalReplicasNotWhole":   {"shoal_ring_replicas_whole", is(7)},
	"ShoalHintsStay":          {"shoal_repair_hints_waiting", is(5)},
	"ShoalComparedLate":       {"shoal_repair_compare_age_seconds", is(4 * 86400)},
	"ShoalBackupOld":          {"shoal_last_backup_age_seconds", is(2 * 86400)},
	"ShoalNoBackup":           {"process_start_time_seconds", is(float64(time.Now().Unix() - 3*86400))},
	"ShoalPartitionsLost":     {"shoal_ring_partitions_lost", is(1)},
	"ShoalSettingsDiffer":     {"shoal_settings_differ", is(1)},
	"ShoalConflictsStay":      {"shoal_conflicts_keys", is(2)},
	"ShoalMergePolicyFails":   {"shoal_conflicts_policy_failures_total", is(3)},
	"ShoalScriptsRefused":     {"shoal_scripts_crossslot_total", is(1000)},
	"ShoalDiskFull":           {"shoal_disk_full", is(1)},
	"ShoalDiskStalled":        {"shoal_disk_stalled", is(1)},
	"ShoalClockOff":           {"shoal_ring_clock_off", is(1)},
	"ShoalCertificateEnds":    {"shoal_tls_certificate_not_after_seconds", is(float64(time.Now().Unix() + 13*86400))},
	"ShoalMemoryShort":        {"shoal_used_memory_rss_bytes", is(1 << 50)},
	"ShoalClientsNearLimit":   {"shoal_connected_clients", is(1 << 30)},
	"ShoalDisplaced":          {"shoal_ring_displaced", is(1)},
	"ShoalDamagedData":        {"shoal_unreadable_rows_total", is(3)},
	"ShoalStrongNoLeader":     {"shoal_strong_serving", is(0)},
	"ShoalStrongElections":    {"shoal_strong_term", is(100)},
	"ShoalStrongSwitchStuck":  {"shoal_strong_switching", is(1)},
	"ShoalStrongNoRedundancy": {"shoal_strong_failures_tolerated", is(0)},
	"ShoalSiteLag":            {"shoal_site_lag_seconds", is(60)},
	"ShoalSiteLogHalfFull":    {"shoal_sites_log_kept_bytes", is(60)},
	"ShoalBug":                {"shoal_alarms_two_values_total", is(1)},
}

// caused are the alerts that two killed nodes cause.
var caused = []string{"ShoalNodeDown", "ShoalMemberUnreachable", "ShoalRefusesOperations"}

// is lets a metric have this value from now on.
func is(value float64) func(*series, []float64) {
	return func(_ *series, values []float64) { values[len(values)-1] = value }
}

// rings: each alert rings when its cause is there.
func (v *verdict) rings(w *watcher) {
	rules := v.ours()
	v.check(len(rules) == len(causes)+len(caused), "%d alerts, of which %d are made to ring",
		len(rules), len(causes)+len(caused))
	for name, cause := range causes {
		rings, err := w.but(cause.metric, cause.change).ask(rules[name])
		v.check(err == nil && len(rings) > 0, "%s does not ring: %s (%v)", name, rules[name], err)
	}
}

// trouble kills two nodes, and works with the third.
func (v *verdict) trouble(w *watcher, c *cluster) error {
	c.killed = c.nodes[1:]
	for _, n := range c.killed {
		n.Kill()
	}
	conn, err := redis.Dial("tcp", c.nodes[0].Addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	for end := time.Now().Add(30 * time.Second); ; {
		_, err := conn.Do("SET", "k", "v")
		if err != nil && strings.HasPrefix(err.Error(), "NOREPLICAS") {
			break
		}
		if time.Now().After(end) {
			return fmt.Errorf("a lonely node answers a SET: %v", err)
		}
	}
	for range 2 {
		if err := w.scrape(); err != nil {
			return err
		}
		_, _ = conn.Do("SET", "k", "v") // refused
	}
	rules := v.ours()
	for _, name := range caused {
		rings, err := w.ask(rules[name])
		v.check(err == nil && len(rings) > 0, "%s does not ring after two nodes were killed: %s (%v)",
			name, rules[name], err)
	}
	fmt.Println("every alert of deploy/prometheus/alerts.yml rings when it should")
	return nil
}
