package clock

import (
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
)

// synchronizedErrorThreshold is the kernel's maximum clock error below which systemd considers the clock synchronised
// (ntp_synced in timedated).
// The kernel's "synchronised" flag is not enough, because chronyd sets that flag only if its directive rtcsync is on.
const synchronizedErrorThreshold = 16 * time.Second

// judgeClockState returns the findings that need no reply from a time server: on the time service, synchronisation, the
// hardware clock and the time zone.
func judgeClockState(node nodeClock) []checks.Finding {
	if node.machineErr == "" {
		return []checks.Finding{judgeTimeService(node), judgeSynchronized(node), judgeRTC(node), judgeTimeZone(node)}
	}

	var findings []checks.Finding
	for _, check := range []*checks.Check{timeServiceCheck, synchronizedCheck, rtcCheck, timezoneCheck} {
		findings = append(findings, check.CouldNotCheck(node.basis, node.name, "%s", errortext.Clause(node.machineErr)))
	}
	return findings
}

func judgeTimeService(node nodeClock) checks.Finding {
	machine := node.machine
	competing := xslices.Filter(machine.Services, func(service string) bool {
		return service != phc2sysService && timeServiceByProcess[service] != ""
	})

	switch {
	case machine.Container != "":
		return timeServiceCheck.Skip(node.basis, node.name,
			"this container (%s) uses the clock of its host, so the time service must run on the host", machine.Container)
	case len(competing) > 1:
		finding := timeServiceCheck.Warn(node.basis, node.name,
			"%s are running at the same time and competing for the clock", english.List(competing)).
			Got("%s", strings.Join(competing, ", ")).
			Want("one time service").
			WithRemedy(node.keepOneServiceRemedy(competing))
		return headline.Mark(finding, "several time services compete", "only one time service runs now")
	case len(machine.Services) > 0:
		return timeServiceCheck.Pass(node.basis, node.name, "%s %s running",
			english.List(machine.Services), english.ByCount(len(machine.Services), "is", "are"))
	case machine.Timedatectl["NTP"] == "yes":
		return timeServiceCheck.Pass(node.basis, node.name, "systemd reports the time service as active")
	case !machine.AllProcesses && machine.Timedatectl["NTP"] == "":
		return timeServiceCheck.Unknown(node.basis, node.name,
			"could not check whether a time service is running, because the current user cannot see all processes")
	}

	verdict := timeServiceCheck.Fail
	if node.mayLackSynchronization() {
		verdict = timeServiceCheck.Warn
	}

	var reason checks.Text
	if unit := node.machine.Config.MaskedUnit; unit != "" {
		reason = checks.Textf(", because %s is masked", unit)
	}
	return verdict(node.basis, node.name, "no time service is running%s", reason).
		Got("no chronyd, systemd-timesyncd or ntpd process").
		Want("NTP service: active").
		WithRemedy(node.startServiceRemedy())
}

// mayLackSynchronization reports whether a clock that nothing synchronises is only a warning. That is so outside the HA
// scenario, as long as the clock is known to be right. A hypervisor may keep it so.
func (n nodeClock) mayLackSynchronization() bool { return !n.isHA && n.hasConfirmedTime }

func judgeSynchronized(node nodeClock) checks.Finding {
	machine := node.machine
	reported := machine.Timedatectl["NTPSynchronized"]

	switch {
	case machine.Kernel == nil && reported == "":
		kernelErr, timedatectlErr := machine.ReadErrors["kernel"], machine.ReadErrors["timedatectl"]
		if kernelErr == timedatectlErr {
			return synchronizedCheck.CouldNotCheck(node.basis, node.name, "%s", kernelErr)
		}
		return synchronizedCheck.CouldNotCheck(node.basis, node.name, "%s, and %s", kernelErr, timedatectlErr)
	case node.isSynchronized():
		return synchronizedCheck.Pass(node.basis, node.name, "the system clock is synchronized")
	case judgeTimeService(node).Status == checks.Warn && len(machine.Services) == 0:
		// A warning cannot be a root cause, so the same fault would be reported twice.
		return synchronizedCheck.Skip(node.basis, node.name, "no time service is running (see %s)", timeServiceCheck.ID)
	}

	verdict := synchronizedCheck.Fail
	if node.mayLackSynchronization() {
		verdict = synchronizedCheck.Warn
	}
	finding := verdict(node.basis, node.name, "the system clock is not synchronized").
		Got("System clock synchronized: no").
		Want("System clock synchronized: yes")
	if machine.Container != "" {
		// A firewall may keep the host from a time server too. The container's own resolvers and routes cannot.
		finding = finding.CausedBy(node.firewallCauses()...)
		return finding.WithRemedy(checks.Fixf("Start a time service on the container's host. This may immediately " +
			"change the time in all containers on that host."))
	}

	watch := checks.Fixf("Then wait until the system clock is shown as synchronized.").InspectHere("timedatectl")
	return finding.WithRemedy(node.stepClockRemedy().Then(watch))
}

// isSynchronized reports whether systemd or the kernel considers the clock synchronised.
func (n nodeClock) isSynchronized() bool {
	return n.machine.Timedatectl["NTPSynchronized"] == "yes" || n.machine.Kernel != nil && isKernelSynchronized(*n.machine.Kernel)
}

func isKernelSynchronized(kernel checks.Clock) bool {
	return kernel.Synchronized || kernel.MaxError > 0 && kernel.MaxError < synchronizedErrorThreshold
}

func judgeRTC(node nodeClock) checks.Finding {
	machine := node.machine
	localRTC := machine.Timedatectl["LocalRTC"]

	switch {
	case machine.Container != "":
		return rtcCheck.Skip(node.basis, node.name, "a container (%s) has no hardware clock", machine.Container)
	case localRTC == "" && machine.RTC == "":
		return rtcCheck.CouldNotCheck(node.basis, node.name, "%s", machine.ReadErrors["rtc"])
	case localRTC == "yes", localRTC == "" && machine.RTC == "LOCAL":
		verdict := rtcCheck.Warn
		if node.isHA {
			verdict = rtcCheck.Fail
		}
		return verdict(node.basis, node.name, "the hardware clock is set to local time").
			Got("RTC in local TZ: yes").
			Want("RTC in local TZ: no")
	}
	return rtcCheck.Pass(node.basis, node.name, "the hardware clock is set to UTC")
}
