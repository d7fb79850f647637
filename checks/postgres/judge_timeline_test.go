package postgres

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyANewFailoverIsAnotherEvent(t *testing.T) {
	events := []failoverEvent{{endedTimeline: 1, newLeader: "db2"}, {endedTimeline: 2, newLeader: "db1"}}
	both := describeFailovers(events).WithoutAmounts()

	assert.Equal(t, both, describeFailovers(events[1:]).WithoutAmounts())
	assert.NotEqual(t, both, describeFailovers(events[:1]).WithoutAmounts())
}
