package runner

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/runkind"
)

// A labelRecorder is a Progress that keeps the labels that have begun.
type labelRecorder struct {
	noProgress
	mu     sync.Mutex
	labels []string
}

func (r *labelRecorder) Began(label string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.labels = append(r.labels, label)
}

// The member "gone" is silent, and the member "up" lists it for some time.
func TestSecondLook(t *testing.T) {
	const never = 24 * time.Hour
	tests := map[string]struct {
		listedFor, deadline time.Duration
		kind                runkind.Kind
		// wantLastLook is when the kept observation of "up" began.
		wantLastLook time.Duration
		// wantOtherLook is the same for the module's other probe.
		wantOtherLook time.Duration
	}{
		"dropped already":       {deadline: never},
		"dropped later":         {listedFor: 30 * time.Second, deadline: never, wantLastLook: 30 * time.Second, wantOtherLook: 30 * time.Second},
		"listed for ever":       {listedFor: never, deadline: never, wantLastLook: maxSecondLookWait, wantOtherLook: maxSecondLookWait},
		"the run's deadline":    {listedFor: never, deadline: 5500 * time.Millisecond, wantLastLook: 5 * time.Second},
		"outages does not wait": {listedFor: never, deadline: never, kind: runkind.Outages},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				targets := []fakeTarget{{Name: "gone", Node: "gone"}, {Name: "up", Node: "up"}}
				members, other := newProbeFor(targets, observeConstant), newProbeFor(targets, observeConstant)
				other.Kind = "other"

				module := newModule(nil, newCheck("m.a", members), newCheck("m.b", other))
				module.SecondLook = &checks.SecondLook{Program: "Kafka", Probe: members}
				module.SecondLook.SilentMembers = func(_ checks.Scope, observations checks.Observations) (silent, awaited []string) {
					for result := range members.Results(observations) {
						if result.Target.Node == "up" && result.At.Sub(start) < test.listedFor {
							awaited = []string{"gone"}
						}
					}
					return []string{"gone"}, awaited
				}

				ctx, cancel := context.WithTimeout(t.Context(), test.deadline)
				defer cancel()
				var progress labelRecorder
				plan := NewPlan(ctx, newSuite(t, module), Selection{}.WithKind(test.kind), testScope, checks.Host{}, time.Second)

				began := map[string]time.Duration{}
				for _, observation := range Observe(ctx, plan, checks.Host{}, "n1", Options{Progress: &progress}) {
					assert.Nil(t, observation.Unseen)
					began[fmt.Sprint(observation.Kind, " ", observation.Target.Node)] = observation.At.Sub(start)
				}

				want := map[string]time.Duration{"look gone": 0, "other gone": 0, "look up": test.wantLastLook, "other up": test.wantOtherLook}
				assert.Equal(t, want, began)
				if test.wantLastLook > 0 {
					assert.Equal(t, []string{"Kafka to drop or confirm gone"}, progress.labels[len(want):])
				} else {
					assert.Len(t, progress.labels, len(want))
				}
			})
		})
	}
}
