package mesh

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// This file judges the token with which an agent registers its services.

// judgeUnknownAgentToken returns the failure for an agent whose default token the mesh does not know. The remedy
// creates a token as Carbonio's setup does, with a policy that is named after the agent's Consul member name. The
// source is CreateACLToken in pkg/command/common.go of service-discover.
func (s meshState) judgeUnknownAgentToken() checks.Finding {
	return s.withNewTokenRemedy(agentCheck.Fail(s, s.Vantage,
		"Consul does not recognize this agent's default token, so requests that use it are rejected").
		Got("ACL not found"))
}

// lacksAgentToken reports whether the agent has lost its token, which it keeps in its data directory. Such an agent hides
// even itself. So does one whose administrator has set only the token for its own requests, so the agent's log or the
// servers' list of services must confirm the fault.
func (s meshState) lacksAgentToken(witnesses []meshState) bool {
	if s.Members.Err != classifyAgentError(errFilteredByACL) {
		return false
	}
	if slices.ContainsFunc(s.localServers[s.Vantage].ErrorLines, deniedAgentPattern.MatchString) {
		return true
	}

	hasServices := s.scope.Node(s.Vantage).Has(platform.ComponentMailstore, platform.ComponentMTA, platform.ComponentProxy)
	return hasServices && slices.ContainsFunc(witnesses, func(witness meshState) bool { return witness.listsNoServiceOn(s.Vantage) })
}

// deniedAgentPattern matches the error with which the servers refuse an agent's own requests.
var deniedAgentPattern = lazyregexp.New(`Permission denied: .* lacks permission '(?:node|service|intention):`)

// listsNoServiceOn reports whether this agent sees the services of other nodes, but none of the given one.
func (s meshState) listsNoServiceOn(node string) bool {
	members := slices.Concat(slices.Collect(maps.Values(s.Services.Value.NodesByService))...)
	return len(members) > 0 && !slices.Contains(xslices.Map(members, s.nodeOfMember), node)
}

func (s meshState) judgeMissingAgentToken() checks.Finding {
	finding := agentCheck.Fail(s, s.Vantage, "the Consul agent on %s has no token with which to register its services", s.Vantage).
		Got("a token without permissions, or none")
	return headline.Mark(s.withNewTokenRemedy(finding), "Consul has no token", "Consul has its token again")
}

func (s meshState) withNewTokenRemedy(failure checks.Finding) checks.Finding {
	rolePrefix := "agent-"
	if s.Target.Ask.Server {
		rolePrefix = "server-"
	}
	policy := cmp.Or(s.preferredMemberOfNode(s.Vantage).Name, rolePrefix+strings.ReplaceAll(s.Vantage, ".", "-"))

	remedy := checks.Fixf("Give the agent a new token. The first command prompts for the cluster credential password.").
		RunHere(exportAdminTokenCommand+` &&
token=$(consul acl token create -policy-name %s | awk '/^SecretID/ {print $2}') &&
consul acl set-agent-token default "${token:?}"`, policy)

	return failure.Want("a token with the policy %s", policy).WithRemedy(remedy)
}
