package report

import (
	"slices"
	"strings"

	"carbonio-check/checks"
)

// localSubjects are those in which a node checks its own machine, whatever the target is called:
// a wrong line for svc2 in the /etc/hosts of svc1 is a fault of svc1.
var localSubjects = []string{"hosts", "system", "storage", "repository", "clock", "services", "backup", "upgrade", "site"}

// local says whether a finding is about the node that reports it.
func (r Result) local() bool {
	file := strings.HasPrefix(r.Target, "/") && r.Subject() != "inventory"
	return r.Vantage != "" && (file || r.Check == checks.NetworkOutboundID || slices.Contains(localSubjects, r.Subject()))
}

// named are the nodes that a text names.
func (s *survey) named(text string) []string {
	var out []string
	for word := range strings.FieldsFuncSeq(text, func(c rune) bool { return strings.ContainsRune(" :,()", c) }) {
		if s.nodes[word] {
			out = append(out, word)
		}
	}
	return out
}

// about are the nodes where a finding lies. One that merely reports what is wrong with a cluster,
// a bucket or a DNS zone is not among them.
func (s *survey) about(f Result) []string {
	switch {
	case f.local():
		return []string{f.Vantage}
	case f.Subject() == "resilience": // its target is a node that still works
		return nil
	}
	if nodes := s.named(f.Target); nodes != nil {
		return nodes
	}
	// A message also names witnesses, and a remedy any member that has the tools.
	var out []string
	for _, step := range f.Steps {
		if slices.Contains(s.named(f.Message), step.Node) {
			out = append(out, step.Node)
		}
	}
	return out
}

// affected are the nodes that suffer from a finding, or from its cause.
func (s *survey) affected(f Result) []string {
	if f.Subject() != "network" || f.local() {
		return s.about(f)
	}
	if to := s.named(f.Target); to != nil && s.cut(link{f.Vantage, to[0]}) {
		return []string{f.Vantage}
	}
	return nil
}
