package checkstest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// RenderFindings returns the main fields of the findings as text, with a paragraph for each.
func RenderFindings(findings []checks.Finding) string {
	return renderParagraphs(findings, renderFinding)
}

func renderParagraphs[T any](items []T, render func(T) string) string {
	return strings.Join(xslices.Map(items, render), "\n")
}

func renderFinding(finding checks.Finding) string {
	status := string(finding.Status)
	if finding.Stopped {
		status = "STOPPED " + status
	}

	var text strings.Builder
	fmt.Fprintf(&text, "%s %s [%s] from %q\n", status, finding.Check.ID, finding.Target, finding.Vantage)
	fmt.Fprintf(&text, "  %s\n", finding.Message)
	for _, name := range slices.Sorted(maps.Keys(finding.Evidence)) {
		fmt.Fprintf(&text, "  %s: %s\n", name, indentFollowingLines(finding.Evidence[name].String()))
	}
	if len(finding.Remedy) > 0 {
		fmt.Fprintf(&text, "  fix: %s\n", indentFollowingLines(finding.Remedy.ForVantage(finding.Vantage).String()))
	}
	for _, step := range finding.Remedy {
		if step.Automation != nil {
			names := xslices.Map(step.Automation.Tasks, func(task checks.Task) string { return task.Name })
			fmt.Fprintf(&text, "  tasks: %s\n", strings.Join(names, "; "))
		}
	}
	if finding.Peer != "" {
		fmt.Fprintf(&text, "  between: %s and %s\n", finding.Node, finding.Peer)
	}
	for _, alias := range finding.Aliases {
		fmt.Fprintf(&text, "  alias: %s\n", alias)
	}
	for _, cause := range finding.Needs {
		fmt.Fprintf(&text, "  needs: %s\n", cause)
	}
	return text.String()
}

// renderCluster returns a cluster as one paragraph, without the fields that are empty.
func renderCluster(cluster checks.Cluster) string {
	var text strings.Builder
	writeList := func(label string, items ...string) {
		if joined := strings.Join(items, " "); joined != "" {
			fmt.Fprintf(&text, "  %s: %s\n", label, joined)
		}
	}

	fmt.Fprintf(&text, "cluster %s from %q needs %d\n", cluster.Service, cluster.Vantage, cluster.Needs)
	writeList("members", cluster.Members...)
	writeList("available", cluster.Able...)
	writeList("unknown", cluster.Unseen...)
	writeList("voters", cluster.Voters...)
	writeList("leader", cluster.Leader)
	writeList("depends on", cluster.Rests...)
	for _, replicaSet := range cluster.Together {
		writeList(fmt.Sprintf("needs %d of", cluster.Least), replicaSet...)
	}
	return text.String()
}

func renderWithGroupsAndMetrics(finding checks.Finding) string {
	paragraph := renderFinding(finding)
	if finding.Sums {
		paragraph += "  is a group\n"
	}
	if finding.Whole != (checks.FindingRef{}) {
		paragraph += fmt.Sprintf("  in group: %s\n", finding.Whole)
	}
	for _, measurement := range finding.Measurements {
		paragraph += fmt.Sprintf("  %s: %.6g\n", measurement.Metric.Name, measurement.Value)
	}
	return paragraph
}

func indentFollowingLines(text string) string { return strings.ReplaceAll(text, "\n", "\n    ") }

func splitParagraphs(text string) []string {
	return strings.Split(strings.TrimSuffix(text, "\n"), "\n\n")
}
