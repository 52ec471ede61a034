// Package pebble tests Pebble, an ACME server from Let's Encrypt, unmodified. Pebble reads its configuration and its
// TLS certificate from files, and must never hand out a nonce twice.
package pebble

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"net/http"
	"testing"
	"time"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

const config = `{"pebble": {
	"listenAddress": ":443", "certificate": "cert.pem", "privateKey": "key.pem", "keyAlgorithm": "ecdsa"
}}`

// credentials returns a certificate and a key for the node "ca". They are deterministic, so that all
// processes use the same ones.
func credentials() (cert, key string) {
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), DNSNames: []string{"ca"}, NotAfter: time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC),
	}
	encode := func(kind string, der []byte, err error) string {
		if err != nil {
			panic(err)
		}
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	der, err := x509.CreateCertificate(nil, template, template, private.Public(), private)
	cert = encode("CERTIFICATE", der, err)
	der, err = x509.MarshalPKCS8PrivateKey(private)
	return cert, encode("PRIVATE KEY", der, err)
}

func systems() harness.Systems {
	cert, key := credentials()
	return harness.Systems{"pebble": {
		Nodes: []string{"ca"},
		Main: func(string) sim.Main {
			return sim.Main{
				Package: "github.com/letsencrypt/pebble/v2/cmd/pebble", Dir: "/data", Args: []string{"-config", "pebble.json"},
				Files: map[string]string{"pebble.json": config, "cert.pem": cert, "key.pem": key},
			}
		},
		Generate: func(*harness.Client) linearizability.Op {
			return linearizability.Op{Kind: linearizability.Get, Key: "nonce"}
		},
		Do: func(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
			if c.Memory == nil {
				roots := x509.NewCertPool()
				roots.AppendCertsFromPEM([]byte(cert))
				c.Memory = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
			}
			return getNonce(ctx, c.Memory.(*http.Client), o)
		},
		Anomalies: checkNonces,
	}}
}

func TestNoncesAreUnique(t *testing.T) { client.Holds(t, systems(), "pebble", 5) }

func getNonce(ctx context.Context, c *http.Client, o *linearizability.Op) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://ca/nonce-plz", nil)
	if err != nil {
		return err
	}
	resp, err := c.Do(r)
	if err != nil {
		return err
	}
	if o.Found, o.Seen = true, resp.Header.Get("Replay-Nonce"); o.Seen == "" {
		return fmt.Errorf("%s without a nonce", resp.Status)
	}
	return resp.Body.Close()
}

func checkNonces(history []linearizability.Op) (anomalies []linearizability.Anomaly) {
	previous := map[string]int{} // by nonce: ID of the last operation that returned it
	for _, o := range history {
		if id, ok := previous[o.Seen]; ok && o.Outcome == linearizability.OK {
			anomalies = append(anomalies, linearizability.Anomaly{
				Kind: "repeated nonce", Text: o.Seen, Ops: []int{o.ID, id},
			})
		}
		previous[o.Seen] = o.ID
	}
	return anomalies
}
