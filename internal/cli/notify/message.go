package notify

import (
	"fmt"
	"os"
	"strings"
	"time"

	"carbonio-check/checks"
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

// A Style is a form of the messages, and the value of the setting notify.style.
type Style string

// The styles.
const (
	// Classic names the checks that have changed. People filter on its subjects, so they stay as they are.
	Classic Style = "classic"
	// News says what has happened to the incidents and the services.
	News Style = "news"
)

// Validate returns an error unless the style is known.
func (s Style) Validate() error {
	if s != Classic && s != News {
		return fmt.Errorf("expected %s or %s", News, Classic)
	}
	return nil
}

// An Update is what a run has found since the last one that a channel has heard of.
type Update struct {
	Suite   checks.Suite
	Report  report.Report
	Changes []report.Change
	// Open has a problem for each incident that still needs a fix.
	Open []report.Known
	// Since is the start of that earlier run, or zero if there is none.
	Since time.Time
	// Note is a remark for the body of a mail. It may be empty.
	Note      string
	IsVerbose bool
}

// Compose returns the message about an update. It returns false if there is no news.
func (s Style) Compose(update Update) (Message, bool) {
	if s == News {
		return composeNews(update)
	}
	return composeClassic(update)
}

// TestMessage returns the message with which an administrator tests the channels.
func (s Style) TestMessage() Message {
	return s.newNotice("test notification", stateTest, "notifications arrive here",
		"Alerts arrive here. This test did not check anything.", "")
}

// FailureMessage returns the message about a run that ended with an error.
func (s Style) FailureMessage(err error, isInConfiguration bool) Message {
	headline := "cannot check, the run has failed"
	if isInConfiguration {
		headline = "cannot check, invalid configuration"
	}
	return s.newNotice("the run could not finish", stateUnknown, headline,
		"Problems may go unnoticed until this is fixed. The reason is in the log of the scheduled run.", err.Error())
}

// DeadChannelsMessage returns the message that tells a working channel of deliveries that have failed.
func (s Style) DeadChannelsMessage(failed []*Delivery) Message {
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

	headline := "cannot notify " + english.List(receivers)
	return s.newNotice(headline, stateWarning, headline,
		"Each run tries again. Once the cause is fixed, test it with carbonio-check notify-test.", strings.Join(reasons, "\n"))
}

// newNotice returns a message about carbonio-check itself. Its subject has either the classic words, or the state and the
// headline.
func (s Style) newNotice(classic string, state state, headline, summary, details string) Message {
	hostname, _ := os.Hostname()
	node := describeNodes([]string{hostname})

	message := Message{subject: formatClassicSubject(node, classic), summary: summary, body: joinParagraphs(summary, details)}
	if s == News {
		message.subject = formatNewsLine(state, node, headline)
		message.body = joinParagraphs(details, summary) // A phone shows the first line.
	}
	return message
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
