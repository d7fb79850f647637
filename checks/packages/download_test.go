package packages

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/probe/httpproxy"
)

// The messages are those of apt 2.6 and dnf 4.14, with other names and addresses.
var faultByMessage = map[string]DownloadFault{
	"404  File not found [IP: 10.0.0.1 407]":                                                      FaultMissing,
	"File not found - /cdrom/dists/n/InRelease (2: No such file or directory)":                    FaultMissing,
	"Could not connect to proxy:9 (10.0.0.1). - connect (111: Connection refused)":                FaultRefused,
	"Cannot initiate the connection to a:80 (192.0.2.1). - connect (101: Network is unreachable)": FaultUnreachable,
	"Temporary failure resolving 'x.example.com'":                                                 FaultUnresolved,
	"Certificate verification failed: The certificate is NOT trusted.":                            FaultCertificate,
	"Could not wait for server fd - select (11: Resource temporarily unavailable)":                FaultTimeout,
	"Invalid response from proxy: HTTP/1.1 407 Proxy Authentication Required  Date: Sat":          FaultProxyLogin,
	"Status code: 404 for http://me:secret@a/repodata/repomd.xml?key=secret (IP: 10.0.0.1)":       FaultMissing,
	"Status code: 403 for https://a/secret/repodata/repomd.xml (IP: 10.0.0.1)":                    FaultDenied,
}

func TestErrorsAreClassifiedWithoutTheirURLs(t *testing.T) {
	for message, want := range faultByMessage {
		var download Download
		download.setError(message)

		assert.Equal(t, want, download.Fault, message)
		assert.NotRegexp(t, "secret|IP:|Date:", download.Error)
	}
}

// A server or a proxy chooses the words of its status line, and may repeat a login there.
func TestOnlyTheCodeOfAStatusLineIsKept(t *testing.T) {
	for message, want := range map[string]string{
		"401  wrong password Plum7 [IP: 10.0.0.1 80]": "401 Unauthorized",
		"499  Plum7": "499",
		"Invalid response from proxy: HTTP/1.1 407 bob:Plum7  X-Got: Plum7": "Invalid response from proxy: HTTP/1.1 407 Proxy Authentication Required",
		"Invalid response from proxy: who is bob:Plum7?":                    "Invalid response from proxy",
	} {
		var download Download
		download.setError(message)

		assert.Equal(t, want, download.Error)
	}
}

func TestFaultThatABlankVariableCouldExplainIsNone(t *testing.T) {
	const (
		notFound   = "Status code: 404 for https://a/repodata/repomd.xml"
		unresolved = "Curl error (6): Could not resolve host"
		proxyDeny  = "Curl error (56): CONNECT tunnel failed, response 403"
	)

	for _, test := range []struct {
		blank, state, message string
		want                  DownloadFault
	}{
		{"", "failed", notFound, FaultMissing},
		{"address", "done", "", ""},
		{"address", "failed", notFound, FaultUnsupported},
		{"address", "failed", unresolved, FaultUnsupported},
		{"address", "waiting", "", FaultUnsupported},
		{"address", "crashed", "", FaultLocal},
		{"query", "failed", notFound, FaultUnsupported},
		{"query", "failed", unresolved, FaultUnresolved},
		{"query", "failed", proxyDeny, FaultDenied},
	} {
		line := dnfDownload{URL: "https://a/", BlankVariable: test.blank, State: test.state, Error: test.message}

		assert.Equal(t, test.want, line.withoutSecrets().Fault, test)
	}
}

func FuzzDuplicates(f *testing.F) {
	f.Add("a x86_64 1-1\na x86_64 2-1\n")
	f.Fuzz(func(_ *testing.T, output string) { parseDuplicates(output, []string{"kernel"}) })
}

func FuzzDownloadOutput(f *testing.F) {
	for message := range faultByMessage {
		f.Add(message)
	}
	f.Add("https://u:p@h:1/a?b")
	f.Fuzz(func(t *testing.T, output string) {
		var download Download
		download.setError(output)
		assert.NotEmpty(t, download.Fault)

		source := aptSource{releaseURL: output}
		source.addIndexes(output)
		serverOfURL(output)
		httpproxy.Parse(output, "")
	})
}

func TestServerOfURL(t *testing.T) {
	for address, want := range map[string]string{
		"https://me:secret@Repo.example.com/token/": "repo.example.com:443",
		"http://[2001:db8::1]:8080/":                "[2001:db8::1]:8080",
		"file:/srv/debs/./":                         "file:/srv/debs",
		"http://me/secret%40repo.example.com/":      unknownServer,
		"http://me:se/cret@repo.example.com/":       unknownServer,
	} {
		assert.Equal(t, want, serverOfURL(address), address)
	}
}

func TestProxyOfApt(t *testing.T) {
	settings := aptSettings{
		"acquire::http::proxy":                     "http://me:secret@proxy:3128/",
		"acquire::http::proxy::mirror.example.com": "DIRECT",
		"https_proxy":                              "http://other:3128",
		"no_proxy":                                 "localhost,.internal",
	}

	for address, want := range map[string]string{
		"https://repo.zextras.io/":   "proxy:3128",
		"http://mirror.example.com/": "",
		"http://mirror.internal/":    "",
		"file:/srv/debs/":            "",
	} {
		assert.Equal(t, want, settings.proxyFor(t.Context(), checks.Host{}, address).Address, address)
	}
}

func TestPasswordFromProtectedFileIsNotPassedAsAnArgument(t *testing.T) {
	const file = "etc/apt/sources.list.d/vendor.list"
	files := checkstest.FakeFiles(map[string]string{file: ""})
	downloader := aptDownloader{host: checks.Host{Files: files}}
	source := aptSource{file: "/" + file, repositoryURL: "https://me:secret@a/", releaseURL: "https://me:secret@a/InRelease"}

	assert.Empty(t, downloader.obstacleTo(source))

	files[file].Mode = 0o600
	assert.Equal(t, FaultSecretURL, downloader.obstacleTo(source))
}
