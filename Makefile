# What is run before a push, and by CI: `make`.
#
# `make help` lists the targets, and says which need more than Go.

GO            ?= go
GOLANGCI      ?= $(shell $(GO) env GOPATH)/bin/golangci-lint
GOLANGCI_VERSION := v2.15.0
COMPOSE       ?= docker-compose
COUNT         ?= 6
VERSION       ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo devel)
VERSION_VARIABLE := github.com/raftcheck/raftcheck/cmd/raftcheck/internal/version.release

.PHONY: all
all: fmt-check tidy-check vet vet-bench fix-check lint test test-trace

.PHONY: help
help: ## list the targets
	@grep -hE '^[a-z0-9-]+:.*## ' $(MAKEFILE_LIST) | sort | \
		awk -F ':.*## ' '{printf "  %-14s %s\n", $$1, $$2}'

.PHONY: fmt-check
fmt-check: ## fail if a file is not as gofmt writes it
	@files=$$(gofmt -l cmd examples harness internal linearizability nemesis node trace workloads); \
		test -z "$$files" || { echo "not gofmt'ed:"; echo "$$files"; exit 1; }

.PHONY: fmt
fmt: ## write every file as gofmt would
	gofmt -w cmd examples harness internal linearizability nemesis node trace workloads

.PHONY: vet
vet: ## go vet
	$(GO) vet ./... ./cmd/raftcheck/internal/campaign/knownissue/testdata/offer
	$(GO) vet -C examples/ownstore .

.PHONY: vet-bench
vet-bench: ## go vet of the benchmarks that are modules of their own; minutes the first time
	cd node/bench && $(GO) vet ./...
	cd nemesis/agent/crashfs/bench && GOOS=linux $(GO) vet ./...

.PHONY: fix-check
fix-check: ## fail if go fix knows a newer, clearer way
	@out=$$($(GO) fix -diff -stringsbuilder=false ./... 2>&1) || true; \
		test -z "$$out" || { echo "$$out"; exit 1; }

.PHONY: tidy-check
tidy-check: ## fail if go.mod or go.sum are not tidy, also in the example that imports raftcheck
	$(GO) mod tidy -diff
	cd examples/ownstore && $(GO) mod tidy -diff

.PHONY: api
api: ## fail if a Go program that uses the released module would not compile any more
	.ci/api

.PHONY: lint
lint: ## golangci-lint; see .golangci.yml
	@test -x "$(GOLANGCI)" || { echo "golangci-lint is missing; make tools"; exit 1; }
	"$(GOLANGCI)" run ./...

.PHONY: lint-ci
lint-ci: ## actionlint for the workflows, shellcheck for their scripts; needs shellcheck
	$(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12 .github/workflows/*.yml examples/ci/github*.yml
	shellcheck .ci/*

.PHONY: tools
tools: ## install the linter
	$(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(GOLANGCI_VERSION)

.PHONY: test
test: ## the usual tests, with the race detector; Docker tests run where an engine responds
	$(GO) test -race -timeout 35m ./...

.PHONY: test-trace
test-trace: ## vet and test the module trace, which is for stores on Raft libraries
	cd trace && $(GO) vet ./... && $(GO) test ./...

.PHONY: short
short: ## the tests with smaller samples
	$(GO) test -short ./...

# CORPUS is a directory of runs, other than those of the repository; OLD is a raftcheck whose verdicts
# are expected of them, in place of those that they got when they ended; RUN selects runs by a regular
# expression. UPDATE=1 expects from now on what the checkers say today.
.PHONY: regress
regress: ## check saved runs again and show what differs; CORPUS=DIR OLD=bin/raftcheck RUN=NAME UPDATE=1
	@RAFTCHECK_CORPUS="$(abspath $(CORPUS))" RAFTCHECK_OLD="$(abspath $(OLD))" \
		$(GO) test -count=1 -timeout 0 ./cmd/raftcheck/internal/e2e/savedruns -run 'TestSavedVerdicts/run/$(RUN)' \
		$(if $(UPDATE),-update)

.PHONY: bench
bench: ## benchmarks, for benchstat; COUNT=6
	$(GO) test -run '^$$' -bench . -benchmem -count $(COUNT) ./...

.PHONY: bench-node
bench-node: node ## the node beside etcd and hashicorp/raft, in alternating rounds; takes minutes
	cd node/bench && $(GO) run . -raftnode $(CURDIR)/bin/raftnode

.PHONY: bench-disk
bench-disk: ## Badger, Pebble, bbolt and SQLite on crashfs and on the plain disk; needs root and sqlite3
	cd nemesis/agent/crashfs/bench && CGO_ENABLED=0 $(GO) run . $(FLAGS)

SEARCH ?= 3m

.PHONY: bench-runtimes
bench-runtimes: build ## Docker beside namespaces: three searches of SEARCH=3m each, and restarts; needs an idle machine
	$(GO) run ./harness/cluster/bench -raftcheck bin/raftcheck -search $(SEARCH)
	$(GO) test -run '^$$' -bench Restart -benchtime 20x ./harness/cluster/docker

NIGHT      ?= 15m
RAFTCHECKS ?= bin/raftcheck

.PHONY: bench-probes
bench-probes: build ## rare conditions per CPU minute in a NIGHT=15m of each of RAFTCHECKS; needs an idle machine
	$(GO) run ./node/mutants/bench -budget $(NIGHT) -seed $(SEED) $(FLAGS) $(RAFTCHECKS)

.PHONY: bench-check
bench-check: ## the checker beside plain porcupine, on the same histories; takes minutes
	$(GO) run ./linearizability/bench
	$(GO) test -run '^$$' -bench Objects ./linearizability

ROUNDS ?= 5000000

.PHONY: differential
differential: ## ROUNDS random histories of registers, and as many of objects, against brute force
	RAFTCHECK_ROUNDS=$(ROUNDS) $(GO) test -v -timeout 0 -run Differential ./linearizability

.PHONY: judge-mutants
judge-mutants: ## plant each mistake of linearizability/mutants in the checker; takes minutes
	RAFTCHECK_MUTANTS=1 $(GO) test -v -timeout 0 -run 'TestMutants$$' ./linearizability

FUZZTIME ?= 30s

.PHONY: fuzz
fuzz: ## every fuzz target for FUZZTIME
	@set -e; for pkg in $$($(GO) list ./...); do \
		for target in $$($(GO) test -list '^Fuzz' $$pkg | grep '^Fuzz' || true); do \
			echo "$$pkg $$target"; \
			$(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) \
				-fuzzminimizetime 10x $$pkg; \
		done; \
	done

.PHONY: build
build: ## bin/raftcheck
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags='-X $(VERSION_VARIABLE)=$(VERSION)' \
		-o bin/raftcheck ./cmd/raftcheck

.PHONY: cross
cross: ## fail if raftcheck does not compile for macOS or Windows
	CGO_ENABLED=0 GOOS=darwin $(GO) build -trimpath -o /dev/null ./cmd/raftcheck
	CGO_ENABLED=0 GOOS=windows $(GO) build -trimpath -o /dev/null ./cmd/raftcheck

# Starting nodes needs Linux. On macOS, raftcheck tests running clusters and reads saved runs.
PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64

.PHONY: release
release: ## dist/: an archive for each of PLATFORMS, the same bytes for the same commit; needs GNU tar
	rm -rf dist
	@set -e; for platform in $(PLATFORMS); do \
		os=$${platform%/*} arch=$${platform#*/} name=raftcheck-$(VERSION)-$$os-$$arch; \
		echo "$$name"; mkdir -p "dist/$$name"; \
		build() { CGO_ENABLED=0 GOOS=$$os GOARCH=$$arch $(GO) build -trimpath \
			-ldflags='-s -w -X $(VERSION_VARIABLE)=$(VERSION)' -o "dist/$$name/" "./cmd/$$1"; }; \
		build raftcheck; \
		if [ "$$os" = linux ]; then build raftnode; fi; \
		cp LICENSE README.md CHANGELOG.md "dist/$$name/"; \
		$(MAKE) -s papers DIR="dist/$$name"; \
		tar -C dist --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 -cf - "$$name" | \
			gzip -n > "dist/$$name.tar.gz"; \
		rm -r "dist/$$name"; \
	done
	cd dist && sha256sum *.tar.gz > SHA256SUMS

.PHONY: papers
papers: build ## the manual page and the shells' completions, into DIR
	@bin/raftcheck man > "$(DIR)/raftcheck.1"
	@for shell in bash zsh fish; do \
		bin/raftcheck completion $$shell > "$(DIR)/raftcheck.$$shell"; done

.PHONY: release-images
release-images: node build ## the images of raftnode and of raftcheck itself: agent and clients
	docker build --target prebuilt -t "$(REGISTRY)raftcheck-node:$(VERSION)" .
	docker build --target raftcheck-prebuilt -t "$(REGISTRY)raftcheck:$(VERSION)" .

.PHONY: node
node: ## bin/raftnode, static, for an image
	CGO_ENABLED=0 GOOS=linux $(GO) build -trimpath -ldflags='-s -w' -o bin/raftnode ./cmd/raftnode

.PHONY: image
image: node ## the image of a raftnode; needs no registry
	docker build --target prebuilt -t raftcheck-node .

MUTANTS ?= B02 B03 B27 C06 C16
TRIES   ?= 3

.PHONY: mutants
mutants: build ## the clean node must be valid, and each of MUTANTS, a sample, be found within TRIES runs
	bin/raftcheck test --quiet
	@missed=; for name in $(MUTANTS); do found=; \
		image=$$(bin/raftcheck mutants build $$name) || exit 1; \
		for try in $$(seq $(TRIES)); do \
			code=0; bin/raftcheck test --quiet --image $$image || code=$$?; \
			if [ $$code = 1 ]; then found=$$try; break; fi; \
			if [ $$code -gt 2 ]; then exit $$code; fi; \
		done; \
		if [ -n "$$found" ]; then echo "$$name: found in run $$found"; \
		else echo "$$name: NOT FOUND in $(TRIES) runs"; missed="$$missed $$name"; fi; \
	done; test -z "$$missed" || { echo "missed:$$missed"; exit 1; }

SWEEP_RUNS    ?= 300
SWEEP_SEED    ?= 1
SWEEP_JOBS    ?= 4
SWEEP_RUNTIME ?= local

.PHONY: sweep
sweep: ## SWEEP_RUNS runs of the clean node with random flags; none may be invalid
	mkdir -p store/sweep
	CGO_ENABLED=0 $(GO) test -count=1 -v -timeout 0 -parallel $(SWEEP_JOBS) -run 'TestSweep$$' \
		-artifacts -outputdir $(CURDIR)/store/sweep ./cmd/raftcheck/program \
		-sweep.runs $(SWEEP_RUNS) -sweep.seed $(SWEEP_SEED) -sweep.runtime $(SWEEP_RUNTIME)

RUNS ?= 3
JOBS ?= 1

.PHONY: track-record
track-record: build ## RUNS runs of each version in examples/track-record/bugs.yaml; BUGS='20418|13766' FLAGS='--runtime local'
	PATH="$(CURDIR)/bin:$$PATH" RAFTCHECK_RUNS=$(RUNS) RAFTCHECK_FLAGS="$(FLAGS)" \
		$(GO) test -count=1 -v -timeout 0 -parallel $(JOBS) -run 'TestTrackRecord/bug/($(BUGS))' ./cmd/raftcheck/internal/e2e/trackrecord

BUDGET ?= 10m

.PHONY: track-record-search
track-record-search: build ## search for the same bugs without a hint, for BUDGET each; BUGS and FLAGS likewise
	PATH="$(CURDIR)/bin:$$PATH" RAFTCHECK_BUDGET=$(BUDGET) RAFTCHECK_FLAGS="$(FLAGS)" \
		$(GO) test -count=1 -v -timeout 0 -run 'TestSearches/($(BUGS))' ./cmd/raftcheck/internal/e2e/trackrecord

SEED  ?= 1
SIZE  ?= 0
UNTIL ?= 0

.PHONY: sample
sample: build ## search for a random sample of the mutants; SIZE=16 BUDGET=1m; see node/mutants/HUNT.md
	PATH="$(CURDIR)/bin:$$PATH" RAFTCHECK_FLAGS="$(FLAGS)" \
		$(GO) test -count=1 -v -timeout 0 -run TestSample ./cmd/raftcheck/internal/e2e/trackrecord \
		-sample.commit $(VERSION) -sample.seed $(SEED) -sample.size $(SIZE) -sample.budget $(BUDGET) \
		-sample.until $(UNTIL)

.PHONY: findings
findings: ## rewrite internal/testkit/findingtest/testdata/findings.md, the wording of every finding
	RAFTCHECK_UPDATE_FINDINGS=1 $(GO) test -count=1 -run TestFindingExamples \
		./harness ./harness/check/... ./linearizability/... ./workloads/...

.PHONY: results
results: ## write the figures of docs/results and of the list of real bugs into the pages
	$(GO) test -count=1 -run TestPagesHaveTheData ./cmd/raftcheck/internal/e2e/trackrecord -update

TRACE_FLAGS ?= --runtime local

.PHONY: traced-examples
traced-examples: build ## 200 runs of each example with a trace, and its mistake found; JOBS at once
	examples/build.sh etcdraft 3.7.0
	examples/build.sh hashicorp-traced 1.7.3
	.ci/traced-examples $(JOBS) $(TRACE_FLAGS)

.PHONY: week
week: ## two weeks of nights with mistakes that come and go: what each morning says of them
	RAFTCHECK_LONG=1 $(GO) test -count=1 -v -run 'Test(Another)?Week$$' ./cmd/raftcheck/program

.PHONY: lifecycle
lifecycle: ## each kind of failure from found to fixed; needs root and Docker; KINDS='outage|alarm'
	RAFTCHECK_LONG=1 $(GO) test -count=1 -v -timeout 2h -run 'TestLifeOfAFailure/($(KINDS))' \
		./cmd/raftcheck/internal/e2e/lifecycle -lifecycle.rows 0

CORES ?= C06 B27 C16
SEEDS ?= 34

.PHONY: cores
cores: build ## SEEDS runs with each bug of CORES, whose proofs are held against the rest of their runs; minutes
	@for name in $(CORES); do \
		image=$$(bin/raftcheck mutants build --runtime local $$name) || exit 1; \
		for seed in $$(seq $(SEEDS)); do echo "$$image $$seed"; done; \
	done | xargs -P 6 -L 1 sh -c 'bin/raftcheck test --quiet --runtime local --image $$0 --seed $$1 --nodes 3 \
		--time-limit 8s --faults partition-leader,pause --runs-dir store/cores >/dev/null; test $$? -le 2'
	RAFTCHECK_CORES=$(CURDIR)/store/cores $(GO) test -v -timeout 0 -run TestCoresOfRuns ./cmd/raftcheck/program

.PHONY: hunt
hunt: build ## search for mutants; hours, or HUNT="E10 F04 --budget 1m"
	bin/raftcheck mutants hunt $(HUNT)

.PHONY: five
five: ## the peers of the five-node cluster of docker-compose.yml
	@echo n1=172.30.77.11,n2=172.30.77.12,n3=172.30.77.13,n4=172.30.77.14,n5=172.30.77.15

.PHONY: compose-up
compose-up: node ## five nodes to try by hand, at localhost:7101 to 7105
	RAFTCHECK_PEERS=$$($(MAKE) -s five) $(COMPOSE) --profile five up -d --build

.PHONY: compose-down
compose-down: ## remove them and their disks
	$(COMPOSE) --profile five down -v

.PHONY: arm64
arm64: ## prove clock faults on an arm64 kernel under qemu; takes minutes; KERNEL=FILE.deb for another
	.ci/arm64 $(KERNEL)

.PHONY: ci
ci: ## what CI runs
	.ci/run

.PHONY: clean
clean: ## remove what was built; runs stay
	rm -rf bin dist
