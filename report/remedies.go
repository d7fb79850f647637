package report

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/report/terminal"
)

// A sharedRemedy is what some nodes that looked are to do alike, each for itself.
type sharedRemedy struct {
	steps checks.Remedy // [forAnyNode]
	nodes []string      // sorted
}

// shareRemedies are those of several findings, each once.
func shareRemedies(findings []Result) []*sharedRemedy {
	var all []*sharedRemedy
	known := map[string]*sharedRemedy{}
	for _, f := range findings {
		steps := forAnyNode(f)
		if len(steps) == 0 {
			continue
		}
		key := fmt.Sprint([]checks.Step(steps)) // with the marks: one node may need a decision
		if known[key] == nil {
			known[key] = &sharedRemedy{steps: steps}
			all = append(all, known[key])
		}
		known[key].nodes = append(known[key].nodes, f.Vantage)
	}
	for _, r := range all {
		slices.Sort(r.nodes)
		r.nodes = slices.Compact(r.nodes)
	}
	return all
}

// remedies are those of several findings, each once, with their nodes.
func (w wording) remedies(findings []Result) []checks.Remedy {
	several := slices.ContainsFunc(findings, func(f Result) bool { return f.Vantage != findings[0].Vantage })
	var all []checks.Remedy
	for _, r := range shareRemedies(findings) {
		all = append(all, w.forNodes(r.steps, r.nodes, several))
	}
	return all
}

// forAnyNode is the remedy of a finding without the name of the node that looked.
func forAnyNode(f Result) checks.Remedy {
	steps := slices.Clone(f.Steps)
	for i, s := range steps {
		steps[i].Here = f.Vantage != "" && s.Node == f.Vantage && (s.Here || f.own)
	}
	return steps.ForVantage("")
}

// forNodes names them again. Where several nodes are concerned, Ansible saves logging in to each.
func (w wording) forNodes(r checks.Remedy, nodes []string, several bool) checks.Remedy {
	remote := several && w.byAnsible(r, nodes)
	for i, s := range r {
		switch {
		case !s.Here:
		case remote:
			r[i].Node, r[i].Run = "the control node", w.ansible(nodes, s.Run)
		case len(nodes) == 1:
			r[i].Node = nodes[0]
		default:
			r[i].Node = w.from(nodes, len(nodes))
		}
	}
	return r
}

// jinja is what begins a template.
var jinja = regexp.MustCompile(`\{[{%#]`)

// mangled is what Ansible would take out of a command for itself, or change: templates, options
// of its module, the lines of a here-document, and some escapes (parsing/splitter.py).
var mangled = regexp.MustCompile(jinja.String() + `|<<|(^|\s)(chdir|creates|removes|executable|stdin\w*|strip_empty_ends|warn)=|\\[=NUu\s]|\\x.?[^[:xdigit:]]`)

// paired says whether Ansible finds the end of every quotation. It knows no comments, and takes a
// backslash for an escape everywhere.
func paired(commands string) bool {
	return quotations.MatchString(strings.NewReplacer(`\'`, "", `\"`, "").Replace(commands))
}

var quotations = regexp.MustCompile(`^([^'"]|'[^']*'|"[^"]*")*$`)

// isPattern says whether Ansible or a shell would take the name of a node for more than that.
func isPattern(node string) bool {
	return !checks.IsShellSafe(node) || strings.ContainsAny(node, ",:@") || node == "all"
}

// byAnsible says whether a remedy may run on these nodes at once, with nobody there to answer.
func (w wording) byAnsible(r checks.Remedy, nodes []string) bool {
	return len(w.run.Inventories) > 0 && checks.IsShellSafe(w.run.Inventories...) && !slices.ContainsFunc(nodes, isPattern) &&
		!slices.ContainsFunc(r, func(s checks.Step) bool {
			return s.Run != "" && (!s.Here || !s.Repeatable || !paired(s.Run) || mangled.MatchString(s.Run))
		})
}

// ansible runs commands on nodes, as root like the playbooks of Carbonio.
func (w wording) ansible(nodes []string, commands string) string {
	return fmt.Sprintf("ansible %s -i %s -u root -b -m shell -a 'executable=/bin/bash %s'",
		w.hosts(nodes), strings.Join(w.run.Inventories, " -i "), strings.ReplaceAll(commands, "'", `'\''`))
}

// hosts is Ansible's pattern for nodes. Of many it names the few others, such as one that is down.
func (w wording) hosts(nodes []string) string {
	if w.all(nodes) && len(nodes) == w.run.Nodes {
		return "all"
	}
	if len(nodes) > mostNames && 2*len(nodes) > len(w.listed) {
		others := cluster.Difference(w.listed, nodes)
		if len(others)+len(nodes) == len(w.listed) && !slices.ContainsFunc(others, isPattern) {
			return "'" + strings.Join(append([]string{"all"}, others...), ",!") + "'"
		}
	}
	return strings.Join(nodes, ",")
}

// pasteLines are the lines of remedies, all of which may be pasted: advice is a comment, and so is
// the node before what is for it.
func pasteLines(remedies ...checks.Remedy) []row {
	var rows []row
	node := ""
	for _, s := range slices.Concat(remedies...) {
		if s.Node != "" && s.Node != node {
			node = s.Node
			rows = append(rows, row{text: "# on " + node, style: terminal.Cyan, comment: true})
		}
		for _, line := range s.Lines() {
			rows = append(rows, row{text: line, style: terminal.Cyan, paste: s.Run != "", comment: s.Run == ""})
		}
	}
	return rows
}

// fix is what to do about findings, as a text to paste.
func (w wording) fix(findings []Result) string {
	var lines []string
	for _, r := range pasteLines(w.remedies(findings)...) {
		lines = append(lines, r.text)
	}
	return strings.Join(lines, "\n")
}
