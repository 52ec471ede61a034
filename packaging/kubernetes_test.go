package packaging

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

// container is the part of a container's specification that decides where it can write.
type container struct {
	Env          []struct{ Name, Value string }
	VolumeMounts []mount `yaml:"volumeMounts"`
}

type mount struct {
	Path     string `yaml:"mountPath"`
	ReadOnly bool   `yaml:"readOnly"`
}

// The pods have a read-only root, and the entrypoint writes CONSUL_LOCAL_CONFIG into the configuration directory.
func TestPodsCanWriteTheirLocalConfiguration(t *testing.T) {
	for _, file := range []string{"kubernetes/tribune.yaml", "kubernetes/secure/tribune.yaml"} {
		containers := containersIn(t, file)
		if len(containers) != 2 {
			t.Errorf("%s has %d containers, want a server and a client agent", file, len(containers))
		}
		for _, c := range containers {
			dir := "/consul/config"
			for _, variable := range c.Env {
				if variable.Name == "CONSUL_CONFIG_DIR" {
					dir = variable.Value
				}
			}
			if !slices.Contains(c.VolumeMounts, mount{Path: dir}) {
				t.Errorf("%s: a container mounts %+v, want a writable volume at %s", file, c.VolumeMounts, dir)
			}
		}
	}
}

// containersIn returns the containers of all templates of pods in a manifest.
func containersIn(t *testing.T, file string) (containers []container) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for document := range strings.SplitSeq(string(text), "\n---\n") {
		var object struct {
			Spec struct {
				Template struct {
					Spec struct{ Containers []container }
				}
			}
		}
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		containers = append(containers, object.Spec.Template.Spec.Containers...)
	}
	return containers
}
