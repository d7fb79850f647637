package services

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type healthResult = checks.ProbeResult[healthEndpoint, healthReply]

// unitsByDependencyName maps the name of a dependency, as the health replies of Chats and the mailbox spell it, to its
// systemd unit.
var unitsByDependencyName = map[string]string{
	"MariaDb":                programs.MariaDB.Unit,
	"xmpp_server":            programs.Dispatcher.Unit,
	"event_dispatcher":       programs.Broker.Unit,
	"storage_service":        programs.Storages.Unit,
	"previewer_service":      programs.Preview.Unit,
	"authentication_service": programs.UserManagement.Unit,
	"profiling_service":      programs.UserManagement.Unit,
	"videoserver_service":    programs.VideoServer.Unit,
}

// optionalComponentsByDependency maps the name of a dependency to the Carbonio component that provides it.
// It lists only components that a platform may be installed without.
var optionalComponentsByDependency = map[string]platform.Component{
	"previewer_service":         platform.ComponentPreview,
	programs.Preview.Unit:       platform.ComponentPreview,
	"videoserver_service":       platform.ComponentVideo,
	programs.DocsConnector.Unit: platform.ComponentDocs,
	programs.DocsEditor.Unit:    platform.ComponentDocs,
}

// judgeHealth returns a finding on the health that a service reports for itself and for its dependencies.
func (nodes servicesByNode) judgeHealth(scope checks.Scope, result healthResult) checks.Finding {
	service, node := result.Target.Name, result.Vantage
	target := checks.ServiceTarget(service, node)
	if !result.Proof().IsComplete() {
		return healthCheck.UnknownFromProbe(result, target)
	}

	reply, _ := result.Data()
	status := strings.TrimSpace(fmt.Sprintf("HTTP %d %s", reply.Status, reply.ErrorText))
	isErrorStatus := reply.Status >= http.StatusMultipleChoices
	requiredDown, optionalDown := reply.downDependencies(scope)

	endpoint := result.Target.Ask
	url := endpoint.URL
	isConsulURL := endpoint.Details == "" || reply.NoDetails
	if !isConsulURL {
		url = "http://" + result.Target.Address + endpoint.Details
	}

	program := programs.ByConsulService(service)
	unit, unitRef := program.Unit, program.Ref(node)
	inspectService := inspectServiceRemedy(scope, result, url)
	inspectDependencies := endpoint.requestRemedy("Check the status of the service and of the units that it depends on.", url).
		InspectHere(listUnitsCommand)

	switch {
	case (reply.State != peer.Open || isErrorStatus) && nodes.isInTransition(unitRef):
		return healthCheck.Skip(result, target, "%s on %s is starting", service, node)
	case reply.State == peer.AcceptsButSilent && endpoint.isRunBy(unit):
		return judgeUnresponsiveService(result, target, reply.Contact).
			CausedBy(unitRef).
			WithRemedy(correctLoggedErrorRemedy(scope.Vantage(node).OS, unit))
	case reply.State != peer.Open:
		return judgeUnresponsiveService(result, target, reply.Contact).
			CausedBy(unitRef).
			WithRemedy(inspectService)

	case len(requiredDown) > 0:
		return healthCheck.Fail(result, target, "%s on %s is not ready because %s",
			program.Name, node, describeUnavailable(requiredDown)).
			Got("%s reported as down", english.List(requiredDown)).
			Want("all required dependencies to be up").
			CausedBy(nodes.dependencyFailureCauses(node, requiredDown)...).
			WithRemedy(inspectDependencies)

	case reply.Status >= http.StatusInternalServerError && strings.HasSuffix(url, authReadyPath):
		remedy := endpoint.requestRemedy("Query the Auth module, and look for its errors in the mailbox log.", url).
			InspectHere(grepModuleErrorsCommand)
		finding := healthCheck.Fail(result, target,
			"logins fail because the Auth module on %s is not ready; it has probably not started, or cannot reach its database",
			node).
			Got("%s", status).
			Want("HTTP 200").
			CausedBy(unitRef).
			CausedBy(address.PostgreSQL(node)).
			WithRemedy(remedy).
			Shows(userservice.Webmail.Broken("the Auth module is not ready").Through(platform.ComponentMailstore, node))
		return headline.Mark(finding, "logins fail in the Auth module", "logins work again")

	case reply.Status == http.StatusTooManyRequests:
		// carbonio-preview uses HTTP status 429 to report that it works with a dependency missing.
		return healthCheck.Warn(result, target, "%s on %s is running, but reports that a dependency is unavailable", program.Name, node).
			Got("%s", status).
			Want("HTTP 200").
			WithRemedy(inspectService)

	case isConsulURL && endpoint.Method == "" && mayDependOnRequest(reply.Status):
		return healthCheck.Unknown(result, target,
			"%s on %s rejected a health request from an older carbonio-check; collect the data again with this version",
			service, node).
			Got("%s", status).
			WithRemedy(inspectService)

	case isErrorStatus:
		return healthCheck.Fail(result, target, "%s on %s reports that it is unhealthy", program.Name, node).
			Got("%s", status).
			Want("HTTP 200").
			CausedBy(unitRef).
			CausedBy(databaseRefs(program, node)...).
			WithRemedy(inspectService)

	case len(optionalDown) > 0:
		return healthCheck.Warn(result, target,
			"%s on %s is running, but %s", program.Name, node, describeUnavailable(optionalDown)).
			Got("%s reported as down", english.List(optionalDown)).
			Want("all dependencies to be up").
			WithRemedy(inspectDependencies)

	case reply.PassesInConsul:
		return healthCheck.Pass(result, target, "%s on %s passes its health check in Consul", service, node)
	case path.Base(url) == "live":
		return healthCheck.Pass(result, target, "%s on %s is running, but its readiness was not checked", service, node)
	}

	finding := healthCheck.Pass(result, target, "%s on %s is healthy", service, node)
	if up := xslices.Filter(reply.Dependencies, func(d serviceDependency) bool { return !d.Down }); len(up) > 0 {
		finding = finding.Got("healthy dependencies: %d", len(up))
	}
	return finding
}

// databaseRefs returns the findings on MariaDB, if the program needs it.
func databaseRefs(program *programs.Program, node string) []checks.FindingRef {
	if !program.DependsOn(programs.MariaDB) {
		return nil
	}
	return []checks.FindingRef{programs.MariaDB.Ref(node), mariaDBSocketRef(node)}
}

// mariaDBSocketRef names the only failure of a MariaDB that hangs, or whose state is not known.
func mariaDBSocketRef(node string) checks.FindingRef {
	return fault.Ref(checkid.MailSockets, checks.ServiceTarget(programs.MariaDB.Name, node))
}

// mayDependOnRequest reports whether a status may be due to the request's headers or method, or is a redirect that
// Consul would follow.
func mayDependOnRequest(status int) bool {
	return status >= http.StatusMultipleChoices && status < http.StatusInternalServerError && status != http.StatusNotFound
}

// isRunBy reports whether the node has the unit that should run the endpoint's service, or zmcontrol runs it instead.
func (e healthEndpoint) isRunBy(unit string) bool {
	return !e.LacksUnit || programs.ByUnit(unit).IsMailService()
}

// inspectServiceRemedy returns the commands that repeat a health request and lead to the service's log.
func inspectServiceRemedy(scope checks.Scope, result healthResult, url string) checks.Remedy {
	endpoint := result.Target.Ask
	unit := programs.ByConsulService(result.Target.Name).Unit

	if !endpoint.isRunBy(unit) {
		_, port, _ := net.SplitHostPort(result.Target.Address)
		return endpoint.requestRemedy("Query the service's health endpoint, and find the unit that runs the service.", url).
			InspectHere("ss -ltnp 'sport = :%s'\n"+listUnitsCommand, port)
	}
	return endpoint.requestRemedy("Query the service's health endpoint, and read the service's log.", url).
		InspectHere("%s", programs.ByUnit(unit).LogCommand(scope.Vantage(result.Vantage).OS))
}

// grepModuleErrorsCommand shows why a module of Carbonio Advanced has not started.
const grepModuleErrorsCommand = "grep -E 'FATAL|PSQLException' " + programs.MailboxLog + " | tail"

// judgeUnresponsiveService returns the failure for a service whose health endpoint sent no HTTP response.
func judgeUnresponsiveService(result healthResult, target string, contact peer.Contact) checks.Finding {
	name, node := programs.ByConsulService(result.Target.Name).Name, result.Vantage

	switch contact.State {
	case peer.Refused:
		return healthCheck.Fail(result, target,
			"%s on %s failed its health check because nothing is listening on %s", name, node, result.Target.Address).
			Got("connection refused").
			Want("a response")
	case peer.AcceptsButSilent:
		// Carbonio's definitions set a timeout of one second, unless the administrator has changed it.
		timeout := cmp.Or(result.Target.Ask.Timeout, time.Second)
		return healthCheck.Fail(result, target, "%s on %s accepts connections but does not respond to its health check", name, node).
			Got("no response").
			Want("a response within %s", english.Count(int(math.Ceil(timeout.Seconds())), "second"))
	}
	return healthCheck.Fail(result, target, "%s on %s failed its health check because it %s", name, node, contact).
		Got("%s", contact).
		Want("a response")
}

// downDependencies returns the names of the dependencies that are down. It omits an optional dependency if the
// platform has no node that would provide it.
func (r healthReply) downDependencies(scope checks.Scope) (required, optional []string) {
	for _, dependency := range r.Dependencies {
		if !dependency.Down {
			continue
		}

		component, mayBeAbsent := optionalComponentsByDependency[dependency.Name]
		isUnplanned := mayBeAbsent && knowsAllNodesWith(scope, component) && len(scope.Topology.NodesWith(component)) == 0
		switch {
		case !dependency.Optional:
			required = append(required, dependency.Name)
		case !isUnplanned:
			optional = append(optional, dependency.Name)
		}
	}
	return required, optional
}

// dependencyFailureCauses returns the findings that would explain why the dependencies are down: PostgreSQL
// for a database, and otherwise the dependency's unit and its own health on every node that has it.
func (nodes servicesByNode) dependencyFailureCauses(client string, dependencies []string) []checks.FindingRef {
	var causes []checks.FindingRef
	for _, dependency := range dependencies {
		if strings.Contains(strings.ToLower(dependency), "database") {
			causes = append(causes, address.PostgreSQL(client))
			continue
		}

		unit, ok := unitsByDependencyName[dependency]
		if !ok {
			unit = programs.ByConsulService(dependency).Unit
		}
		if unit == programs.MariaDB.Unit {
			causes = append(causes, mariaDBSocketRef(client))
		}
		for _, node := range slices.Sorted(maps.Keys(nodes)) {
			if indexOfUnit(nodes[node].services, unit) >= 0 {
				causes = append(causes, checks.UnitRef(unit, node), healthCheck.Ref(checks.ServiceTarget(unit, node)))
			}
		}
	}
	return causes
}

// describeUnavailable returns a clause about the dependencies that a service reports as down.
func describeUnavailable(dependencies []string) checks.Text {
	return checks.Textf("it cannot use its %s %s",
		english.List(dependencies), english.ByCount(len(dependencies), "dependency", "dependencies"))
}
