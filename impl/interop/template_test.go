//go:build interop

package interop

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/consul/api"
)

// nginxTemplate is a typical template for nginx.
const nginxTemplate = `upstream web {
{{- range service "web" }}
  server {{ .Address }}:{{ .Port }} weight={{ .Weights.Passing }};
{{- else }}
  server 127.0.0.1:65535;
{{- end }}
}
# {{ keyOrDefault "web/motto" "none" }}
{{- range nodes }}
# {{ .Node }}
{{- end }}
`

func TestConsulTemplateFollowsAService(t *testing.T) {
	binary := buildTool(t, "consul-template", "github.com/hashicorp/consul-template")
	dir := t.TempDir()
	source := filepath.Join(dir, "web.ctmpl")
	target := filepath.Join(dir, "web.conf")
	c := startCluster(t, "", "")
	must(t, os.WriteFile(source, []byte(nginxTemplate), 0o600))
	start(t, binary, "-consul-addr", c.client.address(), "-template", source+":"+target, "-log-level", "info")
	awaitOutput := func(step, servers, rest string) {
		t.Helper()
		want := "upstream web {\n" + servers + "}\n" + rest
		eventually(t, step, func() error {
			text, err := os.ReadFile(target)
			if err == nil && string(text) != want {
				err = fmt.Errorf("consul-template rendered\n%s\nwant\n%s", text, want)
			}
			return err
		})
	}
	footer := "# none\n# c1\n# s1\n"
	noServers := "  server 127.0.0.1:65535;\n"
	awaitOutput("at the start", noServers, footer)

	local := c.client.Agent()
	for i := range 2 {
		id := fmt.Sprintf("web-%d", i)
		must(t, local.ServiceRegister(&api.AgentServiceRegistration{
			ID: id, Name: "web", Port: 8080 + i, Weights: &api.AgentWeights{Passing: 1 + i, Warning: 1},
			Check: &api.AgentServiceCheck{CheckID: id, TTL: "1h", Status: api.HealthPassing},
		}))
	}
	first := "  server 127.0.0.1:8080 weight=1;\n"
	second := "  server 127.0.0.1:8081 weight=2;\n"
	awaitOutput("two instances are registered", first+second, footer)
	must(t, local.UpdateTTL("web-0", "", api.HealthCritical))
	awaitOutput("the first is critical", second, footer)
	must(t, local.UpdateTTL("web-0", "", api.HealthPassing))
	awaitOutput("the first passes again", first+second, footer)
	must(t, local.ServiceDeregister("web-1"))
	awaitOutput("the second is deregistered", first, footer)
	_, err := c.client.KV().Put(&api.KVPair{Key: "web/motto", Value: []byte("festina lente")}, nil)
	must(t, err)
	awaitOutput("a key is written", first, "# festina lente\n# c1\n# s1\n")
	must(t, local.ServiceDeregister("web-0"))
	awaitOutput("both are deregistered", noServers, "# festina lente\n# c1\n# s1\n")
}
