package postqueue

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzMessage requires that the fast decoder agrees with encoding/json, and that it rejects a truncated line.
func FuzzMessage(f *testing.F) {
	f.Add("a@example.com", "host a[192.0.2.1] said: 450 Later")
	f.Add(`"a"}, {"address": "b\`, "é\t, \"recipients\": [{")

	f.Fuzz(func(t *testing.T, address, reason string) {
		line := fmt.Appendf(nil, `{"queue_name": "deferred", "queue_id": "A1", "arrival_time": 1000, "sender": %[2]q, "recipients": [`+
			`{"address": %[1]q, "delay_reason": %[2]q}, {"address": "b"}, {"address": %[2]q, "delay_reason": %[1]q}]}`+"\n", address, reason)

		var want Message
		if json.Unmarshal(line, &want) != nil {
			return // Go quotes some characters in a way that JSON lacks.
		}
		require.Len(t, want.Recipients, 3)

		got, err := decodeMessage(line)
		require.NoError(t, err)
		require.Equal(t, want, got)

		_, err = decodeMessage(line[:len(line)-2])
		require.Error(t, err)
	})
}
