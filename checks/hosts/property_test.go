package hosts

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/need"
	"carbonio-check/fixtures/sweep"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func TestPastedFixesAreJudgedByTheirResult(t *testing.T)     { forSeeds(t, 0, 4, testPastedFixes) }
func TestSlowPastedFixesAreJudgedByTheirResult(t *testing.T) { forSeeds(t, 4, 100, testPastedFixes) }
func TestScriptsAreJudgedByTheirResult(t *testing.T)         { forSeeds(t, 0, 4, testScripts) }
func TestSlowScriptsAreJudgedByTheirResult(t *testing.T)     { forSeeds(t, 4, 60, testScripts) }
func TestTasksAreRightForAnyChoiceOfTags(t *testing.T)       { forSeeds(t, 0, 4, testChoicesOfTags) }

func TestSlowTasksAreRightForAnyChoiceOfTags(t *testing.T) { forSeeds(t, 4, 100, testChoicesOfTags) }

func forSeeds(t *testing.T, first, end uint64, test func(*testing.T, generatedPlatform)) {
	for seed := first; seed < end; seed++ {
		if !sweep.Includes(seed) {
			continue
		}

		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			p := generatePlatform(t, seed)
			before := p.snapshot(t)
			t.Cleanup(func() {
				if t.Failed() {
					t.Logf("skipped %q, waived %q, %v\nbefore %q\nafter  %q", p.skipped, p.waived, p.scope.Vantages, before, p.snapshot(t))
				}
			})
			test(t, p)
		})
	}
}

// A nodeState is what a fix may change on a node.
type nodeState struct{ hosts, hostname string }

func (p generatedPlatform) snapshot(t *testing.T) []nodeState {
	t.Helper()
	return xslices.Map(p.nodes, func(n generatedNode) nodeState { return nodeState{n.read(t, hostsPath), n.hostname(t)} })
}

func (p generatedPlatform) restore(t *testing.T, states []nodeState) {
	t.Helper()
	for i, node := range p.nodes {
		node.write(t, hostsPath, states[i].hosts)
		node.write(t, "/etc/hostname", states[i].hostname+"\n")
	}
}

// An offer is a step that changes a node, with the finding that has it.
type offer struct {
	finding checks.Finding
	node    generatedNode
	step    checks.Step
}

// offers returns the steps that change a node, in the order of the findings.
func (p generatedPlatform) offers(t *testing.T) []offer {
	t.Helper()
	var offers []offer
	for _, finding := range p.judge(t) {
		for _, step := range finding.Remedy {
			if step.Run == "" || step.Automation == nil || finding.Waived != nil && len(step.Writes()) == 0 {
				continue
			}

			require.Nil(t, finding.Waived, "a waived finding is not fixed")
			i := slices.IndexFunc(p.nodes, func(n generatedNode) bool { return n.Name == cmp.Or(step.Node, finding.Vantage) })
			offers = append(offers, offer{finding, p.nodes[i], step})
		}
	}
	return offers
}

const hostnamectlStub = `hostnamectl() { echo "$2" > /etc/hostname; }`

func pasteAll(t *testing.T, offers []offer) {
	t.Helper()
	for _, o := range offers {
		o.node.disk.RunRemedy(t, o.step.Run, hostnamectlStub)
	}
}

func testPastedFixes(t *testing.T, p generatedPlatform) {
	before, problemsBefore, offers := p.snapshot(t), p.allProblems(t), p.offers(t)
	modes := xslices.Map(p.nodes, func(n generatedNode) string { return describeLinkAndMode(t, n) })

	commandByNode := map[string]string{}
	for _, o := range xslices.Filter(offers, func(o offer) bool { return slices.Contains(o.step.Writes(), hostsPath) }) {
		commandByNode[o.node.Name] = cmp.Or(commandByNode[o.node.Name], o.step.Run)
		require.Equal(t, commandByNode[o.node.Name], o.step.Run, "a node has one fix")
	}

	pasteAll(t, offers)
	after := p.snapshot(t)
	p.requireFixed(t, problemsBefore, offers)
	if p.isCorrectable {
		require.Empty(t, p.allProblems(t))
	}

	for i, node := range p.nodes {
		requireNothingLost(t, before[i].hosts, after[i].hosts)
		require.Equal(t, modes[i], describeLinkAndMode(t, node))

		if p.scope.Vantages[i].Phase != checks.Preinstall {
			require.Equal(t, before[i].hostname, after[i].hostname)
		}
		if before[i].hosts != after[i].hosts {
			require.Contains(t, readBackups(t, node), before[i].hosts)
		}
		if p.isCorrectable {
			require.Equal(t, node.Address.String(), resolveOwnName(t, node))
		}
	}

	pasteAll(t, offers)
	require.Equal(t, after, p.snapshot(t), "a second application changes nothing")

	for i, node := range p.nodes {
		if command := commandByNode[node.Name]; command != "" {
			edited := nodeState{"192.0.2.99 newcomer\n" + before[i].hosts, before[i].hostname}
			p.restore(t, slices.Concat(before[:i], []nodeState{edited}, before[i+1:]))

			node.disk.RunRemedy(t, "if "+command+"\nthen false; fi", hostnamectlStub)
			require.Equal(t, edited, p.snapshot(t)[i], "the fix stops if an entry has been added since the check")
		}
	}
}

// requireFixed fails the test if a problem is new, or if one of those that the offers are for is still there.
func (p generatedPlatform) requireFixed(t *testing.T, problemsBefore []string, offers []offer) {
	t.Helper()
	problems := p.allProblems(t)

	// Files disagree as long as only some of those with a wrong address are corrected.
	problems = slices.DeleteFunc(problems, func(key string) bool { return strings.HasPrefix(key, crossNodeAgreementCheck.ID) })

	for _, problem := range problems {
		require.True(t, slices.Contains(problemsBefore, problem), "%s is new", problem)
	}
	for _, o := range offers {
		require.False(t, slices.Contains(problems, problemKey(o.finding)), "%s is still there", problemKey(o.finding))
	}
}

var noteOrAliasPattern = regexp.MustCompile(`# (note\d+|not localhost)|alias\d+`)

// requireNothingLost fails the test if an unrelated line, a comment or an alias is gone, or if an alias that resolved
// has another address.
func requireNothingLost(t *testing.T, before, after string) {
	t.Helper()
	unrelatedIn := func(content string) []string {
		return xslices.Filter(strings.Split(strings.ReplaceAll(content, "\r", ""), "\n"), func(line string) bool {
			return line != "" && slices.Contains(unrelatedLines, line)
		})
	}
	require.Equal(t, unrelatedIn(before), unrelatedIn(after))
	require.Subset(t, noteOrAliasPattern.FindAllString(after, -1), noteOrAliasPattern.FindAllString(before, -1))

	addressesAfter := platform.AddressesByHostName(platform.ParseHosts(after))
	for name, addresses := range platform.AddressesByHostName(platform.ParseHosts(before)) {
		if strings.HasPrefix(name, "alias") {
			require.Equal(t, addresses, addressesAfter[name], name)
		}
	}
}

func describeLinkAndMode(t *testing.T, node generatedNode) string {
	t.Helper()
	target, _ := os.Readlink(node.path(hostsPath))
	info, err := os.Stat(node.path(hostsPath))
	require.NoError(t, err)
	return target + " " + info.Mode().String()
}

func readBackups(t *testing.T, node generatedNode) []string {
	t.Helper()
	paths, err := filepath.Glob(node.path(hostsBackupPath) + "*")
	require.NoError(t, err)
	return xslices.Map(paths, func(path string) string { return node.read(t, "/etc/"+filepath.Base(path)) })
}

// resolveOwnName returns what the real "hostname -i" prints with the node's file and full name.
func resolveOwnName(t *testing.T, node generatedNode) string {
	t.Helper()
	need.Namespaces(t)

	node.write(t, "/etc/nsswitch.conf", "hosts: files\n")
	const script = `mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/nsswitch.conf && hostname "$3" && RESOLV_MULTI=on hostname -i`
	output, err := exec.CommandContext(t.Context(), "unshare", "-rmun", "sh", "-c", script, "sh",
		node.path(hostsPath), node.path("/etc/nsswitch.conf"), node.Name).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return strings.TrimSpace(string(output))
}

func testChoicesOfTags(t *testing.T, p generatedPlatform) {
	before, problemsBefore := p.snapshot(t), p.allProblems(t)
	offers := xslices.Filter(p.offers(t), func(o offer) bool { return o.step.Automation.Withheld == "" })
	tags := xslices.SortedUnique(xslices.Map(offers, func(o offer) string { return o.finding.Check.ID }))

	for choice := 1; choice < 1<<len(tags); choice++ {
		p.restore(t, before)
		chosen := xslices.Filter(offers, func(o offer) bool { return choice>>slices.Index(tags, o.finding.Check.ID)&1 == 1 })

		playAll(t, chosen)
		after := p.snapshot(t)
		p.requireFixed(t, problemsBefore, xslices.Filter(chosen, func(o offer) bool { return o.step.Repeatable }))
		for i := range p.nodes {
			requireNothingLost(t, before[i].hosts, after[i].hosts)
		}

		playAll(t, chosen)
		require.Equal(t, after, p.snapshot(t), "a second play changes nothing")

		playAll(t, offers)
		p.requireFixed(t, problemsBefore, xslices.Filter(offers, func(o offer) bool { return o.step.Repeatable }))
		if p.isCorrectable {
			require.Empty(t, p.allProblems(t), "the other tags do the rest")
		}
	}
}

// playAll imitates a play with the offers' tasks. TestSlowAnsibleDoesWhatTheCommandDoes compares with the real Ansible.
func playAll(t *testing.T, offers []offer) {
	t.Helper()
	for _, o := range offers {
		for _, precondition := range o.step.Automation.Preconditions {
			if precondition.OfChecksum {
				entries := strings.Split(regexp.MustCompile(`#.*|[^!-~\n]`).ReplaceAllString(o.node.read(t, hostsPath), ""), "\n")
				slices.Sort(entries)
				require.Regexp(t, precondition.Pattern, fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(entries, "")))))
			}
		}
	}

	for _, o := range offers {
		for _, task := range o.step.Automation.Tasks {
			imitateTask(t, o.node, task)
		}
	}
}

// imitateTask does what the modules hostname, lineinfile and replace of ansible-core do with our arguments.
func imitateTask(t *testing.T, node generatedNode, task checks.Task) {
	t.Helper()
	arg := func(name string) string {
		value, _ := task.Args[name].(checks.TaskText)
		return string(value)
	}
	pattern := func(name string) *regexp.Regexp {
		// Go matches a byte that is not UTF-8 as the replacement character.
		python := strings.ReplaceAll(arg(name), `\udca0`, `\U0000fffd`)
		return regexp.MustCompile("(?m)" + regexp.MustCompile(`\\U([0-9a-f]{8})`).ReplaceAllString(python, `\x{$1}`))
	}

	switch task.Module {
	case "ansible.builtin.hostname":
		node.write(t, "/etc/hostname", arg("name")+"\n")

	case "ansible.builtin.lineinfile":
		content := node.read(t, arg("path"))
		if slices.Contains(strings.Split(strings.ReplaceAll(content, "\r", ""), "\n"), arg("line")) {
			return
		}
		if content != "" && !strings.HasSuffix(content, "\n") {
			content += "\n"
		}
		node.write(t, arg("path"), content+arg("line")+"\n")

	case "ansible.builtin.replace":
		content := node.read(t, arg("path"))
		after := pattern("after").FindStringIndex(content)
		if after == nil {
			return
		}
		replacement := strings.NewReplacer(`\g<0>`, "${0}", `\1`, "${1}", `\n`, "\n").Replace(arg("replace"))
		node.write(t, arg("path"), content[:after[1]]+pattern("regexp").ReplaceAllString(content[after[1]:], replacement))

	default:
		t.Fatal("unexpected module ", task.Module)
	}
}
