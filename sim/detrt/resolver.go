package detrt

import (
	_ "embed"

	"tribune/sim/detrt/overlay"
)

//go:embed net_sim.go.txt
var netSim string

// resolver has the patches that give a process its own state for resolving host names, even if it shares the other
// package-level variables (see InitProcess).
var resolver = []overlay.Patch{{
	Name: "resolver",
	Why:  "the function that the other patches of the resolver call",
	File: "net/tribune_sim.go",
	New:  netSim,
}, {
	Name: "resolver-lookups",
	Why:  "a lookup would wait for that of another process, which may be paused or dead",
	File: "net/lookup.go",
	Old:  "	if r == nil {\n		return &DefaultResolver.lookupGroup\n",
	New:  "	if r == nil || r == DefaultResolver {\n		return simOwn(&DefaultResolver.lookupGroup)\n",
}, {
	Name: "resolver-servers",
	Why:  "a process would use the /etc/resolv.conf of another machine",
	File: "net/dnsclient_unix.go",
	Old:  "	resolvConf.tryUpdate(",
	New:  "	resolvConf := simOwn(&resolvConf)\n	resolvConf.tryUpdate(",
}, {
	Name: "resolver-order",
	Why:  "a process would use the /etc/nsswitch.conf of another machine",
	File: "net/nss.go",
	Old:  "	nssConfig.tryUpdate()\n",
	New:  "	nssConfig := simOwn(&nssConfig)\n	nssConfig.tryUpdate()\n",
}, {
	Name: "resolver-hosts-read",
	Why:  "a process would replace the cached /etc/hosts of another machine",
	File: "net/hosts.go",
	Old:  "func readHosts() {\n",
	New:  "func readHosts() {\n	hosts := simOwn(&hosts)\n",
}, {
	Name:  "resolver-hosts",
	Why:   "a process would use the /etc/hosts of another machine",
	File:  "net/hosts.go",
	Old:   "	hosts.Lock()\n",
	New:   "	hosts := simOwn(&hosts)\n	hosts.Lock()\n",
	Times: 2,
}}
