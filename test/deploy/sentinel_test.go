package deploy

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const withSentinel = "sentinel: {enabled: true}\n"

func TestSentinelIsOffByDefault(t *testing.T) {
	if text := render(t, "", given).text; strings.Contains(strings.ToLower(text), "sentinel") {
		t.Errorf("the default release mentions Sentinel:\n%s", text)
	}
}

func TestSentinelPort(t *testing.T) {
	r := render(t, "", given+"sentinel: {enabled: true, masterSet: 'orders#1', port: 5000}")
	contains(t, r.get("ConfigMap/shoal").Data["shoal.conf"], "\nsentinel-port 26379\nsentinel-name \"orders#1\"")
	// A Sentinel port names the host of SHOAL_ANNOUNCE, which the headless Service resolves for every pod.
	contains(t, r.pod(), `{"containerPort":26379,"name":"sentinel"}`,
		`{"name":"SHOAL_ANNOUNCE","value":"$(SHOAL_NAME).shoal-headless.db.svc:6379"}`)
	for service, want := range map[string]int{"Service/shoal": 5000, "Service/shoal-headless": 26379} {
		got := 0
		for _, p := range r.get(service).Spec.Ports {
			if p.TargetPort == "sentinel" {
				got = p.Port
			}
		}
		if got != want {
			t.Errorf("%s has the Sentinel port %d, want %d", service, got, want)
		}
	}
}

func TestSentinelPasswordAndTLS(t *testing.T) {
	const variable = `{"name":"SHOAL_SENTINEL_PASSWORD_FILE","value":"/run/secrets/shoal-password"}`
	for values, want := range map[string]struct{ password, tls bool }{
		given:                          {password: true},
		given + "tls: {enabled: true}": {password: true, tls: true},
		"auth: {sentinel: null}":       {password: true}, // as after helm upgrade --reuse-values
		"auth: {sentinel: false}":      {},
		"auth: {enabled: false}":       {},
	} {
		r := render(t, "", withSentinel+values)
		password := strings.Contains(r.pod(), variable)
		tls := strings.Contains(r.get("ConfigMap/shoal").Data["shoal.conf"], "\nsentinel-tls yes")
		if password != want.password || tls != want.tls {
			t.Errorf("%s: password %t and TLS %t, want %+v", values, password, tls, want)
		}
	}
}

func TestComposeOffersTheSentinelPort(t *testing.T) {
	for file, want := range map[string]map[string]string{
		"compose.yaml": {
			"SHOAL_SENTINEL_PORT":          "${SHOAL_SENTINEL_PORT:-0}",
			"SHOAL_SENTINEL_PASSWORD_FILE": "/run/secrets/shoal-password",
		},
		"compose.tls.yaml": {"SHOAL_SENTINEL_TLS": "yes"},
	} {
		var compose struct {
			Services map[string]struct{ Environment map[string]string }
		}
		if err := yaml.Unmarshal([]byte(read(t, "../../deploy/"+file)), &compose); err != nil {
			t.Fatal(err)
		}
		for _, service := range []string{"a", "b", "c"} {
			for name, value := range want {
				if got := compose.Services[service].Environment[name]; got != value {
					t.Errorf("%s: %s has %s=%q, want %q", file, service, name, got, value)
				}
			}
		}
	}
}

func TestSentinelPasswordOfItsOwn(t *testing.T) {
	r := render(t, "", withSentinel+"auth: {password: one, clusterSecret: two, sentinelPassword: three}")
	if got := r.secret("shoal-sentinel-password"); got != "three" {
		t.Errorf("the Secret holds %q", got)
	}
	contains(t, r.pod(), `{"name":"SHOAL_SENTINEL_PASSWORD_FILE","value":"/run/secrets/shoal-sentinel-password"}`)
}
