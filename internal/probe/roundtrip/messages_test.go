package roundtrip

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type fakeMailbox struct{ messages, removed []storedMessage }

func (m *fakeMailbox) list() ([]storedMessage, error) { return m.messages, nil }

func (m *fakeMailbox) remove(messages []storedMessage) error {
	m.removed = messages
	return nil
}

func TestAReplyDuringTheRunStays(t *testing.T) {
	tag := strings.Repeat("a", 26)
	box := &fakeMailbox{messages: []storedMessage{{subject: SubjectPrefix + tag}, {subject: "Re: " + SubjectPrefix + tag}}}

	require.NoError(t, new(trip).collect(box, []string{tag}))
	assert.Equal(t, box.messages[:1], box.removed)
}
