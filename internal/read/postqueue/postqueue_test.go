package postqueue

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/carbonio"
)

func filterInChunks(t *testing.T, listing string, size int) []Message {
	filter := recipientFilter{address: "Ann@example.com"}
	for chunk := range slices.Chunk([]byte(listing), size) {
		_, err := filter.Write(chunk)
		require.NoError(t, err)
	}
	return filter.messages
}

func TestOnlyTheRecipientsMessagesAreListed(t *testing.T) {
	forAnn := strings.TrimSpace(carbonio.Output("postqueue/maildrop")) + "\n"
	listing := forAnn +
		strings.NewReplacer("ann@", "bob@", "bob@", "ann@").Replace(forAnn) +
		strings.Repeat("x", 3*maxLineBytes) + "\n" +
		strings.NewReplacer("maildrop", "deferred", `"}]`, `", "delay_reason": "no filter"}]`).Replace(forAnn)

	arrival := time.Unix(1798107107, 0)
	assert.Equal(t, []Message{{Arrival: arrival}, {Arrival: arrival, Deferral: "no filter"}}, filterInChunks(t, listing, 7))
}

func FuzzRecipientFilter(f *testing.F) {
	f.Add(carbonio.Output("postqueue/maildrop"))
	f.Fuzz(func(t *testing.T, listing string) {
		assert.Equal(t, filterInChunks(t, listing, len(listing)+1), filterInChunks(t, listing, 3))
	})
}
