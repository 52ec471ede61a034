# The targets are shortcuts for go commands and scripts. Building and `go test ./...` do not need make.

.PHONY: all dist docs test test-long quick-check check release-check other-go outside campaigns packages deployments conditions interop platforms client-suite browser calibrate bench bench-agent bench-report canaries libraries mutants rates prove examples found
all: bin/tribune bin/simctl

bin/tribune: FORCE
	go build -trimpath -buildvcs=auto -o $@ ./cmd/tribune

# simctl needs the patched runtime, and normally rebuilds itself with it on first use.
# `simctl build` does that ahead of time.
bin/simctl: FORCE
	go run ./cmd/simctl build -o $@

# Builds packages for Linux, and archives for Linux, macOS and Windows, in the directory dist (docs/install.md).
dist:
	packaging/build

# Rewrites the generated pages in docs.
docs:
	go test ./impl/httpapi ./packaging/manual -run Reference -update
	go test ./scenarios/mutants ./scenarios/spec/measure ./scenarios/spec/invariant -run PageIsCurrent -update

# Runs the same tests as `go test ./...`, but with the packages that simctl's build has compiled.
# FLAGS are further flags of go test, as in FLAGS='-run EachScenario/locks'.
test:
	@echo 'building simctl if necessary, and then the tests: some minutes the first time'
	@go run ./internal/maketest $(FLAGS) ./...

# Runs the long tests, which `make test` skips: the other scenarios and seeds, costly simulations, searches,
# slow builds, and clusters in real time. Their names begin with TestLong. CI leaves TestLongExtra... to the release check.
test-long:
	TRIBUNE_LONG=1 go run ./internal/maketest -timeout 1h -run '^TestLong' $(FLAGS) \
		$$(grep -rl --include='*_test.go' --exclude-dir=testdata '^func TestLong' . | xargs dirname | sort -u)

# Enough for a small change, and needs no root. PKGS names the changed packages, as in PKGS='./impl/fsm/kv ./impl/fsm'.
PKGS ?= ./...
quick-check:
	@! gofmt -l . | sed 's/^/not formatted: /' | grep .
	go vet $(PKGS)
	go tool -modfile=.ci/tools/go.mod staticcheck $(PKGS)
	go run ./internal/maketest $(PKGS) ./cmd/internal/archtest ./scenarios/mutants ./scenarios/suite

check:
	./.ci/run

# Runs what is too slow for CI, and ends with a table (CONTRIBUTING.md). PART='race storms' runs only these parts.
release-check:
	@./.ci/release-check $(PART)

# Parts of the release check; each script says what it tests.
other-go:
	.ci/other-go
outside:
	.ci/outside
campaigns:
	.ci/campaign
packages:
	.ci/packages

# Runs the whole table of deployments, and 300 pairs of events (docs/internals/testing.md).
deployments:
	cd scenarios/suite/deployments && TRIBUNE_LONG=1 go test -timeout 2h -run '$(ONLY)' -v \
		-all -pairs 300 -seed $(or $(SEED),1) -earlier $(shell .ci/releases 0.3.0 | cut -c 1-8 | paste -sd ,) $(FLAGS)

# Compares the table of conditions with the last release, or with the revision FROM (docs/internals/testing.md).
# CELLS='leader-*' selects failures. They begin at 16 s; the service fails once gossip may have noticed them.
MULTIPLIERS ?= 5,1
conditions:
	go run ./cmd/simctl compare -failures -only '$(or $(CELLS),*)' -set agent.raft_multiplier=$(MULTIPLIERS) \
		-duration 48s -set 'faults[+]={kind: service-down, target: a2, at: 28s, for: 14s}' \
		-from $(or $(FROM),$(shell .ci/releases | tail -n 1 | cut -c 1-8)) \
		-seeds $(or $(SEED),1)..$$(($(or $(SEED),1) + 2)) -accept scenarios/suite/conditions/accepted.yaml \
		-report runs/conditions $(FLAGS) scenarios/suite/conditions/site.yaml

# Tests real clients against real agents on loopback (docs/reference/tested-programs.md). As root on Debian without
# systemd, as in a container, it installs the packages in INTEROP. Elsewhere install them yourself,
# since some also start a service. Tests of missing clients are skipped.
INTEROP = dnsutils unbound haproxy python3-consul patroni postgresql
ONLY_SECURE = NomadWorkloadIdentity|VaultIssuesTokens
ONLY_INSECURE = OfficialClient|MigrateFromConsul
interop:
	@if [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null && [ ! -d /run/systemd/system ] && ! dpkg -s $(INTEROP) >/dev/null 2>&1; then \
		apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $(INTEROP); fi
	go test -tags interop -count 1 -timeout 30m -v -skip '$(ONLY_SECURE)' ./impl/interop
	go test -tags interop -count 1 -timeout 30m -v -skip '$(ONLY_INSECURE)' ./impl/interop -secure

# Tests the agent's Windows build under Wine, and the arm64 builds of the agent and simctl under QEMU; ONLY=Windows or
# ONLY=ARM64 selects one platform. Installs the emulators under the same conditions as interop, and fails without them.
EMULATORS = wine64 qemu-user-static qemu-system-arm cpio
platforms:
	@if [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null && [ ! -d /run/systemd/system ] && ! dpkg -s iproute2 $(EMULATORS) >/dev/null 2>&1; then \
		apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends iproute2 $(EMULATORS); fi
	go test -tags platforms -count 1 -timeout 1h -parallel 8 -run '$(ONLY)' -v ./packaging/platforms/...

# Runs the test suite of Consul's Go client, copied unmodified from the module cache, against
# the agent installed as "consul". impl/interop/suite.txt lists the exceptions.
client-suite:
	go test -tags interop -count 1 -timeout 40m -run SuiteOfOfficialClient -v ./impl/interop

# Compares the simulator with real agents in network namespaces (docs/internals/calibration.md), in about
# 25 minutes. It needs root and iproute2, which it installs on Debian. On a machine that lacks
# them, it skips the measurements.
calibrate:
	@if ! command -v ip >/dev/null && [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null; then \
		apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends iproute2; fi
	go test -tags calibrate -count 1 -run Linux -v ./calibrate
	go run ./calibrate

# Tests the web UI and the reports in a real browser. As root on Debian it installs Chromium;
# elsewhere install it yourself.
browser:
	@if command -v chromium >/dev/null || command -v chromium-browser >/dev/null || command -v google-chrome >/dev/null; then :; \
	elif [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null; then \
		apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends chromium fonts-dejavu-core; fi
	go -C impl/interop/browser test -count 1 -timeout 30m -v .

# Tests unmodified programs in the simulated world (docs/harness/tutorial.md): first the examples in this
# module, then those in separate modules, then the test suites of released modules.
# The first run takes about 20 minutes, mostly to build etcd and NATS.
examples:
	TRIBUNE_LONG=1 go test -tags interop -count 1 -timeout 30m ./examples/...
	go test -race -count 1 ./examples/races
	examples/run libraries ./...
	examples/run released ./...
	TRIBUNE_SUITES=1 go test -count 1 -timeout 1h -v -run ReleasedSuites ./cmd/simctl/internal/gotest

# Reproduces known bugs of released libraries (docs/results/bugs-found.md), and checks that the releases
# with the fixes pass. The survey of etcd is a search of some hours, and is started by hand.
found:
	examples/run found ./...
	FIXED=1 examples/run found ./...
	examples/run found/etcd .
	FIXED=1 examples/run found/etcd .
	examples/run found/etcd-cluster -skip Survey .
	FIXED=1 examples/run found/etcd-cluster -skip Survey .
	examples/run found/jetstream .
	FIXED=1 examples/run found/jetstream .

# Checks that the runtime patches listed in neededBy (sim/detrt/canary) are needed: omits them in
# turn, and expects a canary to notice. Takes about 15 minutes on two cores.
canaries:
	TRIBUNE_LONG=1 TRIBUNE_CANARIES=all go test ./sim/detrt/canary -run Needed -timeout 3h

# Checks that the patches that speed up serf and memberlist (sim/launch/libraries) do not change the
# fingerprints of four scenarios, given fixed hash seeds for Go's maps. Takes about three minutes. Run it
# after changing the patches or updating these libraries.
libraries:
	TRIBUNE_LIBRARIES=1 go test -count 1 -timeout 30m -run LibraryPatches -v ./scenarios

mutants:
	go run ./cmd/simctl mutants run

# Measures the mutants' detection rates, and compares them with the recorded ones.
rates:
	go run ./cmd/simctl mutants rate -rates scenarios/mutants/rates.json

prove:
	go run ./cmd/simctl prove -seeds 1..50 scenarios/storm.yaml

# ONLY=DNS selects the benchmarks whose names match. COUNT=6 gives benchstat enough samples to
# compare two results.
ONLY ?= .
COUNT ?= 1
bench:
	go test -run '^$$' -bench '$(ONLY)' -benchtime 1x -count $(COUNT) -timeout 1h ./bench

# Benchmarks the agent over real sockets and a real disk (bench/README.md).
bench-agent:
	go test -run '^$$' -bench '$(ONLY)' -count $(COUNT) -timeout 1h ./bench/agent

# Benchmarks Tribune, etcd and Consul under the same load, and writes a page with plots (bench/README.md).
# PART=quick takes three minutes, and PART=summary measures what that page shows. CONSUL and ETCD name the peers' programs.
# The writes on a slow disk need strace.
bench-report:
	go run ./bench/compare -report bench-report -part $(or $(PART),all)

.PHONY: FORCE
FORCE:
