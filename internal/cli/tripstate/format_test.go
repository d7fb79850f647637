package tripstate

import (
	"encoding/json"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/roundtrip"
)

// The file in testdata has every key of the released format. It may grow, but must not change.
func TestStoredKeysStay(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(2027, 1, 4, 6, minute, 0, 0, time.UTC) }
	attempt := roundtrip.Attempt{
		Way:     roundtrip.Submission,
		Node:    "mail.example.com",
		Port:    587,
		Login:   roundtrip.Step{At: at(1), Outcome: roundtrip.Untested, Obstacle: roundtrip.Policy},
		Send:    roundtrip.Step{At: at(2), Outcome: roundtrip.Failed, Request: "RCPT", Reply: "451 later"},
		Message: roundtrip.Message{Tag: "abc", Folder: "Junk", Waited: time.Second, Deferral: "lost connection", IsLost: true},
	}
	rejected := peer.Contact{State: peer.Rejected, By: netip.MustParseAddr("10.0.0.1"), Words: "prohibited"}
	last := roundtrip.Data{
		Attempts:  []roundtrip.Attempt{attempt},
		IsRefused: true,
		IsFull:    true,
		SentAt:    at(3),
		Mailbox:   roundtrip.Step{At: at(4), Outcome: roundtrip.Failed, Contact: rejected},
	}
	accounts := map[string]account{
		user: {Record: roundtrip.Record{Last: last, RefusedAt: at(5), UnfinishedAt: at(6)}, Checksum: [2]byte{218, 83}},
	}

	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata")))
	assert.Equal(t, accounts[user].Record, peek(t, dir, turn))

	released, err := os.ReadFile("testdata/round-trips.json")
	require.NoError(t, err)
	written, err := json.Marshal(accounts)
	require.NoError(t, err)
	assert.JSONEq(t, string(released), string(written))
}

func TestStoredValuesStay(t *testing.T) {
	assert.Equal(t,
		[]roundtrip.Way{"webmail", "IMAP", "submission", "port 25"},
		[]roundtrip.Way{roundtrip.Webmail, roundtrip.IMAP, roundtrip.Submission, roundtrip.Port25})
	assert.Equal(t,
		[]roundtrip.Outcome{"succeeded", "denied", "failed", "untested"},
		[]roundtrip.Outcome{roundtrip.Succeeded, roundtrip.Denied, roundtrip.Failed, roundtrip.Untested})
	assert.Equal(t,
		[]roundtrip.Obstacle{
			"switched off", "single sign-on", "second factor", "policy",
			"unknown login", "no safe login", "untrusted certificate", "no path",
		},
		[]roundtrip.Obstacle{
			roundtrip.SwitchedOff, roundtrip.SingleSignOn, roundtrip.SecondFactor, roundtrip.Policy,
			roundtrip.UnknownLogin, roundtrip.NoSafeLogin, roundtrip.UntrustedCertificate, roundtrip.NoPath,
		})
}
