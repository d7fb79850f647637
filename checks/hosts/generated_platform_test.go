package hosts

// This file generates platforms whose hosts files have the mistakes that people make, for property_test.go.

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// In the forms of a node's lines, A is its address, F its full name, S its short name, H its host name, W a wrong
// address, V an IPv6 address, and X an alias. The correctable forms need no decision.
var (
	correctableLocalhostForms = []string{
		"127.0.0.1 localhost", "127.0.0.1 localhost", "", "127.0.0.1 localhost\n127.0.0.1 localhost",
		"127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback",
		"127.0.0.1 localhost localhost.localdomain localhost4\n::1 localhost localhost.localdomain localhost6",
		"127.0.0.1 localhost X\n127.0.0.1 localhost", "localhost 127.0.0.1", "127.0.0.1\u00a0localhost",
		"127.0.0.1 localhost S", "127.0.0.1 F S localhost", "127.0.0.1 localhost\n127.0.0.2 X # not localhost",
	}
	correctableOwnForms = []string{
		"A F S", "", "127.0.1.1 H", "127.0.1.1 F S", "127.0.1.1 S X", "127.0.1.1 F S\nA F S", "A F S\nA F S",
		"A F S X\nA F S\nA F S", "A F S\nA F X", "A S", "A S F X", "F A", "F A S X", "W F S", "W F S\nA F S",
		"127.0.1.1 S\nW F S", "127.0.1.1 H\n127.0.1.1 H", "V F S", "A F S\nV F S", "A\u00a0F S", "127.0.1.1 S\nF A",
		"127.0.0.1 F S\n::1 F S",
	}
	correctablePeerForms = []string{
		"A F S", "A F S X", "", "", "A S X", "A S F", "F A", "W F S", "W F S\nW F S", "A F S\nW F S", "W F\nA F S", "V F S",
		"A F\u200b S", "F A\nF A",
	}
	undecidedForms = []string{"W F S X", "A X", "V F X", "A F.", "A X\nA F S", "127.0.0.1 F", "A F S\nW X F"}

	// unrelatedLines must stay byte for byte.
	unrelatedLines = []string{
		"", "# The following lines are desirable", "ff02::1\tip6-allnodes", "192.0.2.7   printer  # second floor",
		"#10.0.0.1 node1.example.com node1", "# caf\xe9 {{ 7 * 7 }} $(id) \\1", "192.0.2.8 old-node1.example.com node1.example.com.au",
	}
)

// A generatedNode is one machine. Its disk has /etc/hosts and /etc/hostname.
type generatedNode struct {
	platform.Node
	disk checkstest.Disk
}

// A generatedPlatform is a platform with the options of one run.
type generatedPlatform struct {
	scope checks.Scope
	nodes []generatedNode
	// skipped is the ID of a check that is not selected, and waived that of a check whose problems are accepted.
	skipped, waived string
	// isCorrectable is set if no problem needs a decision, so that the fixes must leave none.
	isCorrectable bool
}

func pick[T any](random *rand.Rand, items []T) T { return items[random.IntN(len(items))] }

func generatePlatform(t *testing.T, seed uint64) generatedPlatform {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 0))
	p := generatedPlatform{isCorrectable: random.IntN(3) > 0}

	var nodes []platform.Node
	for i := range 1 + random.IntN(3) {
		node := checkstest.Node(fmt.Sprintf("node%d.example.com", i+1), fmt.Sprintf("10.0.0.%d", i+1))
		node.AddressFrom = "DNS"
		nodes = append(nodes, node)
	}
	p.scope = checkstest.Scope(nodes...)
	p.scope.Vantages = nil

	for _, node := range nodes {
		hostname := pick(random, []string{node.Name, platform.ShortHostname(node.Name), "ubuntu"})
		vantage := checks.Vantage{Node: node.Name, Phase: checks.Preinstall, Release: platform.Release26_6}
		if !p.isCorrectable && random.IntN(3) == 0 {
			vantage.Phase, hostname = checks.Health, node.Name
		}

		p.scope.Vantages = append(p.scope.Vantages, vantage)
		content := p.generateFile(random, node, hostname)
		p.nodes = append(p.nodes, generatedNode{node, newNodeDisk(t, random, content, hostname)})
	}

	if !p.isCorrectable {
		ids := []string{"", "", "hosts.self", "hosts.nodes", "hosts.localhost", "hosts.ipv6", "hosts.syntax", "hosts.duplicates"}
		p.skipped, p.waived = pick(random, ids), pick(random, ids)
	}
	return p
}

func (p generatedPlatform) generateFile(random *rand.Rand, owner platform.Node, hostname string) string {
	var lines []string
	aliases := 0
	addForm := func(form string, node platform.Node) {
		aliases++
		last := node.Address.As4()[3]
		replacer := strings.NewReplacer("A", node.Address.String(), "F", node.Name, "S", platform.ShortHostname(node.Name),
			"H", hostname, "W", fmt.Sprintf("10.0.9.%d", last), "V", fmt.Sprintf("2001:db8::%d", last), "X", fmt.Sprint("alias", aliases))

		for line := range strings.Lines(replacer.Replace(form)) {
			line = strings.TrimSuffix(line, "\n")
			if !strings.Contains(line, "#") {
				line = pick(random, []string{"", "", " "}) + strings.ReplaceAll(line, " ", pick(random, []string{" ", "\t", "   "})) +
					pick(random, []string{"", "", " ", fmt.Sprintf(" # note%d", len(lines))})
			}
			lines = append(lines, line)
		}
		lines = append(lines, pick(random, unrelatedLines))
	}

	addForm(pick(random, correctableLocalhostForms), owner)
	for _, node := range p.scope.Topology.Nodes {
		forms := correctablePeerForms
		if node.Name == owner.Name {
			forms = correctableOwnForms
		}
		if !p.isCorrectable && random.IntN(3) == 0 {
			forms = undecidedForms
		}
		addForm(pick(random, forms), node)
	}

	newline := pick(random, []string{"\n", "\n", "\n", "\r\n"})
	return strings.Join(lines, newline) + pick(random, []string{newline, newline, ""})
}

func newNodeDisk(t *testing.T, random *rand.Rand, content, hostname string) checkstest.Disk {
	t.Helper()
	name := pick(random, []string{"etc/hosts", "etc/hosts", "etc/static/hosts"})
	disk := checkstest.NewDisk(t, map[string]string{name: content, "etc/hostname": hostname + "\n"})

	require.NoError(t, os.Chmod(filepath.Join(string(disk), name), pick(random, []fs.FileMode{0o644, 0o664})))
	if name != "etc/hosts" {
		require.NoError(t, os.Symlink("static/hosts", filepath.Join(string(disk), "etc/hosts")))
	}
	return disk
}

func (n generatedNode) path(name string) string { return filepath.Join(string(n.disk), name) }

func (n generatedNode) read(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(n.path(name))
	require.NoError(t, err)
	return string(content)
}

func (n generatedNode) write(t *testing.T, name, content string) {
	t.Helper()
	require.NoError(t, os.WriteFile(n.path(name), []byte(content), 0o600))
}

func (n generatedNode) hostname(t *testing.T) string {
	t.Helper()
	return strings.TrimSpace(n.read(t, "/etc/hostname"))
}

// judge observes all nodes as they are now, and returns the findings of a run with the platform's options.
func (p generatedPlatform) judge(t *testing.T) []checks.Finding {
	t.Helper()
	return p.judgement(t).Findings
}

func (p generatedPlatform) judgement(t *testing.T) runner.Judgement {
	t.Helper()
	run := runner.MergedRun{Scope: p.scope}
	for i, node := range p.nodes {
		scope := p.scope
		scope.Vantages = p.scope.Vantages[i : i+1]
		link := checks.Interface{Name: "eth0", Addresses: []netip.Prefix{netip.PrefixFrom(node.Address, 24)}}
		machine := checkstest.FakeMachine{Name: node.hostname(t), Links: []checks.Interface{link}}

		observed := checkstest.Observe(t, Module, scope, checks.Host{Files: node.disk.Files(), Machine: machine})
		run.Observations = append(run.Observations, observed...)
	}

	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	if p.skipped != "" {
		skipped, err := runner.Select(suite, []string{p.skipped})
		require.NoError(t, err)
		run.Asked = run.Asked.Without(skipped)
	}
	if p.waived != "" {
		var until checks.Date
		require.NoError(t, until.UnmarshalText([]byte("2099-01-01")))
		waiver := checks.Waiver{Check: p.waived, Accept: checks.Fail, Reason: "known", Until: until}
		run.Scope.Settings = checks.Settings{checks.Waivers.Key: []checks.Waiver{waiver}}
	}
	return runner.Judge(suite, run)
}

// allProblems returns the key of each problem that any check of the lines has now, be it a consequence or not.
func (p generatedPlatform) allProblems(t *testing.T) []string {
	t.Helper()
	p.skipped, p.waived = "", ""

	problems := xslices.Filter(p.judge(t), func(f checks.Finding) bool { return isOpenProblem(&f) && !f.Sums })
	return xslices.Map(problems, problemKey)
}

// problemKey identifies a finding. Moving a comment shifts the lines below it, so a line is known by its first word.
func problemKey(f checks.Finding) string {
	target := f.Target
	if f.Check.Lines {
		target, _, _ = strings.Cut(entryText(f.Evidence["seen"].String()), " ")
	}
	return f.Check.ID + " " + target + " on " + f.Vantage
}
