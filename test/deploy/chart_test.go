package deploy

import (
	"regexp"
	"strings"
	"testing"

	"shoal/resp"
)

const given = "auth: {password: one, clusterSecret: two}\n"

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s is missing from:\n%s", part, text)
		}
	}
}

func TestTemplateIsReproducible(t *testing.T) {
	for values, complete := range map[string]bool{
		"tls: {enabled: true}":  false,
		"auth: {password: one}": false,
		given:                   true,
		"{auth: {existingSecret: a}, tls: {enabled: true, existingSecret: b}}": true,
	} {
		first := render(t, "", values)
		if render(t, "", values).text != first.text {
			t.Errorf("%s: two renders differ", values)
		}
		if warns := strings.Contains(first.text, "# WARNING"); warns == complete {
			t.Errorf("%s: warning about missing secrets: %t", values, warns)
		}
	}
}

func TestInstallGeneratesSecretsAndUpgradeKeepsThem(t *testing.T) {
	const tls = "tls: {enabled: true}\n"
	installed := render(t, cluster(t), tls)
	password, secret := installed.secret("shoal-password"), installed.secret("shoal-cluster-secret")
	if len(password) < 32 || len(secret) < 32 || password == secret {
		t.Errorf("generated password %q and cluster secret %q", password, secret)
	}
	if render(t, cluster(t), "").secret("shoal-cluster-secret") == secret {
		t.Error("two installations have the same cluster secret")
	}
	server := cluster(t, installed.get("Secret/shoal"), installed.get("Secret/shoal-crt"))
	if upgraded := render(t, server, tls); upgraded.text != installed.text {
		t.Errorf("an upgrade with the same values turns\n%s\ninto\n%s", installed.text, upgraded.text)
	}
	rotating := render(t, server, tls+"auth: {clusterSecretAccept: next}")
	if rotating.secret("shoal-cluster-secret") != secret || rotating.secret("shoal-cluster-secret-accept") != "next" {
		t.Errorf("the first step of a rotation renders %v", rotating.get("Secret/shoal").Data)
	}
	contains(t, rotating.pod(),
		`{"name":"SHOAL_CLUSTER_SECRET_ACCEPT_FILE","value":"-/run/secrets/shoal-cluster-secret-accept"}`)
}

func TestWhichChangesRestartThePods(t *testing.T) {
	before := render(t, "", given).pod()
	for values, restarts := range map[string]bool{
		given + "commonConfiguration: maxmemory 1gb":                          true,
		"auth: {password: new, clusterSecret: two}":                           true,
		"auth: {password: one, clusterSecret: new}":                           true,
		"auth: {password: one, clusterSecret: two, clusterSecretAccept: new}": true,
		given + "replicaCount: 5":                                             false,
	} {
		if changed := render(t, "", values).pod() != before; changed != restarts {
			t.Errorf("%s: the pods restart: %t", values, changed)
		}
	}
	existing := func(password string) string {
		secret := &object{Data: map[string]string{"shoal-password": password}}
		secret.Metadata.Name = "mine"
		return render(t, cluster(t, secret), "auth: {existingSecret: mine}").pod()
	}
	if existing("b25l") == existing("dHdv") {
		t.Error("an upgrade after a change of auth.existingSecret's content restarts no pod")
	}
}

func TestStandalone(t *testing.T) {
	for values, want := range map[string]bool{given: false, given + "standalone: true": true} {
		configuration := render(t, "", values).get("ConfigMap/shoal").Data["shoal.conf"]
		if strings.Contains(configuration, "\nstandalone yes") != want {
			t.Errorf("%s: the configuration is\n%s", values, configuration)
		}
	}
}

func TestNumbersAndPullSecrets(t *testing.T) {
	r := render(t, "", `
auth: {password: 123456789012, clusterSecret: 0}
image: {tag: 20300101, pullSecrets: [first, {name: second}]}
persistence: {size: 10737418240}
terminationGracePeriodSeconds: 1000000
podLabels: {build: 12345678}
podAnnotations: {prometheus.io/scrape: true}
extraEnvVars: [{name: SHOAL_MAXMEMORY, value: 2000000000}, {name: SHOAL_REQUIREPASS_FILE, value: /mine}]
`)
	if r.secret("shoal-password") != "123456789012" || r.secret("shoal-cluster-secret") != "0" {
		t.Errorf("password %q, cluster secret %q", r.secret("shoal-password"), r.secret("shoal-cluster-secret"))
	}
	contains(t, r.pod(), `"image":"shoal:20300101"`, `"imagePullSecrets":[{"name":"first"},{"name":"second"}]`,
		`"build":"12345678"`, `"prometheus.io/scrape":"true"`, `{"name":"SHOAL_MAXMEMORY","value":"2000000000"}`)
	contains(t, r.text, "storage: 10737418240", "terminationGracePeriodSeconds: 1000000")
	if n := strings.Count(r.pod(), "SHOAL_REQUIREPASS_FILE"); n != 1 {
		t.Errorf("a variable that extraEnvVars overrides is set %d times", n)
	}
}

func TestBadValuesAreRefused(t *testing.T) {
	for values, cause := range map[string]string{
		"replicas: 5":                            "replicas",
		"auth: {pasword: x}":                     "pasword",
		"replicaCount: three":                    "replicaCount",
		"image: {tag: 1.10}":                     "tag",
		"backup: {enabled: true}":                "backup.destination or backup.existingClaim",
		"backup: {destination: /tmp}":            "destination",
		"sentinel: {masterSet: 'a,b'}":           "masterSet",
		"sentinel: {enabled: true, port: 6379}":  "must differ",
		"tls: {cluster: maybe}":                  "cluster",
		"auth: {password: 12345678901234567891}": "put it in quotes",
	} {
		if _, err := helm(t, "", values); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: %v", values, err)
		}
	}
}

func TestDefaults(t *testing.T) {
	r := render(t, "", given)
	contains(t, r.pod(), `"image":"shoal:`+resp.ShoalVersion+`"`, `"--pprof=false"`,
		`"startupProbe":{"failureThreshold":360,"httpGet":{"path":"/healthz"`, `"httpGet":{"path":"/readyz"`)
	if r.get("StatefulSet/shoal").Spec.PodManagementPolicy != "Parallel" {
		t.Error("pods start one by one, so the first never becomes ready")
	}
	if !r.get("Service/shoal-headless").Spec.PublishNotReadyAddresses {
		t.Error("peers cannot find a pod that is still syncing")
	}
}

func TestBackupJob(t *testing.T) {
	job := func(values string) string {
		r := render(t, "", values)
		return r.compact(&r.get("CronJob/shoal-backup").Spec.Job.Spec.Template)
	}
	contains(t, job(given+"tls: {enabled: true}\nbackup: {enabled: true, destination: s3://b/p, existingSecret: aws}"),
		`["backup","s3://b/p","--at=shoal.db.svc:6379","--keep=7","--verify",`+
			`"--requirepass-file=/run/secrets/shoal-password","--tls",`,
		`"envFrom":[{"secretRef":{"name":"aws"}}]`, `"secretName":"shoal-crt"`,
		`"app.kubernetes.io/name":"shoal-backup"`) // the Service must not send clients to this pod
	contains(t, job("auth: {enabled: false}\nbackup: {enabled: true, existingClaim: disk, keep: 0, verify: false}"),
		`["backup","/backups/shoal","--at=shoal.db.svc:6379"]`, `"claimName":"disk"`)
	if render(t, "", given).objects["CronJob/shoal-backup"] != nil {
		t.Error("backups are enabled by default")
	}
}

func TestRestoreJobs(t *testing.T) {
	job := func(r release, name string) string {
		cronJob := r.get("CronJob/" + name)
		if !cronJob.Spec.Suspend {
			t.Errorf("%s runs on a schedule", name)
		}
		return r.compact(&cronJob.Spec.Job.Spec.Template)
	}
	volume := render(t, "", given+"backup: {enabled: true, existingClaim: disk}")
	contains(t, job(volume, "shoal-restore"), `"claimName":"disk"`, `"name":"backups","readOnly":true`,
		`["restore","/backups/shoal","--at=shoal.db.svc:6379","--requirepass-file=/run/secrets/shoal-password"]`)
	contains(t, job(volume, "shoal-backup-list"), `["backup","list","/backups/shoal"]`)
	if volume.get("CronJob/shoal-backup").Spec.Suspend {
		t.Error("the backups are suspended")
	}
	s3 := render(t, "", `
auth: {enabled: false}
backup:
  enabled: true
  destination: s3://b/p/
  extraArgs: [--s3-region, r, --parallel, 4, --s3-role, --users]
  restore: {name: 2030-01-29T03-00-00.000Z, extraArgs: [--replace, --db, 1]}
`)
	contains(t, job(s3, "shoal-restore"), `["restore","s3://b/p/2030-01-29T03-00-00.000Z","--at=shoal.db.svc:6379",`+
		`"--s3-region","r","--s3-role","--replace","--db","1"]`)
	contains(t, job(s3, "shoal-backup-list"), `["backup","list","s3://b/p/","--s3-region","r","--s3-role"]`)
}

func TestAlertRulesSelectTheRelease(t *testing.T) {
	const selector = `job="shoal-headless",namespace="db"`
	source := read(t, "../../deploy/prometheus/alerts.yml")
	r := render(t, "", given+"metrics: {prometheusRule: {enabled: true, disabled: [ShoalSlow]}}")
	rules := r.get("PrometheusRule/shoal").Spec.Groups[0].Rules
	if want := strings.Count(source, "- alert: ") - 1; len(rules) != want {
		t.Errorf("%d rules, want %d", len(rules), want)
	}
	metric := regexp.MustCompile(`\b(up|shoal_\w+)\b`)
	unselect := strings.NewReplacer("up{"+selector, `up{job="shoal"`, "{"+selector+"}", "", selector+",", "")
	for _, rule := range rules {
		if strings.Count(rule.Expr, selector) != len(metric.FindAllString(rule.Expr, -1)) {
			t.Errorf("%s looks at other releases too: %s", rule.Alert, rule.Expr)
		}
		contains(t, source, "- alert: "+rule.Alert+"\n        expr: "+unselect.Replace(rule.Expr)+"\n")
	}
}
