package system

// This file decides whether a machine without Carbonio is in use for something else. The runner then offers no change
// to it, apart from the fix that ends that use.

import (
	"cmp"
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var managedFilesProbe = checks.NewLocalProbe("managed-files", managed.Observe)

// guardProbes show whether a fix may change a machine or a file.
var guardProbes = map[checks.Phase][]checks.AnyProbe{
	checks.Preinstall: {managedFilesProbe, conflictingPackagesProbe, socketsProbe},
	checks.Health:     {managedFilesProbe},
}

// A server on these TCP ports shows another use on every node, even if the node's components do not need the port.
var (
	// mailClientPorts are those of POP3, IMAP and message submission. No stock image opens them.
	mailClientPorts = []int{110, 143, 465, 587, 993, 995}
	smtpAndWebPorts = []int{25, 80, 443}
)

// localMailPorts are the ports on which the mail server of a stock image accepts the machine's own messages.
var localMailPorts = []int{25, 587}

// An otherUse is the evidence that a machine serves something else than Carbonio.
type otherUse struct {
	hasZimbra bool
	listeners []listenerData
}

// findOtherUses returns the evidence for each node that is not installed yet.
func findOtherUses(input judgeInput) map[string]otherUse {
	uses := map[string]otherUse{}
	isCandidate := func(node string) bool { return input.scope.Vantage(node).Phase == checks.Preinstall }

	for result := range socketsProbe.Results(input.observations) {
		if listeners, _ := result.Data(); isCandidate(result.Vantage) {
			required := requiredPorts(input.scope, result.Vantage)
			uses[result.Vantage] = otherUse{listeners: xslices.Filter(listeners, func(listener listenerData) bool {
				return !listener.isPartOf(input.stageOf(result.Vantage)) && listener.showsOtherUse(required)
			})}
		}
	}

	for result := range conflictingPackagesProbe.Results(input.observations) {
		if names, _ := result.Data(); isCandidate(result.Vantage) && slices.ContainsFunc(names, isZimbraPackage) {
			uses[result.Vantage] = otherUse{hasZimbra: true, listeners: uses[result.Vantage].listeners}
		}
	}
	return uses
}

// showsOtherUse reports whether the listener is a foreign mail or web server, or blocks one of the required ports.
func (l listenerData) showsOtherUse(required []platform.Port) bool {
	isOn := func(ports []int) bool { return l.Protocol == "tcp" && slices.Contains(ports, l.Port) }
	isLoopback := l.Address.Unmap().IsLoopback()

	switch {
	case l.Process == selfProcessName, l.isCarbonioUnit(), isLoopback && isOn(localMailPorts):
		return false
	case !isLoopback && (isOn(mailClientPorts) || isOn(smtpAndWebPorts)):
		return true
	}
	return slices.ContainsFunc(required, func(port platform.Port) bool { return listenerBlocksPort(l.Listener, port) })
}

// hasMailUsers reports whether people may depend on the machine for their mail. No command may then stop its servers.
func (u otherUse) hasMailUsers() bool {
	return u.hasZimbra || slices.ContainsFunc(u.listeners, func(listener listenerData) bool {
		return listener.Unit == zimbraUnit || slices.Contains(mailClientPorts, listener.Port)
	})
}

// describe returns the evidence as a clause, or "" if there is none. It names only known programs.
func (u otherUse) describe() string {
	if u.hasZimbra {
		return "Zimbra is installed on it"
	}
	if len(u.listeners) == 0 {
		return ""
	}

	first := slices.MinFunc(u.listeners, func(a, b listenerData) int { return cmp.Compare(a.Port, b.Port) })
	name := "another program"
	if i := slices.IndexFunc(conflictingPrograms, func(p conflictingProgram) bool { return p.ownsListener(first) }); i >= 0 {
		name = conflictingPrograms[i].name
	}
	return fmt.Sprintf("%s listens on port %d", name, first.Port)
}

// isEndedBy reports whether the finding is about one of the listeners, so that its fix frees the machine. The next step of
// an installation counts too, because it is listed after those findings and changes only what is Carbonio's.
func (u otherUse) isEndedBy(finding checks.Finding) bool {
	return !u.hasMailUsers() && slices.ContainsFunc(u.listeners, func(listener listenerData) bool {
		switch finding.Check {
		case installationCheck:
			return true
		case occupiedPortsCheck:
			return finding.Target == listener.portLabel()
		}
		return finding.Check == conflictingSoftwareCheck && slices.ContainsFunc(conflictingPrograms, func(p conflictingProgram) bool {
			return p.name == finding.Target && p.ownsListener(listener)
		})
	})
}

// markWaysOut gives the trait [mark.EndsOtherUse] to the findings whose fix ends a machine's other use. It changes
// the findings in place and returns them.
func markWaysOut(input judgeInput, findings []checks.Finding) []checks.Finding {
	uses := findOtherUses(input)
	for i, finding := range findings {
		if uses[finding.Vantage].isEndedBy(finding) {
			findings[i].Marks.Add(mark.EndsOtherUse)
		}
	}
	return findings
}

// addFacts adds each node's hostname, its stage, its other use and its managed files.
func addFacts(scope checks.Scope, observations checks.Observations, facts checks.Facts) {
	addHostnameFacts(scope, observations, facts)

	input := newJudgeInput(scope, observations)
	for node, found := range input.installations {
		facts.About(node).Stage = found.stage
	}
	for node, use := range findOtherUses(input) {
		facts.About(node).OtherUse = use.describe()
	}
	for result := range managedFilesProbe.Results(observations) {
		files, _ := result.Data()
		facts.About(result.Vantage).ManagedFiles = files.WithKnownTools()
	}
}
