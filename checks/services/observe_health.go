package services

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/timeouts"
	"carbonio-check/internal/read/meshdef"
)

const maxHealthDependencies = 50

// These are the URL paths at which Carbonio's Auth module reports its health.
// Consul requests authLivePath, which succeeds as soon as the port is open. Only authReadyPath queries the database
// (_helpers.tpl in carbonio-dockerization-tools).
// The probe recognizes the Auth module by the path authLivePath in its Consul health check. The probe cannot use the
// module's Consul service name, because that name is defined in a closed-source package.
const (
	authLivePath  = "/zx/auth/health/live"
	authReadyPath = "/zx/auth/health/ready"
)

// These are the health paths of the Quarkus framework, the only ones that newer releases of Carbonio Tasks have.
// Consul requests quarkusLivePath, which does not test the database.
const (
	quarkusLivePath  = "/q/health/live"
	quarkusReadyPath = "/q/health/ready"
)

// detailedHealthPaths maps a Consul service to the URL path at which the service tests and lists its dependencies.
var detailedHealthPaths = map[string]string{
	"carbonio-mailbox":    "/service/health",
	programs.Files.Unit:   "/health/",
	programs.Tasks.Unit:   "/rest/health/",
	programs.Preview.Unit: "/health/",
	programs.Chats.Unit:   "/health",
}

// chatsRequiredDependencies are the dependencies without which Chats does not work (DependencyType.java).
var chatsRequiredDependencies = []string{"database", "authentication_service", "profiling_service", "xmpp_server"}

// healthEndpoint is where a service reports its health over HTTP.
type healthEndpoint struct {
	// URL is the address of the service's health check in Consul, without any login and query.
	URL string `json:"url"`
	// Details is a path on the same server that also tests the service's dependencies. It may be empty.
	Details string `json:"details,omitempty"`

	// Method is the HTTP method of Consul's check. It is empty in observations of 0.4.0 and earlier, whose requests
	// lacked Consul's headers.
	Method           string `json:"method,omitempty"`
	DisableRedirects bool   `json:"disable_redirects,omitempty"`
	// Timeout is the time that Consul waits for a response. It is zero if the definition sets none.
	Timeout time.Duration `json:"timeout,omitempty"`
	// PrivatePartsFile is the path of the definition, if its request has parts that are not stored here.
	PrivatePartsFile string `json:"private_parts_file,omitempty"`
	// LacksUnit is set if the node has no unit with the name that [programs.ByConsulService] returns.
	LacksUnit bool `json:"lacks_unit,omitempty"`

	// Definition is never stored, because it may hold secrets.
	Definition meshdef.Service `json:"-"`
}

// healthReply is a service's response to a health request.
type healthReply struct {
	peer.Contact
	Status       int                 `json:"status,omitempty"`
	Dependencies []serviceDependency `json:"dependencies,omitempty"`
	// ErrorText is the start of an error's body. Only 0.4.0 and earlier stored it, because it may repeat a credential.
	ErrorText string `json:"said,omitempty"`
	// NoDetails is set if this Carbonio release lacks the health path that lists dependencies, so the probe requested
	// the URL of Consul's health check instead.
	NoDetails bool `json:"no_details,omitempty"`
	// PassesInConsul is set if the probe's request showed no healthy service, but Consul's check of the same URL passes.
	// The reply then holds nothing else about that request.
	PassesInConsul bool `json:"passes_in_consul,omitempty"`
}

// isBareError reports whether the response has an error status, and names no dependency that would explain it.
func (r healthReply) isBareError() bool {
	return r.Status >= http.StatusMultipleChoices && len(r.Dependencies) == 0
}

// serviceDependency is another service or a database that a service lists in its health reply.
type serviceDependency struct {
	Name     string `json:"name"`
	Optional bool   `json:"optional,omitempty"`
	Down     bool   `json:"down,omitempty"`
}

// healthTargets returns the local services that Consul checks over plain HTTP. The services that Consul checks over
// HTTPS are left out, because they are parts of the mailbox service, which is probed anyway.
func healthTargets(scope checks.Scope, host checks.Host) ([]checks.Target[healthEndpoint], error) {
	definitions, err := meshdef.Read(host)
	if err != nil {
		return nil, err
	}

	var targets []checks.Target[healthEndpoint]
	for _, service := range definitions {
		check := service.HTTPCheck
		checkURL, err := url.Parse(check.URL)
		if err != nil || checkURL.Scheme != "http" || checkURL.Port() == "" {
			continue
		}

		endpoint := healthEndpoint{
			URL:              check.PublicURL(),
			Details:          findDetailedHealthPath(service.Name, checkURL.Path),
			Method:           check.Method,
			DisableRedirects: check.DisableRedirects,
			Timeout:          check.Timeout,
			LacksUnit:        lacksUnitFile(host, programs.ByConsulService(service.Name).Unit),
			Definition:       service,
		}
		if check.HasPrivateParts() {
			endpoint.PrivatePartsFile = service.File
		}

		targets = append(targets, checks.Target[healthEndpoint]{
			Name:    service.Name,
			Node:    scope.Self().Node,
			Address: checkURL.Host,
			Ask:     endpoint,
		})
	}
	return targets, nil
}

// findDetailedHealthPath returns the path at which a service tests its dependencies, or "" if none is known.
func findDetailedHealthPath(service, consulPath string) string {
	consulPath = strings.TrimSuffix(consulPath, "/")
	switch {
	case consulPath == authLivePath:
		return authReadyPath
	case consulPath == quarkusLivePath && service == programs.Tasks.Unit:
		return quarkusReadyPath
	}
	return detailedHealthPaths[service]
}

// observeHealth is like requestHealth, and lets the runner know whether the program has answered.
func observeHealth(ctx context.Context, host checks.Host, target checks.Target[healthEndpoint]) (healthReply, error) {
	reply, err := requestHealth(ctx, host, target)
	timeouts.NoteReply(ctx, programs.ByConsulService(target.Name).Unit, replyOf(reply.Contact))
	return reply, err
}

// requestHealth requests a service's health and returns the reply. It uses the path that lists the service's
// dependencies or, if there is no such path, the URL of Consul's health check.
func requestHealth(ctx context.Context, host checks.Host, target checks.Target[healthEndpoint]) (healthReply, error) {
	endpoint := target.Ask
	for _, secret := range endpoint.Definition.Secrets {
		host.RegisterSecret(secret)
	}

	// End the requests before the probe's own deadline. The report then says that the service hangs, and not merely that
	// the probe timed out.
	requestCtx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	if endpoint.Details != "" {
		reply, err := fetchHealthDetails(requestCtx, host, target)
		if err != nil || reply.Status != http.StatusNotFound {
			return reply, err
		}
	}

	started := time.Now()
	response, err := sendHealthRequest(requestCtx, host.Network, endpoint.Definition.HTTPCheck)
	reply, err := newHealthReply(requestCtx, response, err)

	isRedirected := errors.Is(err, errForeignRedirect)
	gaveUpBeforeConsul := reply.State == peer.AcceptsButSilent && time.Since(started) < endpoint.Timeout
	if reply.isBareError() || isRedirected || gaveUpBeforeConsul {
		switch status := findConsulStatus(ctx, host, endpoint.Definition); {
		case status == consulPassing:
			reply, err = healthReply{State: peer.Open, PassesInConsul: true}, nil
		case status != "" && isRedirected:
			reply, err = newHealthReply(ctx, response, nil)
		}
	}

	reply.NoDetails = endpoint.Details != "" && err == nil
	return reply, err
}

// fetchHealthDetails requests the path that lists a service's dependencies, with the headers and the login of its check.
func fetchHealthDetails(
	ctx context.Context, host checks.Host, target checks.Target[healthEndpoint],
) (healthReply, error) {
	check := target.Ask.Definition.HTTPCheck
	checkURL, err := url.Parse(check.URL)
	if err != nil {
		return healthReply{}, withoutURL(err)
	}

	check.URL = checkURL.ResolveReference(&url.URL{Path: target.Ask.Details}).String()
	check.Method, check.Body = http.MethodGet, ""
	response, err := sendHealthRequest(ctx, host.Network, check)

	// An incomplete list could hide a dependency that is down.
	return newHealthReply(ctx, response, cmp.Or(err, response.bodyErr))
}

// newHealthReply returns the facts in the outcome of a request.
func newHealthReply(ctx context.Context, response healthResponse, err error) (healthReply, error) {
	if errors.Is(err, errForeignRedirect) {
		return healthReply{}, err
	}
	if err != nil {
		contact, err := classifyRequestError(ctx, err)
		return healthReply{Contact: contact}, err
	}

	return healthReply{
		State:        peer.Open,
		Status:       response.Status,
		Dependencies: append(parseCarbonioDependencies(response.HTTPResponse), parseQuarkusDependencies(response.HTTPResponse)...),
	}, nil
}

// classifyRequestError returns the outcome of an HTTP request that got no response.
// A reset does not count as a refusal, because the service had already accepted the connection.
func classifyRequestError(ctx context.Context, err error) (peer.Contact, error) {
	contact, probeErr := peer.ClassifyDialError(ctx, err)
	if probeErr == nil && contact.State == peer.Refused && !errors.Is(err, syscall.ECONNRESET) {
		return contact, nil
	}
	return peer.ClassifyIOError(ctx, err)
}

// parseCarbonioDependencies returns the dependencies in a health response, sorted by name, or nil if it lists none.
//
// Carbonio has two formats. Most services give each dependency a "type" and a "ready" flag. Chats gives only an
// "isHealthy" flag, and sets the overall status to "error" if a required dependency is down.
func parseCarbonioDependencies(response peer.HTTPResponse) []serviceDependency {
	var report struct {
		Status       string `json:"status"`
		Dependencies []struct {
			Name    string `json:"name"`
			Type    string `json:"type"`
			Ready   *bool  `json:"ready"`
			Healthy *bool  `json:"isHealthy"`
		} `json:"dependencies"`
	}
	if response.DecodeJSON(&report) != nil {
		return nil
	}

	var dependencies []serviceDependency
	for _, entry := range report.Dependencies[:min(len(report.Dependencies), maxHealthDependencies)] {
		isUp := cmp.Or(entry.Ready, entry.Healthy)
		if entry.Name == "" || isUp == nil {
			continue
		}

		isOptionalForChats := entry.Type == "" && !slices.Contains(chatsRequiredDependencies, entry.Name)
		dependencies = append(dependencies, serviceDependency{
			Name:     checks.TruncateErrorDetail(entry.Name),
			Optional: strings.EqualFold(entry.Type, "OPTIONAL") || isOptionalForChats,
			Down:     !*isUp,
		})
	}

	// If Chats reports an error although no required dependency is down, then chatsRequiredDependencies is incomplete
	// for this Carbonio release.
	isRequiredDown := slices.ContainsFunc(dependencies, func(d serviceDependency) bool { return d.Down && !d.Optional })
	if strings.EqualFold(report.Status, "error") && !isRequiredDown {
		for i := range dependencies {
			dependencies[i].Optional = false
		}
	}

	slices.SortStableFunc(dependencies, func(a, b serviceDependency) int { return strings.Compare(a.Name, b.Name) })
	return dependencies
}

// parseQuarkusDependencies returns the database as a dependency if a Quarkus health response reports it as down.
// Any other failing Quarkus check shows only in the HTTP status.
func parseQuarkusDependencies(response peer.HTTPResponse) []serviceDependency {
	var report struct {
		Checks []struct{ Name, Status string }
	}
	if response.DecodeJSON(&report) != nil {
		return nil
	}

	for _, check := range report.Checks {
		if check.Name == "Database connections health check" && check.Status == "DOWN" {
			return []serviceDependency{{Name: "database", Down: true}}
		}
	}
	return nil
}
