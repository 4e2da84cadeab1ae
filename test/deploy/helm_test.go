package deploy

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// object is the part of a rendered Kubernetes object that the tests look at.
type object struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		PodManagementPolicy      string `yaml:"podManagementPolicy"`
		PublishNotReadyAddresses bool   `yaml:"publishNotReadyAddresses"`
		Suspend                  bool
		Template                 yaml.Node
		Ports                    []struct {
			Port       int
			TargetPort string `yaml:"targetPort"`
		}
		Job    struct{ Spec struct{ Template yaml.Node } } `yaml:"jobTemplate"`
		Groups []struct {
			Rules []struct{ Alert, Expr string }
		}
	}
}

// release is the output of helm.
type release struct {
	t       *testing.T
	text    string
	objects map[string]*object // by "Kind/name"
}

func (r release) get(name string) *object {
	r.t.Helper()
	if r.objects[name] == nil {
		r.t.Fatalf("%s is missing from:\n%s", name, r.text)
	}
	return r.objects[name]
}

func (r release) secret(key string) string {
	r.t.Helper()
	text, err := base64.StdEncoding.DecodeString(r.get("Secret/shoal").Data[key])
	if err != nil {
		r.t.Fatal(err)
	}
	return string(text)
}

// pod is the pod template as compact JSON. Kubernetes restarts the pods when it changes.
func (r release) pod() string {
	r.t.Helper()
	return r.compact(&r.get("StatefulSet/shoal").Spec.Template)
}

func (r release) compact(node *yaml.Node) string {
	r.t.Helper()
	var tree map[string]any
	if err := node.Decode(&tree); err != nil {
		r.t.Fatal(err)
	}
	text, err := json.Marshal(tree)
	if err != nil {
		r.t.Fatal(err)
	}
	return string(text)
}

// helm renders the chart with a values file. With a server it renders as an installation into that cluster would.
func helm(t *testing.T, server, values string) (stdout string, err error) {
	t.Helper()
	if _, err := exec.LookPath("helm"); err != nil && os.Getenv("CI") == "true" {
		t.Fatal("helm is not installed")
	} else if err != nil {
		t.Skip("helm is not installed")
	}
	home := t.TempDir()
	cmd := exec.Command("helm", "template", "shoal", chart, "--namespace", "db", "--values", "-")
	cmd.Env = []string{"HOME=" + home, "KUBECONFIG=" + filepath.Join(home, "none")}
	if server != "" {
		cmd.Args = append(cmd.Args, "--dry-run=server", "--disable-openapi-validation", "--kube-apiserver", server)
	}
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(values), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("helm: %w: %s", err, &stderr)
	}
	return string(out), nil
}

func render(t *testing.T, server, values string) release {
	t.Helper()
	text, err := helm(t, server, values)
	if err != nil {
		t.Fatal(err)
	}
	r := release{t, text, map[string]*object{}}
	for documents := yaml.NewDecoder(strings.NewReader(text)); ; {
		o := new(object)
		if err := documents.Decode(o); errors.Is(err, io.EOF) {
			return r
		} else if err != nil {
			t.Fatal(err)
		}
		r.objects[o.Kind+"/"+o.Metadata.Name] = o
	}
}

// cluster starts a Kubernetes API server that holds only these Secrets, and returns its URL.
func cluster(t *testing.T, secrets ...*object) string {
	resources := func(groupVersion string, kinds ...string) string {
		for i, kind := range kinds {
			kinds[i] = fmt.Sprintf(`{"name":"%ss","kind":%q,"namespaced":true}`, strings.ToLower(kind), kind)
		}
		return fmt.Sprintf(`{"groupVersion":%q,"resources":[%s]}`, groupVersion, strings.Join(kinds, ","))
	}
	replies := map[string]string{
		"/version": `{"major":"1","minor":"33","gitVersion":"v1.33.0"}`,
		"/api":     `{"versions":["v1"]}`,
		"/apis": `{"groups":[{"name":"apps","versions":[{"groupVersion":"apps/v1","version":"v1"}]},` +
			`{"name":"policy","versions":[{"groupVersion":"policy/v1","version":"v1"}]}]}`,
		"/api/v1":                       resources("v1", "Secret", "ConfigMap", "Service", "ServiceAccount"),
		"/apis/apps/v1":                 resources("apps/v1", "StatefulSet"),
		"/apis/policy/v1":               resources("policy/v1", "PodDisruptionBudget"),
		"/api/v1/namespaces/db/secrets": `{"apiVersion":"v1","kind":"SecretList","items":[]}`,
	}
	for _, s := range secrets {
		data, err := json.Marshal(s.Data)
		if err != nil {
			t.Fatal(err)
		}
		replies["/api/v1/namespaces/db/secrets/"+s.Metadata.Name] = fmt.Sprintf(
			`{"apiVersion":"v1","kind":"Secret","data":%s,"metadata":{"name":%q,`+
				`"labels":{"app.kubernetes.io/managed-by":"Helm"},`+
				`"annotations":{"meta.helm.sh/release-name":"shoal","meta.helm.sh/release-namespace":"db"}}}`,
			data, s.Metadata.Name)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reply, ok := replies[r.URL.Path]
		if !ok {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, reply)
	}))
	t.Cleanup(server.Close)
	return server.URL
}
