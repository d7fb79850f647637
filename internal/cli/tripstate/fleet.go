package tripstate

// This file keeps the limits of a fleet run on the control node, because another proxy may make the next round trip.

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/runner"
)

// BeginFleet begins the turns, and returns the records for the nodes. It returns none if the directory is not writable, as for
// most users but root. The proxy that makes the round trip then keeps the limits, and needs to know whether to test now.
func (s *State) BeginFleet(ctx context.Context, turns []roundtrip.Turn) (_ roundtrip.Records, testsNow bool) {
	records := roundtrip.Records{}
	for _, turn := range turns {
		record, err := s.begin(ctx, turn)
		if errors.As(err, new(unwritableError)) || err != nil && s.testsNow.Load() {
			return nil, s.testsNow.Load()
		}
		if err != nil {
			s.warn(err.Error())
			break
		}
		records[turn.User] = record
	}
	return records, false
}

// EndFleet ends the turns with the nodes' observations.
func (s *State) EndFleet(turns []roundtrip.Turn, nodes []runner.Node) {
	for _, node := range nodes {
		for _, observation := range node.Observations {
			i := slices.IndexFunc(turns, func(turn roundtrip.Turn) bool { return turn.User == observation.Target.Name })

			var data roundtrip.Data
			if observation.Kind == roundtrip.ProbeKind && i >= 0 && json.Unmarshal(observation.Data, &data) == nil && len(data.Attempts) > 0 {
				s.end(turns[i], data, observation.Unseen == nil, observation.Vantage)
			}
		}
	}

	for _, turn := range turns {
		s.End(turn, roundtrip.Data{}, false)
	}
	s.EndLook()
}
