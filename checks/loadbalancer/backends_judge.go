package loadbalancer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/words/english"
)

// judgeBackends judges whether the load balancer uses all working backends of one service, and no others. The argument
// target names the service, as in "mail.example.com:443". There is one result per probing node.
func judgeBackends(target string, results []backendsResult) checks.Finding {
	var complete []backendsResult
	var data backendsData
	for _, result := range results {
		if vantageData, ok := result.Data(); ok && result.ProbeError() == (checks.ProbeError{}) {
			complete = append(complete, result)
			data = data.mergedWith(vantageData)
		}
	}

	name := targetHostname(target)
	if len(complete) == 0 {
		return backendsCheck.UnknownFromProbe(checks.Combine(results...), target).
			CausedBy(forwardedPortsCheck.Ref(target), forwardedPortsCheck.Ref(name))
	}

	basis := checks.Combine(complete...).PlatformWide()
	switch {
	case len(data.Backends) < 2:
		return backendsCheck.Skip(basis, target, "only one node is behind %s", name)
	case data.Attempts == data.Failures:
		return backendsCheck.Skip(basis, target, "no connection through %s succeeds", target).
			CausedBy(forwardedPortsCheck.Ref(target))
	case data.Failures > 0:
		finding := lostConnectionsFailure(basis, target, data)
		return finding.Shows(effectsOfPort(finding, complete[0].Target.Ask.Port)...)
	}

	if problems := data.describeMixedCertificates(complete[0].At, name); problems != "" {
		showCertificate := checks.Fixf("Check the deployed certificate on each node behind the load balancer, and replace any that is invalid.").
			Inspect("%s", fix.AsZextras("zmcertmgr viewdeployedcrt"))
		finding := backendsCheck.Warn(basis, target, "the nodes behind %s present different certificates, and %s", target, problems).
			Want("a valid certificate on each node").
			WithRemedy(showCertificate)
		return headline.Mark(finding, "the proxies' certificates differ", "the proxies' certificates match again")
	}
	return judgeAllBackendsReached(basis, target, complete[0].Target.Ask.Port, data)
}

// lostConnectionsFailure returns the failure for a service to which only some connections succeed.
func lostConnectionsFailure(basis checks.Provenance, target string, data backendsData) checks.Finding {
	remedy := checks.Fixf("Enable health checks for each backend on the load balancer (in HAProxy, add the \"check\" option to each server line).")
	if down := data.classifyBackends().down; len(down) > 0 {
		return backendsCheck.Fail(basis, target,
			"%d of %d connections through %s failed because the load balancer is still using %s, which cannot be reached",
			data.Failures, data.Attempts, target, english.List(down)).
			WithRemedy(remedy)
	}
	return backendsCheck.Fail(basis, target,
		"%d of %d connections through %s failed (the server %s)",
		data.Failures, data.Attempts, target, dial.Describe(data.LastFailure)).
		WithRemedy(remedy)
}

// judgeAllBackendsReached judges whether every backend was reached, given that no connection failed.
func judgeAllBackendsReached(basis checks.Provenance, target string, port int, data backendsData) checks.Finding {
	name := targetHostname(target)
	backends := data.classifyBackends()

	switch {
	case data.SessionsShared, len(backends.unrecognizable) > 0:
		return backendsCheck.Skip(basis, target,
			"the backends of %s cannot be identified because they do not have separate TLS session caches", name)

	case len(backends.reached) == 0:
		return backendsCheck.Skip(basis, target,
			"the backends of %s cannot be identified because the load balancer terminates TLS or forwards to other servers",
			name)

	case len(backends.unreached) > 0:
		finding := backendsCheck.Warn(basis, target,
			"none of the %d connections through %s reached %s, so the load balancer is either not using it "+
				"or pinning each client to one backend",
			data.Attempts, target, strings.Join(backends.unreached, " or ")).
			Got("%s", strings.Join(backends.reached, ", ")).
			Want("%s", strings.Join(slices.Concat(backends.reached, backends.unreached), ", "))
		return headline.Mark(finding, "the load balancer leaves out a node", "the load balancer uses all nodes again")

	case len(backends.down) > 0:
		finding := backendsCheck.Warn(basis, target, "%s is served only by %s, because %s cannot be reached",
			target, english.List(backends.reached), english.List(backends.down)).
			WithRemedy(showListenerRemedy(backends.down[0], port))
		finding = headline.Mark(finding, "the load balancer leaves out a node", "the load balancer uses all nodes again")
		for _, backend := range backends.down {
			finding = finding.CausedBy(address.Port(backend, port))
		}
		return finding
	}
	return backendsCheck.Pass(basis, target,
		"the load balancer forwards to %s nodes behind %s", checks.Amount(english.All(len(data.Backends))), target)
}

// backendsByState holds the names of a service's backends, each in exactly one list.
type backendsByState struct {
	// down names the backends that do not respond to a direct connection.
	down []string
	// unrecognizable names the backends that do not resume TLS sessions.
	unrecognizable []string
	// reached names the backends at which a connection through the load balancer arrived, and unreached those at which
	// none did. Both leave out backends that are down or cannot be recognized.
	reached, unreached []string
}

func (d backendsData) classifyBackends() backendsByState {
	var names backendsByState
	for _, backend := range d.Backends {
		switch {
		case backend.isDown():
			names.down = append(names.down, backend.Name)
		case !backend.ResumesSessions:
			names.unrecognizable = append(names.unrecognizable, backend.Name)
		case backend.Reached:
			names.reached = append(names.reached, backend.Name)
		default:
			names.unreached = append(names.unreached, backend.Name)
		}
	}
	return names
}

// describeMixedCertificates describes the invalid certificates if some backends have a valid certificate for the given
// name and others do not. Users then get a certificate error only on some connections. It returns "" if all
// certificates are valid. It also returns "" if all are invalid, because that problem has nothing to do with load
// balancing.
func (d backendsData) describeMixedCertificates(now time.Time, name string) string {
	var problems []string
	anyValid := false
	for _, backend := range d.Backends {
		if backend.isDown() {
			continue
		}
		if problem := backend.Certificate.DescribeFault(now, name); problem != "" {
			problems = append(problems, fmt.Sprintf("the certificate on %s %s", backend.Name, problem))
		} else {
			anyValid = true
		}
	}

	if !anyValid {
		return ""
	}
	return strings.Join(problems, ", ")
}

// mergedWith returns the combined data of two probing nodes. It modifies the elements of d.Backends. If the numbers of
// backends differ, as when d is still empty, it returns the argument unchanged.
func (d backendsData) mergedWith(other backendsData) backendsData {
	if len(d.Backends) != len(other.Backends) {
		return other
	}

	for i, backend := range other.Backends {
		merged := &d.Backends[i]
		if merged.isDown() && !backend.isDown() {
			*merged = backend
		}
		merged.Reached = merged.Reached || backend.Reached
		merged.ResumesSessions = merged.ResumesSessions || backend.ResumesSessions
	}

	if other.Failures > 0 {
		d.LastFailure = other.LastFailure
	}
	d.Attempts += other.Attempts
	d.Failures += other.Failures
	d.SessionsShared = d.SessionsShared || other.SessionsShared
	return d
}
