package report

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

// remedies are those of several findings, each once. What several nodes are to do alike, each
// for itself, is one remedy.
func (w wording) remedies(findings []Result) []checks.Remedy {
	var all []checks.Remedy
	nodes, looked := map[string][]string{}, map[string]bool{}
	for _, f := range findings {
		each := forAnyNode(f)
		key := each.String()
		if len(each) > 0 && nodes[key] == nil {
			all = append(all, each)
		}
		nodes[key], looked[f.Vantage] = append(nodes[key], f.Vantage), true
	}
	for i, r := range all {
		on := nodes[r.String()]
		slices.Sort(on)
		all[i] = w.forNodes(r, slices.Compact(on), len(looked) > 1)
	}
	return all
}

// forAnyNode is the remedy of a finding without the name of the node that looked.
func forAnyNode(f Result) checks.Remedy {
	steps := slices.Clone(f.Steps)
	for i, s := range steps {
		steps[i].Here = f.Vantage != "" && s.Node == f.Vantage && (s.Here || f.own)
	}
	return steps.From("")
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

// mangled is what Ansible would take out of a command for itself, or change: templates, options
// of its module, and the lines of a here-document.
var mangled = regexp.MustCompile(`\{[{%#]|<<|(^|\s)(chdir|creates|removes|executable|stdin|warn)=`)

// byAnsible says whether a remedy may run on these nodes at once, with nobody there to answer.
func (w wording) byAnsible(r checks.Remedy, nodes []string) bool {
	return len(w.run.Inventories) > 0 && checks.Plain(slices.Concat(nodes, w.run.Inventories)...) &&
		!slices.ContainsFunc(r, func(s checks.Step) bool {
			unpaired := strings.Count(s.Run, `'`)%2+strings.Count(s.Run, `"`)%2 > 0 // as in a comment: Ansible refuses it
			return s.Run != "" && (!s.Here || !s.Repeatable || unpaired || mangled.MatchString(s.Run))
		})
}

// ansible runs commands on nodes, as root like the playbooks of Carbonio.
func (w wording) ansible(nodes []string, commands string) string {
	hosts := strings.Join(nodes, ",")
	if w.all(nodes) && len(nodes) == w.run.Nodes {
		hosts = "all"
	}
	return fmt.Sprintf("ansible %s -i %s -u root -b -m shell -a '%s'", hosts, strings.Join(w.run.Inventories, " -i "), strings.ReplaceAll(commands, "'", `'\''`))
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
		for line := range strings.SplitSeq(s.Run+s.Advice, "\n") {
			if s.Run == "" && !strings.HasPrefix(line, "#") {
				line = "# " + line
			}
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
