package packages

// "apt-get update" cannot serve as the test, because it runs hooks, replaces the package lists, and exits with 0 if a
// server is down. So apt only lists the URLs, and apt-helper downloads them into a temporary directory.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/httpproxy"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/read/releasesig"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	aptListsDir   = "/var/lib/apt/lists"
	aptHelperPath = "/usr/lib/apt/apt-helper"
	// absentListsDir replaces aptListsDir for a command that needs no package list.
	absentListsDir = "/nonexistent"

	// maxParallelAptDownloads limits the processes of apt-helper.
	maxParallelAptDownloads = 32

	// AptIndexFormat makes "apt-get indextargets" print the fields that [aptManager.listSources] reads.
	AptIndexFormat = "$(BASE_URI)|$(REPO_URI)|$(RELEASE)|$(COMPONENT)|$(SOURCESENTRY)|$(URI)|$(FILENAME)"

	// AptDownloadScript downloads the URL $2 into the new directory $1, and prints the first bytes of the file.
	// apt downloads as the user _apt only if that user may write to the directory.
	AptDownloadScript = `mkdir -p "$1" || exit
chown _apt "$1" 2>/dev/null
` + aptHelperPath + ` -qq -o Acquire::Retries=0 -o Acquire::http::Timeout=8 -o Acquire::https::Timeout=8 \
  download-file "$2" "$1/${2##*/}" > "$1.log" 2>&1 || { grep ^E: "$1.log"; exit 100; }
head -c 100 "$1/${2##*/}"`
)

// aptErrorStatus is the exit status with which apt-get reports an error of its own (apt-get(8)).
const aptErrorStatus = 100

// ErrAptRejectsConfig means that apt cannot parse its settings or its source lists. It omits apt's own message, which
// may quote a URL with a password.
var ErrAptRejectsConfig = errors.New("apt rejects its configuration")

// An aptSource is one suite of an apt repository, with all its components.
type aptSource struct {
	repositoryURL, suite, file string
	// releaseURL is the URL of the file InRelease, and releaseListPath is the file in which apt keeps it.
	releaseURL, releaseListPath string
	// components lists the suite's components. indexes lists their package lists.
	components []string
	indexes    []aptIndex
}

// An aptIndex is a package list. Its URL and its path lack the extension of a compressed file.
type aptIndex struct{ url, path string }

// indexExtensions are the usual extensions of a package list.
var indexExtensions = []string{".gz", ".xz", "", ".bz2"}

// releaseLinePattern captures the URL and the file name of a release file in the output of --print-uris.
var releaseLinePattern = lazyregexp.New(`(?m)^'(.*)' (\S+_InRelease) `)

// listSources returns the suites that "apt-get update" would download.
func (m aptManager) listSources(ctx context.Context) ([]aptSource, error) {
	uris, err := m.host.Run(ctx, "apt-get", "update", "--print-uris")
	exit, exited := errors.AsType[*checks.ExitError](err)
	if exited && exit.Code == aptErrorStatus && !strings.Contains(exit.Stderr, "Permission denied") {
		return nil, ErrAptRejectsConfig
	}
	if err != nil {
		return nil, err
	}

	// apt would first parse all packages, which takes seconds unless its cache is up to date. So it is shown none, and no
	// cache that it could overwrite.
	indexes, err := m.host.Run(ctx, "apt-get", "indextargets", "--no-release-info", "--format", AptIndexFormat,
		"-o", "Dir::State::lists="+absentListsDir, "-o", "Dir::State::status=/dev/null",
		"-o", "Dir::Cache::pkgcache=", "-o", "Dir::Cache::srcpkgcache=")
	if err != nil {
		return nil, err
	}

	var sources []aptSource
	for _, match := range releaseLinePattern.FindAllStringSubmatch(uris, maxDownloads) {
		source := aptSource{releaseURL: match[1], releaseListPath: path.Join(aptListsDir, match[2])}
		source.addIndexes(indexes)
		sources = append(sources, source)
	}
	return sources, nil
}

// addIndexes completes the source from those lines in [AptIndexFormat] that belong to it.
func (s *aptSource) addIndexes(lines string) {
	baseURL := s.baseURL()
	s.repositoryURL = baseURL

	for line := range strings.Lines(lines) {
		fields := strings.Split(strings.TrimSpace(line), "|")
		if len(fields) != 7 || unescapeURL(fields[0]) != unescapeURL(baseURL) {
			continue
		}

		s.repositoryURL, s.suite = fields[1], fields[2]
		s.components = append(s.components, fields[3])
		s.file, _, _ = strings.Cut(fields[4], ":") // The number of the line follows.
		if strings.HasSuffix(fields[5], "/Packages") && !strings.Contains(fields[5], "/binary-all/") {
			s.indexes = append(s.indexes, aptIndex{url: fields[5], path: strings.Replace(fields[6], absentListsDir, aptListsDir, 1)})
		}
	}
}

func (s *aptSource) baseURL() string { return s.releaseURL[:strings.LastIndex(s.releaseURL, "/")+1] }

func unescapeURL(address string) string {
	if unescaped, err := url.PathUnescape(address); err == nil {
		return unescaped
	}
	return address
}

// An aptDownloader downloads files with apt-helper into a temporary directory.
type aptDownloader struct {
	host checks.Host
	dir  string
}

// withDownloader calls use with a downloader, and removes the downloaded files afterwards.
func (m aptManager) withDownloader(ctx context.Context, use func(aptDownloader)) error {
	// Others may enter the directory, because the user _apt must reach the directories in it.
	output, err := m.host.Run(ctx, "sh", "-c", AptTempDirScript)
	if err != nil {
		return err
	}
	dir := strings.TrimSpace(output)

	use(aptDownloader{host: m.host, dir: dir})

	cleanupCtx, cancel := checks.CleanupContext(ctx, DownloadCleanupTime)
	defer cancel()
	_, err = m.host.Run(cleanupCtx, "rm", "-rf", "--", dir)
	return err
}

// AptTempDirScript creates a temporary directory, and prints its path.
const AptTempDirScript = `dir=$(mktemp -d -t carbonio-check.XXXXXXXX) && chmod 711 "$dir" && echo "$dir"`

func (m aptManager) downloadReleaseFiles(ctx context.Context, verify releasesig.AptVerifier) ([]Download, error) {
	sources, err := m.listSources(ctx)
	if err != nil || len(sources) == 0 {
		return nil, err
	}
	settings, err := m.readSettings(ctx)
	if err != nil {
		return nil, err
	}

	downloadCtx, cancel := checks.WithTimeFraction(ctx, downloadTimeFraction)
	defer cancel()

	downloads := make([]Download, len(sources))
	err = m.withDownloader(ctx, func(downloader aptDownloader) {
		var group errgroup.Group
		group.SetLimit(maxParallelAptDownloads)
		for i, source := range sources {
			group.Go(func() error {
				downloads[i] = downloader.downloadRelease(downloadCtx, strconv.Itoa(i), source, settings, verify)
				return nil
			})
		}
		_ = group.Wait() // The goroutines return no errors.
	})
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}
	return downloads, nil
}

// downloadRelease downloads the file with which apt starts to update a source, into the subdirectory of the given name.
// It then verifies the file.
func (d aptDownloader) downloadRelease(
	ctx context.Context, subdir string, source aptSource, settings aptSettings, verify releasesig.AptVerifier,
) Download {
	download := Download{
		Name:   source.suite,
		File:   source.file,
		Server: serverOfURL(source.repositoryURL),
		Proxy:  settings.proxyFor(ctx, d.host, source.releaseURL).Address,
	}
	if strings.HasPrefix(source.releaseURL, "cdrom:") {
		return d.examineCDROM(download, source)
	}
	if download.Fault = d.obstacleTo(source); download.Fault != "" {
		return download
	}

	// apt falls back from InRelease to Release, and for an unsigned repository to the package list itself.
	urls := []string{source.releaseURL, source.baseURL() + "Release"}
	if len(source.indexes) > 0 && d.mayBeUnsigned(source, settings) {
		urls = append(urls, xslices.Map(indexExtensions, func(extension string) string { return source.indexes[0].url + extension })...)
	}

	var name string
	for _, address := range urls {
		name = path.Base(address)
		download.Fault, download.Error = "", ""
		d.downloadUnlessSilent(ctx, subdir, address, &download)

		if !download.isAbsent() {
			break
		}
	}
	if name != "InRelease" && name != "Release" {
		return download
	}

	if limit := settings.maxReleaseFileSize(); d.sizeOf(subdir, name) > limit {
		download.Fault = FaultOther
		download.Error = fmt.Sprintf("the release file is larger than the %d bytes that apt accepts", limit)
	}
	if download.Fault == "" {
		download.Signature = d.verifyRelease(ctx, subdir, name, source, verify)
	}
	return download
}

// isAbsent reports whether the server has answered that it has no such file. Some storage services deny access instead.
func (d *Download) isAbsent() bool { return d.Fault == FaultMissing || d.Fault == FaultDenied }

// sizeOf returns the size of a file that was downloaded, even partly. It returns 0 if there is none.
func (d aptDownloader) sizeOf(subdir, name string) int64 {
	info, err := fs.Stat(d.host.Files, strings.TrimPrefix(path.Join(d.dir, subdir, name), "/"))
	if err != nil {
		return 0
	}
	return info.Size()
}

// verifyRelease verifies the downloaded file InRelease or Release. For the latter it downloads the signature first.
func (d aptDownloader) verifyRelease(
	ctx context.Context, subdir, name string, source aptSource, verify releasesig.AptVerifier,
) *releasesig.Result {
	file := path.Join(d.dir, subdir, name)
	release := releasesig.AptRelease{BaseURL: source.baseURL(), WorkDir: path.Join(d.dir, subdir+"-keys")}
	if name == "InRelease" {
		release.SignaturePath = file
		return verify(ctx, release)
	}

	var signature Download
	d.download(ctx, subdir, source.baseURL()+"Release.gpg", &signature)

	release.DataPath = file
	switch {
	case signature.Fault == "" || signature.Fault == FaultWebPage:
		release.SignaturePath = file + ".gpg"
	case !signature.isAbsent():
		return nil
	}
	return verify(ctx, release)
}

// examineCDROM returns the result for a source on an installation disc, without mounting the disc.
// "apt-get update" fails unless apt-cdrom has stored the disc's release file.
func (d aptDownloader) examineCDROM(download Download, source aptSource) Download {
	download.Server = "cdrom:"
	download.Fault = FaultUnsupported

	hasInRelease, _ := d.host.Exists(source.releaseListPath)
	hasRelease, _ := d.host.Exists(strings.TrimSuffix(source.releaseListPath, "InRelease") + "Release")
	if !hasInRelease && !hasRelease {
		download.Fault = FaultMissing
	}
	return download
}

// testedAptSchemePattern matches the URLs whose download has no side effects and needs no further package.
var testedAptSchemePattern = lazyregexp.New(`^(mirror\+)?(https?|file|copy):|^mirror:`)

// obstacleTo returns the reason not to download from a source, or "" if there is none.
func (d aptDownloader) obstacleTo(source aptSource) DownloadFault {
	if !testedAptSchemePattern.MatchString(source.releaseURL) || serverOfURL(source.repositoryURL) == unknownServer {
		return FaultUnsupported
	}

	// apt-helper takes the URL only as an argument, which all users can see.
	if parsed, err := url.Parse(source.releaseURL); err == nil && parsed.User != nil {
		password, _ := parsed.User.Password()
		d.host.RegisterSecret(password)

		if info, err := fs.Stat(d.host.Files, strings.TrimPrefix(source.file, "/")); err != nil || info.Mode()&0o004 == 0 {
			return FaultSecretURL
		}
	}
	return ""
}

// unsignedOptionPattern matches the options with which apt accepts a repository that has no release file.
var unsignedOptionPattern = lazyregexp.New(`(?im)^[^#\n]*\b(trusted|allow-insecure) *[=:]`)

// mayBeUnsigned reports whether apt may accept the source without a release file. It is enough that any entry in the
// source's file has such an option.
func (d aptDownloader) mayBeUnsigned(source aptSource, settings aptSettings) bool {
	content, err := d.host.ReadFile(source.file)
	allowsInsecure := slices.Contains([]string{"1", "true", "yes"}, settings["acquire::allowinsecurerepositories"])
	return err != nil || allowsInsecure || unsignedOptionPattern.MatchString(content)
}

// aptFetchErrorPattern captures the reason in apt's message "E: Failed to fetch URL  REASON".
var aptFetchErrorPattern = lazyregexp.New(`(?m)^E: Failed to fetch \S+\s+(.*)`)

// download downloads a URL into a subdirectory, and records any fault in result.
func (d aptDownloader) download(ctx context.Context, subdir, address string, result *Download) {
	output, err := httpproxy.RunWithVariables(ctx, d.host, "sh", "-c", AptDownloadScript, "sh", path.Join(d.dir, subdir), address)
	match := aptFetchErrorPattern.FindStringSubmatch(output)

	switch {
	case err == nil && isWebPage(output):
		result.Fault = FaultWebPage
	case err == nil:
	case match != nil:
		result.setError(match[1])
	case errors.Is(err, context.DeadlineExceeded):
		result.Fault = FaultTimeout
	default:
		result.setError(cmp.Or(output, err.Error()))
		result.Fault = FaultLocal
	}
}

// downloadUnlessSilent is like download, but gives up if the resolvers, or else the server or its proxy, respond to
// nothing. apt's own timeout does not cover the lookup, and starts anew for each address.
func (d aptDownloader) downloadUnlessSilent(ctx context.Context, subdir, address string, result *Download) {
	firstHop := cmp.Or(result.Proxy, result.Server)
	name, _, err := net.SplitHostPort(firstHop)

	// The proxy is known only for plain HTTP and HTTPS URLs, and its port only if the setting has one.
	if err != nil || !strings.HasPrefix(address, "http") {
		d.download(ctx, subdir, address, result)
		return
	}

	ctx, stopWatchingResolvers := silence.Watch(ctx, silence.OfResolvers(d.host.Network, name))
	defer stopWatchingResolvers()
	ctx, stopWatchingServer := silence.Watch(ctx, silence.OfServer(d.host.Network, firstHop, connectTimeout))

	d.download(ctx, subdir, address, result)
	if wasSilent := stopWatchingServer(); wasSilent && result.Fault == FaultTimeout {
		result.Fault = FaultUnreachable
	}
}

// aptSettings maps the options of apt.conf, in lower case, and the environment's variables to their values.
type aptSettings map[string]string

// maxReleaseFileSize returns the size in bytes above which apt rejects a release file.
func (s aptSettings) maxReleaseFileSize() int64 {
	if limit, err := strconv.ParseInt(s["acquire::maxreleasefilesize"], 10, 64); err == nil {
		return cmp.Or(limit, math.MaxInt64)
	}
	return 10_000_000
}

// AptSettingsScript prints apt's options and the environment, each as "NAME=VALUE".
const AptSettingsScript = httpproxy.AptSettingsScript

func (m aptManager) readSettings(ctx context.Context) (aptSettings, error) {
	output, err := httpproxy.RunWithVariables(ctx, m.host, "sh", "-c", AptSettingsScript)

	settings := aptSettings{}
	for line := range strings.Lines(output) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		if strings.Contains(name, "::") {
			name = strings.ToLower(name)
		}
		settings[name] = value
	}
	return settings, err
}

// searchIndexScript succeeds if one of the package lists in its arguments has Carbonio's basic package.
const searchIndexScript = aptHelperPath + ` cat-file "$@" | grep -qx 'Package: carbonio-core'`

// ubuntuSourcePattern matches the suites and components that only Ubuntu's own archive has.
var ubuntuSourcePattern = lazyregexp.New(`-(updates|security|backports) | (universe|restricted|multiverse) `)

// mayBeMirror reports whether the source belongs to neither the operating system nor PostgreSQL.
func (s *aptSource) mayBeMirror() bool {
	description := s.suite + " " + strings.Join(s.components, " ") + " "
	return !isSystemURL(s.repositoryURL) && !ubuntuSourcePattern.MatchString(description) &&
		!postgresRepoPattern.MatchString(s.releaseURL)
}

// findUnnamedMirror ignores all errors, because a repository that cannot be read is not known to be a mirror.
func (m aptManager) findUnnamedMirror(ctx context.Context, mayDownload bool) (RepositoryOrigin, bool) {
	sources, _ := m.listSources(ctx)
	sources = xslices.Filter(sources, func(source aptSource) bool { return source.mayBeMirror() })
	if len(sources) == 0 {
		return RepositoryOrigin{}, false
	}

	offersCarbonio := make([]bool, len(sources))
	_ = m.withDownloader(ctx, func(downloader aptDownloader) {
		var group errgroup.Group
		group.SetLimit(maxParallelAptDownloads)
		for i, source := range sources {
			group.Go(func() error {
				offersCarbonio[i] = downloader.offersCarbonio(ctx, strconv.Itoa(i), source, mayDownload)
				return nil
			})
		}
		_ = group.Wait() // The goroutines return no errors.
	})

	i := slices.Index(offersCarbonio, true)
	if i < 0 {
		return RepositoryOrigin{}, false
	}
	return RepositoryOrigin{Address: hostPortOfURI(sources[i].repositoryURL), File: sources[i].file}, true
}

// offersCarbonio reports whether a package list of the source has Carbonio. It prefers the copy that apt has stored.
func (d aptDownloader) offersCarbonio(ctx context.Context, subdir string, source aptSource, mayDownload bool) bool {
	var files []string
	for i, index := range source.indexes {
		stored, _ := d.host.Glob(index.path + "*")
		stored = slices.DeleteFunc(stored, func(file string) bool { return strings.HasSuffix(file, ".diff_Index") })
		switch {
		case len(stored) > 0:
			files = append(files, "/"+stored[0])
		case mayDownload && d.obstacleTo(source) == "":
			files = append(files, d.downloadIndex(ctx, subdir+"-"+strconv.Itoa(i), index)...)
		}
	}
	if len(files) == 0 {
		return false
	}

	_, err := d.host.Run(ctx, "sh", append([]string{"-c", searchIndexScript, "sh"}, files...)...)
	return err == nil
}

// downloadIndex downloads a package list, and returns its path as the only element. It returns nil if that fails.
func (d aptDownloader) downloadIndex(ctx context.Context, subdir string, index aptIndex) []string {
	for _, extension := range indexExtensions {
		var result Download
		d.download(ctx, subdir, index.url+extension, &result)

		if result.Fault == "" {
			return []string{path.Join(d.dir, subdir, "Packages"+extension)}
		}
		if !result.isAbsent() {
			break
		}
	}
	return nil
}
