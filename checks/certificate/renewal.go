package certificate

// This file checks that the certificates that Carbonio's certbot has obtained are renewed.

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	certbotUnit = "carbonio-certbot"
	// certbotTimerUnit starts the renewal twice a day. The package leaves it disabled.
	certbotTimerUnit = certbotUnit + ".timer"
)

// maxNginxConfigBytes limits a generated configuration file of nginx, which grows with the number of mail domains.
const maxNginxConfigBytes = 32 << 20

// maxNamedCertificates limits the certificates that a message names.
const maxNamedCertificates = 4

// scheduledJobGlobs match the files in which an administrator may have scheduled the renewal.
var scheduledJobGlobs = []string{
	"etc/crontab", "etc/cron.d/*", "etc/cron.hourly/*", "etc/cron.daily/*", "etc/cron.weekly/*", "etc/cron.monthly/*",
	"var/spool/cron/*", "var/spool/cron/crontabs/*", "etc/systemd/system/*.service",
}

var renewCommandPattern = lazyregexp.New(`(?m)^[^#\n]*certbot\b.*\brenew\b`)

// renewalData describes the certificates of Carbonio's certbot, and the things that could renew them.
type renewalData struct {
	// InUse lists certbot's names for those of its certificates that a service is configured with.
	InUse []string     `json:"in_use,omitempty"`
	Timer systemd.Unit `json:"timer,omitzero"`
	// JobFile is a crontab or unit that runs Carbonio's certbot. It is looked for only if the timer is off.
	JobFile string `json:"job_file,omitempty"`
	// Due lists the certificates that are due for renewal, in the order of their expiry.
	Due []dueCertificate `json:"due,omitempty"`
}

// A dueCertificate is a certificate of certbot that is due for renewal.
type dueCertificate struct {
	Name  string    `json:"name"`
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// FailedAt is the time of the latest attempt, if that was made after the certificate became due and has failed.
	FailedAt   time.Time        `json:"failed_at,omitzero"`
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
}

// renewalTime returns when certbot renews a certificate by default (_default_renewal_time in its renewal.py).
func renewalTime(from, until time.Time) time.Time { return until.Add(-until.Sub(from) / 3) }

// isOverdue reports whether the renewal's delay is a problem. A single failure may be the CA's, so a certificate of 90 days
// has two days of grace. Without a failure it has until the warning about its expiry, because the job may run rarely.
func (c dueCertificate) isOverdue(scope checks.Scope, now time.Time) bool {
	const day = 24 * time.Hour
	lifetime := c.Until.Sub(c.From)

	keepsFailing := !c.FailedAt.IsZero() && now.After(renewalTime(c.From, c.Until).Add(lifetime/45))
	return keepsFailing || c.Until.Sub(now) < time.Duration(warningDays(scope, int(lifetime/day)))*day
}

func (d renewalData) isTimerOn() bool {
	return d.Timer.Active == "active" && d.Timer.File != "disabled"
}

// renewalTargets returns this node if Carbonio's certbot has ever obtained a certificate on it.
func renewalTargets(scope checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
	if len(listFilesBySuffix(host, certbotLiveDir, "")) == 0 {
		return nil, nil
	}
	return checks.ThisNode(scope, host)
}

func observeRenewal(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (renewalData, error) {
	issued, err := readMatchingFiles(host, checks.MaxFileSize, certbotLiveDir+"/*/fullchain.pem")
	if err != nil {
		return renewalData{}, err
	}

	data := renewalData{Due: findDueCertificates(ctx, host, issued)}
	if data.InUse, err = findCertbotCertificatesInUse(host, issued); err != nil || len(data.InUse) == 0 {
		return data, err
	}

	units, err := systemd.Show(ctx, host, certbotTimerUnit)
	if err != nil {
		return renewalData{}, err
	}

	data.Timer = units[0]
	if !data.isTimerOn() {
		if data.JobFile, err = findRenewalJob(host); err != nil {
			return renewalData{}, err
		}
	}
	return data, nil
}

// findDueCertificates returns the certificates that are due, with the errors of their latest attempts. An attempt from before
// that time does not count, because it may precede the last success.
func findDueCertificates(ctx context.Context, host checks.Host, issued []textFile) []dueCertificate {
	var due []dueCertificate
	for _, file := range issued[:min(len(issued), maxFilesPerDir)] {
		chain, _ := peer.ParseCertificates(file.content)
		if len(chain) > 0 && time.Now().After(renewalTime(chain[0].NotBefore, chain[0].NotAfter)) {
			due = append(due, dueCertificate{Name: path.Base(path.Dir(file.name)), From: chain[0].NotBefore, Until: chain[0].NotAfter})
		}
	}
	if len(due) == 0 {
		return nil
	}
	slices.SortStableFunc(due, func(a, b dueCertificate) int { return a.Until.Compare(b.Until) })

	attempts := readLastAttempts(ctx, host)
	for certificate := range xslices.Pointers(due) {
		attempt := attempts[certificate.Name]
		if len(attempt.errors) > 0 && attempt.endedAt.After(renewalTime(certificate.From, certificate.Until)) {
			certificate.FailedAt = attempt.endedAt.UTC()
			certificate.ErrorLines = attempt.quote(ctx, host)
		}
	}
	return due
}

// findCertbotCertificatesInUse returns the names of certbot's certificates that were copied to a service's file, or
// that the configuration of nginx refers to.
func findCertbotCertificatesInUse(host checks.Host, issued []textFile) ([]string, error) {
	deployed, deployedErr := readMatchingFiles(host, checks.MaxFileSize, carbonioConfDir+"/*.crt", domainCertsDir+"/*.crt")
	configs, configsErr := readMatchingFiles(host, maxNginxConfigBytes, carbonioConfDir+"/nginx/includes/*")
	if err := errors.Join(deployedErr, configsErr); err != nil {
		return nil, err
	}

	isDeployed := map[string]bool{}
	for _, file := range deployed {
		isDeployed[firstCertificateDER(file.content)] = true
	}
	delete(isDeployed, "")

	var names []string
	for _, file := range issued {
		dir := "/" + path.Dir(file.name)
		refersToIt := func(config textFile) bool { return strings.Contains(config.content, dir+"/") }
		if isDeployed[firstCertificateDER(file.content)] || slices.ContainsFunc(configs, refersToIt) {
			names = append(names, path.Base(dir))
		}
	}
	return names, nil
}

// firstCertificateDER returns the encoding of the first certificate in a PEM text, or "" if there is none.
func firstCertificateDER(content string) string {
	certificates, _ := peer.ParseCertificates(content)
	if len(certificates) == 0 {
		return ""
	}
	return string(certificates[0].Raw)
}

// findRenewalJob returns the path of a crontab or unit that runs "certbot renew" for Carbonio, or "".
// The job must mention zextras, because the certbot of the operating system renews only its own certificates.
func findRenewalJob(host checks.Host) (string, error) {
	files, err := readMatchingFiles(host, checks.MaxFileSize, scheduledJobGlobs...)
	for _, file := range files {
		// A copy of the package's own service runs only if the timer starts it.
		isTimersService := path.Base(file.name) == certbotUnit+".service"
		isForCarbonio := strings.Contains(file.name+file.content, "zextras")
		if isForCarbonio && !isTimersService && renewCommandPattern.MatchString(file.content) {
			return "/" + file.name, nil
		}
	}
	return "", err
}

type textFile struct{ name, content string }

// readMatchingFiles returns the regular files that match the patterns. The only error that it returns is a denied
// permission, together with the files that it could read.
func readMatchingFiles(host checks.Host, maxBytes int, patterns ...string) (files []textFile, denied error) {
	for _, pattern := range patterns {
		names, err := host.Glob(pattern)
		if err != nil {
			denied = err
		}

		for _, name := range names {
			content, err := host.ReadUpTo(name, maxBytes)
			if err == nil {
				files = append(files, textFile{name: name, content: content})
			} else if errors.Is(err, fs.ErrPermission) {
				denied = err
			}
		}
	}
	return files, denied
}

// A certbotLineage is the current file of one of the certificates that certbot keeps renewing under a name.
type certbotLineage struct{ deployedFile }

func (l certbotLineage) name() string { return path.Base(path.Dir(l.path)) }

func (l certbotLineage) isDue() bool {
	issuedAt := l.Leaf.NotAfter.AddDate(0, 0, -l.Leaf.LifetimeDays)
	return l.result.At.After(renewalTime(issuedAt, l.Leaf.NotAfter))
}

// includes reports whether a certificate is the lineage's current one, or one that it replaces.
func (l certbotLineage) includes(certificate leafCertificate) bool {
	isReplaced := l.isAcceptable() && l.Leaf.hasNamesOf(certificate) && l.Leaf.NotAfter.After(certificate.NotAfter)
	return isReplaced || l.Leaf.Fingerprint == certificate.Fingerprint
}

// findLineage returns the lineage that includes the certificate. Two lineages can have the same names, so the one whose
// current certificate it is comes first.
func (n nodeCertificates) findLineage(certificate leafCertificate) (certbotLineage, bool) {
	file, found := n.findFile(func(file deployedFile) bool { return file.Leaf.Fingerprint == certificate.Fingerprint }, purposeCertbot)
	if !found {
		file, found = n.findFile(func(file deployedFile) bool { return certbotLineage{file}.includes(certificate) }, purposeCertbot)
	}
	return certbotLineage{file}, found
}

// judgeRenewal returns a warning if a certificate of Carbonio's certbot is overdue, or nothing would renew it.
// The warning about an overdue certificate heads the entry of its expiry and of certbot's failed unit.
func (n nodeCertificates) judgeRenewal(result checks.LocalResult[renewalData]) checks.Finding {
	finding := judgeRenewalSchedule(result)
	data, _ := result.Data()

	overdue := xslices.Filter(data.Due, func(certificate dueCertificate) bool {
		return certificate.isOverdue(n.scope, result.At) && (!certificate.FailedAt.IsZero() || slices.Contains(data.InUse, certificate.Name))
	})
	if len(overdue) == 0 {
		// The failure to renew a certificate that is not in use may only have left certbot's logs.
		isOverdue := func(certificate dueCertificate) bool { return certificate.isOverdue(n.scope, result.At) }
		if finding.Status != checks.Warn && slices.ContainsFunc(data.Due, isOverdue) {
			finding.Marks.Add(mark.SawNothing)
		}
		return finding
	}

	failed := xslices.Filter(overdue, func(certificate dueCertificate) bool { return !certificate.FailedAt.IsZero() })
	namesOf := func(certificates []dueCertificate) string {
		return english.ListUpTo(xslices.Map(certificates, func(c dueCertificate) string { return c.Name }), maxNamedCertificates)
	}

	var correct, schedule checks.Remedy
	if finding.Status == checks.Warn {
		schedule = finding.Remedy.Or(renewalCheck.Remedy)
	}

	first := overdue[0]
	switch node := result.Target.Name; {
	case len(failed) > 0:
		first = failed[0]
		finding = renewalCheck.Warn(result, node, "certbot has failed to renew the certificate for %s", namesOf(failed)).
			WithEvidence("last attempt", "%s, for %s", formatDate(first.FailedAt), first.Name)
		finding.ErrorLines = first.ErrorLines.Shown()
		correct = checks.Fixf("Correct the cause of certbot's error. For an HTTP challenge, port 80 of this proxy must be reachable " +
			"from the Internet under every name in the certificate.")
	case finding.Status == checks.Pass:
		finding = renewalCheck.Warn(result, node,
			"certbot has not renewed the certificate for %s in time, and no error was found in its log", namesOf(overdue))
	}

	renew := checks.Fixf(renewWithCertbotAdvice).RunHere("%s", renewWithCertbotCommand)
	isFirst := func(file deployedFile) bool { return certbotLineage{file}.name() == first.Name }
	if file, found := n.findFile(isFirst, purposeCertbot); found {
		renew = n.certbotRemedy(certbotLineage{file})
	}

	finding.Units = []string{certbotUnit}
	finding.ExplainsUnits = true
	return finding.WithEvidence("valid until", "%s", formatDate(first.Until)).WithRemedy(correct.Then(renew, schedule))
}

// judgeRenewalSchedule returns a warning if a service uses a certificate of Carbonio's certbot that nothing renews.
func judgeRenewalSchedule(result checks.LocalResult[renewalData]) checks.Finding {
	node := result.Target.Name
	data, ok := result.Data()
	names := strings.Join(data.InUse, ", ")

	switch {
	case !ok:
		return renewalCheck.UnknownFromProbe(result, node)
	case len(data.InUse) == 0:
		return renewalCheck.Skip(result, node, "no certificate from Carbonio's certbot is deployed")
	case data.isTimerOn():
		return renewalCheck.Pass(result, node, "%s is active and will renew the certificate for %s", certbotTimerUnit, names)
	case data.JobFile != "":
		return renewalCheck.Pass(result, node, "%s runs certbot to renew the certificate for %s", data.JobFile, names)
	}

	finding := renewalCheck.Warn(result, node, "the certificate for %s will not renew automatically", names).
		Got("%s is %s and %s", certbotTimerUnit, data.Timer.Active, cmp.Or(data.Timer.File, data.Timer.Load)).
		Want("%s to be active and enabled", certbotTimerUnit)
	if data.Timer.Load != "loaded" {
		return finding
	}
	return finding.WithRemedy(checks.Fixf("Enable Carbonio's certbot timer, and reload the proxy after each renewal.").
		Do(fix.EnableUnit{Unit: certbotTimerUnit, Now: true}))
}
