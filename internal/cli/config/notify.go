package config

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/notify"
	"carbonio-check/platform"
)

const notifySection = "notify"

var mailSetting = &checks.Setting[notify.Mail]{
	Key: notifySection + ".mail",
	Doc: "The mail server and the recipients to which a run with --notify sends its changes. The user and the password " +
		"are optional, and are sent only over TLS with a valid certificate. The server is a host or a URL.",
	Check: notify.Mail.Validate,
	Sample: `server: smtp://smtp.example.net:587
from: alerts@example.net
to: [ann@example.net, bob@example.net]
user: alerts@example.net
password: {file: /etc/carbonio-check/smtp-password}`,
}

var webhookSetting = &checks.Setting[notify.Webhook]{
	Key: notifySection + ".webhook",
	Doc: "The chat webhook, in the form of Slack's, to which a run with --notify sends a summary of its changes. " +
		"Its URL is a secret, so it is read from a file. It needs HTTPS, unless the address is loopback or private.",
	Check:  notify.Webhook.Validate,
	Sample: "url: {file: /etc/carbonio-check/webhook-url}",
}

var heartbeatSetting = &checks.Setting[notify.Heartbeat]{
	Key: notifySection + ".heartbeat",
	Doc: "The URL of a monitor such as healthchecks.io or Uptime Kuma. A run with --notify requests it once it has finished and " +
		"has delivered all alerts. The five-minute timer requests only outages_url, and fleet prefers fleet_url. Each URL is " +
		"a secret, so it is read from a file.",
	Check: notify.Heartbeat.Validate,
	Sample: `url: {file: /etc/carbonio-check/heartbeat-url}
outages_url: {file: /etc/carbonio-check/heartbeat-outages-url}
fleet_url: {file: /etc/carbonio-check/heartbeat-fleet-url}`,
}

var recheckSetting = &checks.Setting[platform.Duration]{
	Key:     notifySection + ".recheck_after",
	Default: platform.Duration(time.Minute),
	Unit:    "a duration, such as 2m",
	Doc: "How long a run with --notify waits before it looks again at a new failure or unknown result. With 0s, it reports " +
		"what it has found at once. Without a recipient, the run waits only if you set this.",
	Within: checks.Between(0, platform.Duration(5*time.Minute)),
}

// Recipients are the settings that say where alerts go. They name their secrets, but have none.
type Recipients struct {
	Mail    notify.Mail    `json:"mail,omitzero"`
	Webhook notify.Webhook `json:"webhook,omitzero"`
}

// Channels returns the channel of each recipient.
func (r Recipients) Channels(readSecret notify.SecretReader) []notify.Channel {
	return slices.Concat(r.Webhook.Channels(readSecret), r.Mail.Channels(readSecret))
}

// Notify holds the settings of the section "notify".
type Notify struct {
	Channels []notify.Channel
	// Recipients may be stored for a later run. It is empty if another user owns their file, because a copy would lose the
	// limits on that user's secrets.
	Recipients   Recipients
	RecheckAfter time.Duration
	Heartbeat    notify.Heartbeat
	ReadSecret   notify.SecretReader
}

// LoadNotify returns the section "notify". It ignores the rest of the files, so that a mistake there, which stops the
// checks, can still be reported.
func LoadNotify(suite checks.Suite, paths []string) (Notify, error) {
	files, err := ReadFiles(paths)
	if err != nil {
		return Notify{}, err
	}
	loaded, err := parseOnly(notifySection, suite, files)
	if err != nil {
		return Notify{}, err
	}

	scope := loaded.Scope()
	recipients := Recipients{Mail: mailSetting.Value(scope), Webhook: webhookSetting.Value(scope)}
	channels := recipients.Channels(loaded.ReadSecret)
	if len(loaded.untrustedOwnerByKey) > 0 {
		recipients = Recipients{}
	}

	// A run without a recipient wakes nobody.
	// Setting.Given would miss a user who has written the default value.
	recheckAfter := time.Duration(recheckSetting.Value(scope))
	if _, isExplicit := scope.Settings[recheckSetting.Name()]; !isExplicit && len(channels) == 0 {
		recheckAfter = 0
	}

	return Notify{
		Channels:     channels,
		Recipients:   recipients,
		RecheckAfter: recheckAfter,
		Heartbeat:    heartbeatSetting.Value(scope),
		ReadSecret:   loaded.ReadSecret,
	}, nil
}
