package mail

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
)

// A queue is what waits on an MTA: counted, not kept.
type queue struct {
	Waiting map[string]waiting `json:"waiting"`           // by Postfix's own names of its queues: "deferred"
	Reasons []reason           `json:"reasons,omitempty"` // of what is deferred, the most frequent first
	Corrupt int                `json:"corrupt,omitempty"`
	// Unread is why the corrupt ones could not be counted: postqueue does not list them.
	Unread checks.ProbeError `json:"unread,omitzero"`
	// Relay is the relayhost, where messages are deferred.
	Relay string `json:"relay,omitempty"`
	// Provider is how a connection to a large one ended, where the reasons say that port 25 may be blocked.
	Provider peer.Contact `json:"provider,omitzero"`
}

// waiting is how many messages are in one queue.
type waiting struct {
	Messages int       `json:"messages"`
	Oldest   time.Time `json:"oldest"`
}

// with is one message more.
func (w waiting) with(arrival time.Time) waiting {
	if w.Messages++; w.Oldest.IsZero() || arrival.Before(w.Oldest) {
		w.Oldest = arrival
	}
	return w
}

// A reason is why messages were not delivered at the last attempt.
type reason struct {
	Words    string    `json:"words"`
	Messages int       `json:"messages"`
	Oldest   time.Time `json:"oldest,omitzero"`
}

const (
	keptReasons = 3
	maxReasons  = 5000 // held at once while counting
	maxReason   = 300  // bytes
	maxCorrupt  = 1000 // counted
)

func observeQueue(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (queue, error) {
	text, err := host.Zextras(ctx, postqueue, "-j")
	if text == "" && err != nil {
		return queue{}, err
	}
	seen, unreadable := countQueue(text)
	seen.Corrupt, seen.Unread = countCorrupt(host)
	if setting, value, _ := carbonio.RelayHost(host); setting == "relayhost" && len(seen.Reasons) > 0 { // postqueue has read the same file
		seen.Relay = value
	}
	if seen.reachesNobody() {
		seen.Provider = tryProvider(ctx, host.Network)
	}
	return seen, cmp.Or(err, unreadable) // with an error of the command, the last line is cut
}

// connectTime is enough for two lost packets.
const connectTime = 5 * time.Second

// tryProvider connects, and sends nothing. What says nothing of the way there is no attempt.
func tryProvider(ctx context.Context, network checks.Network) peer.Contact {
	dialling, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	conn, err := network.Dial(dialling, "tcp", checks.OutboundSMTPRef().Target())
	if err == nil {
		conn.Close()
	}
	contact, err := peer.ClassifyDialError(dialling, err)
	if err != nil || ctx.Err() != nil {
		return peer.Contact{}
	}
	return contact
}

// countQueue reads what postqueue prints: a JSON object on each line.
func countQueue(text string) (queue, error) {
	seen := queue{Waiting: map[string]waiting{}}
	reasons := map[string]waiting{}
	for line := range strings.Lines(text) {
		var m struct {
			Queue      string `json:"queue_name"`
			Arrival    int64  `json:"arrival_time"`
			Recipients []struct {
				Reason string `json:"delay_reason"`
			} `json:"recipients"`
		}
		if err := json.Unmarshal([]byte(line), &m); err != nil || m.Queue == "" || len(seen.Waiting) > 10 {
			seen.Reasons = most(reasons)
			return seen, fmt.Errorf("postqueue printed a line that cannot be read: %s", checks.TruncateDetail(strings.TrimSpace(line)))
		}
		arrival := time.Unix(m.Arrival, 0).UTC()
		seen.Waiting[m.Queue] = seen.Waiting[m.Queue].with(arrival)
		if m.Queue == deferred && len(m.Recipients) > 0 && m.Recipients[0].Reason != "" {
			why := anonymous(m.Recipients[0].Reason)
			reasons[why] = reasons[why].with(arrival)
		}
		if len(reasons) > maxReasons { // what is frequent was seen more than once by now
			maps.DeleteFunc(reasons, func(_ string, w waiting) bool { return w.Messages == 1 })
		}
	}
	seen.Reasons = most(reasons)
	return seen, nil
}

// Postfix's names of its queues.
const (
	deferred = "deferred"
	incoming = "incoming"
	maildrop = "maildrop" // what programs of the node hand to sendmail
	hold     = "hold"
)

var address = regexp.MustCompile(`[^\s<>()]+@[^\s<>()]+`)

// anonymous is a reason without what differs from message to message: the addresses of
// people, and whether Postfix tried again or remembered how it ended last time.
func anonymous(words string) string {
	words = strings.TrimPrefix(words, "delivery temporarily suspended: ")
	if strings.Contains(words, "@") {
		words = address.ReplaceAllString(words, "…")
	}
	return strings.ToValidUTF8(words[:min(len(words), maxReason)], "")
}

func most(reasons map[string]waiting) []reason {
	var out []reason
	for _, words := range slices.Sorted(maps.Keys(reasons)) {
		out = append(out, reason{words, reasons[words].Messages, reasons[words].Oldest})
	}
	slices.SortStableFunc(out, func(a, b reason) int { return b.Messages - a.Messages })
	return out[:min(len(out), keptReasons)]
}

// countCorrupt counts the files that Postfix set aside because it cannot read them.
func countCorrupt(host checks.Host) (int, checks.ProbeError) {
	folder, err := host.Files.Open(strings.TrimPrefix(spool, "/") + "/corrupt")
	if errors.Is(err, fs.ErrNotExist) {
		return 0, checks.ProbeError{}
	} else if err != nil {
		return 0, checks.ClassifyError(err)
	}
	defer folder.Close()
	list, ok := folder.(fs.ReadDirFile)
	if !ok {
		return 0, checks.ClassifyError(fmt.Errorf("%s/corrupt is not a folder", spool))
	}
	found, err := list.ReadDir(maxCorrupt)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return len(found), checks.ClassifyError(err)
}
