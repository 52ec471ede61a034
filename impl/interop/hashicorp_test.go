//go:build interop

package interop

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/hashicorp/consul/api"
)

// requireCondaProgram is like requireProgram for a program that Debian lacks.
func requireCondaProgram(t *testing.T, program string) string {
	t.Helper()
	path, err := exec.LookPath(program)
	if err != nil {
		t.Skipf("%s is not on the PATH: install it from conda-forge, as docs/reference/tested-programs.md describes", program)
	}
	return path
}

// startOffline starts Nomad or Vault without update checks and cloud detection, and without the test's environment,
// which may hold the management token.
func startOffline(t *testing.T, home string, command ...string) *process {
	t.Helper()
	return start(t, "env", slices.Concat([]string{
		"-i", "PATH=" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + home,
		"CHECKPOINT_DISABLE=1", "AWS_EC2_METADATA_DISABLED=true",
		// Vault's library for Snowflake would look for a cloud and for D-Bus.
		"SNOWFLAKE_DISABLE_PLATFORM_DETECTION=true", "DBUS_SESSION_BUS_ADDRESS=disabled:",
	}, command)...)
}

// credentials returns the contents of the administrator's ca.pem, cert.pem and key.pem. It needs -secure.
func credentials(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	for name, variable := range map[string]string{
		"ca.pem": api.HTTPCAFile, "cert.pem": api.HTTPClientCert, "key.pem": api.HTTPClientKey,
	} {
		text, err := os.ReadFile(os.Getenv(variable))
		must(t, err)
		files[name] = string(text)
	}
	return files
}

// createToken returns the secret of a new token with the given rules, or "" without -secure.
func createToken(t *testing.T, a *agent, name, rules string) string {
	t.Helper()
	if !*secure {
		return ""
	}
	policy, _, err := a.ACL().PolicyCreate(&api.ACLPolicy{Name: name, Rules: rules}, nil)
	must(t, err)
	token, _, err := a.ACL().TokenCreate(&api.ACLToken{Policies: []*api.ACLLink{{ID: policy.ID}}}, nil)
	must(t, err)
	return token.SecretID
}

// callJSON sends a request to the API of Nomad or Vault, and decodes the response into result unless that is nil.
func callJSON(method, url, token string, body map[string]any, result any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	r, err := http.NewRequest(method, url, bytes.NewReader(text))
	if err != nil {
		return err
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := (&http.Client{Timeout: stepTimeout}).Do(r)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	switch text, err = io.ReadAll(resp.Body); {
	case err == nil && resp.StatusCode/100 != 2:
		return fmt.Errorf("%s %s: %s: %s", method, url, resp.Status, text)
	case err == nil && result != nil:
		return json.Unmarshal(text, result)
	}
	return err
}
