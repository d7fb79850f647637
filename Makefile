# carbonio-check. Go, git and make are all it takes.

VERSION  ?= $(shell sed -n 's/^version: //p' ansible/galaxy.yml)
GO       ?= go
BIN      := carbonio-check
LDFLAGS  := -s -w -X main.release=$(VERSION)
# Everything is compiled in one way, so only once, in whatever folder; with the race detector, which
# needs a C compiler, in another. Without one the same tests run without it.
export GOFLAGS += -trimpath
export CGO_ENABLED = 0
# Else each of the test programs sleeps for a second when it ends.
export GORACE ?= atexit_sleep_ms=0
RACE     := $(shell command -v gcc >/dev/null 2>&1 && echo -race)
# Many tests wait for sockets: with one package for each processor, these would idle.
AT_ONCE  := -p $(shell echo $$((2 * $$(getconf _NPROCESSORS_ONLN))))
TEST     := $(if $(RACE),CGO_ENABLED=1 )$(GO) test $(RACE) $(AT_ONCE) -count=1 -timeout 30m
TOOL     := $(GO) tool -modfile=tools.mod
# An installed linter that can read .golangci.yml and this version of Go will do.
LINTER    = $(shell golangci-lint linters >/dev/null 2>&1 && echo golangci-lint || echo $(TOOL) golangci-lint)
FUZZTIME ?= 20s
RUN      ?= .
# Fifteen nodes and all their servers share this machine, which may be busy.
PATIENT  := --timeout 6s
PREFIX   ?= /usr/local
# Another prefix, such as a home directory, has its own etc, unless the machine is configured already.
SYSCONFDIR ?= $(if $(filter /usr /usr/local,$(PREFIX:/=))$(wildcard $(DESTDIR)/etc/carbonio-check/config.yaml),/etc,$(PREFIX)/etc)
CONFIG   := $(SYSCONFDIR)/carbonio-check/config.yaml
SHARE    := $(DESTDIR)$(PREFIX)/share
UNITS    := $(DESTDIR)$(PREFIX)/lib/systemd/system
# Whoever publishes packages sets this to 'Name <address>'.
MAINTAINER ?= the carbonio-check authors

.PHONY: build install uninstall packages reproducible run demo test test-slow generate record conformance test-real test-long lint vulnerabilities soak bench bench-peers bench-quick bench-s3 bench-clusters fuzz clean

build: ## the static binary
	$(GO) build -tags '$(TAGS)' -ldflags '$(LDFLAGS)' -o $(BIN) ./cmd/carbonio-check

install: build ## below $(DESTDIR)$(PREFIX): what the packages hold; a configuration if there is none
	install -D -m 0755 $(BIN) $(DESTDIR)$(PREFIX)/bin/carbonio-check
	for page in packaging/*.[157]; do \
	  section=$(SHARE)/man/man$${page##*.} && mkdir -p $$section && gzip -9nc $$page > $$section/$${page##*/}.gz || exit 1; \
	done
	mkdir -p $(SHARE)/bash-completion/completions $(SHARE)/zsh/site-functions $(SHARE)/fish/vendor_completions.d
	'$(abspath $(BIN))' completion bash > $(SHARE)/bash-completion/completions/carbonio-check
	'$(abspath $(BIN))' completion zsh > $(SHARE)/zsh/site-functions/_carbonio-check
	'$(abspath $(BIN))' completion fish > $(SHARE)/fish/vendor_completions.d/carbonio-check.fish
	install -D -m 0755 -t $(SHARE)/carbonio-check packaging/mail-report
	install -D -m 0644 -t $(SHARE)/carbonio-check/monitoring $(filter-out %.test.yml,$(wildcard packaging/monitoring/*))
	install -D -m 0644 -t $(SHARE)/doc/carbonio-check docs/configuration.sample.yaml
	install -D -m 0644 -t $(UNITS) packaging/carbonio-check.service packaging/carbonio-check.timer
	sed -i 's|/usr/bin/|$(PREFIX)/bin/|; s|/etc/carbonio-check/config.yaml|$(CONFIG)|' $(UNITS)/carbonio-check.service
	test -e $(DESTDIR)$(CONFIG) || { install -D -m 0644 packaging/config.yaml $(DESTDIR)$(CONFIG) && sed -i 's|/usr/|$(PREFIX)/|' $(DESTDIR)$(CONFIG); }

uninstall: ## what install put there, except the configuration
	rm -f $(DESTDIR)$(PREFIX)/bin/carbonio-check $(UNITS)/carbonio-check.service $(UNITS)/carbonio-check.timer
	for page in packaging/*.[157]; do rm -f $(SHARE)/man/man$${page##*.}/$${page##*/}.gz || exit 1; done
	rm -f $(SHARE)/bash-completion/completions/carbonio-check $(SHARE)/zsh/site-functions/_carbonio-check $(SHARE)/fish/vendor_completions.d/carbonio-check.fish
	rm -rf $(SHARE)/carbonio-check $(SHARE)/doc/carbonio-check

packages: ## deb and rpm, an SBOM and SHA256SUMS in dist/; SIGN_KEY=… signs with that key of GnuPG
	VERSION='$(VERSION)' TAGS='$(TAGS)' MAINTAINER='$(MAINTAINER)' SIGN_KEY='$(SIGN_KEY)' packaging/build

reproducible: packages ## the same again, elsewhere: it must give the same bytes
	elsewhere=$$(mktemp -d) && trap 'rm -rf "$$elsewhere"' EXIT && cp -a . "$$elsewhere" && \
	  TZ=Asia/Tokyo $(MAKE) -C "$$elsewhere" packages && cmp dist/SHA256SUMS "$$elsewhere/dist/SHA256SUMS"

run: build ## check this very machine; a red verdict is a verdict, not a failure of make
	./$(BIN) all || test $$? -ne 2

demo: build ## a made-up platform of 15 nodes: healthy and with faults, before the installation and after it, and before an upgrade
	./$(BIN) demo $(PATIENT)
	./$(BIN) demo --broken $(PATIENT); test $$? -eq 1
	./$(BIN) demo --installed $(PATIENT)
	./$(BIN) demo --installed --broken $(PATIENT); test $$? -eq 1
	./$(BIN) demo --upgrade $(PATIENT)

test: ## unit, golden, command-line and race tests; no root, no network
	@test -n "$(RACE)" || echo 'make test: no gcc: running without the race detector'
	$(TEST) -skip '^TestSlow' ./...

test-slow: ## the tests that take long by themselves, left out of the above; without the race detector
	$(GO) test $(AT_ONCE) -count=1 -timeout 30m -run '^TestSlow' $$(grep -rl --include='*_test.go' '^func TestSlow' . | xargs -n 1 dirname | sort -u)

generate: ## the pages, samples and lists that are drawn from the catalogue
	$(GO) test ./cmd/carbonio-check -run 'README|Page|Sample|^TestMan[A-Z]' -update
	$(GO) test ./subjects -run 'Messages|Looks' -update
	$(GO) test ./fixtures/demo -run Everyday -update

record: ## what release VERSION accepts and writes, to which all later ones are held: fixtures/released
	VERSION='$(VERSION)' $(GO) test -count=1 ./fixtures/released -run '^TestSlowRecord$$' -release '$(VERSION)'

conformance: ## record where Carbonio's playbooks in the folders PLAYBOOKS stop, and compare: fixtures/conformance
	$(if $(PLAYBOOKS),,$(error name the folders of the collections: make conformance PLAYBOOKS=../carbonio-install-ansible))
	$(GO) test -count=1 -timeout 30m ./fixtures/conformance -playbooks '$(abspath $(PLAYBOOKS))' $(if $(PYTHON),-python '$(PYTHON)')

test-real: ## against real servers on loopback, as root on Debian or Ubuntu: it installs what is missing, minutes the first time
	$(GO) test -tags real -count=1 -parallel 4 -timeout 60m -run '$(RUN)' ./fixtures/real/...

test-long: RUN := ^TestLong
test-long: ## 100 looks at each real cluster, twelve busy nodes, 10,000 simulated networks; as root: an hour or two, for the night
	$(GO) test -tags 'real long' -count=1 -parallel 1 -timeout 180m -v -run '$(RUN)' ./checks/network ./fixtures/real/...

lint: ## golangci-lint, the installed one or that of tools.mod: .golangci.yml; and that it builds for macOS
	$(LINTER) run ./...
	GOOS=darwin $(GO) build -o /dev/null ./cmd/carbonio-check

soak: ## a thousand runs on the demo platform: the same verdicts, and nothing left behind; an hour
	$(GO) test -tags soak -count=1 -timeout 5h -v -run '^TestSoak$$' ./cmd/carbonio-check

vulnerabilities: ## known ones in what the program uses: https://pkg.go.dev/vuln
	@said=$$($(TOOL) govulncheck -tags '$(TAGS)' ./cmd/carbonio-check 2>&1); code=$$?; echo "$$said"; \
	case $$said in *'fetching vulnerabilities'*) echo 'not checked: the database cannot be reached from here' ;; *) exit $$code ;; esac

bench: ## Go benchmarks and whole processes: docs/benchmarks.md
	$(GO) test -run '^$$' -bench . -benchtime 5x ./...

bench-peers: ## beside traceroute, fping, nmap and others, as root: writes its table in docs/benchmarks.md
	$(GO) test -tags real -count=1 -timeout 30m -v ./fixtures/bench -update

bench-quick: ## some of it, in half a minute: it fails where ours is far slower than wanted
	$(GO) test -tags real -count=1 -v -run 'Peers/(the_paths_to_14|pings_of_14|140_closed|the_names)' ./fixtures/bench -rounds 3 -slack 5

bench-s3: ## object storage, side by side with its peers; as root also behind 1 Gbit/s
	$(GO) run ./fixtures/real/bench

bench-clusters: ## Kafka, ZooKeeper, Patroni, LDAP and Consul, as root, side by side with their own tools
	$(GO) test -tags real -run '^$$' -bench . -benchtime 5x -timeout 20m ./fixtures/real

fuzz: ## every fuzz target for FUZZTIME
	@$(GO) list ./... | while read -r pkg; do \
	  $(GO) test -list '^Fuzz' $$pkg | grep '^Fuzz' | while read -r name; do \
	    echo "$$pkg $$name"; $(GO) test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 10x $$pkg || exit 1; \
	  done || exit 1; \
	done

clean:
	rm -rf $(BIN) dist
