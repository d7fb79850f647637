package control

import (
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
)

// FleetVisits holds the outcome of carbonio-check fleet on each node, by node name.
var FleetVisits = checks.Input[map[string]Visit]{Name: "fleet"}

var visits = &checks.Probe[Visit, checks.NoParams]{Kind: "visit", Targets: visited, Observe: observeVisit}

// A Visit is what became of one.
type Visit struct {
	Why    string        `json:"why,omitempty"`    // it did not come to its end
	Task   string        `json:"task,omitempty"`   // of the playbook, in which it failed
	Silent time.Duration `json:"silent,omitempty"` // for how long it did not answer
	// Options are those that Ansible logged in with, as "--user=admin"; Withheld are the names
	// of more, whose values are not kept.
	Options  []string `json:"options,omitempty"`
	Withheld []string `json:"withheld,omitempty"`
}

func visited(scope checks.Scope, _ checks.Host) ([]checks.Target[Visit], error) {
	came, _ := FleetVisits.Value(scope)
	var out []checks.Target[Visit]
	for _, node := range slices.Sorted(maps.Keys(came)) {
		out = append(out, checks.Target[Visit]{Name: node, Ask: came[node]})
	}
	return out, nil
}

func observeVisit(_ context.Context, _ checks.Host, t checks.Target[Visit]) (checks.NoParams, error) {
	if t.Ask.Why != "" {
		return checks.NoParams{}, errors.New(t.Ask.Why)
	}
	return checks.NoParams{}, nil
}

func judgeVisits(scope checks.Scope, seen checks.Observations) []checks.Finding {
	var out []checks.Finding
	for s := range visits.Results(seen) {
		out = append(out, judgeVisit(scope, s))
	}
	return out
}

// oldPython is how a module of ansible-core 2.17 or newer ends in a Python that it does not support.
var oldPython = regexp.MustCompile(`future feature annotations is not defined|requires (a minimum of )?Python`)

func judgeVisit(scope checks.Scope, s checks.ProbeResult[Visit, checks.NoParams]) checks.Finding {
	node, v := s.Target.Name, s.Target.Ask
	if _, got := s.Data(); got {
		return EveryNode.Pass(s, node, "checked from %s", node)
	}
	if len(v.Options)+len(v.Withheld) == 0 && scope.Topology.Inventory != nil { // release 0.2.0 did not note them
		v.Options = []string{"--inventory=" + scope.Topology.Inventory.File, "--user=root"}
	}
	f := EveryNode.UnknownFromProbe(s, node)
	switch {
	case oldPython.MatchString(v.Why):
		return EveryNode.Unknown(s, node, "the Python of %s is too old for the Ansible of the control node", node).
			Got("%s", checks.TruncateDetail(v.Why)).Want("ansible-core %s to 2.16, which works with the Python 3.6 of RHEL 8", leastCore).
			WithRemedy(checks.RunHere(installation(scope.Vantage(s.Vantage))))
	case strings.Contains(v.Why, "No python interpreters found"):
		return EveryNode.Unknown(s, node, "%s has no Python, which Ansible needs", node).Got("%s", checks.TruncateDetail(v.Why)).
			WithRemedy(checks.RunOn(node, "apt-get install -y python3 || dnf install -y python3"))
	case strings.Contains(v.Why, "Platform unknown on host"): // it could not read the answer to its question for Python
		return EveryNode.Unknown(s, node, "Ansible cannot find the Python of %s, as happens when the shell prints something at login", node).Got("%s", checks.TruncateDetail(v.Why)).
			WithRemedy(v.again(node, "-m raw -a true").Then(checks.Advise("remove what prints this from ~/.bashrc on the node, or set ansible_python_interpreter")), node)
	case v.Silent > 0:
		f = EveryNode.Unknown(s, node, "%s did not answer for %s, in the task %q", node, v.Silent, v.Task)
	}
	return f.CausedBy(checks.PingRef(node), checks.HostsEntryRef(node)).
		WithRemedy(v.again(node, "-e ansible_pipelining=true -m ping -vvv"), node) // pipelining is what sudo's requiretty refuses
}

// again runs a module, logged in as the run was.
func (v Visit) again(node, module string) checks.Remedy {
	if slices.ContainsFunc(slices.Concat(v.Options, v.Withheld), func(o string) bool { return !checks.IsShellSafe(strings.TrimPrefix(o, "--")) }) {
		return nil
	}
	command := strings.Join(slices.Concat([]string{"ansible", node}, v.Options), " ") + " " + module
	if len(v.Withheld) > 0 {
		command += "   # add " + strings.Join(v.Withheld, " and ") + ", as in this run"
	}
	return checks.RunHere(command)
}
