package notify

import (
	"os"
	"strings"

	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report"
)

// A Message is one notification.
//
// Its subject and summary consist of fixed words, numbers, dates, the IDs of our checks, and validated names of nodes,
// units and mount points. So they name no account, and no server can add a mail header or mention a chat channel
// through them.
type Message struct {
	subject string
	// summary follows the subject in a chat.
	summary string
	// body may hold any text. It appears only in a mail.
	body string
}

// Subject returns the subject of the mail, which is also the first line in a chat.
func (m Message) Subject() string { return m.subject }

// An Update is what a run has found since the last one that a channel has heard of.
type Update struct {
	Report  report.Report
	Changes []report.Change
	// Open has a problem for each incident that still needs a fix.
	Open []report.Known
	// Note is a remark for the body of a mail. It may be empty.
	Note string
}

// TestMessage returns the message with which an administrator tests the channels.
func TestMessage() Message {
	return newNotice(stateTest, "notifications arrive here", "Alerts arrive here. This test did not check anything.", "")
}

// FailureMessage returns the message about a run that ended with an error.
func FailureMessage(err error, isInConfiguration bool) Message {
	headline := "cannot check, the run has failed"
	if isInConfiguration {
		headline = "cannot check, invalid configuration"
	}
	return newNotice(stateUnknown, headline,
		"Problems may go unnoticed until this is fixed. The reason is in the log of the scheduled run.", err.Error())
}

// RecoveryMessage returns the message about the first run that has finished after a [FailureMessage]. It must not read as
// if all were well while one of the open problems harms users.
func RecoveryMessage(open []report.Known) Message {
	state, headline := stateOK, "the checks run again"
	if harm, harmText := describeOpenHarm(open); harm != news.Harmless {
		state, headline = stateOfHarm(harm), headline+", but "+harmText
	}
	return newNotice(state, headline, "A run has finished. If it has news, another message follows.", "")
}

// ChannelsWorkMessage returns the message that ends a [DeadChannelsMessage].
func ChannelsWorkMessage() Message {
	return newNotice(stateOK, "alerts reach all recipients again", "The recipient that could not be notified works again, or was removed.", "")
}

// DeadChannelsMessage returns the message that tells a working channel of deliveries that have failed.
func DeadChannelsMessage(failed []*Delivery) Message {
	var mails int
	var receivers, reasons []string
	for _, delivery := range failed {
		reasons = append(reasons, delivery.Err.Error())
		if delivery.Channel.ID == webhookID {
			receivers = append(receivers, "the webhook")
		} else {
			mails++
		}
	}
	if mails > 0 {
		receivers = append(receivers, english.Count(mails, "mail recipient"))
	}

	return newNotice(stateWarning, "cannot notify "+english.List(receivers),
		"Each run tries again. Once the cause is fixed, test it with carbonio-check notify-test.", strings.Join(reasons, "\n"))
}

// newNotice returns a message about carbonio-check itself.
func newNotice(state state, headline, summary, details string) Message {
	hostname, _ := os.Hostname()
	return Message{
		subject: formatNewsLine(state, describeNodes([]string{hostname}), headline),
		summary: summary,
		body:    joinParagraphs(details, summary), // A phone shows the first line.
	}
}

// describeNodes returns the name of a single node if it is a valid hostname, and otherwise the number of nodes.
func describeNodes(names []string) string {
	if len(names) == 1 && isValidNodeName(names[0]) {
		return names[0]
	}
	return english.Count(len(names), "node")
}

// isValidNodeName appends a domain to the name, because a short hostname is fine too.
func isValidNodeName(name string) bool {
	return platform.IsValidFQDN(remote.HostOf(name) + ".example")
}

func joinParagraphs(paragraphs ...string) string { return joinFilled("\n\n", paragraphs) }

func joinLines(lines ...string) string { return joinFilled("\n", lines) }

func joinFilled(separator string, texts []string) string {
	return strings.Join(xslices.Filter(texts, func(text string) bool { return text != "" }), separator)
}
