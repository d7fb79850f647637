package report

// This file reads stored reports and results, which an earlier release may have written.

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
)

// Read decodes a JSON report, and returns its run, node names, findings and entries. It sanitizes them, because the
// file may come from anywhere. The parameter name is the file's name, for error messages.
func Read(name string, content []byte) (Report, error) {
	var document struct {
		Report
		Findings []storedResult `json:"findings"`
	}
	if err := json.Unmarshal(content, &document); err != nil {
		return document.Report, fmt.Errorf("%s: %w", name, err)
	}
	stored := document.Report

	// The version is only validated. All known versions decode into the same type, because fields were only ever added.
	if _, err := platform.ParseSchemaVersion(stored.Schema, Schema); err != nil {
		return stored, fmt.Errorf("%s: %w", name, err)
	}

	stored.Run.Kind = outages.KindOf(stored.Run.Kind, stored.Run.Asked)
	stored.Findings = xslices.Map(document.Findings, storedResult.upgrade)
	markSelfReportedProblems(stored.Findings)

	nodes := make([]Node, len(stored.Platform.Nodes))
	for i, node := range stored.Platform.Nodes {
		nodes[i].Name = terminal.SanitizeLine(node.Name)
	}

	stored.restoreIncidents()
	return Report{
		Run:             sanitizeRunInfo(stored.Run),
		Platform:        Platform{Nodes: nodes},
		Entries:         stored.Entries,
		Findings:        stored.Findings,
		acceptedOutages: stored.acceptedOutages,
		cache:           &overviewCache{},
	}, nil
}

// A storedResult is a result as the JSON format has it.
type storedResult struct {
	Result
	ErrorLines []string `json:"error_lines"`
}

// upgrade returns the result in the form that this release uses. Its error lines serve only to group a report that has no
// entries. Such a report does not name the units, but a unit that has error lines is usually the target.
func (s storedResult) upgrade() Result {
	result := s.UpgradeStored()
	if len(s.ErrorLines) > 0 {
		result.declared = &checks.Finding{ErrorLines: s.ErrorLines}
		if unit := checks.ParseTargetName(result.Target).Service; unit != "" {
			result.declared.Units = []string{unit}
		}
	}
	return result
}

// storedCauses returns the root causes of an outage that has several, for a report that has no entries. The format of
// release 0.5.0 has them only as evidence.
func (r Result) storedCauses() []checks.FindingRef {
	var causes []checks.FindingRef
	for line := range strings.Lines(r.Evidence[diagnosis.CausesEvidence]) {
		check, target, _ := strings.Cut(strings.TrimSpace(line), " ")
		causes = append(causes, fault.Ref(check, target))
	}
	return causes
}

// UpgradeStored converts a result that was decoded from a file to the form that this release uses.
// It translates old check IDs and targets, fills in the fields that earlier releases lacked, and sanitizes the text.
func (r Result) UpgradeStored() Result {
	if len(r.Steps) == 0 && r.Remedy != "" { // Releases before 0.3 stored only the remedy's text.
		r.Steps = checks.Remedy{{Run: r.Remedy}}
	}
	if len(r.Sources) == 0 && r.Source != "" { // Version 1 of the format stored only the titles of the sources.
		r.Sources = []Source{{Title: r.Source}}
	}

	// A finding that was merged with similar findings keeps its original message in the evidence. The evidence key is
	// the original status, such as "fail". Restore the status and the message from there.
	for _, status := range checks.Statuses {
		if message := r.Evidence[string(status)]; message != "" && r.BlockedBy != nil {
			r.ungrouped = &ungroupedVerdict{status, message}
		}
	}

	return r.WithCurrentNames().sanitized()
}

// WithCurrentNames returns the result with the check IDs and targets of an earlier release translated to the
// current ones.
func (r Result) WithCurrentNames() Result {
	r.Check, r.Target = checks.TranslateOldCheckName(r.Check, r.Target)
	r.BlockedBy = refWithCurrentNames(r.BlockedBy)
	r.CausedBy = refWithCurrentNames(r.CausedBy)
	return r
}

func refWithCurrentNames(ref *Ref) *Ref {
	if ref == nil {
		return nil
	}
	check, target := checks.TranslateOldCheckName(ref.Check, ref.Target)
	return &Ref{Check: check, Target: target}
}

// moduleTraitsForStoredResults holds the module flags that reports need, such as Local, for results that are read from
// a file. The released formats do not record these flags, and the real modules are not at hand when a file is read.
// Results of the current run never use this table. TestStoredTraitsMatchTheCatalogue keeps it in step with the modules.
var moduleTraitsForStoredResults = map[string]*checks.Module{
	"backup":     {Local: true},
	"clock":      {Local: true},
	"hosts":      {Local: true},
	"inventory":  {SharedFiles: true},
	"network":    {ChecksPaths: true},
	"repository": {Local: true},
	"resilience": {BlamesNoNode: true},
	"services":   {Local: true},
	"s3":         {UserNamesTargets: true},
	"site":       {Local: true, UserNamesTargets: true},
	"storage":    {Local: true},
	"system":     {Local: true},
	"upgrade":    {Local: true},
}

// checkTraitsForStoredResults holds the check flags that reports need, such as Local, for results that are read from a
// file.
var checkTraitsForStoredResults = map[string]*checks.Check{
	checkid.AccessClients:    {Local: true},
	checkid.AccessDomains:    {Local: true},
	checkid.AccessWebmail:    {Local: true},
	"access.directory":       {Local: true},
	checks.NetworkGatewayID:  {Local: true},
	checks.NetworkOutboundID: {Local: true},
	checkid.NetworkFirewall:  {Local: true},

	checkid.SystemArch:     {FixFirst: true},
	checkid.SystemHostname: {FixFirst: true},
	checks.SystemOSID:      {FixFirst: true},

	"directory.tolerance": {Clusters: true},
	"kafka.tolerance":     {Clusters: true},
	"mesh.tolerance":      {Clusters: true},
	"postgres.tolerance":  {Clusters: true},
	"zookeeper.tolerance": {Clusters: true},
}

var (
	moduleWithoutTraits = &checks.Module{}
	checkWithoutTraits  = &checks.Check{}
)

func lookUpStoredModuleTraits(subject string) *checks.Module {
	return cmp.Or(moduleTraitsForStoredResults[subject], moduleWithoutTraits)
}

func lookUpStoredCheckTraits(checkID string) *checks.Check {
	return cmp.Or(checkTraitsForStoredResults[checkID], checkWithoutTraits)
}
