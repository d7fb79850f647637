package site

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
)

func judge(scope checks.Scope, record checks.Observations) ([]checks.Finding, []checks.Cluster) {
	byNode := map[string][]checks.Finding{}
	for s := range runs.Results(record) {
		byNode[s.Vantage] = append(byNode[s.Vantage], described(judgeRun(s), entries.Value(scope)))
	}
	out := misnamed(scope)
	for _, v := range scope.Vantages {
		ran := byNode[v.Node]
		out = append(append(out, ran...), notRun(scope, v.Node, ran)...)
	}
	return out, nil
}

func judgeRun(s checks.ProbeResult[call, result]) checks.Finding {
	name, program := s.Target.Name, s.Target.Ask.Program
	r, seen := s.Data()
	switch why := s.ProbeError(); {
	case why.Code == checks.CodeTimeout:
		return command.Unknown(s, name, "%s did not finish within %.0f seconds and was killed", program, timeLimit.Seconds())
	case why.Code == checks.CodeOther, why.Code == checks.CodePermissionDenied:
		return command.Unknown(s, name, "%s", why)
	case !seen:
		return command.UnknownFromProbe(s, name)
	case r.Missing:
		return command.Unknown(s, name, "%s is not installed on %s", program, s.Vantage)
	}
	f := judgeStatus(s, r)
	if r.Performance != "" {
		f = f.WithEvidence("data", "%s", checks.Amount(r.Performance))
	}
	return f
}

func judgeStatus(s checks.ProbeResult[call, result], r result) checks.Finding {
	name, said := s.Target.Name, r.said()
	exited := checks.Textf("%s exited with status %s", s.Target.Ask.Program, strconv.Itoa(r.Status))
	message := withAmounts(said)
	if said == "" {
		message = checks.Textf("%s and no message", exited)
	}
	switch r.Status {
	case 0:
		return command.Pass(s, name, "%s", message)
	case 1:
		return command.Warn(s, name, "%s", message)
	case 2:
		return command.Fail(s, name, "%s", message)
	case 3:
		return command.Unknown(s, name, "%s", message)
	}
	return command.Unknown(s, name, "%s, not 0 to 3: %s", exited, withAmounts(cmp.Or(r.Stderr, said, "no message")))
}

// said is the line that tells most. A plugin that is given a wrong option prints its usage, and
// names the option on standard error.
func (r result) said() string {
	switch {
	case r.Binary:
		return "its output is not text"
	case r.Message == "", strings.HasPrefix(r.Message, "Usage:"):
		return cmp.Or(r.Stderr, r.Message)
	}
	return r.Message
}

// amount is a number, with a unit that may change with it, or the day or month of a date. The
// digit of "mta2" is none.
var amount = regexp.MustCompile(`[-+]?\b\d(?:[\w.,:+-]*\w)?(?: (?:[kKMGT]i?B|ms|(?:second|minute|hour|day)s?)\b)?` +
	`|\b(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b`)

// withAmounts is what a plugin said, as a text whose timings and dates are no news.
func withAmounts(said string) checks.Text {
	var parts []checks.Text
	from := 0
	for _, at := range amount.FindAllStringIndex(said, -1) {
		parts = append(parts, checks.Textf("%s%s", said[from:at[0]], checks.Amount(said[at[0]:at[1]])))
		from = at[1]
	}
	return checks.JoinTexts(append(parts, checks.Textf("%s", said[from:])), "")
}

// described adds the administrator's own words. They are from the configuration of whoever
// judges: a node must not be able to supply what somebody pastes.
func described(f checks.Finding, all []Entry) checks.Finding {
	i := slices.IndexFunc(all, func(e Entry) bool { return e.Name == f.Target })
	if i < 0 {
		return f
	}
	if title := tidy(all[i].Title); title != "" {
		f = f.Want("%s", title)
	}
	if f.Status != checks.Warn && f.Status != checks.Fail {
		return f
	}
	if reason := tidy(all[i].Reason); reason != "" {
		f = f.WithEvidence("why", "%s", reason)
	}
	return f.WithRemedy(steps(cmp.Or(all[i].Remedy, "run it by hand for its full output: see "+all[i].Name+" under site: in the configuration")))
}

// steps are those of a remedy: a line that begins with "$ " is to be pasted, any other is advice.
func steps(remedy string) checks.Remedy {
	var out checks.Remedy
	for line := range strings.Lines(remedy) {
		switch text, paste := strings.CutPrefix(strings.TrimSpace(line), "$ "); {
		case paste:
			out = out.Then(checks.RunHere(text))
		case text != "":
			out = out.Then(checks.Advise(strings.TrimPrefix(text, "# ")))
		}
	}
	return out
}

// notRun accounts for what a node did not run. Its skip is not the runner's "not configured",
// which every report would list: having no commands of one's own is no omission.
func notRun(scope checks.Scope, vantage string, ran []checks.Finding) []checks.Finding {
	var out []checks.Finding
	node, from := scope.Node(vantage), checks.Unobserved(vantage)
	for _, e := range entries.Value(scope) {
		switch {
		case slices.ContainsFunc(ran, func(f checks.Finding) bool { return f.Target == e.Name }):
		case e.runsOn(node):
			out = append(out, command.Unknown(from, e.Name, "the observations have no result for it: observe again with this configuration"))
		case len(e.Components) > 0 && scope.Topology.Inventory == nil:
			out = append(out, command.Skip(from, e.Name, "its components were not found on this node; an inventory (-i) would tell for certain"))
		}
	}
	if len(out)+len(ran) == 0 {
		out = append(out, command.Skip(from, "", "no command for this node under site: in the configuration (-c)"))
	}
	return out
}

// misnamed finds the commands that a misspelled node would keep from ever being run.
func misnamed(scope checks.Scope) []checks.Finding {
	if scope.Topology.Inventory == nil {
		return nil
	}
	var out []checks.Finding
	known := namesOf(scope.Topology.Nodes...)
	for _, e := range entries.Value(scope) {
		if i := slices.IndexFunc(e.Nodes, func(n string) bool { return !slices.Contains(known, strings.ToLower(n)) }); i >= 0 {
			out = append(out, command.Unknown(checks.Unobserved(""), "nodes of "+e.Name,
				"the entry on line %d of the configuration names %s, which is not in the inventory%s", e.line, e.Nodes[i], didYouMean(e.Nodes[i], known)))
		}
	}
	return out
}
