package fleetrun

import (
	"context"

	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/tripstate"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/runner"
)

// beginRoundTrips adds the records of the test accounts to the request. The function end stores what the nodes have done with the
// accounts, and lets other runs use them. Only its first call has an effect.
func beginRoundTrips(
	ctx context.Context, trips *tripstate.State, loaded config.Config, selection runner.Selection, request *fleetproto.Request,
) (end func([]runner.Node)) {
	if trips == nil || !selection.Has(checkid.AccessRoundTrip) {
		return func([]runner.Node) {}
	}

	var turns []roundtrip.Turn
	for _, login := range testaccount.RoundTripLogins(loaded.Scope()) {
		if password, err := loaded.ReadSecret(login.Password); err == nil { // The probe reports an error.
			turns = append(turns, roundtrip.Turn{User: login.User, Password: password})
		}
	}

	records, testsNow := trips.BeginFleet(ctx, turns)
	request.SetRoundTripRecords(records)
	request.TestsAccountNow = testsNow
	return func(nodes []runner.Node) { trips.EndFleet(turns, nodes) }
}
