package control

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// FleetVisits holds the outcome of carbonio-check fleet on each node, by node name.
var FleetVisits = checks.Input[map[string]Visit]{Name: "fleet"}

// isFleetNode reports whether carbonio-check fleet has started this run on a node. Only the control node has visits.
func isFleetNode(scope checks.Scope) bool {
	visits, isFleetRun := FleetVisits.Value(scope)
	return isFleetRun && len(visits) == 0
}

// fleetVisitProbe performs no I/O. It records whether "carbonio-check fleet" could run on each node (FleetVisits), so
// that this is stored like any other observation.
var fleetVisitProbe = &checks.Probe[Visit, checks.NoParams]{
	Kind:    "visit",
	Targets: fleetVisitTargets,
	Observe: observeFleetVisit,
}

// A Visit is the outcome of Ansible's attempt to run carbonio-check on one node.
type Visit struct {
	// Why is the error that kept Ansible from running carbonio-check on the node. It is empty on success.
	Why string `json:"why,omitempty"`
	// Task is the playbook task that failed on the node.
	Task string `json:"task,omitempty"`
	// Silent is how long the node did not respond before Ansible was stopped. It is 0 if the node responded.
	Silent time.Duration `json:"silent,omitempty"`
	// Options are the command-line options that Ansible logged in with, such as "--user=admin".
	Options []string `json:"options,omitempty"`
	// Withheld names further login options, whose values are not recorded.
	Withheld []string `json:"withheld,omitempty"`
}

func fleetVisitTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[Visit], error) {
	visits, _ := FleetVisits.Value(scope)

	var targets []checks.Target[Visit]
	for _, node := range slices.Sorted(maps.Keys(visits)) {
		targets = append(targets, checks.Target[Visit]{Name: node, Ask: visits[node]})
	}
	return targets, nil
}

func observeFleetVisit(_ context.Context, _ checks.Host, target checks.Target[Visit]) (checks.NoParams, error) {
	if target.Ask.Why != "" {
		return checks.NoParams{}, errors.New(target.Ask.Why)
	}
	return checks.NoParams{}, nil
}

// oldPythonErrorPattern matches the errors of ansible-core 2.17 and later on a node whose Python is too old.
var oldPythonErrorPattern = lazyregexp.New(`future feature annotations is not defined|requires (a minimum of )?Python`)

// requireTTYPattern matches the action plugin's error for sudo's option requiretty, and sudo's own, which is what
// observations of releases up to 0.4.0 hold.
var requireTTYPattern = lazyregexp.New(`\(requiretty\)|you must have a tty to run sudo`)

func judgeFleetVisit(
	scope checks.Scope, result checks.ProbeResult[Visit, checks.NoParams], refusals rootRefusals, unverified []string,
) checks.Finding {
	node := result.Target.Name
	if _, ok := result.Data(); ok {
		return FleetNodesCheck.Pass(result, node, "the checks ran on %s", node)
	}

	visit := result.Target.Ask.orUsualOptions(scope)
	finding := FleetNodesCheck.UnknownFromProbe(result, node)
	switch {
	case visit.wasRefusedAsRoot():
		return FleetNodesCheck.Unknown(result, node, "%s refuses the login as root", node).
			Got("%s", checks.TruncateErrorDetail(visit.Why)).
			CausedBy(sshCheck.Ref(node)).
			WithRemedy(refusals.remedy(node))
	case visit.hasUnverifiedHostKey():
		return FleetNodesCheck.Unknown(result, node,
			"%s was not checked, because its checks need secrets and its SSH host key is not verified", node).
			Want("the host key in known_hosts").
			WithRemedy(verifyHostKeysRemedy(scope, unverified))
	case oldPythonErrorPattern.MatchString(visit.Why):
		return FleetNodesCheck.Unknown(result, node, "Python on %s is too old for the control node's Ansible version", node).
			Got("%s", checks.TruncateErrorDetail(visit.Why)).
			Want("ansible-core %s to 2.16, which works with the Python 3.6 of RHEL 8", minAnsibleCoreVersion).
			WithRemedy(installAnsibleRemedy("python3"))
	case strings.Contains(visit.Why, "No python interpreters found"):
		return FleetNodesCheck.Unknown(result, node, "Python is not installed on %s, but Ansible needs it", node).
			Got("%s", checks.TruncateErrorDetail(visit.Why)).
			WithRemedy(checks.Fixf("Install Python 3.").
				DoOn(node, fix.InstallPackage{Name: "python3"}))

	case strings.Contains(visit.Why, "Platform unknown on host"):
		// Ansible could not parse the output of its Python discovery on the node.
		remedy := checks.Fixf("Remove the commands that print text at login from ~/.bashrc on %s, or set "+
			"ansible_python_interpreter.", node).
			Then(visit.ansibleRemedy(checks.Fixf("The following command shows the text that is printed at login."), node, "-m raw -a true"))
		return FleetNodesCheck.Unknown(result, node,
			"Ansible cannot find Python on %s, probably because the shell prints text at login", node).
			Got("%s", checks.TruncateErrorDetail(visit.Why)).
			WithRemedy(remedy)
	case requireTTYPattern.MatchString(visit.Why):
		return FleetNodesCheck.Unknown(result, node,
			"sudo on %s requires a terminal (requiretty), which breaks Ansible's pipelining", node).
			WithRemedy(visit.withoutPipeliningRemedy())
	case strings.Contains(visit.Why, "there is nothing to upgrade"):
		return FleetNodesCheck.Unknown(result, node, "there is nothing to upgrade because Carbonio is not installed on %s", node).
			WithRemedy(checks.Fixf("Before an installation, run fleet without \"upgrade\". To check only the installed nodes, " +
				"choose them with Ansible's --limit."))
	case visit.Silent > 0:
		finding = FleetNodesCheck.Unknown(result, node, "%s did not respond for %s during the task %q", node, visit.Silent,
			visit.Task)
	}

	// The remedy enables pipelining, because the run that failed used it.
	remedy := visit.ansibleRemedy(checks.Fixf("Find out where Ansible fails."), node,
		"-e ansible_pipelining=true -m ping -vvv")
	return finding.
		CausedBy(fault.DownNodeRefs(node)...).
		CausedBy(checks.HostsEntryRef(node), fault.SharedMachine.On(node).Ref(), sshCheck.Ref(node)).
		WithRemedy(remedy)
}

// withVisitHeadline returns the finding on a failed visit with a headline of its own. It is unknown, so it would otherwise
// get that of the whole module.
func withVisitHeadline(finding checks.Finding, visit Visit) checks.Finding {
	if visit.Silent > 0 || reactionInError(visit.Why) == mark.Dropped {
		return headline.MarkSilentNode(finding)
	}
	finding.Marks.SetHeadline(FleetNodesCheck.Headline)
	return finding
}

// ansibleRemedy returns the sentence followed by a command that runs an Ansible module on the hosts, with the options
// that "carbonio-check fleet" used.
func (v Visit) ansibleRemedy(sentence checks.Remedy, hosts string, moduleArgs shell.Format) checks.Remedy {
	command := shell.Join(" ", shell.Commandf("ansible %s", hosts), joinOptions(v.Options), shell.Commandf(moduleArgs))
	return v.remindOfWithheldOptions(sentence.RunHere("%s", command))
}

// withoutPipeliningRemedy returns the remedy that repeats the run with the same login, but without pipelining.
func (v Visit) withoutPipeliningRemedy() checks.Remedy {
	sentence := checks.Fixf("Repeat the run without pipelining, and keep any other arguments that you gave. " +
		"Any secrets then pass through a temporary file on the node.")
	return v.fleetRemedy(sentence, shell.Commandf("-e ansible_ssh_pipelining=false"))
}

// fleetRemedy returns the sentence followed by a command that runs fleet with the same login, and further options for Ansible.
func (v Visit) fleetRemedy(sentence checks.Remedy, further shell.Command) checks.Remedy {
	inventories := xslices.Map(xslices.Filter(v.Options, isInventoryOption), func(option string) shell.Command {
		return shell.Commandf("-i %s", strings.TrimPrefix(option, "--inventory="))
	})
	ansibleOptions := shell.Join(" ", shell.Commandf("--"), joinOptions(v.LoginOptions()), further)

	// Ansible's options get a line of their own, so that a long list of names does not tear them apart.
	return v.remindOfWithheldOptions(sentence.RunHere("carbonio-check fleet %s \\\n  %s", shell.Join(" ", inventories...), ansibleOptions))
}

// orUsualOptions returns the visit, with the options that Carbonio's manual shows if it has none. Release 0.2.0 did not
// record them.
func (v Visit) orUsualOptions(scope checks.Scope) Visit {
	if len(v.Options)+len(v.Withheld) == 0 && scope.Topology.Inventory != nil {
		v.Options = []string{"--inventory=" + scope.Topology.Inventory.File, "--user=root"}
	}
	return v
}

// without returns the visit without the options that have the given flags.
func (v Visit) without(flags ...string) Visit {
	v.Options = xslices.Filter(v.Options, func(option string) bool {
		flag, _, _ := strings.Cut(option, "=")
		return !slices.Contains(flags, flag)
	})
	return v
}

// joinOptions returns recorded options, such as "--user=admin", as a part of a command.
func joinOptions(options []string) shell.Command {
	return shell.Join(" ", xslices.Map(options, func(option string) shell.Command {
		return shell.Commandf("--%s", strings.TrimPrefix(option, "--"))
	})...)
}

func isInventoryOption(option string) bool { return strings.HasPrefix(option, "--inventory=") }

// remindOfWithheldOptions adds a step to a remedy whose command lacks the options that were not recorded.
func (v Visit) remindOfWithheldOptions(remedy checks.Remedy) checks.Remedy {
	if len(v.Withheld) > 0 {
		return remedy.Then(checks.Fixf("When you run the command above, add the options that you used for this run (%s).", v.Withheld))
	}
	return remedy
}

// sshFailurePattern matches the errors of Ansible's ssh plugin, without and with pipelining.
var sshFailurePattern = lazyregexp.New(`Failed to connect to the host via ssh|Make sure this host can be reached over ssh`)

// failedAtLogin reports whether ssh could not log in, as opposed to a later failure such as that of sudo.
func (v Visit) failedAtLogin() bool { return sshFailurePattern.MatchString(v.Why) }

// hasUnverifiedHostKey reports whether the action plugin has logged in, but has kept back the node's secrets.
func (v Visit) hasUnverifiedHostKey() bool {
	return strings.Contains(v.Why, "the SSH host key is not verified")
}

// listUnverifiedNodes returns the nodes for which [Visit.hasUnverifiedHostKey] holds. They get the same fix, so that the
// report shows them as one problem.
func listUnverifiedNodes(observations checks.Observations) []string {
	var nodes []string
	for result := range fleetVisitProbe.Results(observations) {
		if result.Target.Ask.hasUnverifiedHostKey() {
			nodes = append(nodes, result.Target.Name)
		}
	}
	return nodes
}

// deniedUserPattern captures the user in ssh's refusal, who may come from ansible.cfg or ssh's own configuration.
var deniedUserPattern = lazyregexp.New(`([\w.-]+)@\S+: Permission denied`)

// user returns as whom Ansible has tried to log in, or "" if that is not known.
func (v Visit) user() string {
	if match := deniedUserPattern.FindStringSubmatch(v.Why); match != nil {
		return match[1]
	}

	for _, option := range slices.Backward(v.Options) {
		if user, isUser := strings.CutPrefix(option, "--user="); isUser {
			return user
		}
	}
	return ""
}

// LoginOptions returns the options of the visit that are safe to paste, apart from those that name the inventory.
func (v Visit) LoginOptions() []string {
	return xslices.Filter(v.Options, func(option string) bool {
		return shell.IsPlain(strings.TrimPrefix(option, "--")) && !isInventoryOption(option)
	})
}

// FindFleetVisit returns one of the visits among the observations of all subjects. All visits of a run have the same
// options. It finds none unless "carbonio-check fleet" made the observations, in version 0.3.0 or later.
func FindFleetVisit(observations []checks.Observation) (Visit, bool) {
	ofControl := xslices.Filter(observations, func(o checks.Observation) bool { return o.Subject == moduleName })
	for result := range fleetVisitProbe.Results(checks.NewObservations(ofControl)) {
		if len(result.Target.Ask.Options) > 0 {
			return result.Target.Ask, true
		}
	}
	return Visit{}, false
}
