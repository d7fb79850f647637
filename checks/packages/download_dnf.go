package packages

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/internal/probe/httpproxy"
	"carbonio-check/internal/read/dnfconf"
	"carbonio-check/internal/read/releasesig"
	"carbonio-check/internal/x/xslices"
)

//go:embed download_dnf.py
var dnfDownloadScript string

// A dnfDownload is a line that dnfDownloadScript prints about a repository. It may hold secrets.
type dnfDownload struct {
	ID   string `json:"id"`
	File string `json:"file"`
	URL  string `json:"url"`
	// State is "waiting", "done", "failed", "unsupported" or "crashed".
	State      string `json:"state"`
	Error      string `json:"error"`
	IsOptional bool   `json:"optional"`
	// BlankVariable is "address" or "query" if that part of a configured URL has an empty or unknown variable.
	BlankVariable string `json:"blank"`
	// Head is the start of the downloaded file.
	Head           string                `json:"head"`
	OffersCarbonio bool                  `json:"carbonio"`
	Proxy          string                `json:"proxy"`
	Environment    httpproxy.Environment `json:"environment"`
	// Signature is nil unless the repository has the option repo_gpgcheck.
	Signature *dnfSignature `json:"signature"`
}

// A dnfSignature is the outcome of verifying repomd.xml.
type dnfSignature struct {
	// Error is set if the signature could not be downloaded.
	Error string `json:"error"`
	// Status holds the status lines of gpgv.
	Status string `json:"status"`
	// ImportedKeys is the directory in dnf's cache, if a key in it has made the signature.
	ImportedKeys     string `json:"imported"`
	IsKeyUnavailable bool   `json:"key_unavailable"`
}

// evaluate returns dnf's verdict on the signature, or nil if it is unknown.
func (s dnfSignature) evaluate() *releasesig.Result {
	if s.Error != "" {
		var download Download
		if download.setError(s.Error); download.isAbsent() {
			return &releasesig.Result{Fault: releasesig.Unsigned}
		}
		return nil
	}

	result := releasesig.Policy{}.Evaluate(s.Status)
	if result == nil {
		return nil
	}
	result.ImportedKeys = s.ImportedKeys
	if s.IsKeyUnavailable {
		result.KeyringFault = releasesig.KeyringUnavailable
	}
	return result
}

// runDownloadScript returns the last line that dnfDownloadScript printed about each repository, sorted by ID.
func (m dnfManager) runDownloadScript(ctx context.Context, ids ...string) ([]dnfDownload, error) {
	// On RHEL 8, dnf's library is installed only for platform-python.
	python := "/usr/libexec/platform-python"
	if exists, _ := m.host.Exists(python); !exists {
		python = "/usr/bin/python3"
	}

	// The rest of the time is for starting Python.
	const scriptTimeFraction = 0.8
	timeLimit := time.Minute
	if deadline, ok := ctx.Deadline(); ok {
		timeLimit = time.Until(deadline)
	}
	seconds := strconv.Itoa(max(1, int(timeLimit.Seconds()*scriptTimeFraction)))

	command := []string{python, "-I", "-c", dnfconf.Preamble + dnfDownloadScript, seconds}
	output, err := httpproxy.RunWithVariables(ctx, m.host, append(command, ids...)...)

	lastByID := map[string]dnfDownload{}
	for line := range strings.Lines(output) {
		var download dnfDownload
		if json.Unmarshal([]byte(line), &download) == nil && download.ID != "" {
			lastByID[download.ID] = download
		}
	}
	return slices.SortedFunc(maps.Values(lastByID), func(a, b dnfDownload) int { return cmp.Compare(a.ID, b.ID) }), err
}

func (m dnfManager) downloadReleaseFiles(ctx context.Context) ([]Download, error) {
	results, err := m.runDownloadScript(ctx)
	if err != nil {
		return nil, err
	}
	return xslices.Map(results, dnfDownload.withoutSecrets), nil
}

func (d dnfDownload) withoutSecrets() Download {
	proxy := d.Environment.ProxyFor(d.URL, httpproxy.Parse(d.Proxy, d.File))
	download := Download{Name: d.ID, File: d.File, Server: d.server(), Proxy: proxy.Address, IsOptional: d.IsOptional}

	switch {
	case d.State == "done" && isWebPage(d.Head):
		download.Fault = FaultWebPage
	case d.State == "done" && d.Signature != nil:
		download.Signature = d.Signature.evaluate()
	case d.State == "done":
	case d.State == "unsupported" || download.Server == unknownServer:
		download.Fault = FaultUnsupported
	case d.State == "waiting":
		download.Fault = FaultTimeout
	case d.State == "failed":
		download.setError(d.Error)
	default:
		download.setError(d.Error)
		download.Fault = FaultLocal
	}

	if d.mayHaveUsedWrongURL(download.Fault) {
		download.Fault, download.Error = FaultUnsupported, ""
	}
	return download
}

// mayHaveUsedWrongURL reports whether a variable without a value could explain the fault. A plugin or the user's
// environment may give dnf itself that value.
//
// The queries of EPEL and Rocky Linux have such variables on healthy nodes. A query can explain only the server's
// refusal, so a blocked connection to those servers remains a fault.
func (d dnfDownload) mayHaveUsedWrongURL(fault DownloadFault) bool {
	switch d.BlankVariable {
	case "address":
		return fault != "" && fault != FaultLocal
	case "query":
		return (fault == FaultDenied || fault == FaultMissing) && strings.Contains(d.Error, "Status code")
	}
	return false
}

func (d dnfDownload) server() string {
	switch {
	case d.URL == "":
		return unknownServer
	case strings.HasPrefix(d.URL, "/"):
		return serverOfURL("file:" + d.URL)
	}
	return serverOfURL(d.URL)
}

// findUnnamedMirror ignores all errors, because a repository that cannot be read is not known to be a mirror.
func (m dnfManager) findUnnamedMirror(ctx context.Context) (RepositoryOrigin, bool) {
	_, enabled, _ := readDNFConfig(m.host)

	var ids []string
	for _, section := range enabled {
		if section.repository().Publisher() == PublisherOther {
			ids = append(ids, section.ID)
		}
	}
	if len(ids) == 0 {
		return RepositoryOrigin{}, false
	}

	results, _ := m.runDownloadScript(ctx, ids...)
	for _, result := range results {
		if result.OffersCarbonio {
			return RepositoryOrigin{Address: hostPortOfURI(result.URL), File: result.File}, true
		}
	}
	return RepositoryOrigin{}, false
}
