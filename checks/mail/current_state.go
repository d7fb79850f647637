package mail

// This file holds what the other probes of an MTA show right now. It tells whether an error in the log is over.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
)

// currentState is the result of the tests that repeat what Postfix does. The zero value proves nothing.
type currentState struct {
	mynetworks mynetworksData
	// acceptsMail is set if Postfix has accepted the test recipient.
	acceptsMail bool
	// hasMilterFailure is set if Postfix has refused the test with its reply for a failed milter.
	hasMilterFailure bool
	// isFilterStarting is set if a filter, a milter or the virus scanner is starting.
	isFilterStarting bool
	queriesLDAP      bool
	// policyServicesRespond is set if Postfix has policy services, and all of them respond.
	policyServicesRespond bool
}

// findCurrentStates returns the state of each MTA by its name.
func findCurrentStates(observations checks.Observations) map[string]currentState {
	states := map[string]currentState{}
	update := func(mta string, change func(*currentState)) {
		state := states[mta]
		change(&state)
		states[mta] = state
	}

	for result := range mynetworksProbe.Results(observations) {
		update(result.Target.Name, func(state *currentState) { state.mynetworks, _ = result.Data() })
	}
	for result := range acceptanceProbe.Results(observations) {
		data, _ := result.Data()
		update(result.Target.Name, func(state *currentState) {
			state.acceptsMail = data.State == peer.Open && data.Command == ""
			state.hasMilterFailure = delivery.IsMilterFailure(data.Refusal)
		})
	}
	for result := range filtersProbe.Results(observations) {
		if filters, _ := result.Data(); slices.ContainsFunc(filters, func(filter mailFilter) bool { return filter.Starting }) {
			update(result.Target.Name, func(state *currentState) { state.isFilterStarting = true })
		}
	}
	for result := range antivirusProbe.Results(observations) {
		if clamd, _ := result.Data(); clamd.Running {
			update(result.Target.Name, func(state *currentState) { state.isFilterStarting = true })
		}
	}
	for result := range ldapLookupProbe.Results(observations) {
		data, _ := result.Data()
		update(result.Target.Name, func(state *currentState) {
			state.queriesLDAP = len(data.FoundIn) > 0 && len(data.FailedIn) == 0 && !data.hasFault()
		})
	}
	for result := range policyServicesProbe.Results(observations) {
		services, _ := result.Data()
		update(result.Target.Name, func(state *currentState) {
			state.policyServicesRespond = len(services) > 0 &&
				xslices.All(services, func(service policyService) bool { return service.State == peer.Open })
		})
	}
	return states
}

// disproves reports whether the tests show that the error in a reason has ended. The table is the one that Postfix
// could not read, if the log names one.
func (s currentState) disproves(reason, table string) bool {
	switch {
	case !s.acceptsMail:
		return false
	case strings.HasSuffix(reason, "Temporary lookup failure"), reason == "address resolver failure":
		// An invalid mynetworks gives the same reply.
		return s.queriesLDAP && (table == "" || strings.HasPrefix(table, "ldap:")) &&
			!slices.ContainsFunc(s.mynetworks.Networks, mynetworks.HasHostBits)
	case strings.HasSuffix(reason, "Server configuration problem"):
		return s.policyServicesRespond && table == ""
	}
	return strings.HasSuffix(reason, "Insufficient system storage")
}
