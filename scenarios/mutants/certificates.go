package mutants

import "tribune/sim/detrt/overlay"

func certificateMutants() []Mutant { return []Mutant{separateRoots(), abandonedRenewal()} }

func separateRoots() Mutant {
	return Mutant{
		Name:     "separate-roots",
		Area:     "encryption",
		Bug:      "a secondary datacenter has a root of its own, so the primary's root does not verify its certificates",
		Scenario: "acl-primary-cut-off.yaml",
		MaxSeeds: 3,
		Escapes:  "no workload verifies a certificate of the built-in CA in another datacenter",
		Patches: []overlay.Patch{{
			Name: "separate-roots",
			Why:  "the secondary never asks for a cross-signature",
			File: "tribune/impl/server/authority_secondary.go",
			Old:  "	return s.config.ACL.Primary != \"\" && s.config.ACL.Primary != s.config.Datacenter\n",
			New:  "	return false\n",
		}},
	}
}

func abandonedRenewal() Mutant {
	return Mutant{
		Name:     "abandoned-renewal",
		Area:     "encryption",
		Bug:      "a renewed certificate that becomes valid after it arrives is never loaded",
		Scenario: "certificate-expiry.yaml",
		MaxSeeds: 3,
		Escapes:  "the workload repeats a refused reload itself, and its agents have no configuration files",
		Patches: []overlay.Patch{{
			Name: "abandoned-renewal",
			Why:  "the old certificate stays in use until it expires",
			File: "tribune/impl/agent/reload.go",
			Old:  "	a.reloader.retryLater(err)\n",
			New:  "	a.reloader.retryLater(nil)\n",
		}},
	}
}
