package workload

import (
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/cluster/secrets"
)

func encryptionCanaries() map[string]func(*run) {
	acceptCertValidFrom := func(offset time.Duration) func(*run) {
		return func(r *run) {
			now := time.Now()
			(&encryption{Env: r.Env}).checkValidity(validityProbe{
				notBefore: now.Add(offset), notAfter: now.Add(offset + second), start: now, end: now, accepted: true,
			})
		}
	}
	return map[string]func(*run){
		"certificate validity, expired":       acceptCertValidFrom(-2 * second),
		"certificate validity, not yet valid": acceptCertValidFrom(second),
		"availability during a roll-out": func(r *run) {
			e := &encryption{Env: r.Env}
			e.checkRestart("s1", secrets.Outgoing, e.Cluster.Until(0, e.healthy))
		},
		"durable gossip keys": func(r *run) {
			r.Cluster.Secrets = &secrets.Store{Names: []string{"s1"}}
			(&encryption{Env: r.Env}).checkKeys(countKeys([]*api.KeyringResponse{
				{NumNodes: 3, Keys: map[string]int{"new": 3}}, {NumNodes: 4, Keys: map[string]int{"new": 3, "old": 1}},
			}), "new")
		},
		"peer identity": func(r *run) { (&encryption{Env: r.Env}).checkRefused("s1", wrongPeers()[0], nil) },
		"atomic reload": func(r *run) {
			(&encryption{Env: r.Env}).badReload("s1", "changed its certificate")
		},
	}
}
