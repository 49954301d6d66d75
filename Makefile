# What is run before a push, and by CI: `make`.
#
# `make help` lists the targets, and says which need more than Go.

GO            ?= go
GOLANGCI      ?= $(shell $(GO) env GOPATH)/bin/golangci-lint
GOLANGCI_VERSION := v2.15.0
COMPOSE       ?= docker-compose
VERSION       ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo devel)
VERSION_VARIABLE := github.com/raftcheck/raftcheck/internal/version.release
SOURCES       := $(filter-out bin/ dist/ store/,$(wildcard */))
LIST_TARGETS  := awk -F ':.*\#\# ' '/^[a-z0-9-]+:.*\#\# / {printf "  %-20s %s\n", $$1, $$2}'

.PHONY: all
all: fmt-check tidy-check vet-bench lint test test-trace

.PHONY: help
help: ## list the targets; help-dev lists benchmarks and other measurements
	@$(LIST_TARGETS) Makefile

include dev/research.mk

.PHONY: fmt-check
fmt-check: ## fail if a file is not as gofmt writes it
	@files=$$(gofmt -l $(SOURCES)); \
		test -z "$$files" || { echo "not gofmt'ed:"; echo "$$files"; exit 1; }

.PHONY: fmt
fmt: ## write every file as gofmt would
	gofmt -w $(SOURCES)

.PHONY: vet-bench
vet-bench: ## go vet of the benchmarks that are modules of their own; minutes the first time
	cd dev/bench/node && $(GO) vet ./...
	cd dev/bench/disk && GOOS=linux $(GO) vet ./...

.PHONY: tidy-check
tidy-check: ## fail if go.mod or go.sum are not tidy, also in the example that imports raftcheck
	$(GO) mod tidy -diff
	cd examples/ownstore && $(GO) mod tidy -diff

.PHONY: reference
reference: ## rewrite the schemas, and the generated tables of docs/reference
	$(GO) test -count=1 -run TestCommittedSchemasAreCurrent ./command/schema -update
	$(GO) test -count=1 -run TestManualLists ./e2e/project ./systems/compose -update

.PHONY: lint
lint: ## golangci-lint, which includes the checks of go vet and go fix; see .golangci.yml
	@test -x "$(GOLANGCI)" || { echo "golangci-lint is missing; make tools"; exit 1; }
	@# In a workspace, the example's module shares the analysis of all that it imports.
	@dir=$$(mktemp -d); trap 'rm -r "$$dir"' EXIT; export GOWORK=$$dir/go.work; \
		$(GO) work init "$(CURDIR)" "$(CURDIR)/examples/ownstore" && \
		"$(GOLANGCI)" run ./... ./campaign/knownissue/testdata/offer ./examples/ownstore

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
		$(GO) test -count=1 -timeout 0 ./e2e/savedruns -run 'TestSavedVerdicts/run/$(RUN)' \
		$(if $(UPDATE),-update)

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

.PHONY: findings
findings: ## rewrite harness/finding/findingtest/testdata/findings.md, the wording of every finding
	RAFTCHECK_UPDATE_FINDINGS=1 $(GO) test -count=1 -run TestFindingExamples \
		./harness ./harness/check/... ./linearizability/... ./workloads/... ./run ./run/apicheck

.PHONY: results
results: ## write the figures of docs/results and of the list of real bugs into the pages
	$(GO) test -count=1 -run TestPagesHaveTheData ./dev/trackrecord -update

.PHONY: guide
guide: build ## rewrite the guide's outputs and pictures (90 min; needs Chromium); PAGE=CI for one page
	RAFTCHECK_REQUIRE_BROWSER=1 $(GO) test -count=1 -v -timeout 2h -run 'Regenerate/$(PAGE)' \
		./dev/guide -update

.PHONY: lifecycle
lifecycle: ## each kind of failure from found to fixed; needs root and Docker; KINDS='outage|alarm'
	RAFTCHECK_LONG=1 $(GO) test -count=1 -v -timeout 4h -run 'TestLifeOfAFailure/($(KINDS))' \
		./e2e/lifecycle -lifecycle.rows 0

.PHONY: five
five: ## the peers of the five-node cluster of docker-compose.yml
	@echo n1=172.30.77.11,n2=172.30.77.12,n3=172.30.77.13,n4=172.30.77.14,n5=172.30.77.15

.PHONY: compose-up
compose-up: node ## five nodes to try by hand, at localhost:7101 to 7105
	RAFTCHECK_PEERS=$$($(MAKE) -s five) $(COMPOSE) --profile five up -d --build

.PHONY: compose-down
compose-down: ## remove them and their disks
	$(COMPOSE) --profile five down -v

.PHONY: ci
ci: ## what CI runs
	.ci/run

.PHONY: clean
clean: ## remove what was built; runs stay
	rm -rf bin dist
