package deploy

import (
	"slices"
	"testing"

	"go.yaml.in/yaml/v3"
)

// A volume under another name would be empty. The short syntax does not decode here, and does not work in Compose.
func TestComposeKeepsTheNamesOfItsVolumes(t *testing.T) {
	type mount struct{ Type, Source, Target string }
	var file struct {
		Name     string
		Services map[string]struct{ Volumes []mount }
	}
	if err := yaml.Unmarshal([]byte(read(t, "../../deploy/compose.yaml")), &file); err != nil {
		t.Fatal(err)
	}
	if file.Name != "shoal" {
		t.Errorf("the project, whose name begins those of the volumes, is %q", file.Name)
	}
	for _, name := range []string{"a", "b", "c"} {
		if got := file.Services[name].Volumes; !slices.Equal(got, []mount{{"volume", name, "/data"}}) {
			t.Errorf("%s mounts %v", name, got)
		}
	}
}
