package mail

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/traffic/delivery"
)

// countListing returns the counts in the output of "postqueue -j".
func countListing(listing string) (queueData, error) {
	counter := newQueueCounter(deliveryHistory{})
	host := checks.Host{Zextras: checkstest.FakeCommands(map[string]string{postqueue.Path + " -j": listing})}
	err := listQueue(context.Background(), host, counter.add)
	return counter.summary(nil), err
}

func TestRemoveAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"no address":                        "no address",
		"<a@example.com> (b@example.com) x": "<…> (…) x",
		`for <"a b>"@example.com>: full`:    "for <…>: full",
		"a@b@c d@e":                         "… …",
	} {
		assert.Equal(t, want, delivery.RemoveAddresses(text))
	}
}

func TestFrequentKeyIsKeptHoweverLateItComes(t *testing.T) {
	const capacity = 100
	counts := newFrequentMap[int, int](capacity)
	add := func(key int) { counts.put(key, counts.get(key)+1) }

	for i := range 20 * capacity {
		add(i % (capacity - 1))
	}
	for i := range 200 * capacity {
		add(capacity + i)
		if i%20 == 0 {
			add(-1)
		}
		require.LessOrEqual(t, len(counts.entries), capacity)
	}
	assert.InDelta(t, 1000, counts.get(-1), 50)
}

func TestListingThatWasCutNeitherPassesNorWritesTheMetric(t *testing.T) {
	const greylisted = "host a[192.0.2.1] said: 451 4.2.0 Greylisted"

	for name, test := range map[string]struct {
		listing string
		want    checks.Status
		text    string
	}{
		"harmless so far": {queued(3, "deferred", greylisted), checks.Unknown, "cut short after 3 messages"},
		"held mail":       {queued(40, "hold", ""), checks.Warn, "at least 40 messages"},
		"a stalled hop": {
			queued(3, "deferred", "connect to mbox1.example.com[10.0.0.11]:7025: Connection refused"), checks.Fail, "at least 3 messages",
		},
	} {
		for _, cut := range []error{context.DeadlineExceeded, errors.New("postqueue: signal: killed"), nil} {
			host := mtaWithLog("", nil)
			host.Zextras = func(context.Context, string, ...string) (string, error) { return test.listing + `{"queue_na`, cut }

			finding := findingOnMTA(t, queueCheck, host)
			assert.Equal(t, test.want, finding.Status, name)
			assert.Contains(t, finding.Message.String(), test.text, name)
			assert.Empty(t, finding.Measurements, name)
		}
	}
}

func TestListingEndsBeforeTheProbeDoes(t *testing.T) {
	probeDeadline := time.Now().Add(time.Hour)
	ctx, cancel := context.WithDeadline(t.Context(), probeDeadline)
	defer cancel()

	host := checks.Host{StreamZextras: func(ctx context.Context, _ io.Writer, _ string, _ ...string) error {
		deadline, _ := ctx.Deadline()
		assert.True(t, deadline.Before(probeDeadline))
		return nil
	}}
	require.NoError(t, listQueue(ctx, host, func(postqueue.Message) {}))
}

// streamingMTA returns an MTA that hosts example.com, and whose postqueue prints the lines that a function makes.
func streamingMTA(messages int, lineOf func(i int) string) checks.Host {
	host := mtaWithLog("", map[string]string{
		carbonio.PostconfPath + " -x virtual_mailbox_domains virtual_alias_domains": "virtual_mailbox_domains = " +
			"example.com\nvirtual_alias_domains =\n",
	})
	host.StreamZextras = func(_ context.Context, stdout io.Writer, _ string, _ ...string) error {
		for i := range messages {
			if _, err := io.WriteString(stdout, lineOf(i)); err != nil {
				return err
			}
		}
		return nil
	}
	return host
}

func listedMessage(queue, sender string, recipients ...string) string {
	return fmt.Sprintf(`{"queue_name": %q, "queue_id": "A1", "arrival_time": 1000, "sender": %q, "recipients": [%s]}`+"\n",
		queue, sender, strings.Join(recipients, ", "))
}

func listedRecipient(address, reason string) string {
	return fmt.Sprintf(`{"address": %q, "delay_reason": %q}`, address, reason)
}

func TestSlowRareValuesAreCountedAmongManyOthers(t *testing.T) {
	const messages, interval = 60_000, 20_000
	const refused = "connect to mbox1.example.com[10.0.0.11]:7025: Connection refused"

	host := streamingMTA(messages, func(i int) string {
		sender := fmt.Sprintf("s%d@example.net", i/2)
		reason := fmt.Sprintf("host mx%d.example.net[192.0.2.1] said: 450 Later", i/2)
		if i%interval == 0 {
			sender, reason = "ann@example.com", refused
		}
		return listedMessage("hold", sender) + listedMessage("deferred", sender, listedRecipient("a@example.net", reason))
	})

	data, err := observeQueue(t.Context(), host, logTarget{})
	require.NoError(t, err)
	assert.Equal(t, messages, data.deferredCount())
	assert.Equal(t, senderCount{"ann@example.com", 3}, data.HeldSenders[0])
	assert.Equal(t, []any{refused, 3}, []any{data.Reasons[0].Text, data.Reasons[0].Messages})
	assert.Equal(t, []any{refused, 3}, []any{data.Progress.Groups[0].Example, data.Progress.Groups[0].All.Messages})
}

func TestSumOfTheLargestGroupsIsALowerBound(t *testing.T) {
	listing := queued(2*maxReportedDeferralGroups, "deferred", "host mx#.example.net[192.0.2.1] said: 421 4.7.28 Slow down")
	finding := findingOnMTA(t, queueCheck, mtaWithLog("", map[string]string{postqueue.Path + " -j": listing}))
	assert.Contains(t, finding.Message.String(), "at least 50 messages have been waiting")
}

func TestMessageWithoutAHopCountsOnceInEachGroup(t *testing.T) {
	local, outside := listedRecipient("a@example.com", "deferred transport"), listedRecipient("a@example.net", "deferred transport")
	lines := []string{
		listedMessage("deferred", "", local, local),
		listedMessage("deferred", "", local, outside, local),
		listedMessage("deferred", "", outside, listedRecipient("a@example.org", "deferred transport")),
		listedMessage("deferred", "", outside),
	}

	data, err := observeQueue(t.Context(), streamingMTA(len(lines), func(i int) string { return lines[i] }), logTarget{})
	require.NoError(t, err)

	var groups []string
	for _, group := range data.Progress.Groups {
		groups = append(groups, fmt.Sprint(group.IsForMailstore, group.All.Messages, group.Domains))
	}
	assert.Equal(t, []string{"false 3 2", "true 2 1"}, groups)
}

func TestSlowMessageWithCountlessRecipientsIsCounted(t *testing.T) {
	recipient := listedRecipient("a@example.net", "host a[192.0.2.1] said: 450 "+strings.Repeat("x", 1000))
	line := listedMessage("deferred", "", strings.Repeat(recipient+", ", 10_000)+recipient)

	data, err := observeQueue(t.Context(), streamingMTA(2, func(int) string { return line }), logTarget{})
	require.NoError(t, err)
	assert.Equal(t, 2, data.Progress.Groups[0].All.Messages)
}

// BenchmarkObserveQueue counts the queues that a hijacked account or a long outage leaves.
func BenchmarkObserveQueue(b *testing.B) {
	recipient := listedRecipient("user@example.net", "host mx.example.net[203.0.113.26] said: 421-4.7.28 This server has "+
		"detected an unusual rate of unsolicited mail originating from your IP address (in reply to end of DATA command)")

	for name, queue := range map[string]struct{ messages, senders, recipients int }{
		"one sender":     {200_000, 1, 1},
		"many senders":   {200_000, 200_000, 1},
		"100 recipients": {20_000, 1, 100},
	} {
		recipients := strings.Repeat(recipient+", ", queue.recipients-1) + recipient
		host := streamingMTA(queue.messages, func(i int) string {
			return listedMessage("deferred", fmt.Sprintf("s%d@example.org", i%queue.senders), recipients)
		})

		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				data, err := observeQueue(b.Context(), host, logTarget{})
				require.NoError(b, err)
				require.Equal(b, queue.messages, data.deferredCount())
			}
		})
	}
}
