package checkstest

// This file prints the fields that render.go leaves out. What a case does not print, no test protects.

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checklist"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// renderOutcome returns a paragraph for each of a judge's findings and clusters.
func renderOutcome(findings []checks.Finding, clusters []checks.Cluster) []string {
	return append(xslices.Map(findings, renderFindingInFull), xslices.Map(clusters, renderClusterInFull)...)
}

// RenderInFull returns the findings as text for golden files, with every field that a judge can set.
func RenderInFull(findings []checks.Finding) string {
	return renderParagraphs(findings, renderFindingInFull)
}

// A paragraph collects labelled lines.
type paragraph struct{ strings.Builder }

// add adds a line with the values that are not empty, unless all are.
func (p *paragraph) add(label string, values ...string) {
	values = xslices.Filter(values, func(value string) bool { return value != "" })
	if len(values) > 0 {
		fmt.Fprintf(p, "  %s: %s\n", label, indentFollowingLines(strings.Join(values, ", ")))
	}
}

// textIf returns the text if the condition holds, and otherwise "".
func textIf(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

func renderFindingInFull(finding checks.Finding) string {
	var p paragraph
	p.WriteString(renderWithGroupsAndMetrics(finding))

	for i, step := range finding.Remedy {
		p.addStep(fmt.Sprintf("step %d", i+1), step)
	}
	p.add("node", textIf(finding.Peer == "", finding.Node))
	p.add("reason", finding.Reason.String())
	p.add("error code", string(finding.ErrorCode))
	p.add("units", finding.Units...)
	p.add("marks",
		textIf(finding.ExplainsUnits, "explains its units"),
		textIf(finding.IsSymptom, "symptom"),
		textIf(finding.MayBeConsequence, "may be a consequence"),
		textIf(finding.StandsOnUnknowns, "stands on unknowns"),
		textIf(finding.Waivable, "waivable"),
		textIf(finding.Defect, "defect"),
		textIf(finding.Passes != 0, fmt.Sprintf("%d passes", finding.Passes)),
		textIf(finding.Nodes != 0, fmt.Sprintf("%d nodes", finding.Nodes)),
	)
	p.addMarks(finding.Marks)

	for _, effect := range finding.Effects {
		p.addEffect(effect)
	}
	for _, premise := range finding.Premises {
		p.add("premise", string(premise.Name), premise.Value, premise.Origin, textIf(premise.IsInferred, "inferred"))
	}
	if item := finding.Checklist; item != (checklist.Item{}) {
		p.add("checklist", string(item.Stage), strconv.Itoa(item.Position), textIf(item.IsDangerous, "dangerous"))
	}
	p.add("notes", strings.Join(finding.Notes, "\n"))
	p.add("error lines", strings.Join(finding.ErrorLines, "\n"))
	for _, source := range finding.Sources {
		p.add("source", source.Title, source.Detail, source.Address)
	}
	return p.String()
}

func (p *paragraph) addMarks(marks mark.Set) {
	for _, fault := range marks.Faults() {
		p.add("fault", checks.FaultRef(fault).String())
	}
	for _, trait := range marks.Traits() {
		p.add("trait", string(trait))
	}
	for _, spare := range marks.LostSpares() {
		p.add("lost spare", spare.Of, strings.Join(spare.DownNodes, " "))
	}
	p.addAttempts("failed", marks.Failures())
	p.addAttempts("succeeded", marks.Successes())
	p.add("shown under", marks.Subject())
	p.add("has used", marks.UsedUnit())
	if obstacle := marks.Obstacle(); obstacle != nil {
		p.add("obstacle", obstacle.Check, obstacle.Target, textIf(obstacle.IsReportedHere, "reported here"))
	}
	if omission := marks.Omission(); omission != nil {
		p.add("not checked", omission.Name, omission.Reason)
	}
	if revision := marks.Revision(); revision != nil {
		replacement, _ := revision.Finding.(checks.Finding)
		condition := "if healthy"
		if revision.IfStopped != "" {
			condition = "if " + revision.IfStopped + " fails"
		}
		p.add(condition, string(replacement.Status), replacement.Message.String())
	}
	if public := marks.PublicCertificate(); public != nil {
		p.add("serves", fmt.Sprintf("%+v", *public))
	}
	for _, unit := range slices.Sorted(maps.Keys(marks.CrashLines())) {
		p.add("crash of "+unit, marks.CrashLines()[unit]...)
	}
	if guess := marks.Guess(); guess != nil {
		roles := xslices.Map(guess.Roles, platform.Component.Title)
		nodes := cmp.Or(textIf(guess.IsOfLoneServer, "no other node"), "several nodes")
		p.add("rests on a guess", cmp.Or(strings.Join(slices.Concat(roles, guess.SilentHosts), ", "), nodes))
	}
	p.add("bytes",
		textIf(marks.OccupiedBytes() > 0, fmt.Sprintf("%d occupied", marks.OccupiedBytes())),
		textIf(marks.DiskBytes() > 0, fmt.Sprintf("%d on the disk", marks.DiskBytes())))
	p.add("caveat", marks.Caveat())
	p.add("closes", xslices.Map(marks.ClosedPorts(), strconv.Itoa)...)
	if layout := marks.Layout(); layout != nil && layout.Entrance != nil {
		p.add("preferred entrance", layout.Entrance.Preferred...)
		p.add("standby entrance", layout.Entrance.Standbys...)
	}
}

func (p *paragraph) addAttempts(label string, attempts mark.Attempts) {
	for _, way := range slices.Sorted(maps.Keys(attempts)) {
		p.add(label, way, attempts[way].UTC().Format(time.RFC3339))
	}
}

func (p *paragraph) addEffect(effect userservice.Effect) {
	p.add("effect", string(effect.Service), string(effect.State), effect.Evidence, string(effect.Role), effect.Node,
		textIf(effect.TurnsClientsAway, "turns clients away"),
		textIf(effect.IfConfirmed != "", "if confirmed: "+effect.IfConfirmed),
		textIf(effect.IsFirstHand, "first hand"),
		textIf(!effect.At.IsZero(), effect.At.UTC().Format(time.RFC3339)))
}

// addStep adds what the text of a fix does not show of one step.
func (p *paragraph) addStep(label string, step checks.Step) {
	p.add(label,
		textIf(step.Here, "here"),
		textIf(step.ReadOnly, "read-only"),
		textIf(step.Repeatable, "repeatable"),
		textIf(step.IsText, "text"),
		textIf(step.IsAside, "aside"),
		textIf(step.Restarts != "", "restarts a member of "+step.Restarts),
		textIf(step.IdentifiesMachine, "identifies the machine"),
		textIf(len(step.Writes()) > 0, "writes "+strings.Join(step.Writes(), " ")),
	)

	automation := step.Automation
	if automation == nil {
		return
	}

	p.add(label+" is withheld", automation.Withheld, textIf(automation.OnlyBeforeInstallation, "after the installation"))
	for _, address := range automation.Addresses {
		p.add(label+" address", address.Node, address.Address.String())
	}
	for _, condition := range automation.Preconditions {
		p.add(label+" requires", condition.Path, condition.Expected, textIf(condition.OfChecksum, "by checksum"),
			textIf(condition.MustNotMatch, "not"), condition.Pattern)
	}
	for _, edit := range automation.Edits {
		p.add(label+" edits", slices.Concat([]string{edit.Path}, fixtext.EditLines(edit))...)
	}
	p.add(label+" is done if", automation.DoneTest.String())
	p.add(label+" is shown", textIf(automation.HasPlainCommand, "as a command"))
	for _, task := range automation.Tasks {
		p.add(label+" task", slices.Concat([]string{task.Module}, renderTaskValues(task.Args), renderTaskValues(task.Keywords))...)
	}
}

// renderTaskValues returns the values by name. A script appears as its hash, because many cases would repeat it.
func renderTaskValues(values map[string]checks.TaskValue) []string {
	const maxLines = 10

	return xslices.Map(slices.Sorted(maps.Keys(values)), func(name string) string {
		value := fmt.Sprint(values[name])
		if strings.Count(value, "\n") > maxLines {
			value = fmt.Sprintf("sha256:%.4x", sha256.Sum256([]byte(value)))
		}
		return name + "=" + strings.ReplaceAll(value, "\n", `\n`)
	})
}

func renderClusterInFull(cluster checks.Cluster) string {
	var p paragraph
	p.WriteString(renderCluster(cluster))

	p.add("check", cluster.Check.ID)
	for _, member := range slices.Sorted(maps.Keys(cluster.Requires)) {
		p.add(member+" requires", xslices.Map(cluster.Requires[member], checks.FindingRef.String)...)
	}
	for _, member := range slices.Sorted(maps.Keys(cluster.Obstacles)) {
		p.add(member+" is hindered by", cluster.Obstacles[member].String())
	}
	for _, status := range cluster.Statuses {
		facts := []string{status.Role, status.Presence.String(), status.Detail}
		if status.Lag.IsMeasured() {
			facts = append(facts, status.Lag.Heading()+" "+status.Lag.String())
		}
		p.add(status.Node+" is", summary.Join(facts...))
	}
	return p.String()
}
