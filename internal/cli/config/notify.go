package config

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/notify"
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
	Doc: "The Slack or Mattermost webhook to which a run with --notify sends a summary of its changes. " +
		"Its HTTPS URL is a secret, so it is read from a file.",
	Check:  notify.Webhook.Validate,
	Sample: "url: {file: /etc/carbonio-check/webhook-url}",
}

// LoadChannels returns the channels of the section "notify". It ignores the rest of the files, so that a mistake
// there, which stops the checks, can still be reported.
func LoadChannels(suite checks.Suite, paths []string) ([]notify.Channel, error) {
	files, err := ReadFiles(paths)
	if err != nil {
		return nil, err
	}
	loaded, err := parseOnly(notifySection, suite, files)
	if err != nil {
		return nil, err
	}

	return slices.Concat(
		webhookSetting.Value(loaded.Scope()).Channels(loaded.ReadSecret),
		mailSetting.Value(loaded.Scope()).Channels(loaded.ReadSecret),
	), nil
}
