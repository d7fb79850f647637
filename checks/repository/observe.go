package repository

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/read/dnfconf"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// sourcesData holds the parts of apt's or dnf's configuration that concern Carbonio and PostgreSQL.
type sourcesData struct {
	// UID identifies the user who ran the probe.
	UID   int          `json:"uid"`
	Files []sourceFile `json:"files,omitempty"`
	// ListErr is set if not all source files could be listed, so there may be more of them.
	ListErr checks.ProbeError `json:"unlisted,omitzero"`
	// IgnoredPaths lists the files that are named after Carbonio but that the package manager does not read.
	IgnoredPaths []string `json:"ignored,omitempty"`
	// Rejected holds the source lists of any vendor that apt cannot parse. One such list stops apt altogether.
	Rejected []rejectedSourceList `json:"refused,omitempty"`
	// Apt is apt's own view of the source lists. It is nil if apt is absent or did not answer.
	Apt *aptReport `json:"apt,omitempty"`
	// DNF is dnf's own view of the repositories. It is nil if dnf is absent or did not answer.
	DNF       *dnfReport          `json:"dnf,omitempty"`
	AptConfig managerConfigReport `json:"apt_setup,omitzero"`
	DNFConfig managerConfigReport `json:"dnf_setup,omitzero"`
	// DNFDefaults holds the signature options in dnf.conf, which apply to a repository that does not set them.
	DNFDefaults map[string]string `json:"main,omitempty"`
	Keys        []keyFile         `json:"keys,omitempty"`
	// PossibleMirrors lists the files with a source that is not recognisably the system's, Carbonio's or PostgreSQL's.
	PossibleMirrors []string `json:"possible_mirrors,omitempty"`
	// CarbonioMirror is the one of those that offers Carbonio. It is set only if no entry is named after Carbonio.
	CarbonioMirror string `json:"carbonio_mirror,omitempty"`
	// EntriesOfferingCarbonio lists the locations of the unknown entries beside Zextras' own from which apt offers Carbonio.
	EntriesOfferingCarbonio []string `json:"entries_offering_carbonio,omitempty"`
	// LacksGPG is set if the node has apt but not gpg, which the remedies for keys need.
	LacksGPG bool `json:"lacks_gpg,omitempty"`
	// PostgresModule is the content of dnf's state file for the module "postgresql". It is empty without that file.
	PostgresModule string `json:"module,omitempty"`
}

// A sourceFile is one configuration file of apt or dnf.
type sourceFile struct {
	Path string `json:"path"`
	// LinkTarget is the file that Path leads to, if Path is a symbolic link.
	LinkTarget string `json:"link_target,omitempty"`
	// Text is the file's content without its comments and secrets (see stripSecrets).
	Text    string               `json:"text,omitempty"`
	ReadErr checks.ProbeError    `json:"unseen,omitzero"`
	Flaw    text.EncodingProblem `json:"flaw,omitzero"`
	// CommentedEntries are the entries for Carbonio that a .list file has as comments, one a line, without the sign
	// and any secret.
	CommentedEntries string `json:",omitempty"`
}

const (
	aptSourcesListPath = "/etc/apt/sources.list"
	aptSourcesDir      = "/etc/apt/sources.list.d"
	dnfReposDir        = "/etc/yum.repos.d"
	dnfConfPath        = "/etc/dnf/dnf.conf"
	postgresModulePath = "/etc/dnf/modules.d/postgresql.module"

	// maxFilesPerDir limits the files that are read from one directory. A real directory has about a dozen.
	maxFilesPerDir = 200
	// maxTotalSourceBytes limits the size of all source files together. A real machine has a few kilobytes.
	maxTotalSourceBytes = 8 << 20
)

// observeSources reads the configuration of both package managers, and queries whichever is installed.
// If only some files could be listed, it returns those and records the error in the data.
func observeSources(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (sourcesData, error) {
	data := sourcesData{UID: host.Machine.UID()}
	var errs []error

	paths := []string{aptSourcesListPath}
	for _, dir := range append([]string{aptSourcesDir}, dnfconf.DefaultReposDirs...) {
		dirPaths, err := listDir(host, dir)
		errs = append(errs, err)
		paths = append(paths, dirPaths...)
	}

	aptLists, err := data.readFiles(host, paths)
	errs = append(errs, err)

	data.queryPackageManagers(ctx, host, aptLists)
	data.findAptMirrors(ctx, host, parseAptLists(aptLists))
	data.findUnnamedMirror(ctx, host)
	data.Keys = readKeyFiles(host, data.Files)
	data.LacksGPG = lacksGPG(host)
	errs = append(errs, data.readDNFSettings(host))

	if err := errors.Join(errs...); err != nil {
		if len(data.Files) == 0 {
			return sourcesData{}, err
		}
		data.ListErr = checks.ClassifyError(err)
	}
	return data, nil
}

// readFiles adds the source files that concern Carbonio or PostgreSQL to d.Files.
// It returns all readable source lists of apt, whichever vendor they are for, because an error in any list stops apt.
// The returned lists are not redacted, and their content is never stored in the observations.
func (d *sourcesData) readFiles(host checks.Host, paths []string) (aptLists []sourceFile, err error) {
	totalBytes := 0
	for _, filePath := range paths {
		if !isSourceFileName(filePath) {
			if isNamedAfterCarbonio(filePath) {
				d.IgnoredPaths = append(d.IgnoredPaths, filePath)
			}
			continue
		}
		if totalBytes > maxTotalSourceBytes {
			return aptLists, fmt.Errorf("the total size of the repository files exceeds %d bytes", maxTotalSourceBytes)
		}

		file, content, isRelevant := readSourceFile(host, filePath)
		totalBytes += len(content)

		if isRelevant {
			d.Files = append(d.Files, file)
		}
		if isRepoFile(filePath) && slices.ContainsFunc(parseSourceFile(filePath, content), repoEntry.mayBeDNFMirror) {
			d.PossibleMirrors = appendUniqueCapped(d.PossibleMirrors, filePath)
		}
		if !isRepoFile(filePath) && file.ReadErr.Code == "" {
			aptLists = append(aptLists, sourceFile{Path: filePath, Text: content, Flaw: file.Flaw})
		}
	}
	return aptLists, nil
}

// readDNFSettings records the state of the module "postgresql" and the defaults in dnf.conf.
func (d *sourcesData) readDNFSettings(host checks.Host) error {
	var moduleErr error
	if d.PostgresModule, moduleErr = host.ReadFile(postgresModulePath); errors.Is(moduleErr, fs.ErrNotExist) {
		moduleErr = nil
	}

	conf, confErr := host.ReadFile(dnfConfPath)
	if errors.Is(confErr, fs.ErrNotExist) {
		confErr = nil
	}
	if flaw := findConfigEncodingFlaw(text.TrimByteOrderMark(conf)); flaw != (text.EncodingProblem{}) {
		d.DNFConfig.Flawed = []sourceFile{{Path: dnfConfPath, Flaw: flaw}}
	}

	sections, _, _ := dnfconf.Parse(conf)
	if i := slices.IndexFunc(sections, func(s dnfconf.Section) bool { return s.ID == "main" }); i >= 0 {
		d.DNFDefaults = map[string]string{
			"gpgcheck":      truncateQuotedText(omitUnknownWords(sections[i].Options["gpgcheck"])),
			"repo_gpgcheck": truncateQuotedText(omitUnknownWords(sections[i].Options["repo_gpgcheck"])),
		}
	}
	return errors.Join(moduleErr, confErr)
}

// listDir returns the sorted paths of the files in dir. It returns no error if dir does not exist.
func listDir(host checks.Host, dir string) ([]string, error) {
	entries, err := fs.ReadDir(host.Files, dir[1:])
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = nil
	case len(entries) > maxFilesPerDir:
		entries = entries[:maxFilesPerDir]
		err = fmt.Errorf("%s contains more than %d files", dir, maxFilesPerDir)
	}
	return xslices.Map(entries, func(entry fs.DirEntry) string { return path.Join(dir, entry.Name()) }), err
}

// isSourceFileName reports whether apt or dnf reads a file with this name (sources.list(5), dnf.conf(5)).
func isSourceFileName(file string) bool {
	name := path.Base(file)
	switch path.Ext(file) {
	case ".list", ".sources":
		return aptFileNamePattern.MatchString(name)
	case ".repo":
		return name[0] != '.'
	}
	return false
}

var (
	// aptFileNamePattern matches the file names that apt accepts in its configuration directories.
	aptFileNamePattern = lazyregexp.New(`^[A-Za-z0-9_:-][A-Za-z0-9_:.-]*$`)

	// carbonioOrPGDGPattern matches text that refers to Carbonio's or PostgreSQL's repository.
	carbonioOrPGDGPattern = lazyregexp.New(`(?i)zextras|postgresql\.org|-pgdg`)
)

// readSourceFile reads one source file of apt or dnf. file is the redacted form, which may be stored. content is the
// full text.
// isRelevant reports whether the file's name or content refers to Carbonio or PostgreSQL. isRelevant may also be true
// for a file that could not be read, because that file's content is unknown.
func readSourceFile(host checks.Host, filePath string) (file sourceFile, content string, isRelevant bool) {
	file = sourceFile{Path: filePath, LinkTarget: fix.ReadLinkTarget(host, filePath)}
	hasRelevantName := isNamedAfterCarbonio(filePath) || isNamedAfterPGDG(filePath)

	content, err := host.ReadFile(filePath)
	if err != nil {
		file.ReadErr = checks.ClassifyError(err)

		// A file that is too large gets its own error code.
		// The size limit is only carbonio-check's, so the package manager may still read the file.
		if info, err := fs.Stat(host.Files, filePath[1:]); err == nil && info.Size() > checks.MaxFileSize {
			file.ReadErr.Code = checks.CodeTooLarge
		}
		return file, "", file.ReadErr.Code != checks.CodeOther || hasRelevantName
	}
	file.Flaw = findSourceEncodingFlaw(filePath, content)

	// A file in another encoding is decoded first. Otherwise its comments and secrets would not be recognised.
	decoded := content
	if file.Flaw.IsNotUTF8() {
		if decoded = text.DecodeToUTF8(content); strings.Contains(decoded, "\x00") {
			decoded = platform.RedactionMarker
		}
	}

	file.Text = stripSecrets(filePath, decoded)
	file.CommentedEntries = findCommentedEntries(filePath, decoded)
	return file, content, hasRelevantName || carbonioOrPGDGPattern.MatchString(decoded)
}
