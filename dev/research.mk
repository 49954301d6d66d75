# Benchmarks, long searches and other measurements. The Makefile includes this file.

.PHONY: help-dev
help-dev:
	@$(LIST_TARGETS) dev/research.mk

.PHONY: build-dev
build-dev: ## bin/raftcheck-dev, the program in dev
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags='-X $(VERSION_VARIABLE)=$(VERSION)' \
		-o bin/raftcheck-dev ./dev

COUNT ?= 6

.PHONY: bench
bench: ## benchmarks, for benchstat; COUNT=6
	$(GO) test -run '^$$' -bench . -benchmem -count $(COUNT) ./...

.PHONY: bench-node
bench-node: node ## the node beside etcd and hashicorp/raft, in alternating rounds; takes minutes
	cd dev/bench/node && $(GO) run . -raftnode $(CURDIR)/bin/raftnode

.PHONY: bench-disk
bench-disk: ## Badger, Pebble, bbolt and SQLite on crashfs and on the plain disk; needs root and sqlite3
	cd dev/bench/disk && CGO_ENABLED=0 $(GO) run . $(FLAGS)

NIGHT      ?= 15m
RAFTCHECKS ?= bin/raftcheck

.PHONY: bench-probes
bench-probes: build ## rare conditions per CPU minute in a NIGHT=15m of each of RAFTCHECKS; needs an idle machine
	$(GO) run ./dev/bench/probes -budget $(NIGHT) -seed $(SEED) $(FLAGS) $(RAFTCHECKS)

SEEN_OUTAGES     ?= B21 H10 T06 V03 W12 X08
HELD_OUT_OUTAGES ?= B20 B22 E10 H18 Q12 R01

.PHONY: outage-names
outage-names: build build-dev ## how often each of RAFTCHECKS confuses the outages of twelve mutants; takes an hour
	printf '%s\n' $(SEEN_OUTAGES) $(HELD_OUT_OUTAGES) | \
		xargs -P 4 -n 1 sh dev/outagenames/testdata/collect.sh
	$(GO) test -v -count=1 -run Names ./dev/outagenames -runs $(CURDIR)/bin/outages \
		-raftchecks '$(abspath $(RAFTCHECKS))' -held-out '$(HELD_OUT_OUTAGES)'

.PHONY: bench-check
bench-check: ## the checker beside plain porcupine, on the same histories; takes minutes
	$(GO) run ./dev/bench/check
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

MUTANTS ?= B02 B03 B27 C06 C16
TRIES   ?= 3

.PHONY: mutants
mutants: build build-dev ## the clean node must be valid, and each of MUTANTS, a sample, be found within TRIES runs
	bin/raftcheck test --quiet
	@missed=; for name in $(MUTANTS); do found=; \
		image=$$(bin/raftcheck-dev mutants build $$name) || exit 1; \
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
		$(GO) test -count=1 -v -timeout 0 -parallel $(JOBS) -run 'TestTrackRecord/bug/($(BUGS))' ./dev/trackrecord

BUDGET ?= 10m

.PHONY: track-record-search
track-record-search: build ## search for the same bugs without a hint, for BUDGET each; BUGS and FLAGS likewise
	PATH="$(CURDIR)/bin:$$PATH" RAFTCHECK_BUDGET=$(BUDGET) RAFTCHECK_FLAGS="$(FLAGS)" \
		$(GO) test -count=1 -v -timeout 0 -run 'TestSearches/($(BUGS))' ./dev/trackrecord

SEED  ?= 1
SIZE  ?= 0
UNTIL ?= 0

.PHONY: sample
sample: build-dev ## search for a random sample of the mutants; SIZE=16 BUDGET=1m; see dev/mutants/HUNT.md
	PATH="$(CURDIR)/bin:$$PATH" RAFTCHECK_FLAGS="$(FLAGS)" \
		$(GO) test -count=1 -v -timeout 0 -run TestSample ./dev/trackrecord \
		-sample.commit $(VERSION) -sample.seed $(SEED) -sample.size $(SIZE) -sample.budget $(BUDGET) \
		-sample.until $(UNTIL)

TRACE_FLAGS ?= --runtime local

.PHONY: traced-examples
traced-examples: build ## 200 runs of each example with a trace, and its mistake found; JOBS at once
	examples/build.sh etcdraft 3.7.0
	examples/build.sh hashicorp-traced 1.7.3
	.ci/traced-examples $(JOBS) $(TRACE_FLAGS)

.PHONY: week
week: ## two weeks of nights with mistakes that come and go: what each morning says of them
	RAFTCHECK_LONG=1 $(GO) test -count=1 -v -run 'Test(Another)?Week$$' ./cmd/raftcheck/program

CORES ?= C06 B27 C16
SEEDS ?= 34

.PHONY: cores
cores: build build-dev ## SEEDS runs with each bug of CORES, whose proofs are held against the rest of their runs; minutes
	@for name in $(CORES); do \
		image=$$(bin/raftcheck-dev mutants build --runtime local $$name) || exit 1; \
		for seed in $$(seq $(SEEDS)); do echo "$$image $$seed"; done; \
	done | xargs -P 6 -L 1 sh -c 'bin/raftcheck test --quiet --runtime local --image $$0 --seed $$1 --nodes 3 \
		--time-limit 8s --faults partition-leader,pause --runs-dir store/cores >/dev/null; test $$? -le 2'
	RAFTCHECK_CORES=$(CURDIR)/store/cores $(GO) test -v -timeout 0 -run TestCoresOfRuns ./cmd/raftcheck/program

.PHONY: hunt
hunt: build-dev ## search for mutants; hours, or HUNT="E10 F04 --budget 1m"
	bin/raftcheck-dev mutants hunt $(HUNT)

.PHONY: arm64
arm64: ## prove clock faults on an arm64 kernel under qemu; takes minutes; KERNEL=FILE.deb for another
	.ci/arm64 $(KERNEL)
