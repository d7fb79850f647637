package diagnosis

import (
	"context"
	"fmt"
	"hash/crc32"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/x/xslices"
)

// This file logs for --debug what each pass has changed. It logs no message, fix or error line, which may quote a server.

// maxTracedChanges limits the changes that are logged for one pass. A large platform can have thousands.
const maxTracedChanges = 200

// A trace compares the diagnosis with its state after the previous pass.
type trace struct {
	d *diagnosis
	// before is nil if debug records are not logged.
	before snapshot
}

// A snapshot holds facts in a few words, by the finding or service that they are about.
type snapshot map[string][]string

//nolint:contextcheck // The diagnosis does no I/O, so it has no context.
func startTrace(d *diagnosis) *trace {
	if !slog.Default().Enabled(context.Background(), slog.LevelDebug) {
		return &trace{}
	}
	return &trace{d, d.takeSnapshot()}
}

func (t *trace) logChanges(passName string) {
	if t.before == nil {
		return
	}
	before, after := t.before, t.d.takeSnapshot()
	t.before = after

	names := xslices.SortedUnique(slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after)))
	changed := xslices.Filter(names, func(name string) bool { return !slices.Equal(before[name], after[name]) })

	slog.Debug("pass ended", "pass", passName, "changes", len(changed))
	for _, name := range changed[:min(len(changed), maxTracedChanges)] {
		slog.Debug("pass changed", "pass", passName, "of", name,
			"was", strings.Join(cluster.Difference(before[name], after[name]), "; "),
			"now", strings.Join(cluster.Difference(after[name], before[name]), "; "))
	}
}

func (d *diagnosis) takeSnapshot() snapshot {
	s := snapshot{}
	for _, output := range d.Outputs {
		for i := range output.Findings {
			s.addFinding(&graph.Vertex{Finding: &output.Findings[i]})
		}
	}
	if d.graph != nil {
		for _, v := range d.graph.Vertices {
			s.addFinding(v)
		}
	}

	for _, status := range d.result.Services {
		s[string(status.Service)] = []string{string(status.State)}
	}
	for _, draft := range d.drafts {
		s.add(draft.head, "heads an incident")
		s.addIf(draft.Number > 0, draft.head, fmt.Sprintf("entry %d, which %s", draft.Number, draft.harm))
	}
	return s
}

func (s snapshot) addFinding(v *graph.Vertex) {
	// A finding without a check is a bug in a judge, which the runner reports.
	if v.Check == nil || !v.IsProblem() && !v.IsFolded {
		return
	}

	s.add(v, string(v.OwnStatus()))
	s.addIf(v.IsWithdrawn(), v, "withdrawn")
	s.addIf(v.Stopped, v, "outage")
	s.addIf(v.IsWaived(), v, "waived")
	s.addIf(v.IsFolded, v, "folded")
	s.addIf(v.Cause != nil, v, "published with its cause")
	s.addIf(v.Whole != checks.FindingRef{}, v, "may join "+v.Whole.String())
	s.addIf(len(v.Remedy) > 0 && !v.IsFolded, v, fmt.Sprintf("fix %08x", crc32.ChecksumIEEE([]byte(v.Remedy.String()))))

	for _, cause := range causes.NamedBy(v.Finding) {
		s.add(v, "may be caused by "+cause.String())
	}
	for _, effect := range v.Effects {
		s.add(v, string(effect.Service)+" "+string(effect.State))
	}
	for _, edge := range v.Edges {
		s.add(v, string(edge.Reason)+" "+edge.To.Ref().String())
	}
}

func (s snapshot) add(v *graph.Vertex, fact string) {
	name := v.Ref().String()
	if v.Vantage != "" {
		name += " from " + v.Vantage
	}
	s[name] = append(s[name], fact)
}

func (s snapshot) addIf(holds bool, v *graph.Vertex, fact string) {
	if holds {
		s.add(v, fact)
	}
}
