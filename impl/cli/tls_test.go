package cli_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"strings"
	"testing"

	"tribune/impl/pki/tlstest"
)

func TestTLSCommands(t *testing.T) {
	t.Chdir(t.TempDir())
	const using = "==> Using consul-agent-ca.pem and consul-agent-ca-key.pem\n"
	saved := func(stem string) string { return "==> Saved " + stem + ".pem\n==> Saved " + stem + "-key.pem\n" }
	for _, c := range []cliCase{
		{line: "tls cert create -client", status: 1, stderr: "tls ca create' first"},
		{line: "tls ca create -days 0", status: 1, stderr: "not between 1 and"},
		{line: "tls ca create -cluster-id a/b", status: 1, stderr: "-cluster-id"},
		{line: "tls ca create -domain free -additional-name-constraint example.org", stdout: saved("free-agent-ca"),
			stderr: "has no effect"},
		{line: "tls cert create -cli -domain free -ca #DOMAIN#-agent-ca.pem",
			stdout: strings.ReplaceAll(using, "consul", "free") + saved("dc1-cli-free-0")},
		{line: "tls ca create -cluster-id c1 -name-constraint -additional-name-constraint example.org",
			stdout: saved("consul-agent-ca")},
		{line: "tls ca create", status: 1, stderr: "already exists"},
		{line: "tls cert create", status: 1, stderr: "either -server, -client, or -cli"},
		{line: "tls cert create -server -cli", status: 1, stderr: "either -server, -client, or -cli"},
		{line: "tls cert create -client -node n", status: 1, stderr: "-node requires -server"},
		{line: "tls cert create -client -dc ../x", status: 1, stderr: "is not a DNS name"},
		{line: "tls cert create -client -additional-ipaddress x", status: 1, stderr: "not an IP address"},
		{line: "tls cert create -client -additional-dnsname example.com", status: 1,
			stderr: `name constraints would make the certificate invalid: DNS name "example.com"`},
		{line: "tls cert create -client -domain free -ca consul-agent-ca.pem -key consul-agent-ca-key.pem",
			status: 1, stderr: "name constraints"},
		{line: "tls cert create -client -additional-ipaddress '' -additional-dnsname ''",
			stdout: using + saved("dc1-client-consul-0")},
		{line: "tls cert create -client -additional-dnsname a.example.org -additional-ipaddress 10.0.0.1",
			stdout: using + saved("dc1-client-consul-1")},
		{line: "tls cert create -cli -ca dc1-client-consul-0.pem -key dc1-client-consul-0-key.pem", status: 1, stderr: "not a CA"},
	} {
		c.check(t)
	}
	ca, err := tls.LoadX509KeyPair("consul-agent-ca.pem", "consul-agent-ca-key.pem")
	if err != nil {
		t.Fatal(err)
	}
	cert, err := tls.LoadX509KeyPair("dc1-client-consul-1.pem", "dc1-client-consul-1-key.pem")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(ca.Leaf.URIs), "[spiffe://c1.consul]"; got != want {
		t.Errorf("the CA has the URIs %s, want %s", got, want)
	}
	roots := x509.NewCertPool()
	roots.AddCert(ca.Leaf)
	for name, want := range map[string]bool{
		"client.dc1.consul": true, "localhost": true, "127.0.0.1": true, "a.example.org": true, "10.0.0.1": true,
		"server.dc1.consul": false,
	} {
		if _, err := cert.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: name}); (err == nil) != want {
			t.Errorf("Verify(%s) = %v, want success: %t", name, err, want)
		}
	}
	if info, err := os.Stat("consul-agent-ca-key.pem"); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("Stat of the CA's key = %v, %v; want mode 0600", info, err)
	}
}

func TestCommandsReadPEMAsAgentsDo(t *testing.T) {
	t.Chdir(t.TempDir())
	ca := tlstest.NewCA(t)
	pair := ca.Issue("cli.dc1.consul")
	for name, content := range map[string]string{
		"ca.pem": "\ufeff" + ca.Cert, "cert.pem": ca.Cert + pair.Cert, "key.pem": "\ufeff" + pair.Key,
		"locked.pem": strings.ReplaceAll(pair.Key, "EC PRIVATE", "ENCRYPTED PRIVATE"),
	} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const line = "catalog datacenters -ca-file ca.pem -client-cert cert.pem"
	checkAll(t, []cliCase{
		{line: line + " -client-key key.pem", responses: []string{`200 ["dc1"]`},
			requests: []string{"GET /v1/catalog/datacenters"}, stdout: "dc1\n"},
		{line: line + " -client-key locked.pem", status: 1, stderr: "the private key is encrypted"},
		{line: line, status: 1, stderr: "client cert and client key must be provided"},
	})
}

func TestKeyringCommand(t *testing.T) {
	const path = " /v1/operator/keyring"
	const key = ` {"Key":"k"}` + "\n"
	pools := []string{`200 [{"WAN":true,"Keys":{"b":1,"a":1},"PrimaryKeys":{"a":1},"NumNodes":1},
		{"Datacenter":"dc1","Messages":{"n":"Failed"},"Keys":{"a":2},"PrimaryKeys":{"a":2},"NumNodes":2}]`}
	const lan = "\ndc1 (LAN):\n  ===> n: Failed\n  a [2/2]\n"
	for _, c := range []cliCase{
		{line: "keyring -list -relay-factor 2", responses: pools, requests: []string{"GET" + path + "?relay-factor=2"},
			stdout: "==> Gathering installed encryption keys...\n\nWAN:\n  a [1/1]\n  b [1/1]\n" + lan},
		{line: "keyring -list-primary", responses: pools, requests: []string{"GET" + path},
			stdout: "==> Gathering installed primary encryption keys...\n\nWAN:\n  a [1/1]\n" + lan},
		{line: "keyring -install k", requests: []string{"POST" + path + key},
			stdout: "==> Installing new gossip encryption key...\n"},
		{line: "keyring -use k", requests: []string{"PUT" + path + key},
			stdout: "==> Changing primary gossip encryption key...\n"},
		{line: "keyring -remove k", requests: []string{"DELETE" + path + key},
			stdout: "==> Removing gossip encryption key...\n"},
		{line: "keyring", status: 1, stderr: "exactly one of"},
		{line: "keyring -install k -use k", status: 1, stderr: "exactly one of"},
		{line: "keyring -use k -local-only", status: 1, stderr: "only be set for list"},
		{line: "keyring -list -relay-factor 9", status: 1, stderr: "must be in range: [0, 5]"},
	} {
		c.check(t)
	}
}
