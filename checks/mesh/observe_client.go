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
	"carbonio-check/platform"
)

const (
	maxBody = 4 << 20 // of an answer
	// maxHealth is for the list of all health checks, which has no pages: fifteen nodes
	// take about 400 KiB.
	maxHealth = 32 << 20
	// requestTimeout keeps one request that hangs from taking the time of the
	// others. Servers without a leader report that after 7.2 s; newer ones back off, and
	// mostly take longer than this (getWaitTime in Consul's agent/consul/rpc.go).
	requestTimeout = 9 * time.Second
	// tries is one for each server of the mesh: an agent forwards a request
	// to a server and, when that one is dead, returns an error and takes the next
	// server for the next request.
	tries = 3

	leaderPath    = "/v1/status/leader"
	healthPath    = "/v1/health/state/any"
	autopilotPath = "/v1/operator/autopilot/health"
)

type client struct {
	*peer.HTTPClient
	token string
}

// Why an agent refuses, besides the reasons that any server may have.
const (
	noLeader  checks.ErrorCode = "no-leader" // there is none to forward the request to
	noServer  checks.ErrorCode = "no-server" // it knows no server, or none accepts its connection
	forbidden checks.ErrorCode = "forbidden" // the token is unknown, or lacks a permission
	untracked checks.ErrorCode = "untracked" // raft has a leader, which gossip has lost
	limited   checks.ErrorCode = "limited"   // too many connections or requests
)

// A refusal is an error that the agent returned.
type refusal struct {
	Status int
	Unseen checks.ProbeError
}

func (r *refusal) Error() string { return r.Unseen.Words }

// errHidden means that the agent left something out of its answer.
var errHidden = &refusal{http.StatusForbidden, checks.ProbeError{Code: checks.CodePermissionDenied, Words: "the agent leaves out what its token may not read"}}

// refused classifies an error by the texts in Consul's source: most of them share
// one status.
func refused(status int, text string) *refusal {
	says := func(part string) bool { return strings.Contains(text, part) }
	code := checks.CodeOther
	switch {
	case says("No cluster leader"):
		code = noLeader
	case says("No known Consul servers"), says("failed to get conn"):
		code = noServer
	case says("Raft leader not found in server lookup mapping"):
		code = untracked
	case status == http.StatusTooManyRequests && (text == "" || says("rate limit")):
		code = limited
	case status == http.StatusForbidden:
		code = forbidden
	}
	return &refusal{status, checks.ProbeError{Code: code, Words: strings.TrimSuffix(fmt.Sprintf("HTTP %d: %s", status, text), ": ")}}
}

// why is the reason behind an error.
func why(err error) checks.ProbeError {
	if no, ok := errors.AsType[*refusal](err); ok {
		return no.Unseen
	}
	return checks.ClassifyError(err)
}

// read asks for what an answer may leave out without saying so, depending on the
// token. The administration token sees all; without it, or where that is not accepted or
// sees nothing, the agent's own counts.
func (c client) read(ctx context.Context, path string, into any, some func() bool) (err error) {
	if c.token != "" {
		if err = c.operator(ctx, path, into); err == nil && some() {
			return nil
		}
		if no, ok := errors.AsType[*refusal](err); err != nil && (!ok || no.Status != http.StatusForbidden) {
			return err
		}
	}
	if err = c.request(ctx, path, "", into); err == nil && !some() {
		return errHidden
	}
	return err
}

// restricted says whether the agent leaves health checks out for our token. What was read then is
// the answer to the agent's own, and one that has none does not say what it leaves out.
func (c client) restricted(ctx context.Context) bool {
	return c.token != "" && errors.Is(c.operator(ctx, healthPath, new([]healthCheck)), errHidden)
}

// operator sends our token at once: an agent's own never has the permission.
func (c client) operator(ctx context.Context, path string, into any) error {
	return c.request(ctx, path, c.token, into)
}

// status asks for what needs no token.
func (c client) status(ctx context.Context, path string, into any) error {
	return c.request(ctx, path, "", into)
}

// request asks again after an error that may be that of one server alone.
func (c client) request(ctx context.Context, path, token string, into any) (err error) {
	for range tries {
		err = c.once(ctx, path, token, into)
		if no, ok := errors.AsType[*refusal](err); !ok || no.Status < http.StatusInternalServerError || no.Unseen.Code == noLeader {
			return err
		}
	}
	return err
}

func (c client) once(ctx context.Context, path, token string, into any) error {
	header := http.Header{}
	if token != "" {
		header.Set("X-Consul-Token", token)
	}
	answer, err := c.Get(ctx, "http://"+address+path, header)
	switch {
	case err != nil && c.token != "" && strings.Contains(err.Error(), c.token):
		return fmt.Errorf("%s: the response cannot be read, and reflects the token", path)
	case err != nil:
		return fmt.Errorf("%s: %w", path, err)
	case answer.Status == http.StatusTooManyRequests && path == autopilotPath && bytes.HasPrefix(answer.Body, []byte("{")): // its way of reporting ill health
	case answer.Status != http.StatusOK:
		return refused(answer.Status, answer.ErrorText(c.token))
	case answer.Header.Get("X-Consul-Results-Filtered-By-Acls") == "true":
		return errHidden
	}
	if err := decode(answer, into); err != nil {
		return fmt.Errorf("%s: not an answer from Consul: %w", path, err)
	}
	return c.redact(into)
}

// decode reads an answer. The health checks of a large mesh hold more values than a peer's
// answer may, so they are read one by one, up to their own bound.
func decode(answer peer.HTTPResponse, into any) error {
	all, isHealth := into.(*[]healthCheck)
	if !isHealth {
		return answer.DecodeJSON(into)
	}
	d := json.NewDecoder(bytes.NewReader(answer.Body))
	if first, _ := d.Token(); first != json.Delim('[') {
		return peer.ErrNotJSON
	}
	for *all = nil; d.More(); {
		var one healthCheck
		if d.Decode(&one) != nil {
			return peer.ErrNotJSON
		}
		if *all = append(*all, one); len(*all) > mostChecks {
			return fmt.Errorf("it lists more than %d health checks", mostChecks)
		}
	}
	if last, _ := d.Token(); last != json.Delim(']') {
		return peer.ErrNotJSON
	}
	return nil
}

// redact takes the token out of what was decoded, however it was written: who is
// asked may reflect it, and nothing of it may be kept.
func (c client) redact(into any) error {
	text, err := json.Marshal(into)
	if err != nil {
		return err
	}
	quoted, err := json.Marshal(c.token)
	if err != nil {
		return err
	}
	if secret := bytes.Trim(quoted, `"`); len(secret) > 0 && bytes.Contains(text, secret) {
		return json.Unmarshal(bytes.ReplaceAll(text, secret, []byte(platform.Redacted)), into)
	}
	return nil
}
