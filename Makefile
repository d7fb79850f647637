# Building needs only Go, git and make. "make help" lists the targets.

VERSION  ?= $(shell sed -n 's/^version: //p' ansible/galaxy.yml)
GO       ?= go
BIN      := carbonio-check
LDFLAGS  := -s -w -X main.release=$(VERSION)
# The program is static. The tests are compiled alike, so that they test what is shipped and reuse its compiled packages.
export CGO_ENABLED = 0
# Many tests wait for sockets, so two packages are tested for each CPU.
PACKAGES_IN_PARALLEL := -p $(shell echo $$((2 * $$(getconf _NPROCESSORS_ONLN))))
# The compiler, the linker and the tests are short-lived, so they collect garbage less often.
LESS_GC  := GOGC=400
# "make lint" runs go vet, which would otherwise analyze all dependencies before the first test.
GO_TEST  := $(GO) test -vet=off $(PACKAGES_IN_PARALLEL) -timeout 30m
# The packages that take longest start first, so that no core is idle at the end.
TEST_PACKAGES := ./cli ./fixtures/released ./...
QUICK_TESTS := -skip '^TestSlow' $(TEST_PACKAGES)
SLOW_PACKAGES = ./fixtures/demo $(sort $(dir $(shell grep -rl --include='*_test.go' '^func TestSlow' .)))
# With TEST_CACHE=1, the race, slow and real tests reuse earlier results, as the quick ones always do.
COUNT    := $(if $(filter 1,$(TEST_CACHE)),,-count=1)
GO_TEST_REAL := $(GO) test -vet=off -tags real -parallel 4 -timeout 180m
TOOL     := $(GO) tool -modfile=tools.mod
# An installed golangci-lint may have been built with an older Go, and then refuses this module.
LINTER   := $(TOOL) golangci-lint
# The linter caches results by a file's content, but with its absolute path. With the cache of a checkout that is gone,
# it cannot read that file's nolint comments, and fails. So each checkout has a cache of its own.
LINTER_CACHE := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/carbonio-check/lint$(CURDIR)
FUZZTIME ?= 20s
RUN      ?= .
# The demo runs fifteen nodes and their servers in one process, so it needs a longer timeout on a busy machine.
DEMO_FLAGS := --timeout 6s
PREFIX   ?= /usr/local
# A prefix other than /usr or /usr/local gets its own etc, unless /etc already holds a configuration.
SYSCONFDIR ?= $(if $(filter /usr /usr/local,$(PREFIX:/=))$(wildcard $(DESTDIR)/etc/carbonio-check/config.yaml),/etc,$(PREFIX)/etc)
CONFIG   := $(SYSCONFDIR)/carbonio-check/config.yaml
SHARE    := $(DESTDIR)$(PREFIX)/share
UNITS    := $(DESTDIR)$(PREFIX)/lib/systemd/system
UNIT_FILES := $(wildcard packaging/*.service packaging/*.timer)
INSTALLED_UNITS := $(addprefix $(UNITS)/,$(notdir $(UNIT_FILES)))
# The manual is installed with the layout of the source, so that its links and the paths in messages stay valid.
MANUAL   := README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md ansible/README.md docs/*.* docs/*/*.* docs/inventories/*
# Whoever publishes packages sets this to 'Name <address>'.
MAINTAINER ?= the carbonio-check authors
ARCHES   ?= amd64 arm64

.PHONY: build help install uninstall packages release reproducible run demo test test-race test-slow test-days generate record conformance test-real test-long lint vulnerabilities soak bench bench-peers bench-quick bench-s3 bench-clusters fuzz clean

build: ## build the static binary
	$(LESS_GC) $(GO) build -tags '$(TAGS)' -ldflags '$(LDFLAGS)' -o $(BIN) ./cmd/carbonio-check

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "%-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

install: build ## install below DESTDIR and PREFIX; an existing configuration is kept
	install -D -m 0755 $(BIN) $(DESTDIR)$(PREFIX)/bin/carbonio-check
	umask 022 && for page in packaging/*.[157]; do \
	  section=$(SHARE)/man/man$${page##*.} && mkdir -p $$section && gzip -9nc $$page > $$section/$${page##*/}.gz || exit 1; \
	done
	umask 022 && mkdir -p $(SHARE)/bash-completion/completions $(SHARE)/zsh/site-functions $(SHARE)/fish/vendor_completions.d
	umask 022 && '$(abspath $(BIN))' completion bash > $(SHARE)/bash-completion/completions/carbonio-check
	umask 022 && '$(abspath $(BIN))' completion zsh > $(SHARE)/zsh/site-functions/_carbonio-check
	umask 022 && '$(abspath $(BIN))' completion fish > $(SHARE)/fish/vendor_completions.d/carbonio-check.fish
	install -D -m 0644 -t $(SHARE)/carbonio-check/monitoring $(filter-out %.test.yml,$(wildcard packaging/monitoring/*))
	install -D -m 0644 -t $(SHARE)/doc/carbonio-check docs/configuration.sample.yaml
	for file in $(MANUAL); do install -D -m 0644 $$file $(SHARE)/doc/carbonio-check/$$file || exit 1; done
	install -D -m 0644 -t $(UNITS) $(UNIT_FILES)
	sed -i 's|/usr/bin/|$(PREFIX)/bin/|; s|/etc/carbonio-check/|$(dir $(CONFIG))|' $(INSTALLED_UNITS)
	test -e $(DESTDIR)$(CONFIG) || { install -D -m 0644 packaging/config.yaml $(DESTDIR)$(CONFIG) && sed -i 's|/usr/|$(PREFIX)/|' $(DESTDIR)$(CONFIG); }

uninstall: ## remove the installed files, except the configuration
	rm -f $(DESTDIR)$(PREFIX)/bin/carbonio-check $(INSTALLED_UNITS)
	for page in packaging/*.[157]; do rm -f $(SHARE)/man/man$${page##*.}/$${page##*/}.gz || exit 1; done
	rm -f $(SHARE)/bash-completion/completions/carbonio-check $(SHARE)/zsh/site-functions/_carbonio-check $(SHARE)/fish/vendor_completions.d/carbonio-check.fish
	rm -rf $(SHARE)/carbonio-check $(SHARE)/doc/carbonio-check

packages: ## write deb and rpm packages, binaries, SBOMs and SHA256SUMS to dist/; ARCHES=native builds only for this machine
	VERSION='$(VERSION)' TAGS='$(TAGS)' MAINTAINER='$(MAINTAINER)' SIGN_KEY='$(SIGN_KEY)' WITH_COLLECTION='$(WITH_COLLECTION)' \
	  ARCHES='$(patsubst native,$(shell $(GO) env GOHOSTARCH),$(ARCHES))' packaging/build

release: WITH_COLLECTION := yes
release: packages ## like packages, and add the Ansible collection; needs ansible-galaxy

reproducible: packages ## build the packages again elsewhere, and check that the bytes are the same
	elsewhere=$$(mktemp -d) && trap 'rm -rf "$$elsewhere"' EXIT && cp -a . "$$elsewhere" && \
	  TZ=Asia/Tokyo $(MAKE) -C "$$elsewhere" packages && cmp dist/SHA256SUMS "$$elsewhere/dist/SHA256SUMS"

run: build ## check this machine; a bad verdict does not fail make
	./$(BIN) all || test $$? -ne 2

demo: build ## check a simulated single server and a platform of 15 nodes, healthy and broken
	./$(BIN) demo --single --installed $(DEMO_FLAGS)
	./$(BIN) demo --single --installed --broken $(DEMO_FLAGS); test $$? -eq 1
	./$(BIN) demo --single --broken $(DEMO_FLAGS); test $$? -eq 1
	./$(BIN) demo --brief $(DEMO_FLAGS)
	./$(BIN) demo --brief --broken $(DEMO_FLAGS); test $$? -eq 1
	./$(BIN) demo --brief --installed $(DEMO_FLAGS)
	./$(BIN) demo --brief --installed --broken $(DEMO_FLAGS); test $$? -eq 1
	./$(BIN) demo --brief --upgrade $(DEMO_FLAGS)

test: ## run the unit, golden and command-line tests; needs no root and no network
	$(LESS_GC) $(GO_TEST) $(QUICK_TESTS)

# By default every test binary with the race detector sleeps for a second before it exits.
test-race: export GORACE ?= atexit_sleep_ms=0
test-race: ## run the same tests with the race detector; needs a C compiler
	$(LESS_GC) CGO_ENABLED=1 $(GO_TEST) -race $(COUNT) $(QUICK_TESTS)

test-slow: RUN := ^TestSlow
test-slow: ## run the tests named TestSlow…, without the race detector
	$(LESS_GC) $(GO_TEST) -timeout 90m $(COUNT) -run '$(RUN)' $(SLOW_PACKAGES)

test-days: ## simulate the days of busy servers at every size and seed; takes 40 minutes
	$(LESS_GC) $(GO_TEST) -tags long -timeout 180m -count=1 -v -run '^TestLongDays$$/$(RUN)' ./fixtures/busy

generate: ## rewrite the pages, samples and lists that are generated from the catalogue
	$(GO) test ./cli -run 'Page|Sample|^TestMan[A-Z]|^TestScreens' -update
	$(GO) test ./subjects -run 'Messages|ProbeKinds|Headlines' -update
	$(GO) test ./fixtures/demo -run Everyday -update
	$(GO) test -p 1 ./fixtures/demo ./fixtures/situations ./fixtures/manual ./history -run ManualSamples -update

record: ## record the files and the interface of this version in fixtures/released
	VERSION='$(VERSION)' $(GO) test -count=1 ./fixtures/released -run '^TestSlowRecord$$' -release '$(VERSION)'
	VERSION='$(VERSION)' $(GO) test -count=1 ./fixtures/released -run '^TestSlowRecordTimers$$' -release '$(VERSION)'

conformance: ## compare our checks with the gates of Carbonio's playbooks in the directories PLAYBOOKS
	$(if $(PLAYBOOKS),,$(error name the folders of the collections: make conformance PLAYBOOKS=../carbonio-install-ansible))
	$(GO) test -count=1 -timeout 30m ./fixtures/conformance -playbooks '$(abspath $(PLAYBOOKS))' $(if $(PYTHON),-python '$(PYTHON)')

test-real: ## test against real servers, or only some FAMILIES; needs root on Debian or Ubuntu, and installs what is missing
ifdef FAMILIES
	fixtures/real/run-families '$(FAMILIES)' $(GO_TEST_REAL)
else
	$(GO_TEST_REAL) $(COUNT) -run '$(RUN)' ./fixtures/real/...
endif

test-long: RUN := ^TestLong
test-long: ## run the drills, real clusters under load and 10,000 simulated networks; needs root and an hour or two
	$(GO) test -tags 'real long' -count=1 -parallel 1 -timeout 180m -v -run '$(RUN)' ./checks/network ./fixtures/real/...

lint: ## run golangci-lint
	$(LESS_GC) GOLANGCI_LINT_CACHE='$(LINTER_CACHE)' $(LINTER) run ./...

soak: ## run the demo a thousand times, and check that nothing changes or leaks; takes an hour
	$(GO) test -tags soak -count=1 -timeout 5h -v -run '^TestSoak$$' ./cli

vulnerabilities: ## list known vulnerabilities of our dependencies (https://pkg.go.dev/vuln)
	@said=$$($(TOOL) govulncheck -tags '$(TAGS)' ./cmd/carbonio-check 2>&1); code=$$?; echo "$$said"; \
	case $$said in *'fetching vulnerabilities'*) echo 'not checked: the database cannot be reached from here' ;; *) exit $$code ;; esac

bench: ## run the Go benchmarks; see docs/benchmarks.md
	$(GO) test -run '^$$' -bench . -benchtime 5x ./...

bench-peers: ## compare with traceroute, fping, nmap and others, and update docs/benchmarks.md; needs root
	$(GO) test -tags real -count=1 -timeout 30m -v ./fixtures/bench -update
	$(GO) test -tags real -count=1 -timeout 30m -v -run '^TestSpeedOfFleet$$' ./fixtures/real -fleet-speed-rounds 3 -update

bench-quick: ## run part of bench-peers in half a minute, and fail if we are far too slow
	$(GO) test -tags real -count=1 -v -run 'Peers/(paths_to_14|pings_to_14|closed_ports_on_14|records_of_56_nodes$$)' ./fixtures/bench -rounds 3 -slack 5

bench-s3: ## compare s3bench with its peers; as root also on a link of 1 Gbit/s
	$(GO) run ./fixtures/real/bench

bench-clusters: ## compare with the tools of Kafka, ZooKeeper, Patroni, LDAP and Consul; needs root
	$(GO) test -tags real -run '^$$' -bench Clusters -benchtime 5x -timeout 20m ./fixtures/real

fuzz: ## run every fuzz target for FUZZTIME
	@$(GO) list ./... | while read -r pkg; do \
	  $(GO) test -list '^Fuzz' $$pkg | grep '^Fuzz' | while read -r name; do \
	    echo "$$pkg $$name"; $(GO) test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 10x $$pkg || exit 1; \
	  done || exit 1; \
	done

clean: ## remove the binary and dist/
	rm -rf $(BIN) dist
