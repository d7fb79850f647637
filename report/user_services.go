package report

// This file presents the four services that people use: incoming mail, outgoing mail, webmail and mail clients.

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
)

// A serviceResult is the state of a service in its published form.
type serviceResult struct {
	Name  userservice.Service `json:"name"`
	State userservice.State   `json:"state"`
	// Impact tells whether the users of a degraded service notice.
	Impact   userservice.Impact `json:"impact,omitempty"`
	Evidence string             `json:"evidence"`
	// LastSuccess is when the service was last seen to work, if it works or is degraded.
	LastSuccess time.Time `json:"last_success,omitzero"`
	// CausedBy is the most specific cause of the problem that decided the state, if a problem did.
	CausedBy *Ref `json:"caused_by,omitempty"`
	// Waived is set if that problem does not count towards the verdict.
	Waived *Waived `json:"waived,omitempty"`

	// problem is the result that decided the state, or nil.
	problem *Result
	// needsTestAccount is set if the service is merely quiet, and the round trip is switched off.
	needsTestAccount bool
}

// newServiceResults returns the published form of the statuses. The results are those of all findings, in order.
func newServiceResults(statuses []availability.Status, results []Result) []serviceResult {
	return xslices.Map(statuses, func(status availability.Status) serviceResult {
		service := serviceResult{
			Name:        status.Service,
			State:       status.State,
			Impact:      status.Impact,
			Evidence:    terminal.SanitizeLine(status.Evidence),
			LastSuccess: status.LastSuccess.UTC().Truncate(time.Second),

			needsTestAccount: status.NeedsTestAccount,
		}

		if status.Finding >= 0 {
			problem := results[status.Finding]
			service.problem = &problem
			service.CausedBy = new(problem.causeOrSelf())
			service.Waived = problem.Waived
		}
		return service
	})
}

// takeCauseFromIncident replaces the root cause of the given finding with the most specific cause that its incident has.
func (s *serviceResult) takeCauseFromIncident(finding int, incidents []incident.Incident) {
	if i := slices.IndexFunc(incidents, func(listed incident.Incident) bool { return listed.Has(finding) }); i >= 0 {
		s.CausedBy = new(Ref(incidents[i].MostSpecificCause(incident.Ref(*s.CausedBy))))
	}
}

// isDecidedBy reports whether the result is the problem that decided the state. A file has only that problem's cause.
func (s serviceResult) isDecidedBy(result Result) bool {
	if s.problem != nil {
		return result.ref() == s.problem.ref() && result.Vantage == s.problem.Vantage
	}
	return s.CausedBy != nil && result.ref() == *s.CausedBy && result.IsProblem()
}

// Title returns the service's name in words, such as "incoming mail".
func (s serviceResult) Title() string { return s.Name.Title() }

// StateWords returns the state in words, such as "not seen".
func (s serviceResult) StateWords() string { return strings.ReplaceAll(string(s.State), "-", " ") }

// Status returns the status whose symbol and colour stand for the state.
func (s serviceResult) Status() checks.Status {
	switch s.State {
	case userservice.Works:
		return checks.Pass
	case userservice.Degraded:
		return checks.Warn
	case userservice.Broken:
		return checks.Fail
	default:
		return checks.Skip
	}
}

// alarmStatus returns the status that a monitoring system should get, which leaves out what the administrator has
// accepted.
func (s serviceResult) alarmStatus() checks.Status {
	if s.Waived != nil {
		return checks.Skip
	}
	return s.Status()
}

// summary returns the state with its evidence, such as "works: last delivery 2 minutes ago".
func (s serviceResult) summary() string {
	text := s.StateWords() + ": " + s.Evidence
	if s.Waived != nil {
		text += " (waived)"
	}
	return text
}

// explainService returns the evidence for the service's state, with the number of the entry that explains it.
func (o *overview) explainService(service serviceResult) string {
	if service.Waived != nil {
		return service.Evidence + " (waived)"
	}
	if entry := o.entryOfService(service); entry != nil {
		return fmt.Sprintf("%s (see %d)", service.Evidence, entry.number)
	}
	return service.Evidence
}

// servicesOnScreen returns the services that get a line. If neither an MTA nor a proxy took part in the run, one line
// stands for all services about which nothing is known.
func (p *terminalPage) servicesOnScreen(report Report) []serviceResult {
	isUnseen := func(service serviceResult) bool {
		return service.State == userservice.NotSeen && service.CausedBy == nil
	}
	seen := slices.DeleteFunc(slices.Clone(report.Services), isUnseen)
	if p.isVerbose || len(report.Services)-len(seen) < 2 || report.hasVantageWith(platform.ComponentMTA, platform.ComponentProxy) {
		return report.Services
	}

	summary := serviceResult{
		Name:     "mail, webmail",
		State:    userservice.NotSeen,
		Evidence: "no MTA or proxy took part; run carbonio-check fleet",
	}
	if len(seen) > 0 {
		summary.Name = "the others"
	}
	return append(seen, summary)
}

// hasVantageWith reports whether a node with one of the components ran probes.
func (r Report) hasVantageWith(components ...platform.Component) bool {
	return slices.ContainsFunc(r.Platform.Nodes, func(node Node) bool {
		isNode := func(vantage checks.Vantage) bool { return vantage.Node == node.Name }
		isInstalled := func(component platform.Component) bool { return slices.Contains(node.Components, component.Title()) }
		return slices.ContainsFunc(components, isInstalled) && slices.ContainsFunc(r.Run.Vantages, isNode)
	})
}

// drawServices draws a line for each service.
func (p *terminalPage) drawServices(report Report) {
	const (
		titleWidth    = len("incoming mail  ")
		stateWidth    = len("not seen ")
		evidenceStart = len("  x ") + titleWidth + stateWidth + len(" ")
	)

	overview := report.overview()
	for _, service := range p.servicesOnScreen(report) {
		symbol := StatusSymbol(service.Status())
		p.drawMarked(min(evidenceStart, p.Width()*2/5), overview.explainService(service),
			spaced(spaced(symbol)),
			plainSpan(fmt.Sprintf(" %-*s", titleWidth, service.Title())),
			terminal.Span{Text: fmt.Sprintf("%-*s", stateWidth, service.StateWords()), Style: symbol.Style})
	}
}

// drawTestAccountHint draws the command that gives a quiet server evidence of logins, if it lacks that.
func (p *terminalPage) drawTestAccountHint(report Report) {
	if slices.ContainsFunc(report.Services, func(service serviceResult) bool { return service.needsTestAccount }) {
		p.WriteParagraph(4, 4, dimSpan("To have each run log in and send mail, see"), commandSpan(" carbonio-check test-account"))
	}
}
