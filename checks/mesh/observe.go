package mesh

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// These limits bound the size of an observation. They are high enough for a mesh of more than a thousand nodes.
const (
	maxMembers      = 5_000
	maxHealthChecks = 50_000
	maxServers      = 100
)

// carbonioCheckServiceName is the Consul service whose health check runs carbonio-check
// (packaging/monitoring/consul.hcl). The probe ignores this service. Otherwise one failed run would make the service
// critical, which would fail every later run.
const carbonioCheckServiceName = "carbonio-check"

// errAgentUnresponsive means that the Consul agent itself hangs: it does not reply even to a request that it can serve
// alone.
var errAgentUnresponsive = errors.New("the agent does not respond")

// agentParams tells the agent probe where to find the administration token.
type agentParams struct {
	// Token refers to the administration token that the user configured in the setting logins.mesh_token.
	Token platform.SecretRef `json:"token,omitzero"`
	// Server is set if the node is a mesh server, which holds the token in its credentials file.
	Server bool `json:"server,omitempty"`
}

// agentTargets lists what the agent probe examines: a single item for the local Consul agent.
func agentTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[agentParams], error) {
	self := scope.Self().Node
	return []checks.Target[agentParams]{{
		Name:    agentAddress,
		Node:    self,
		Address: agentAddress,
		Ask:     agentParams{Token: meshTokenSetting.Value(scope), Server: scope.Node(self).Has(platform.ComponentMesh)},
	}}, nil
}

// observeAgent queries the local Consul agent and returns its replies. If there is no leader, it skips the requests
// that need one, because each would take seconds to fail.
func observeAgent(ctx context.Context, host checks.Host, target checks.Target[agentParams]) (agentReport, error) {
	client := newConsulClient(host)
	defer client.Close()

	var report agentReport
	client.token, report.Token = findAdminToken(ctx, host, target.Ask)

	var requests sync.WaitGroup
	defer requests.Wait()
	requests.Go(func() { report.Peers = fetchPeers(ctx, client) })
	requests.Go(func() {
		report.Members = fetchList[gossipMember](ctx, client, "/v1/agent/members?segment=_all", maxMembers)
	})

	var err error
	report.Leader, err = fetchLeader(ctx, client)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return agentReport{Contact: peer.Contact{State: peer.Refused}}, nil
	case errors.Is(err, errAgentUnresponsive):
		return agentReport{Contact: peer.Contact{State: peer.AcceptsButSilent}}, nil
	case err != nil:
		return agentReport{}, err
	}

	if report.Leader.Value != "" {
		requests.Go(func() { report.Services = fetchServiceHealth(ctx, client, readDefinitionSecrets(host)) })
		requests.Go(func() { report.AgentTokenUnknown = isAgentTokenUnknown(ctx, client) })
		if client.token != "" {
			requests.Go(func() { report.Autopilot = fetchAutopilot(ctx, client) })
		}
	}
	requests.Wait()

	// A timeout may mean that the leader was lost in the meantime, so query the leader again.
	if report.Services.Err.Code == checks.CodeTimeout {
		if leader := fetchValue[string](ctx, client.getWithoutToken, leaderAPIPath); leader.succeeded() {
			report.Leader = leader
		}
	}
	return report, nil
}

// fetchLeader returns the leader's address, and waits a while if an election is in progress.
// If a request hangs, it retries once, because the agent may have forwarded the request to a server that has just died.
func fetchLeader(ctx context.Context, client consulClient) (apiReply[string], error) {
	var leader apiReply[string]
	request := func() error {
		requestCtx, cancel := checks.WithTimeFraction(ctx, 0.5)
		defer cancel()
		return client.getWithoutToken(requestCtx, leaderAPIPath, &leader.Value)
	}
	isHang := func(err error) bool { return errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil }

	electionCtx, cancel := checks.WithTimeFraction(ctx, 0.3)
	defer cancel()

	err := request()
	for err == nil && leader.Value == "" && checks.WaitBeforeRetry(electionCtx) {
		err = request()
	}
	if isHang(err) {
		err = request()
	}

	if _, ok := errors.AsType[*agentError](err); ok {
		return failedReply[string](err), nil
	}
	if !isHang(err) {
		return leader, err
	}

	// The agent answers a request for "/" without contacting a Consul server. This request therefore shows whether the
	// agent itself hangs, or only the servers do.
	rootCtx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	if _, err = client.Get(rootCtx, "http://"+agentAddress+"/", nil); isHang(err) {
		return leader, errAgentUnresponsive
	}
	return apiReply[string]{Err: checks.ProbeError{Code: checks.CodeTimeout}}, err
}

// fetchPeers returns the Raft addresses of the servers.
func fetchPeers(ctx context.Context, client consulClient) apiReply[[]string] {
	peers := fetchValue[[]string](ctx, client.getWithoutToken, "/v1/status/peers")
	if len(peers.Value) > maxServers {
		return apiReply[[]string]{Err: tooManyEntriesError(len(peers.Value), maxServers)}
	}
	return peers
}

// isAgentTokenUnknown reports whether the leader rejects the default token, which the agent adds to any request
// that has no token of its own.
func isAgentTokenUnknown(ctx context.Context, client consulClient) bool {
	requestErr := classifyAgentError(client.getOnce(ctx, "/v1/catalog/services", "", new(struct{})))
	return requestErr.Code == codeForbidden && strings.Contains(requestErr.Words, "ACL not found")
}

// fetchAutopilot returns the server health that Consul's autopilot reports.
// If the report is about to change, as after an election, it retries for up to half of the remaining time.
func fetchAutopilot(ctx context.Context, client consulClient) apiReply[*autopilotHealth] {
	retryCtx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	for {
		reply := fetchValue[*autopilotHealth](ctx, client.getAsAdmin, autopilotAPIPath)
		health := reply.Value
		if health == nil {
			return reply
		}
		if len(health.Servers) > maxServers {
			return apiReply[*autopilotHealth]{Err: tooManyEntriesError(len(health.Servers), maxServers)}
		}

		for i, server := range health.Servers {
			health.Servers[i].Joining = time.Since(server.StableSince).Abs() < maxVoterPromotionDelay
		}
		if !health.isSettling() || !checks.WaitBeforeRetry(retryCtx) {
			return reply
		}
	}
}

// fetchServiceHealth returns a summary of the health checks. It requests all checks and not only the critical ones,
// because an empty list of critical checks could also mean that the token lacks permission.
func fetchServiceHealth(ctx context.Context, client consulClient, secrets []string) apiReply[serviceHealth] {
	// Raise the size limit on a copy, because other requests are using the HTTP client concurrently.
	httpClient := *client.HTTPClient
	httpClient.Max = maxHealthReplyBytes
	client.HTTPClient = &httpClient

	reply := fetchList[healthCheck](ctx, client, healthChecksAPIPath, maxHealthChecks)
	if !reply.succeeded() {
		return apiReply[serviceHealth]{Err: reply.Err, HTTPStatus: reply.HTTPStatus, IsRPCError: reply.IsRPCError}
	}

	markPendingChecks(ctx, client, reply.Value)
	health := summarizeHealthChecks(reply.Value, secrets)
	if len(health.NodesByService) == 0 && client.isHealthFilteredForAdmin(ctx) {
		return failedReply[serviceHealth](errFilteredByACL)
	}
	return apiReply[serviceHealth]{Value: health}
}

// readDefinitionSecrets returns the secrets in the node's service definitions, if it can read them. The output of an
// HTTP check ends with the service's response, which may repeat a secret of the request.
func readDefinitionSecrets(host checks.Host) []string {
	if host.Files == nil {
		return nil
	}
	services, _ := meshdef.Read(host)
	return meshdef.Secrets(services)
}

// httpCheckOutputPattern matches the output of an HTTP check up to the status code, which it captures. Consul goes on
// with the rest of the status line and the body.
var httpCheckOutputPattern = lazyregexp.New(`^HTTP \w+ \S+: (\d{3})\b`)

// withoutResponseText returns the output of a health check without the words of the service that answered it, because
// the service may repeat a credential.
func withoutResponseText(output string) string {
	match := httpCheckOutputPattern.FindStringSubmatch(output)
	if match == nil {
		return output
	}

	status, _ := strconv.Atoi(match[1]) // The pattern matches only digits.
	return match[0] + " " + http.StatusText(status)
}

// summarizeHealthChecks returns the nodes of each service, and the failing checks with their texts shortened.
// It removes the secrets from those texts.
func summarizeHealthChecks(healthChecks []healthCheck, secrets []string) serviceHealth {
	health := serviceHealth{Count: len(healthChecks), NodesByService: map[string][]string{}}
	for _, check := range healthChecks {
		service := check.ServiceName
		if service != "" && !slices.Contains(health.NodesByService[service], check.Node) {
			health.NodesByService[service] = append(health.NodesByService[service], check.Node)
		}
		if check.Status == "passing" || service == carbonioCheckServiceName {
			continue
		}

		check.Output = peer.HTTPResponse{Body: []byte(withoutResponseText(check.Output))}.ErrorText(secrets...)
		check.Notes = peer.HTTPResponse{Body: []byte(check.Notes)}.ErrorText()
		if _, inMaintenance := check.serviceInMaintenance(); !inMaintenance {
			check.Notes = ""
		}
		health.Failing = append(health.Failing, check)
	}
	return health
}

// fetchValue requests path with the given method of consulClient, and returns the decoded value or the error.
func fetchValue[T any](ctx context.Context, get func(context.Context, string, any) error, path string) apiReply[T] {
	var value T
	if err := get(ctx, path, &value); err != nil {
		return failedReply[T](err)
	}
	return apiReply[T]{Value: value}
}

// fetchList requests a list from Consul, either its members or its health checks.
// An empty list is an error, because every agent is a member and has a health check.
// Consul silently returns an empty list if neither the probe nor the agent has a token.
func fetchList[T any](ctx context.Context, client consulClient, path string, limit int) apiReply[[]T] {
	var list []T
	if err := client.getACLFilteredList(ctx, path, &list, func() bool { return len(list) > 0 }); err != nil {
		return failedReply[[]T](err)
	}
	if len(list) > limit {
		return apiReply[[]T]{Err: tooManyEntriesError(len(list), limit)}
	}
	return apiReply[[]T]{Value: list}
}

func tooManyEntriesError(count, limit int) checks.ProbeError {
	return checks.ProbeError{Code: checks.CodeTooLarge, Words: fmt.Sprintf(
		"the response has %d entries, but the limit is %d", count, limit)}
}
