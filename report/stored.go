package report

// This file reads stored reports and results, which an earlier release may have written.

import (
	"cmp"
	"encoding/json"
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
)

// Read decodes a JSON report, and returns its run, node names and findings. It sanitizes them, because the file
// may come from anywhere. The name is that of the file, for use in errors.
func Read(name string, content []byte) (Report, error) {
	var stored Report
	if err := json.Unmarshal(content, &stored); err != nil {
		return stored, fmt.Errorf("%s: %w", name, err)
	}
	// One type decodes every known version, because versions have only gained fields.
	if _, err := platform.ParseSchemaVersion(stored.Schema, Schema); err != nil {
		return stored, fmt.Errorf("%s: %w", name, err)
	}

	for i, result := range stored.Findings {
		stored.Findings[i] = result.UpgradeStored()
	}
	markSelfReported(stored.Findings)

	nodes := make([]Node, len(stored.Platform.Nodes))
	for i, node := range stored.Platform.Nodes {
		nodes[i].Name = terminal.SanitizeLine(node.Name)
	}
	return Report{Run: sanitizeRunInfo(stored.Run), Platform: Platform{Nodes: nodes}, Findings: stored.Findings}, nil
}

// UpgradeStored returns a result that was decoded from a file in the form that this release uses:
// with current names, with the fields that earlier releases lacked, and sanitized.
func (r Result) UpgradeStored() Result {
	if len(r.Steps) == 0 { // Releases before 0.3 stored only the remedy's text.
		r.Steps = checks.Run(r.Remedy)
	}
	if len(r.Sources) == 0 && r.Source != "" { // Version 1 of the format stored only the titles.
		r.Sources = []Source{{Title: r.Source}}
	}

	// The file has a group member's own message as evidence, under the name of its own status.
	for _, status := range checks.Statuses {
		if message := r.Evidence[string(status)]; message != "" && r.BlockedBy != nil {
			r.ungrouped = &ownVerdict{status, message}
		}
	}

	return r.WithCurrentNames().sanitized()
}

// WithCurrentNames returns the result with the check IDs and targets of an earlier release translated to the
// current ones.
func (r Result) WithCurrentNames() Result {
	r.Check, r.Target = checks.CurrentName(r.Check, r.Target)
	r.BlockedBy = refWithCurrentNames(r.BlockedBy)
	r.CausedBy = refWithCurrentNames(r.CausedBy)
	return r
}

func refWithCurrentNames(ref *Ref) *Ref {
	if ref == nil {
		return nil
	}
	check, target := checks.CurrentName(ref.Check, ref.Target)
	return &Ref{Check: check, Target: target}
}

// storedModules supplies the module traits for results that are read from a file. The released formats do not
// record the traits, and files are read without a suite. A live result never uses this table.
// TestStoredTraitsMatchTheCatalogue keeps it in step with the modules.
var storedModules = map[string]*checks.Module{
	"backup":     {Local: true},
	"clock":      {Local: true},
	"hosts":      {Local: true},
	"inventory":  {SharedFiles: true},
	"network":    {ChecksPaths: true},
	"repository": {Local: true},
	"resilience": {BlamesNoNode: true},
	"services":   {Local: true},
	"site":       {Local: true},
	"storage":    {Local: true},
	"system":     {Local: true},
	"upgrade":    {Local: true},
}

// storedChecks supplies the check traits for results that are read from a file, as storedModules does for modules.
var storedChecks = map[string]*checks.Check{
	checks.NetworkOutboundID: {Local: true},
}

var (
	moduleWithoutTraits = &checks.Module{}
	checkWithoutTraits  = &checks.Check{}
)

func storedModuleTraits(subject string) *checks.Module {
	return cmp.Or(storedModules[subject], moduleWithoutTraits)
}

func storedCheckTraits(checkID string) *checks.Check {
	return cmp.Or(storedChecks[checkID], checkWithoutTraits)
}
