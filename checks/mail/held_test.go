package mail

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSendersOfHeldMailAreCounted(t *testing.T) {
	message := func(queue, sender string) string {
		return fmt.Sprintf(`{"queue_name": %q, "arrival_time": 1790000000, "sender": %q}`+"\n", queue, sender)
	}
	listing := message("hold", "bob@example.com") +
		strings.Repeat(message("hold", "eve@example.com"), 1500) +
		message("hold", "dan@example.com") +
		message("hold", "ann@example.com") +
		strings.Repeat(message("deferred", "joe@example.com"), 5)

	data, err := countListing(listing)
	require.NoError(t, err)
	require.Equal(t, []senderCount{{"eve@example.com", 1500}, {"ann@example.com", 1}, {"bob@example.com", 1}},
		data.HeldSenders)
}
