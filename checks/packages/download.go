package packages

// This file tests whether the package manager can download from its repositories. The package manager's own download
// code does the work, so the node's proxy, logins and trusted CAs apply. download_apt.go and download_dnf.go have the
// details.

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/httpproxy"
	"carbonio-check/internal/read/releasesig"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// A Download is the result of downloading the release file of one repository. It holds no URL, because the login, the
// path and the query of a URL may all be secret.
type Download struct {
	// Name is the suite for apt, and the repository's ID for dnf.
	Name string `json:"name"`
	// File is the file that configures the repository.
	File string `json:"file,omitempty"`
	// Server is "host:port", or the scheme and directory of a local repository, such as "file:/cdrom".
	Server string `json:"server"`
	// Proxy is the "host:port" of the proxy that was used, if any.
	Proxy string `json:"proxy,omitempty"`
	// Fault is empty if the download succeeded.
	Fault DownloadFault `json:"fault,omitempty"`
	// Error is the package manager's own error message, without URLs and without the words of a server.
	Error string `json:"error,omitempty"`
	// IsOptional is set if the package manager may succeed despite the fault. dnf does so if the repository has the
	// option skip_if_unavailable, or further mirrors.
	IsOptional bool `json:"optional,omitempty"`
	// Signature is nil if the package manager needs no signature, or if the signature could not be verified.
	Signature *releasesig.Result `json:"signature,omitempty"`
}

// A DownloadFault is the reason why a download failed or was not attempted.
type DownloadFault string

// The faults. If the download used a proxy, the first three concern the proxy and not the repository's server.
const (
	FaultUnresolved  DownloadFault = "unresolved"
	FaultRefused     DownloadFault = "refused"
	FaultUnreachable DownloadFault = "unreachable"
	FaultTimeout     DownloadFault = "timeout"
	FaultProxyLogin  DownloadFault = "proxy-login"
	FaultCertificate DownloadFault = "certificate"
	FaultDenied      DownloadFault = "denied"
	FaultMissing     DownloadFault = "missing"
	FaultWebPage     DownloadFault = "web-page"
	FaultOther       DownloadFault = "other"
	// FaultLocal means that this machine could not make the attempt, for example because its disk is full.
	FaultLocal DownloadFault = "local"
	// FaultUnsupported means that the repository needs a plugin, a download method that is not tested, or a
	// variable whose value is unknown.
	FaultUnsupported DownloadFault = "unsupported"
	// FaultSecretURL means that the download was not attempted, because it would have shown a password to other users.
	FaultSecretURL DownloadFault = "secret-url"
)

const (
	// DownloadCleanupTime is the time that the downloads may need after their deadline to remove their files.
	DownloadCleanupTime = 2 * time.Second

	// connectTimeout is how long a repository may take to accept a connection. It allows for three lost SYN packets.
	// AptDownloadScript and download_dnf.py have the same limit.
	connectTimeout = 8 * time.Second
	// maxDownloads limits the repositories that are tested. A real machine has about ten.
	maxDownloads = 64
	// downloadTimeFraction is the part of the time after which a download counts as timed out.
	downloadTimeFraction = 0.9
)

// DownloadAndVerifyReleaseFiles downloads the release file of every enabled repository concurrently, verifies its
// signature, and discards it. For apt the caller provides the verifier, because apt does not print an entry's keys.
// If dnf rejects its own configuration, it returns no downloads. For apt it returns [ErrAptRejectsConfig].
func DownloadAndVerifyReleaseFiles(ctx context.Context, host checks.Host, verifyForApt releasesig.AptVerifier) ([]Download, error) {
	if apt, isApt := ManagerOf(host).(aptManager); isApt {
		return apt.downloadReleaseFiles(ctx, verifyForApt)
	}
	return dnfManager{host}.downloadReleaseFiles(ctx)
}

// FindUnnamedMirror returns a repository that offers Carbonio's packages, whatever its name, or false if none is found.
//
// It reads the package lists that apt has. Before the installation it also downloads the list of each repository that
// does not belong to the operating system or to PostgreSQL, so call it only if no repository is named after Carbonio.
func FindUnnamedMirror(ctx context.Context, host checks.Host) (RepositoryOrigin, bool) {
	isInstalled, _ := host.Exists("opt/zextras/.version")

	if apt, isApt := ManagerOf(host).(aptManager); isApt {
		return apt.findUnnamedMirror(ctx, !isInstalled)
	}
	if isInstalled {
		return RepositoryOrigin{}, false
	}
	return dnfManager{host}.findUnnamedMirror(ctx)
}

// WithProxyVariablesScript is a shell script that runs its arguments with the proxy variables of /etc/environment and of
// our own environment, which [checks.Host.Run] withholds.
const WithProxyVariablesScript = httpproxy.WithVariablesScript

// faultPatterns classify the error messages of apt and of dnf's librepo and libcurl. The first match wins.
var faultPatterns = []struct {
	pattern *lazyregexp.Regexp
	fault   DownloadFault
}{
	{lazyregexp.New(`No space left|[Ww]rite error|Error writing|Too many open files|Cannot allocate|Curl error \((23|27)\)`), FaultLocal},
	{lazyregexp.New(`(^|code:? |response |HTTP/1\.. )407\b`), FaultProxyLogin},
	{lazyregexp.New(`(?i)could not resolve|failure resolving|happened resolving|resolving timed out`), FaultUnresolved},
	{lazyregexp.New(`(?i)certificate`), FaultCertificate},
	{lazyregexp.New(`Connection refused`), FaultRefused},
	{lazyregexp.New(`(Could not|Unable to|Failed to) connect|Cannot initiate|Connection timed out after|Curl error \(7\)`), FaultUnreachable},
	{lazyregexp.New(`(?i)timed out|timeout|Could not wait for server`), FaultTimeout},
	{lazyregexp.New(`(^|code:? |response |HTTP/1\.. )40[13]\b|Permission denied`), FaultDenied},
	// apt-helper reports a blank file name if a local directory has the file only with another compression.
	{lazyregexp.New(`(^|code: )(404|410)\b|File not found|blank filename|Curl error \(37\)`), FaultMissing},
}

// invalidProxyResponse begins the message in which apt quotes a proxy that has refused to open a tunnel.
const invalidProxyResponse = "Invalid response from proxy"

var (
	// quotedURLPattern matches a URL in an error message, with the word that introduces it.
	quotedURLPattern = lazyregexp.New(`( for)? ?\S*://\S+`)
	// statusLinePattern captures the code in the status line of a server or a proxy, as apt quotes it, and the text
	// before that code.
	statusLinePattern = lazyregexp.New(`^(` + invalidProxyResponse + `: HTTP/1\.\d )?(\d{3})\b`)
	// responseDetailPattern matches the parts of an error message that change from run to run: the server's address, and
	// the headers that apt quotes after a proxy's status line.
	responseDetailPattern = lazyregexp.New(` ?[\[(]IP: [^\])]*[\])]|\s{2}(Server|Date|Via|Connection|(Content|Proxy|Mime|X)-[\w-]+): .*`)
)

// setError records the package manager's error message and the fault that it describes.
func (d *Download) setError(message string) {
	message = responseDetailPattern.ReplaceAllString(quotedURLPattern.ReplaceAllString(message, ""), "")
	message = strings.Join(strings.Fields(message), " ")

	d.Error = checks.TruncateErrorDetail(platform.Redact(withoutServerWords(message)))
	d.Fault = FaultOther
	for _, candidate := range faultPatterns {
		if candidate.pattern.MatchString(message) {
			d.Fault = candidate.fault
			return
		}
	}
}

// withoutServerWords returns a message with the standard words for its HTTP status. A server chooses the words of its
// status line, and may repeat a login there.
func withoutServerWords(message string) string {
	if match := statusLinePattern.FindStringSubmatch(message); match != nil {
		code, _ := strconv.Atoi(match[2]) // The pattern matches only digits.
		return strings.TrimSpace(match[0] + " " + http.StatusText(code))
	}
	if strings.HasPrefix(message, invalidProxyResponse) {
		return invalidProxyResponse
	}
	return message
}

// isWebPage reports whether a file starts like an HTML page, as proxies and captive portals send in place of a file.
func isWebPage(head string) bool {
	head = strings.ToLower(strings.TrimSpace(head))
	return strings.HasPrefix(head, "<!doctype html") || strings.HasPrefix(head, "<html")
}

// unknownServer stands for the server of a malformed URL, in which the host cannot be told from the password.
const unknownServer = "malformed URL"

// serverOfURL returns the value of [Download.Server] for a repository's base URL.
func serverOfURL(address string) string {
	parsed, err := url.Parse(address)

	switch {
	case err != nil || strings.Contains(parsed.Path+parsed.RawQuery+parsed.Fragment, "@") && parsed.Host != "":
		return unknownServer
	case parsed.Host == "":
		return parsed.Scheme + ":" + strings.TrimRight(parsed.Path, "/.")
	}

	port := cmp.Or(parsed.Port(), defaultPortByScheme[strings.TrimPrefix(parsed.Scheme, "mirror+")])
	return strings.TrimSuffix(net.JoinHostPort(strings.ToLower(parsed.Hostname()), port), ":")
}
