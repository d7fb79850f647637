package preinstall

// This file handles the failures that rest on nodes or roles that nobody has stated. Such a guess neither fails a run, nor
// hides a fault.

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/rolenames"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/hostlist"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// MakeGuessesUnknown gives the status Unknown to each failure that is a guess, and to each group that has no other failure.
func MakeGuessesUnknown(findings []checks.Finding) {
	var failures []*checks.Finding
	membersByGroup := map[checks.FindingRef][]*checks.Finding{}
	for finding := range xslices.Pointers(findings) {
		if finding.Status == checks.Fail {
			failures = append(failures, finding)
			membersByGroup[finding.Whole] = append(membersByGroup[finding.Whole], finding)
		}
	}

	// A group may be a member of another.
	var isGuess func(*checks.Finding) bool
	isGuess = func(failure *checks.Finding) bool {
		if members := membersByGroup[fault.RefOf(failure)]; failure.Sums && len(members) > 0 && xslices.All(members, isGuess) {
			failure.Marks.SetGuess(*members[0].Marks.Guess())
		}
		return failure.Marks.Guess() != nil
	}

	for _, guess := range xslices.Filter(failures, isGuess) {
		guess.Status = checks.Unknown
	}
}

// A Guess is an assumption about the nodes or their roles on which the verdict depends. The zero value means that there is none.
type Guess struct {
	// Caveat is the line for below the verdict.
	Caveat string
	// Condition says when to repeat the run with the Options, as in "If the guess is right". They are empty if only an
	// inventory can settle the guess.
	Condition string
	Options   []Option
}

// An Option is a flag of the command line, with its value.
type Option struct{ Flag, Value string }

var singleServerOption = Option{"--scenario", string(checks.SingleServer)}

// FindGuess returns which entries would fail which servers, and the one command that settles all of them.
func FindGuess(scope checks.Scope, findings []checks.Finding, entries []incident.Incident) Guess {
	var affected, roles, silentHosts []string
	var needsNodes bool
	numbers := map[string][]string{}
	for _, entry := range entries {
		for _, finding := range findingsOf(entry, findings) {
			guess := finding.Marks.Guess()
			if guess == nil || entry.Status != checks.Unknown || judged.OwnStatus(finding) != checks.Unknown {
				continue
			}

			servers := describeServers(*guess)
			affected = xslices.AppendMissing(affected, servers)
			numbers[servers] = xslices.AppendMissing(numbers[servers], strconv.Itoa(entry.Number))
			if finding.Cause == nil || finding.Original.Grouped { // A host whose address has a typo is silent too.
				silentHosts = append(silentHosts, guess.SilentHosts...)
			}
			if len(guess.Roles) > 0 {
				roles = xslices.AppendMissing(roles, rolenames.Word(guess.Roles[0]))
			} else {
				needsNodes = true
			}
		}
	}
	if len(affected) == 0 {
		return Guess{}
	}

	wouldFail := strings.Join(xslices.Map(affected, func(servers string) string {
		return english.Named("number", numbers[servers]) + " would fail " + servers
	}), "; ")
	if !soleserver.CanStateRoles(scope) {
		return Guess{Caveat: wouldFail + ". The nodes and their components are not stated, so name them in an inventory (-i)"}
	}

	var unknowns, conditions []string
	var options []Option
	if needsNodes {
		unknowns = append(unknowns, "the nodes are only a guess from /etc/hosts")
		condition, option := settleNodes(scope, xslices.SortedUnique(silentHosts))
		conditions = append(conditions, condition)
		options = append(options, option)
	}
	if len(roles) > 0 && !slices.Contains(options, singleServerOption) { // A single server has every role.
		unknowns = append(unknowns, "the roles are unknown")
		conditions = append(conditions, "this node will have "+english.ByCount(len(roles), "that role", "those roles"))
		options = append(options, Option{"--role", strings.Join(roles, ",")})
	}
	return Guess{
		Caveat:    wouldFail + ", but " + strings.Join(unknowns, ", and "),
		Condition: "If " + strings.Join(conditions, ", and "),
		Options:   options,
	}
}

// settleNodes returns the option that states the likeliest nodes, and the condition under which it is right.
func settleNodes(scope checks.Scope, silentHosts []string) (condition string, option Option) {
	nodes := platform.NodeNames(scope.Topology.Nodes)
	others := xslices.Filter(nodes, func(name string) bool { return !slices.Contains(silentHosts, name) })
	withoutSilent := "Carbonio will not run on " + english.ListUpTo(silentHosts, maxNamedNodes)

	switch {
	case len(silentHosts) == 0:
		return "the guess is right", Option{"-i", hostlist.Join(nodes)}
	case len(others) == 1:
		return withoutSilent, singleServerOption
	}
	return withoutSilent, Option{"-i", hostlist.Join(others)}
}

// describeServers returns a noun phrase for the servers that have the problem.
func describeServers(guess mark.Guess) string {
	switch {
	case guess.IsOfLoneServer:
		return "a platform without other nodes"
	case len(guess.Roles) == 0:
		return "a platform of several nodes"
	}
	return "a node with the " + strings.Join(xslices.Map(guess.Roles, platform.Component.Title), " or ") + " role"
}
