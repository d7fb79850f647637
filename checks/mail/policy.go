package mail

// This file checks the policy services that Postfix's SMTP server queries about each message.

import (
	"context"
	"io"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/x/lazyregexp"
)

const maxPolicyServices = 16

// policyService is a server that a check_policy_service restriction names, with the outcome of a test query.
type policyService struct {
	// Endpoint is the service as Postfix spells it: "inet:localhost:10031" or "unix:private/policy".
	Endpoint string `json:"endpoint"`
	// Optional is set if Postfix is configured to accept mail while the service is down.
	Optional bool `json:"optional,omitempty"`
	peer.Contact
	// Starting is set if the service does not respond and systemd is still starting it.
	Starting bool              `json:"starting,omitempty"`
	ProbeErr checks.ProbeError `json:"unseen,omitzero"`
}

// daemon returns Carbonio's own policy daemon if the service is that one.
func (s policyService) daemon() *programs.Program {
	address := strings.TrimPrefix(s.Endpoint, "inet:")
	if isLoopbackEndpoint(address) && strings.HasSuffix(address, ":"+strconv.Itoa(programs.Policyd.Ports[0])) {
		return programs.Policyd
	}
	return &programs.Program{}
}

// describeFailure returns the end of a sentence about a service that gave no reply. It also suits a Unix socket.
func (s policyService) describeFailure() string {
	if s.State == peer.Refused {
		return "is not listening"
	}
	return s.String()
}

const policyDefaultActionParameter = "smtpd_policy_service_default_action"

// policyRestrictionParameters are the Postfix parameters that may name a policy service.
var policyRestrictionParameters = slices.Concat(smtpdRestrictionParameters,
	[]string{"smtpd_data_restrictions", "smtpd_end_of_data_restrictions"})

// observePolicyServices queries each policy service in main.cf, and returns the outcomes.
func observePolicyServices(ctx context.Context, host checks.Host, _ targetWithoutParams) ([]policyService, error) {
	names := append([]string{"queue_directory", policyDefaultActionParameter}, policyRestrictionParameters...)
	parameters, err := carbonio.PostfixParameters(ctx, host, names...)
	if err != nil {
		return nil, err
	}

	services := parsePolicyServices(parameters)
	var queries sync.WaitGroup
	for i := range services {
		queries.Go(func() { services[i].query(ctx, host, parameters["queue_directory"]) })
	}
	queries.Wait()

	// If the probe ran out of time, a silent service did not get its full timeout and must not be blamed.
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return services, nil
}

var (
	// restrictionItemPattern matches a word of a restriction list, or a group such as "{ inet:…, default_action=DUNNO }".
	restrictionItemPattern = lazyregexp.New(`\{(?:[^{}]|\{[^{}]*\})*\}|[^\s,{}]+`)
	// ownDefaultActionPattern captures the first word of the default action in such a group.
	ownDefaultActionPattern = lazyregexp.New(`default_action\s*=\s*(\w+)`)
)

// parsePolicyServices returns the policy services that the restrictions in main.cf can reach.
func parsePolicyServices(parameters map[string]string) []policyService {
	services := []policyService{}
	for _, name := range policyRestrictionParameters {
		items := restrictionItemPattern.FindAllString(parameters[name], -1)
		for i := range len(items) - 1 {
			onlyWarns := i > 0 && items[i-1] == "warn_if_reject"
			if endsList := slices.Contains([]string{"permit", "reject", "defer"}, items[i]); endsList && !onlyWarns {
				break
			}

			words := splitPostfixList(strings.Trim(items[i+1], "{}"))
			if items[i] != "check_policy_service" || len(words) == 0 || len(services) == maxPolicyServices {
				continue
			}

			action, _, _ := strings.Cut(parameters[policyDefaultActionParameter], " ")
			if match := ownDefaultActionPattern.FindStringSubmatch(items[i+1]); match != nil {
				action = match[1]
			}
			letsMailPass := slices.Contains([]string{"dunno", "ok", "permit", "warn", "info", "prepend"}, strings.ToLower(action))

			service := policyService{Endpoint: words[0], Optional: onlyWarns || letsMailPass}
			known := slices.IndexFunc(services, func(other policyService) bool { return other.Endpoint == service.Endpoint })
			if known < 0 {
				services = append(services, service)
			} else {
				services[known].Optional = services[known].Optional && service.Optional
			}
		}
	}
	return services
}

// query sends a test request to the service and records the outcome in s.
func (s *policyService) query(ctx context.Context, host checks.Host, queueDir string) {
	dial := host.Network.Dial
	protocol := "tcp"
	address, isInet := strings.CutPrefix(s.Endpoint, "inet:")

	if !isInet {
		protocol = "unix"
		_, address, _ = strings.Cut(s.Endpoint, ":")
		if !path.IsAbs(address) {
			address = path.Join(queueDir, address)
		}
		// The socket may be open only to Postfix's user, and the packaged unit does not let root override that.
		if host.DialAsUser != nil {
			dial = func(ctx context.Context, _, socketPath string) (net.Conn, error) {
				return host.DialAsUser(ctx, defaultMailOwner, socketPath)
			}
		}
	}

	contact, err := dialAndHandshake(ctx, dial, protocol, address, policyHandshake)
	s.Contact = contact
	s.ProbeErr = checks.ClassifyError(err)
	s.Starting = contact.State != peer.Open && isStarting(ctx, host, s.daemon(), contact)
}

// policyTestRequest is what Postfix sends when a local client connects; see SMTPD_POLICY_README.
// It has no sender and no recipient, so it uses up no quota and starts no greylisting.
const policyTestRequest = "request=smtpd_access_policy\nprotocol_state=CONNECT\nprotocol_name=SMTP\n" +
	"client_address=127.0.0.1\nclient_name=localhost\nreverse_client_name=localhost\nhelo_name=\n" +
	"sender=\nrecipient=\nrecipient_count=0\nqueue_id=\ninstance=carbonio-check\nsize=0\nsasl_username=\n\n"

// policyHandshake sends policyTestRequest and expects any action.
func policyHandshake(ctx context.Context, conn net.Conn) (peer.Contact, error) {
	if _, err := io.WriteString(conn, policyTestRequest); err != nil {
		return peer.ClassifyIOError(ctx, err)
	}
	return expectGreeting(ctx, conn, "action=", "policy service")
}

// judgePolicyServices returns a finding for each policy service that Postfix uses on an MTA.
func judgePolicyServices(scope checks.Scope, result checks.LocalResult[[]policyService]) []checks.Finding {
	mta := result.Target.Name
	services, ok := result.Data()
	if !ok {
		return []checks.Finding{policyServicesCheck.UnknownFromProbe(result, mta)}
	}

	var findings []checks.Finding
	for _, service := range services {
		findings = append(findings, judgePolicyService(result, scope, mta, service))
	}
	if len(services) == 0 {
		skip := policyServicesCheck.Skip(result, mta, "Postfix uses no policy service")
		skip.Marks.Add(mark.EndsProblem)
		findings = append(findings, skip)
	}
	return findings
}

func judgePolicyService(basis checks.Basis, scope checks.Scope, mta string, service policyService) checks.Finding {
	target := checks.ServiceTarget(service.Endpoint, mta)

	switch {
	case service.ProbeErr != checks.ProbeError{}:
		return policyServicesCheck.CouldNotCheck(basis, target, "%s", service.ProbeErr)
	case service.State == peer.Open:
		return policyServicesCheck.Pass(basis, target, "the policy service %s is responding", service.Endpoint)
	case service.Starting:
		return policyServicesCheck.Unknown(basis, target, "the policy service %s is still starting", target)
	case service.Optional:
		return policyServicesCheck.Warn(basis, target,
			"the policy service %s %s, so Postfix is bypassing it", target, service.describeFailure())
	case service.State == peer.HungUp:
		// This is only a warning, because closing the connection is also how a service declines an unusual request.
		return policyServicesCheck.Warn(basis, target,
			"the policy service %s closed the connection instead of answering a test request", target)
	}

	finding := policyServicesCheck.Fail(basis, target,
		"the policy service %s %s, but Postfix depends on it", target, service.describeFailure()).
		Want("a reply to a policy request").
		WithRemedy(otherPolicyServiceRemedy(apply.On(scope, mta))).
		Shows(incomingMail.brokenAt(mta, "a policy service gives no valid reply")...)
	if daemon := service.daemon(); daemon.Unit != "" {
		finding = finding.CausedBy(daemon.Ref(mta)).
			WithRemedy(daemon.RestartRemedy(scope.Vantage(mta).OS).
				Then(checks.Fixf("If you no longer use the policy service, remove it from the Postfix restrictions.")))
	}
	return finding
}

// otherPolicyServiceRemedy returns the fix for a policy service that is not Carbonio's.
func otherPolicyServiceRemedy(mta apply.Node) checks.Remedy {
	return checks.Fixf("Start the policy service. If you no longer use it, remove its check_policy_service from the Postfix restrictions.").
		Then(mta.RemoveRestriction())
}
