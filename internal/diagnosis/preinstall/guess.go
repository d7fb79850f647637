package preinstall

// This file tells the user where the verdict rests on nodes or roles that nobody has stated.

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/rolenames"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/hostlist"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Guess is an assumption about the nodes or their roles on which the verdict depends. The zero value means that there is none.
type Guess struct {
	// Caveat is the line for below the verdict.
	Caveat string
	// Condition says when to repeat the run with Flag and its Value, as in "If the guess is right". They are empty if only
	// an inventory can settle the guess.
	Condition, Flag, Value string
}

// FindGuess returns the guess because of which the run fails, or else the one because of which some failures are only warnings.
func FindGuess(scope checks.Scope, findings []checks.Finding, entries []incident.Incident) Guess {
	if guess, isDecisive := findGuessedFailures(scope, findings, entries); isDecisive {
		return guess
	}
	return findLoweredFailures(scope, findings, entries)
}

// findGuessedFailures reports whether the run has failures, and all are about hosts that are only guessed to be nodes.
func findGuessedFailures(scope checks.Scope, findings []checks.Finding, entries []incident.Incident) (Guess, bool) {
	var hosts []string
	for _, entry := range entries {
		for _, finding := range findingsOf(entry, findings) {
			if finding.Status != checks.Fail {
				continue
			}
			guess := finding.Marks.Guess()
			if guess == nil {
				return Guess{}, false
			}
			hosts = append(hosts, guess.Hosts...)
		}
	}
	if hosts = xslices.SortedUnique(hosts); len(hosts) == 0 {
		return Guess{}, false
	}

	guess := Guess{
		Caveat:    "the verdict rests on the guess that Carbonio will also run on " + english.ListUpTo(hosts, maxNamedNodes),
		Condition: "If it will not",
		Flag:      "--scenario",
		Value:     string(checks.SingleServer),
	}
	others := slices.DeleteFunc(platform.NodeNames(scope.Topology.Nodes), func(name string) bool { return slices.Contains(hosts, name) })
	if len(others) > 1 {
		guess.Flag, guess.Value = "-i", hostlist.Join(others)
	}
	return guess, true
}

// findLoweredFailures returns which warnings would fail which servers, and how to find out.
func findLoweredFailures(scope checks.Scope, findings []checks.Finding, entries []incident.Incident) Guess {
	var affected, roles []string
	numbers := map[string][]string{}
	for _, entry := range xslices.Filter(entries, isWarning) {
		for _, finding := range findingsOf(entry, findings) {
			guess := finding.Marks.Guess()
			if guess == nil {
				continue
			}

			servers := describeServers(guess.Roles)
			affected = xslices.AppendMissing(affected, servers)
			numbers[servers] = xslices.AppendMissing(numbers[servers], strconv.Itoa(entry.Number))
			if len(guess.Roles) > 0 {
				roles = xslices.AppendMissing(roles, rolenames.Word(guess.Roles[0]))
			}
		}
	}
	if len(affected) == 0 {
		return Guess{}
	}

	wouldFail := strings.Join(xslices.Map(affected, func(servers string) string {
		return english.Named("number", numbers[servers]) + " would fail " + servers
	}), "; ")

	switch {
	case !soleserver.CanStateRoles(scope):
		return Guess{Caveat: wouldFail + ". The components are unknown, so name them in an inventory (-i)"}
	case len(roles) > 0:
		return Guess{
			Caveat:    wouldFail + ", but the roles are unknown",
			Condition: "If this node will have " + english.ByCount(len(roles), "that role", "those roles"),
			Flag:      "--role",
			Value:     strings.Join(roles, ","),
		}
	}
	return Guess{
		Caveat:    wouldFail + ", but the nodes are only a guess from /etc/hosts",
		Condition: "If the guess is right",
		Flag:      "-i",
		Value:     hostlist.Join(platform.NodeNames(scope.Topology.Nodes)),
	}
}

// describeServers returns a noun phrase for the servers that have one of the roles.
func describeServers(roles []platform.Component) string {
	if len(roles) == 0 {
		return "a platform of several nodes"
	}
	return "a node with the " + strings.Join(xslices.Map(roles, platform.Component.Title), " or ") + " role"
}
