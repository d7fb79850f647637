package certificate

// This file checks that something renews the certificates that Carbonio's certbot has obtained.

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/x/lazyregexp"
)

// maxNginxConfigBytes limits a generated configuration file of nginx, which grows with the number of mail domains.
const maxNginxConfigBytes = 32 << 20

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
	inUse, err := findCertbotCertificatesInUse(host)
	if err != nil || len(inUse) == 0 {
		return renewalData{}, err
	}

	units, err := systemd.Show(ctx, host, certbotTimerUnit)
	if err != nil {
		return renewalData{}, err
	}

	data := renewalData{InUse: inUse, Timer: units[0]}
	if !data.isTimerOn() {
		if data.JobFile, err = findRenewalJob(host); err != nil {
			return renewalData{}, err
		}
	}
	return data, nil
}

// findCertbotCertificatesInUse returns the names of certbot's certificates that were copied to a service's file, or
// that the configuration of nginx refers to.
func findCertbotCertificatesInUse(host checks.Host) ([]string, error) {
	issued, issuedErr := readMatchingFiles(host, checks.MaxFileSize, certbotLiveDir+"/*/fullchain.pem")
	deployed, deployedErr := readMatchingFiles(host, checks.MaxFileSize, carbonioConfDir+"/*.crt", domainCertsDir+"/*.crt")
	configs, configsErr := readMatchingFiles(host, maxNginxConfigBytes, carbonioConfDir+"/nginx/includes/*")
	if err := errors.Join(issuedErr, deployedErr, configsErr); err != nil {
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
		isTimersService := path.Base(file.name) == strings.TrimSuffix(certbotTimerUnit, ".timer")+".service"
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

// judgeRenewal returns a warning if a service uses a certificate of Carbonio's certbot that nothing renews.
func judgeRenewal(result checks.LocalResult[renewalData]) checks.Finding {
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
		Want("%s is active and enabled", certbotTimerUnit)
	if data.Timer.Load != "loaded" {
		return finding
	}
	return finding.WithRemedy(checks.Fixf("Enable Carbonio's certbot timer, and reload the proxy after each renewal.").
		Do(fix.EnableUnit{Unit: certbotTimerUnit, Now: true}))
}
