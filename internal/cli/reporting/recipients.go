package reporting

// This file finds somebody to tell of an error in the configuration, which may also hide its recipients.

import (
	"cmp"
	"errors"
	"path/filepath"

	"carbonio-check/internal/cli/config"
	"carbonio-check/machine"
)

// loadConfig returns the section "notify". With an error in the configuration, it has only the channels that last loaded.
func (n notifier) loadConfig() (config.Notify, error) {
	section, sectionErr := config.LoadNotify(n.env.Suite, n.job.ConfigPaths)
	_, loadErr := config.LoadForRun(n.env.Suite, n.job.ConfigPaths...)
	err := cmp.Or(n.job.ConfigErr, loadErr, sectionErr)
	if err == nil {
		return section, nil
	}

	channels := n.readRecipients().Channels(machine.ReadSecret)
	if len(channels) == 0 && !errors.Is(err, config.ErrUnsafeSystemFile) {
		channels = section.Channels // No run has stored any yet.
	}
	return config.Notify{Channels: channels}, err
}

func (n notifier) recipientsFileName() string {
	return "recipients-" + shortHash(n.state.identifyConfig(n.job.ConfigPaths)) + ".json"
}

// readRecipients returns the stored recipients, or none. Their file says where a secret is sent, so it counts only if no
// other user can have written it.
func (n notifier) readRecipients() config.Recipients {
	name := n.recipientsFileName()
	if machine.VerifyProtected(filepath.Join(n.state.dirOf(name), name)) != nil {
		return config.Recipients{}
	}
	return readStateFile[config.Recipients](n.state, name)
}

// storeRecipients keeps the recipients of a configuration that has loaded.
func (n notifier) storeRecipients() {
	if err := updateStateFile(n.state, n.recipientsFileName(), n.config.Recipients); err != nil {
		n.env.Warn(err.Error())
	}
}
