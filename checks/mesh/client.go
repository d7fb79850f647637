package mesh

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

const (
	maxReplyBytes = 4 << 20
	// maxHealthReplyBytes limits the list of all health checks, which Consul does not paginate.
	// With fifteen nodes the list takes about 400 KiB.
	maxHealthReplyBytes = 32 << 20

	// requestTimeout limits one request to Consul, so that a hung request does not use up the time of the others.
	// Older Consul servers report "no leader" after 7.2 seconds.
	// Newer ones back off, and usually take longer than this timeout (getWaitTime in Consul's agent/consul/rpc.go).
	requestTimeout = 9 * time.Second
	// maxRequestAttempts limits how often one request is sent. Three times is enough to try each of three Consul
	// servers. An agent that has forwarded a request to a dead server returns an error, and forwards the next request
	// to another server.
	maxRequestAttempts = 3

	leaderAPIPath       = "/v1/status/leader"
	healthChecksAPIPath = "/v1/health/state/any"
	autopilotAPIPath    = "/v1/operator/autopilot/health"
)

// These error codes are specific to Consul.
const (
	// codeNoLeader means that there is no leader to forward the request to.
	codeNoLeader checks.ErrorCode = "no-leader"
	// codeNoServer means that the agent knows no server, or that no server accepts its connection.
	codeNoServer checks.ErrorCode = "no-server"
	// codeForbidden means that the token is unknown or lacks a permission.
	codeForbidden checks.ErrorCode = "forbidden"
	// codeLeaderNotInGossip means that Raft has a leader, but that server is missing from Consul's gossip member list.
	codeLeaderNotInGossip checks.ErrorCode = "untracked"
	// codeRateLimited means that the agent has too many connections or requests.
	codeRateLimited checks.ErrorCode = "limited"
)

// agentError is an HTTP error that the Consul agent returned.
type agentError struct {
	Status int
	Reason checks.ProbeError
	// IsRPCError is set if the agent's own call to a server failed.
	IsRPCError bool
}

func (e *agentError) Error() string { return e.Reason.Words }

// errFilteredByACL means that the agent left entries out of its reply because the token lacks permission to read them.
var errFilteredByACL = &agentError{
	Status: http.StatusForbidden,
	Reason: checks.ProbeError{
		Code:  checks.CodePermissionDenied,
		Words: "the Consul agent hides data that its token is not allowed to read",
	},
}

// newAgentError returns the error for an HTTP status and body. It classifies the error by the messages in Consul's
// source, because most errors share the status 500.
func newAgentError(status int, body string) *agentError {
	code := checks.CodeOther
	switch {
	case strings.Contains(body, "No cluster leader"):
		code = codeNoLeader
	case strings.Contains(body, "No known Consul servers"), strings.Contains(body, "failed to get conn"):
		code = codeNoServer
	case strings.Contains(body, "Raft leader not found in server lookup mapping"):
		code = codeLeaderNotInGossip
	case status == http.StatusTooManyRequests && (body == "" || strings.Contains(body, "rate limit")):
		code = codeRateLimited
	case status == http.StatusForbidden:
		code = codeForbidden
	}

	message := strings.TrimSuffix(fmt.Sprintf("HTTP %d: %s", status, body), ": ")
	return &agentError{
		Status:     status,
		Reason:     checks.ProbeError{Code: code, Words: message},
		IsRPCError: status == http.StatusInternalServerError && strings.HasPrefix(body, "rpc error"),
	}
}

// knownPhrasePattern matches the fixed phrases in the errors of Consul and of Go's network code.
var knownPhrasePattern = lazyregexp.New(
	`rpc error(?: making call| getting client)?|No cluster leader|No known Consul servers|failed to get conn|` +
		`Raft leader not found in server lookup mapping|rate limit|ACL not found|ACL support disabled|Permission denied|` +
		`lacks permission '[a-z]+:(?:read|write)'|connection refused|connection reset by peer|no route to host|i/o timeout|` +
		`\bEOF\b|bad certificate|certificate has expired or is not yet valid|certificate signed by unknown authority`)

// withOnlyKnownPhrases returns the error without the rest of the response's body, which may repeat a token.
func (e *agentError) withOnlyKnownPhrases() *agentError {
	phrases := knownPhrasePattern.FindAllString(e.Reason.Words, -1)

	cleaned := *e
	cleaned.Reason.Words = strings.Join(append([]string{fmt.Sprintf("HTTP %d", e.Status)}, phrases...), ": ")
	return &cleaned
}

// classifyAgentError returns the probe error for a failed request. It extends [checks.ClassifyError] to agentError.
func classifyAgentError(err error) checks.ProbeError {
	if agentErr, ok := errors.AsType[*agentError](err); ok {
		return agentErr.Reason
	}
	return checks.ClassifyError(err)
}

// consulClient sends requests to the local Consul agent and decodes the JSON replies.
type consulClient struct {
	*peer.HTTPClient
	// token is the administration token, or "" if none was found.
	token string
}

// newConsulClient returns a client without a token. The caller must close it.
func newConsulClient(host checks.Host) consulClient {
	network := peer.OwnerVerifyingLocalDialer(host, "service-discover")
	return consulClient{HTTPClient: peer.NewHTTPClient(network, maxReplyBytes, requestTimeout)}
}

// getACLFilteredList requests a list from which Consul omits the entries that the token may not read.
// Agents before Consul 1.11 omit them silently, so the administration token is always tried first.
// If that token is missing, is rejected or gets an empty list, the request is repeated with the agent's own token.
// hasEntries must report whether the decoded list is non-empty.
func (c consulClient) getACLFilteredList(ctx context.Context, path string, into any, hasEntries func() bool) error {
	if c.token != "" {
		err := c.getAsAdmin(ctx, path, into)
		if err == nil && hasEntries() {
			return nil
		}

		agentErr, ok := errors.AsType[*agentError](err)
		if isForbidden := ok && agentErr.Status == http.StatusForbidden; err != nil && !isForbidden {
			return err
		}
	}

	err := c.getWithoutToken(ctx, path, into)
	if err == nil && !hasEntries() {
		return errFilteredByACL
	}
	return err
}

// isHealthFilteredForAdmin reports whether Consul hides some health checks from the administration token. In that case
// getACLFilteredList has repeated its request with the agent's own token. The resulting list may be incomplete, because
// an agent that has no token omits health checks without saying so.
func (c consulClient) isHealthFilteredForAdmin(ctx context.Context) bool {
	return c.token != "" && errors.Is(c.getAsAdmin(ctx, healthChecksAPIPath, new([]healthCheck)), errFilteredByACL)
}

// getAsAdmin sends a request with the administration token. An agent's own token never has operator permissions.
func (c consulClient) getAsAdmin(ctx context.Context, path string, into any) error {
	return c.getWithRetries(ctx, path, c.token, into)
}

// getWithoutToken sends a request without a token, so that the Consul agent uses its own default token.
func (c consulClient) getWithoutToken(ctx context.Context, path string, into any) error {
	return c.getWithRetries(ctx, path, "", into)
}

// getWithRetries sends a request, and repeats it after an error that may be caused by a single dead server.
func (c consulClient) getWithRetries(ctx context.Context, path, token string, into any) error {
	var err error
	for range maxRequestAttempts {
		err = c.getOnce(ctx, path, token, into)

		agentErr, ok := errors.AsType[*agentError](err)
		isRetryable := ok && agentErr.Status >= http.StatusInternalServerError && agentErr.Reason.Code != codeNoLeader
		if !isRetryable {
			break
		}
	}
	return err
}

// getOnce sends one request and decodes the reply. Neither the result nor the error contains the administration token.
func (c consulClient) getOnce(ctx context.Context, path, token string, into any) error {
	header := http.Header{}
	if token != "" {
		header.Set("X-Consul-Token", token)
	}

	response, err := c.Get(ctx, "http://"+agentAddress+path, header)
	if err != nil {
		if c.token != "" && strings.Contains(err.Error(), c.token) {
			return fmt.Errorf("the response to %s is unreadable and contains the token", path)
		}
		return fmt.Errorf("%s: %w", path, err)
	}

	switch {
	case response.Status == http.StatusTooManyRequests && path == autopilotAPIPath &&
		bytes.HasPrefix(response.Body, []byte("{")):
		// This is no error. Consul's autopilot reports an unhealthy mesh with status 429 and a normal JSON body.
	case response.Status != http.StatusOK:
		return newAgentError(response.Status, response.ErrorText(c.token)).withOnlyKnownPhrases()
	case response.Header.Get("X-Consul-Results-Filtered-By-Acls") == "true":
		return errFilteredByACL
	}

	if healthChecks, ok := into.(*[]healthCheck); ok {
		err = decodeHealthChecks(response.Body, healthChecks)
	} else {
		err = response.DecodeJSON(into)
	}
	if err != nil {
		return fmt.Errorf("the response to %s is not from Consul: %w", path, err)
	}
	return c.redactToken(into)
}

// decodeHealthChecks decodes up to maxHealthChecks checks, one at a time. The health checks of a large mesh contain
// more JSON values than [peer.HTTPResponse.DecodeJSON] accepts.
func decodeHealthChecks(body []byte, into *[]healthCheck) error {
	decoder := json.NewDecoder(bytes.NewReader(body))
	if first, _ := decoder.Token(); first != json.Delim('[') {
		return peer.ErrNotJSON
	}

	*into = nil
	for decoder.More() {
		var check healthCheck
		if decoder.Decode(&check) != nil {
			return peer.ErrNotJSON
		}

		*into = append(*into, check)
		if len(*into) > maxHealthChecks {
			return fmt.Errorf("the list has more than %d health checks", maxHealthChecks)
		}
	}

	if last, _ := decoder.Token(); last != json.Delim(']') {
		return peer.ErrNotJSON
	}
	return nil
}

// redactToken removes the administration token from a decoded reply, in case the server echoed it.
// It encodes the value again before searching, so that it finds the token however the server escaped it.
func (c consulClient) redactToken(decoded any) error {
	encoded, err := json.Marshal(decoded)
	if err != nil {
		return err
	}
	quotedToken, err := json.Marshal(c.token)
	if err != nil {
		return err
	}

	token := bytes.Trim(quotedToken, `"`)
	if len(token) == 0 || !bytes.Contains(encoded, token) {
		return nil
	}
	return json.Unmarshal(bytes.ReplaceAll(encoded, token, []byte(platform.RedactionMarker)), decoded)
}
