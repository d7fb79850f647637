package delivery

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRemoteReplyCannotForgeTheStep(t *testing.T) {
	for _, reply := range []string{
		"421 Name service error for name=mbox1.example.com type=A",
		"554 x said: 452 4.2.2 Full",
		"554 (in reply to RCPT TO command)",
	} {
		for _, ownWords := range []string{"host a[192.0.2.1] refused to talk to me: ", "SASL authentication failed; server a[192.0.2.1] said: "} {
			want := Failure{Hop: FindHop("a[192.0.2.1]"), Step: StepSession, Reply: ParseReplyCode(reply)}
			assert.Equal(t, want, ParseFailure(ownWords+reply), ownWords+reply)
		}
	}
}

func TestShortenedReasonEndsWithAnEllipsis(t *testing.T) {
	whole := strings.Repeat("x", maxReasonBytes)
	assert.Equal(t, whole, NormalizeReason(whole))
	assert.Equal(t, whole+"…", NormalizeReason(whole+"y"))
}
