package apply

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/safecmd"
)

// flushCommand retries the deferred messages. It leaves those that are on hold.
var flushCommand = fix.AsZextras("/opt/zextras/common/sbin/postqueue -f")

// RetryWaitingMail returns the steps that follow the last fix for mail, which is given.
func RetryWaitingMail(mtas []string, last checks.Remedy) checks.Remedy {
	var reload, flush checks.Remedy
	for _, mta := range mtas {
		if !ReloadsPostfix(last, mta) {
			// The queue manager defers even new mail for such a server, until minimal_backoff_time has passed.
			reload = reload.Then(checks.Fixf("Then reload Postfix, which otherwise waits five minutes before it tries a failed server again.").
				RunOn(mta, "%s", programs.Postfix.Reload))
		}

		flush = flush.Then(checks.Fixf("Last, send a new message. Only when it has arrived, retry the waiting mail.").
			RunOn(mta, "%s", safecmd.Commented(flushCommand)))
	}
	return reload.Then(flush).Or(nil)
}

// ReloadsPostfix reports whether a remedy has a step that reloads Postfix on an MTA.
func ReloadsPostfix(remedy checks.Remedy, mta string) bool {
	return slices.ContainsFunc(remedy, func(step checks.Step) bool {
		return step.Node == mta && strings.Contains(step.Run, programs.Postfix.Reload.String())
	})
}
