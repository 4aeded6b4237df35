# Every target installs what it needs, or says what is missing and how to get it.
SHELL       := /bin/bash
.SHELLFLAGS := -euo pipefail -c
MAKEFLAGS   += --no-print-directory
.DEFAULT_GOAL := help

GO          ?= go
NODE_MODULES = dashboard/e2e/node_modules/.package-lock.json
STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
ACTIONLINT  := github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.11.0

FUZZTIME    ?= 20s
KILLS       ?= 60
CUTS        ?= 1000
SOAK        ?= 1h
EVENTS      ?= 1000000
PKGS        ?= ./... ./.ci/testlog
RUN         :=
PARTS       ?= tests,race,exact,crash,life
PREFIX      ?= /usr/local
# `make install` and `make dist` take this program instead of building one.
BINARY      ?=
DIST        ?= bin/dist
HOST         = $(shell $(GO) env GOHOSTOS)/$(shell $(GO) env GOHOSTARCH)
PLATFORMS   ?= $(if $(BINARY),$(HOST),linux/amd64 linux/arm64 darwin/amd64 darwin/arm64)
VERSION     ?= $(or $(shell git describe --tags --match 'v[0-9]*' 2> /dev/null | sed 's/^v//'),$(UNTAGGED))
UNTAGGED     = $(shell TZ=UTC git show -s --date=format-local:%Y%m%d%H%M%S --abbrev=12 --format=0.0.0-%cd-%h)
# What the tiers of tests do with few events or requests, and `make exact` with all of them.
SAMPLED     := GeneratedWebhooksAddUp|RealEvents|BadInput|EventsOfExpiredOrders|TheAPIIsAsDescribed|PresetsReachTheDashboard
SAMPLED     := $(SAMPLED)|WebhooksInTopicsAddUp|AskedAfresh
# All scenario files; a number greater than 0 plays each under so many more schedules of crashes.
SCENARIOS   := WEIR_TEST_SEEDS=$${WEIR_TEST_SEEDS:-0}

.PHONY: help
help: ## list these targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
	@echo
	@echo "  PKGS=./topology/...    test only these packages"
	@echo "  RUN=TestName           run only this test"
	@echo "  WEIR_KAFKA=host:port   tests, crash and bench use this Kafka instead of starting one"
	@echo "  CI=true                fail if a test is skipped because a program is missing"

# Without cgo, as in the packages and the container. With it, cmd/weir/env/tuning can't set the timer slack.
export CGO_ENABLED ?= 0

# These targets share one set of compiled packages. With cmd/weir/default.pgo, they would compile everything twice, and
# without -trimpath once more for each clone. Debug information takes a sixth of the compile time.
SHARING := build compare test slow race browser integration quality check fuzz exact crash life scenarios rewrite \
	release-tests release-race
$(SHARING): export GOFLAGS += -pgo=off -trimpath -gcflags=all=-dwarf=false

# With fewer garbage collections, the compiler and the linker take a tenth less CPU.
.PHONY: build
build: ## build bin/weir quickly, without the CPU profile and debug information
	@[ -e bin/weir ] || echo "Compiling weir's 1,000 packages. The first time, this takes a few minutes on two cores."
	GOGC=400 $(GO) build -ldflags '-s -w $(LDFLAGS)' -o bin/weir ./cmd/weir

.PHONY: optimized
optimized: ## build bin/weir with the CPU profile and debug information, as install, dist, bench and soak do
	@echo "Compiling weir with its CPU profile. The first time, this takes several minutes on two cores."
	GOGC=400 $(GO) build -trimpath -ldflags '$(LDFLAGS)' -o bin/weir ./cmd/weir

.PHONY: up
up: build ## run everything in one process; then open http://127.0.0.1:8080
	./bin/weir up $(ARGS)

.PHONY: install
install: $(if $(BINARY),,optimized) ## install weir, manual pages, completions and a systemd unit under PREFIX (/usr/local)
	@to='$(DESTDIR)$(PREFIX)'; weir=$$(realpath '$(or $(BINARY),bin/weir)'); \
	install -d "$$to"/{bin,share/{bash-completion/completions,fish/vendor_completions.d}} \
		"$$to"/share/{doc/weir,zsh/site-functions}; \
	install -m 755 "$$weir" "$$to/bin/weir"; \
	install -m 644 LICENSE "$$to/share/doc/weir/LICENSE"; \
	"$$weir" man "$$to/share/man/man1"; \
	"$$weir" completion bash > "$$to/share/bash-completion/completions/weir"; \
	"$$weir" completion fish > "$$to/share/fish/vendor_completions.d/weir.fish"; \
	"$$weir" completion zsh > "$$to/share/zsh/site-functions/_weir"; \
	echo "installed $$to/bin/weir"; \
	case '$(PREFIX)' in \
	/usr | /usr/local) \
		install -d "$$to/lib/systemd/system"; \
		sed 's,@bindir@,$(PREFIX)/bin,' configs/package/weir.service > "$$to/lib/systemd/system/weir.service" ;; \
	*) echo "without a service: systemd finds it in /usr/local and /usr only" ;; \
	esac

# Every archive gets its manual pages and completions from this machine's program, because the others can't run here.
.PHONY: dist
dist: export CGO_ENABLED = 0
dist: LDFLAGS = -s -w -X main.version=$(VERSION)
dist: $(if $(BINARY),,optimized) ## build an archive for each of PLATFORMS, a Debian package and checksums, into DIST (bin/dist)
	@umask 022; rm -rf '$(DIST)'; mkdir -p '$(DIST)'; work=$$(mktemp -d); trap 'rm -rf "$$work"' EXIT; \
	export BINARY='$(or $(BINARY),bin/weir)'; \
	for platform in $(PLATFORMS); do \
		os=$${platform%/*} arch=$${platform#*/}; name=weir-$(VERSION)-$$os-$$arch; \
		$(MAKE) install DESTDIR="$$work/archive" PREFIX=/usr/local > /dev/null; \
		mv "$$work/archive/usr/local" "$$work/$$name"; \
		if [ "$$platform" != '$(HOST)' ]; then \
			echo "Compiling weir for $$platform."; rm "$$work/$$name/bin/weir"; \
			GOGC=400 GOOS=$$os GOARCH=$$arch \
				$(GO) build -trimpath -ldflags '$(LDFLAGS)' -o "$$work/$$name/bin/weir" ./cmd/weir; \
		fi; \
		[ "$$os" = linux ] || rm -r "$$work/$$name/lib"; \
		tar -czf "$(DIST)/$$name.tar.gz" --owner=0 --group=0 -C "$$work" "$$name"; \
	done; \
	if command -v dpkg-deb > /dev/null; then \
		$(MAKE) install DESTDIR="$$work/deb" PREFIX=/usr > /dev/null; \
		mv "$$work/deb/usr/share/zsh/"{site-functions,vendor-completions}; \
		mkdir "$$work/deb/DEBIAN"; \
		install -m 755 configs/package/{postinst,prerm} "$$work/deb/DEBIAN"; \
		sed 's/@version@/$(VERSION)/; s/@arch@/'"$$(dpkg --print-architecture)/" configs/package/control > "$$work/deb/DEBIAN/control"; \
		dpkg-deb -Zgzip --root-owner-group --build "$$work/deb" '$(DIST)' > /dev/null; \
	else echo "no .deb: dpkg-deb is missing; on Debian or Ubuntu it is part of dpkg"; fi; \
	cd '$(DIST)'; $$(command -v sha256sum || echo shasum -a 256) weir* > SHA256SUMS; ls -sh

# The tiers of tests. Beside each other they would starve, so even `make -j` runs one at a time.
.NOTPARALLEL:
RUN_TIER = RUN='$(RUN)' .ci/test $@ $(PKGS)

.PHONY: test
test: ## test every feature, and the binary on its embedded broker; needs only Go
	@$(RUN_TIER)

.PHONY: slow
slow: ## run most tests of the binary, long simulations and statistical tests; needs only Go
	@$(RUN_TIER)

.PHONY: race
race: ## test the packages in .ci/race-packages under the race detector
	@$(RUN_TIER)

.PHONY: browser
browser: $(NODE_MODULES) ## test the dashboard in Chromium (WEIR_BROWSER_BENCH=10m or wall:60m: measure it)
ifdef WEIR_BROWSER_BENCH
	$(MAKE) build
	WEIR_BINARY=$(CURDIR)/bin/weir npm --prefix dashboard/e2e run --silent bench
else
	@$(RUN_TIER)
endif

.PHONY: integration
integration: $(NODE_MODULES) ## test with Apache Kafka, PostgreSQL, kcat and Schemathesis, and run the manual's commands
	@$(RUN_TIER)

.PHONY: quality
quality: export WEIR_FRAUD_DATA ?= $(realpath ../shared/data/fraud)
quality: export WEIR_HOT_EVENTS ?= 100000
quality: export WEIR_TEST_SEEDS ?= 11,12
quality: ## on a quiet machine, check limits on time, hot keys, and detection on public data (WEIR_FRAUD_DATA)
	@WEIR_MODEL_PUBLIC=1 WEIR_SUGGEST_PUBLIC=1 WEIR_MEASURE=1 WEIR_EXACT_EVENTS=1 $(RUN_TIER)

# A failure doesn't stop the later parts, so one run shows all failures.
.PHONY: release-check
release-check: ## run what is too long for CI; PARTS names some of tests,race,exact,crash,life
	@targets=; for part in $$(tr , ' ' <<< '$(PARTS)'); do case $$part in \
		tests | race) targets+=" release-$$part" ;; \
		exact | crash | life) targets+=" $$part" ;; \
		*) echo "unknown part $$part; the parts are tests, race, exact, crash and life" >&2; exit 1 ;; \
	esac; done; \
	$(MAKE) --keep-going $${targets:?PARTS is empty}

.PHONY: release-tests
release-tests: $(NODE_MODULES) ## run the tests that are marked with tier.Release
	@$(RUN_TIER)

.PHONY: release-race
release-race: ## test the binary and every package that starts a goroutine under the race detector
	@$(RUN_TIER)

.PHONY: check
check: $(NODE_MODULES) ## check formatting, imports, known vulnerabilities, the dashboard's TypeScript, the plugin's PHP, the workflows, the Helm chart and Prometheus rules; run vet and staticcheck
	@unformatted=$$(gofmt -l $$(git ls-files --cached --others --exclude-standard -- '*.go' | while read -r f; do [ -e "$$f" ] && echo "$$f"; done)); \
	if [ -n "$$unformatted" ]; then echo "not formatted (gofmt -w):"; echo "$$unformatted"; exit 1; fi
	$(GO) vet ./... ./.ci/testlog
	$(GO) run $(STATICCHECK) ./...
	@out=$$($(GO) run $(GOVULNCHECK) ./... 2>&1) && status=0 || status=$$?; echo "$$out"; \
	if [ $$status -ne 0 ] && grep -q 'fetching vulnerabilities' <<< "$$out"; then \
		echo "NOT CHECKED: the vulnerability database (vuln.go.dev) cannot be reached from here"; \
	else exit $$status; fi
	$(GO) test -count=1 -vet=off -run 'TestImportsGoOneWay|TestLibrariesStayWhereTheyBelong' ./topology
	npm --prefix dashboard/e2e run --silent check
	$(GO) run $(ACTIONLINT)
	.ci/php
	.ci/deploy

$(NODE_MODULES): dashboard/e2e/package-lock.json
	npm ci --prefix dashboard/e2e --ignore-scripts --no-audit --no-fund
	touch $@

.PHONY: shots
shots: build $(NODE_MODULES) ## save screenshots of every dashboard page in bin/shots
	WEIR_BINARY=$(CURDIR)/bin/weir npm --prefix dashboard/e2e run --silent shots -- $(CURDIR)/bin/shots

.PHONY: picture
picture: build $(NODE_MODULES) ## take the pictures of the README and the manual again: docs/dashboard.png and docs/pictures
	WEIR_BINARY=$(CURDIR)/bin/weir node dashboard/e2e/examples.mjs
	WEIR_BINARY=$(CURDIR)/bin/weir node dashboard/e2e/picture.mjs

.PHONY: storybook
storybook: build $(NODE_MODULES) ## record the storybook's data again, after a page sends new requests
	WEIR_BINARY=$(CURDIR)/bin/weir npm --prefix dashboard/e2e run --silent record

.PHONY: stories
stories: build ## serve the storybook, which shows every dashboard page in every state
	WEIR_BINARY=$(CURDIR)/bin/weir node dashboard/e2e/stories.mjs

# Tools that run beside the optimized program reuse its compiled packages, instead of compiling all of weir again.
RUN_OPTIMIZED = $(GO) run -trimpath -pgo=cmd/weir/default.pgo

.PHONY: bench
bench: optimized ## measure CPU, latency and scaling against their goals; BESIDE names an older binary to compare
	.ci/peer/run
	.ci/flink/run
	$(RUN_OPTIMIZED) ./internal/testkit/clickhouse-exec .ci/kafka exec bash -ec \
		'bench="./bin/weir bench --brokers $$WEIR_KAFKA --peer .ci/peer/run"; unset WEIR_KAFKA; \
		./bin/weir bench --decide --warm 8s --measure 20s $(ARGS); \
		./bin/weir bench --decide --warm 8s --measure 20s --hot $(ARGS); \
		$$bench --decide --warm 8s --measure 20s --queries 400 $(ARGS); \
		$$bench --config all --flink .ci/flink/run --profiles bin/bench $(ARGS); \
		$$bench --config speed --runs 3 --warm 10s --measure 6s --beside "$(BESIDE)" $(ARGS); \
		$$bench --config scale --beside "$(BESIDE)" --with-clickhouse "$$CLICKHOUSE_URL" $(ARGS); \
		./bin/weir bench --config board --data bin/bench --warm 24s --measure 45s --profiles bin/bench $(ARGS)'

.PHONY: compare
compare: $(if $(BINARY),,build) ## compare the cost of WHAT (backlog, year, ring and others; see docs/contributing.md) with the binary BESIDE, in five minutes
	.ci/peer/run
	$(if $(filter floor,$(WHAT)),.ci/flink/run)
	$(if $(filter stream,$(WHAT)),$(GO) run ./internal/testkit/clickhouse-exec) \
	$(if $(filter-out year checkouts card ring,$(WHAT)),.ci/kafka exec) bash -ec \
		'brokers=$${WEIR_KAFKA:+--brokers $$WEIR_KAFKA}; unset WEIR_KAFKA; \
		$(or $(BINARY),bin/weir) bench --config $(or $(WHAT),$(error WHAT is missing; see make help)) $$brokers \
		--beside "$(BESIDE)" --peer .ci/peer/run $(if $(filter floor,$(WHAT)),--flink .ci/flink/run) \
		--with-clickhouse "$${CLICKHOUSE_URL:-}" --profiles bin/bench $(ARGS)'

.PHONY: soak
soak: optimized ## run `weir up` for SOAK (1h) and a month of orders; plot CPU, memory and disk in bin/soak/soak.svg
	$(RUN_OPTIMIZED) ./cmd/soak -for $(SOAK) $(ARGS) bin/weir $(BESIDE)

.PHONY: crash
crash: ## kill and freeze instances and brokers of Apache Kafka, and the embedded broker; put Kafka back to a snapshot; read a database through Debezium
	WEIR_TEST_KILLS=$(KILLS) $(GO) test -count=1 -timeout 30m -v -run 'TestKilledBroker' ./topology/broker
	WEIR_TEST_REQUEST_SEEDS=200 $(GO) test -count=1 -timeout 30m -run 'TestNoRequestStops' ./topology/broker
	WEIR_TEST_CUTS=$(CUTS) $(GO) test -count=1 -timeout 60m -v -run 'TestPowerCuts' ./internal/testkit/played
	WEIR_CRASH=1 .ci/kafka exec $(GO) test -count=1 -timeout 120m -v -run 'Kill|Crash|Disturb|Starvation|Debezium|Faults|Restarts|Standbys|RollingUpgrade' ./cmd/weir
	WEIR_CRASH=1 $(GO) test -count=1 -timeout 30m -v -run 'SnapshotOfKafka' ./cmd/weir
	WEIR_CRASH=1 $(GO) test -count=1 -timeout 60m -v -run 'UpgradeRepairsTheBooks' ./cmd/weir
	WEIR_CRASH=1 $(GO) test -count=1 -timeout 10m -v -run 'Keycloak' ./views/route/signin
	$(SCENARIOS) $(GO) test -count=1 -timeout 30m -v -run Scenarios ./internal/testkit/played

.PHONY: exact
exact: ## compare features and alerts with slow reference code on EVENTS (1000000) random events
	WEIR_EXACT_EVENTS=$(EVENTS) $(GO) test -count=1 -timeout 120m -v -run 'Exact$$|RulesFindFraudInWebhooks' ./internal/testkit/simulated ./internal/files/jsonfile ./views/input/mappings
	WEIR_EXACT_EVENTS=$(EVENTS) $(GO) test -count=1 -timeout 180m -v -run '$(SAMPLED)' ./cmd/weir
	WEIR_EXACT_EVENTS=$(EVENTS) $(GO) test -count=1 -timeout 60m -v -run 'PlantedRings|PatchedRings|DemoHasOneCase' ./views/fraud/cases/join
	WEIR_EXACT_EVENTS=$(EVENTS) $(GO) test -count=1 -timeout 120m -v -run 'EqualDuckDB|EqualFreshOnes' ./views/facts/scan ./internal/testkit/expressions
	WEIR_EXACT_EVENTS=$(EVENTS) $(GO) test -count=1 -timeout 60m -v -run 'ClickHouseAgrees' ./views/facts/orderlist
	WEIR_BUSINESS_SEEDS=$${WEIR_BUSINESS_SEEDS:-1-200} $(GO) test -count=1 -timeout 120m -v -run 'AnyOrderOfConnecting' ./cmd/weir
	WEIR_E2E=full $(GO) test -count=1 -timeout 60m -v -run DashboardInABrowser ./cmd/weir

.PHONY: life
life: ## run a small shop for 48 hours of virtual time; SETUP is events, stripe, woocommerce, shopify,adyen and so on
	WEIR_LIFE=weekend WEIR_LIFE_SETUP=$(or $(SETUP),events) \
		$(GO) test -count=1 -timeout 90m -v -run '^TestLife$$' ./cmd/weir

.PHONY: kafka
kafka: ## start Apache Kafka on 127.0.0.1:9092 (KAFKA_PORT; needs Java 25 and Maven 3.10)
	.ci/kafka run

.PHONY: scenarios
scenarios: ## run the scenario files on the simulator, the embedded broker and Kafka
	$(SCENARIOS) $(GO) test -count=1 -v -run Scenario ./internal/testkit/...

.PHONY: rewrite
rewrite: ## rewrite scenarios, help and openapi.json, which tests compare with; then check git diff
	@failed=; \
	for p in $$(grep -rlw -e '-rewrite' -e '"rewrite"' --include='*_test.go' . | xargs -n1 dirname | sort -u); do \
		echo "== $$p"; $(GO) test -count=1 -short "$$p" -rewrite || failed+=" $$p"; \
	done; \
	git status --short; \
	[ -z "$$failed" ] || { echo "tests failed in$$failed"; exit 1; }

.PHONY: fuzz
fuzz: ## run every fuzzer for FUZZTIME (20s)
	@grep -rHoE '^func Fuzz\w+' --include='*_test.go' --exclude-dir=node_modules . | sed 's,/[^/]*:func , ,' | \
	while read -r pkg name; do \
		echo "== $$pkg $$name"; $(GO) test -run '^$$' -fuzz "^$$name$$" -fuzztime $(FUZZTIME) "$$pkg" < /dev/null; \
	done

.PHONY: clean
clean: ## remove bin, with everything built there
	rm -rf bin
