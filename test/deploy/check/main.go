package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/strvals"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/scheme"
)

// foreign are the kinds that an operator brings along, not Kubernetes: their fields are not checked.
const foreign = "apiVersion: monitoring.coreos.com/"

func main() {
	if err := run(os.Stdout, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "check:", err)
		os.Exit(1)
	}
}

func run(out io.Writer, args []string) error {
	switch {
	case len(args) >= 2 && args[0] == "chart":
		manifests, _, err := chart(args[1], args[2:])
		if err != nil {
			return err
		}
		_, err = fmt.Fprintln(out, strings.Join(manifests, "\n---\n"))
		return err
	case len(args) >= 3 && args[0] == "pod":
		_, objects, err := chart(args[1], args[3:])
		if err != nil {
			return err
		}
		return write(args[2], objects)
	case len(args) == 2 && args[0] == "docker":
		return docker(args[1])
	}
	return errors.New("want chart CHART [name=value...], pod CHART DIR [name=value...] or docker DIR")
}

// chart renders a chart and reads what comes out.
func chart(path string, set []string) (manifests []string, all []runtime.Object, err error) {
	manifests, err = render(path, set)
	if err != nil {
		return nil, nil, err
	}
	for _, text := range manifests {
		if strings.Contains(text, foreign) {
			continue
		}
		strict := serializer.NewCodecFactory(scheme.Scheme, serializer.EnableStrict)
		object, _, err := strict.UniversalDeserializer().Decode([]byte(text), nil, nil)
		if err != nil {
			return nil, nil, fmt.Errorf("%w in\n%s", err, text)
		}
		all = append(all, object)
	}
	return manifests, all, nil
}

// render is what `helm install shoal CHART --set ...` sends to an empty cluster, one text for each object.
func render(path string, set []string) (manifests []string, err error) {
	chart, err := loader.Load(path)
	if err != nil {
		return nil, err
	}
	values := map[string]any{}
	for _, s := range set {
		if err := strvals.ParseInto(s, values); err != nil {
			return nil, err
		}
	}
	release := chartutil.ReleaseOptions{Name: "shoal", Namespace: "default", IsInstall: true, Revision: 1}
	all, err := chartutil.ToRenderValues(chart, values, release, chartutil.DefaultCapabilities)
	if err != nil {
		return nil, err
	}
	rendered, err := engine.RenderWithClientProvider(chart, all, emptyCluster{})
	for _, name := range slices.Sorted(maps.Keys(rendered)) {
		if !strings.HasSuffix(name, ".yaml") {
			continue
		}
		for _, text := range strings.Split(rendered[name], "\n---") {
			if strings.Contains(text, "\nkind: ") {
				manifests = append(manifests, strings.TrimSpace(text))
			}
		}
	}
	return manifests, err
}

// emptyCluster answers the chart's lookups, which are all for Secrets.
type emptyCluster struct{}

func (emptyCluster) GetClientFor(_, _ string) (dynamic.NamespaceableResourceInterface, bool, error) {
	secrets := corev1.SchemeGroupVersion.WithResource("secrets")
	return fake.NewSimpleDynamicClient(scheme.Scheme).Resource(secrets), true, nil
}

// write lays out what the pod finds in its file system: ConfigMaps and Secrets where they are mounted; args
// has a word of the command line on each line, and env a variable, in which POD stands for the pod's name.
func write(dir string, all []runtime.Object) error {
	// by the name of the ConfigMap or Secret; by path
	volumes, content := map[string]map[string][]byte{}, map[string][]byte{}
	for _, object := range all {
		switch x := object.(type) {
		case *corev1.ConfigMap:
			files := map[string][]byte{}
			for name, text := range x.Data {
				files[name] = []byte(text)
			}
			volumes["config "+x.Name] = files
		case *corev1.Secret:
			volumes["secret "+x.Name] = x.Data
		}
	}
	for _, object := range all {
		set, ok := object.(*appsv1.StatefulSet)
		if !ok {
			continue
		}
		c, from := set.Spec.Template.Spec.Containers[0], map[string]string{}
		for _, v := range set.Spec.Template.Spec.Volumes {
			switch {
			case v.ConfigMap != nil:
				from[v.Name] = "config " + v.ConfigMap.Name
			case v.Secret != nil:
				from[v.Name] = "secret " + v.Secret.SecretName
			}
		}
		for _, m := range c.VolumeMounts {
			for name, text := range volumes[from[m.Name]] {
				content[m.MountPath+"/"+name] = text
			}
		}
		content["args"] = []byte(strings.Join(c.Args, "\n") + "\n")
		var told []string // variables that later ones may name, and their values
		for _, e := range c.Env {
			if e.ValueFrom != nil && e.ValueFrom.FieldRef.FieldPath == "metadata.name" {
				e.Value = "POD"
			}
			value := strings.NewReplacer(told...).Replace(e.Value)
			told = append(told, "$("+e.Name+")", value)
			content["env"] = fmt.Appendf(content["env"], "%s=%s\n", e.Name, value)
		}
	}
	for name, text := range content {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, text, 0o644); err != nil {
			return err
		}
	}
	return nil
}
