package diagnosis

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/similar"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// This file joins the problems of one systemd unit, and the units that have logged the same error.
//
// Suppose that a Consul server was offline for too long. Its unit has failed, and its log has a known message, which is only
// a warning. Both name the unit, so they are one incident. The warning explains the unit and has the fix, so it is the head.

// A unitKey identifies a unit on a node. Waived problems never share an incident with those that count.
type unitKey struct {
	unit, node string
	isWaived   bool
}

func unitsOf(v *graph.Vertex) []unitKey {
	return xslices.Map(v.Units, func(unit string) unitKey { return unitKey{unit, nodeOfUnits(v.Finding), v.IsWaived()} })
}

func nodeOfUnits(finding *checks.Finding) string {
	return cmp.Or(judged.NodeOf(finding), finding.Vantage)
}

func explainsUnits(v *graph.Vertex) bool { return v.ExplainsUnits && len(v.Units) > 0 }

func hasErrorLines(v *graph.Vertex) bool { return len(judged.LastErrorLines(v.Finding)) > 0 }

// linkUnits gives the problems of each incident of units an edge to the most specific of them.
func (d *diagnosis) linkUnits() {
	d.compareWordings()
	d.isSettledHead = map[*graph.Vertex]bool{}
	open, waived := d.independentProblems()
	for _, group := range slices.Concat(d.groupByUnits(open), d.groupByUnits(waived)) {
		d.linkToMostSpecific(group)
	}
}

func (d *diagnosis) linkToMostSpecific(group []*graph.Vertex) {
	head := findMostSpecific(group)
	d.isSettledHead[head] = true
	headFault, headRemedy := d.wordings[head].Fault(), d.wordings[head].NeutralRemedy().String()

	for _, v := range group {
		needsSameFix := d.wordings[v].Fault() == headFault || d.wordings[v].NeutralRemedy().String() == headRemedy
		switch {
		case v == head:
		case v.Check.ID == head.Check.ID && v.Status == head.Status && needsSameFix:
			v.Link(graph.Similar, head)
		default:
			v.Link(graph.SameUnits, head)
		}
	}
}

// groupByUnits returns the incidents of units among the problems. It leaves out a problem that has no error lines and
// is the only fault of its units, so that it can share an entry with similar ones.
func (d *diagnosis) groupByUnits(problems []*graph.Vertex) [][]*graph.Vertex {
	// A bond is either a unit, or an error with a status.
	type bond struct {
		unit     unitKey
		errorKey string
		status   checks.Status
	}

	candidates := xslices.Filter(problems, func(v *graph.Vertex) bool {
		return v.RootCause() == nil && (len(v.Units) > 0 || hasErrorLines(v))
	})
	groups := xslices.JoinByKeys(candidates, func(v *graph.Vertex) []bond {
		bonds := xslices.Map(unitsOf(v), func(unit unitKey) bond { return bond{unit: unit} })
		if hasErrorLines(v) {
			bonds = append(bonds, bond{errorKey: errorKeyOf(v), status: v.Status})
		}
		return bonds
	})
	groups = xslices.Filter(groups, func(group []*graph.Vertex) bool {
		return slices.ContainsFunc(group, func(v *graph.Vertex) bool {
			return hasErrorLines(v) || d.wordings[v].Fault() != d.wordings[group[0]].Fault()
		})
	})

	// Several nodes have the same incident if it has the same head, unless their error lines differ.
	alike := xslices.JoinByKeys(groups, func(group []*graph.Vertex) []similar.Fault {
		if slices.ContainsFunc(group, hasErrorLines) {
			return nil
		}
		return []similar.Fault{d.wordings[findMostSpecific(group)].Fault()}
	})
	return xslices.Map(alike, func(groups [][]*graph.Vertex) []*graph.Vertex { return slices.Concat(groups...) })
}

// findMostSpecific returns the problem that heads an incident. That is an explanation if there is one, and otherwise
// the worst problem. Among equals, error lines and then an outage decide.
func findMostSpecific(group []*graph.Vertex) *graph.Vertex {
	return slices.MinFunc(group, func(a, b *graph.Vertex) int {
		return cmp.Or(
			trueFirst(explainsUnits(a), explainsUnits(b)),
			cmp.Compare(judged.Severity(b.Status), judged.Severity(a.Status)),
			trueFirst(hasErrorLines(a), hasErrorLines(b)),
			trueFirst(a.Stopped, b.Stopped),
		)
	})
}

// occurrencePattern matches what differs each time that an error is logged: dates, times, and process IDs such as
// "[123]" or nginx's "123#123". Other numbers stay, because two ports or addresses mean two faults.
var occurrencePattern = lazyregexp.New(
	`\d{4}[-/]\d\d[-/]\d\dT?|\d\d:\d\d:\d\d([.,]\d+)?(Z|[+-]\d\d:?\d\d)?|\[\d+\]|\b\d+#\d+(: \*\d+)?`)

// errorKeyOf returns a text that is the same for problems with the same error, or "" without error lines.
// It ignores the names of the problem's own units and node, and the order in which a restarting unit repeats its lines.
func errorKeyOf(v *graph.Vertex) string {
	ownNames := []string{nodeOfUnits(v.Finding)}
	for _, unit := range v.Units {
		ownNames = append(ownNames, unit, programs.WithoutSidecar(unit))
	}

	var replacements []string
	for _, name := range ownNames {
		if name != "" {
			replacements = append(replacements, name, checks.MessagePlaceholder)
		}
	}
	withoutOwnNames := strings.NewReplacer(replacements...)

	return strings.Join(xslices.SortedUnique(xslices.Map(judged.LastErrorLines(v.Finding), func(line string) string {
		return withoutOwnNames.Replace(occurrencePattern.ReplaceAllString(line, "#"))
	})), "\n")
}
