package repository

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// sources are the files of apt or dnf that concern Carbonio and PostgreSQL.
type sources struct {
	UID   int      `json:"uid"` // the user who looked
	Files []source `json:"files,omitempty"`
	// Unlisted is why there may be more of them.
	Unlisted checks.ProbeError `json:"unlisted,omitzero"`
	Ignored  []string          `json:"ignored,omitempty"` // named after Carbonio, but not read by the package manager
	// Refused are the lists, of whomever, that apt does not understand. It then reads none.
	Refused []refusal `json:"refused,omitempty"`
	// Apt is what apt itself said; nil where it is not there, or did not say.
	Apt      *aptAnswer `json:"apt,omitempty"`
	DNF      *dnfAnswer `json:"dnf,omitempty"`
	AptSetup setup      `json:"apt_setup,omitzero"`
	DNFSetup setup      `json:"dnf_setup,omitzero"`
	// Main are the defaults in dnf.conf that a repository may leave out.
	Main map[string]string `json:"main,omitempty"`
	Keys []keyFile         `json:"keys,omitempty"`
	// Module is the text of dnf's state of the postgresql module; empty without one.
	Module string `json:"module,omitempty"`
}

// A source is one file, as far as it is [needed].
type source struct {
	Path   string            `json:"path"`
	Text   string            `json:"text,omitempty"`
	Unseen checks.ProbeError `json:"unseen,omitzero"` // why it was not read
	Flaw   text.Flaw         `json:"flaw,omitzero"`
}

// A keyFile is a file that an entry names as its key, or one of apt's own keyring.
type keyFile struct {
	Path    string      `json:"path"`
	Missing bool        `json:"missing,omitempty"`
	Mode    fs.FileMode `json:"mode,omitempty"`
	// Closed is the first directory on the path that other users may not enter.
	Closed  string            `json:"closed,omitempty"`
	Size    int64             `json:"size"`
	Head    []byte            `json:"head,omitempty"`    // the first bytes
	Zextras bool              `json:"zextras,omitempty"` // it contains the ID of Zextras' key
	Unseen  checks.ProbeError `json:"unseen,omitzero"`   // why it was not read
}

const (
	aptFile     = "/etc/apt/sources.list"
	aptDir      = "/etc/apt/sources.list.d"
	trustedDir  = "/etc/apt/trusted.gpg.d"
	trustedFile = "/etc/apt/trusted.gpg"
	dnfDir      = "/etc/yum.repos.d"
	dnfFile     = "/etc/dnf/dnf.conf"
	moduleFile  = "/etc/dnf/modules.d/postgresql.module"

	maxFiles = 200 // of a directory; a real one holds a dozen
	maxKeys  = 100
	maxText  = 8 << 20 // bytes of all files together; a real machine's are some kilobytes
	headSize = 40      // bytes of a key that show its format
)

// dnfDirs are dnf's reposdir, unless dnf.conf names others.
var dnfDirs = []string{dnfDir, "/etc/yum/repos.d", "/etc/distro.repos.d"}

// observe reads the configuration of whichever package manager there is, and asks it. That
// not everything could be listed is a fact beside what was read.
func observe(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (sources, error) {
	s := sources{UID: host.Machine.UID()}
	paths := []string{aptFile}
	var errs []error
	for _, dir := range append([]string{aptDir}, dnfDirs...) {
		names, err := list(host, dir)
		errs = append(errs, err)
		paths = append(paths, names...)
	}
	var lists []source // of apt, whole
	size := 0
	for _, p := range paths {
		if !taken(p) {
			if named(p, "zextras", "carbonio") {
				s.Ignored = append(s.Ignored, p)
			}
			continue
		}
		if size > maxText {
			errs = append(errs, fmt.Errorf("the files are larger than %d bytes together", maxText))
			break
		}
		f, content, concerns := read(host, p)
		size += len(content)
		apt := path.Ext(p) != ".repo"
		if concerns {
			s.Files = append(s.Files, f)
		}
		if apt && f.Unseen.Code == "" {
			lists = append(lists, source{Path: p, Text: content, Flaw: f.Flaw})
		}
	}
	s.ask(ctx, host, lists)
	s.Keys = readKeys(host, s.Files)
	errs = append(errs, s.readDNF(host))
	if err := errors.Join(errs...); err != nil {
		if len(s.Files) == 0 {
			return sources{}, err
		}
		s.Unlisted = checks.ClassifyError(err)
	}
	return s, nil
}

// readDNF reads what dnf keeps beside its repositories.
func (s *sources) readDNF(host checks.Host) error {
	var err error
	if s.Module, err = host.ReadFile(moduleFile); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	content, mainErr := host.ReadFile(dnfFile)
	if errors.Is(mainErr, fs.ErrNotExist) {
		mainErr = nil
	}
	if flaw := setupFlaw(text.CutMark(content)); flaw != (text.Flaw{}) {
		s.DNFSetup.Flawed = []source{{Path: dnfFile, Flaw: flaw}}
	}
	sections, _, _ := ini(content)
	if i := slices.IndexFunc(sections, func(s section) bool { return s.id == "main" }); i >= 0 {
		main := sections[i].options
		s.Main = map[string]string{"gpgcheck": clip(main["gpgcheck"]), "repo_gpgcheck": clip(main["repo_gpgcheck"])}
	}
	return errors.Join(err, mainErr)
}

// list names the files of a directory in order; none if it does not exist.
func list(host checks.Host, dir string) ([]string, error) {
	entries, err := fs.ReadDir(host.Files, dir[1:])
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = nil
	case len(entries) > maxFiles:
		entries, err = entries[:maxFiles], fmt.Errorf("%s holds more than %d files", dir, maxFiles)
	}
	var out []string
	for _, e := range entries {
		out = append(out, path.Join(dir, e.Name()))
	}
	return out, err
}

// taken says whether the package manager reads a file of this name at all:
// sources.list(5), dnf.conf(5).
func taken(p string) bool {
	switch base := path.Base(p); path.Ext(p) {
	case ".list", ".sources":
		return aptName.MatchString(base)
	case ".repo":
		return base[0] != '.'
	}
	return false
}

var aptName = regexp.MustCompile(`^[A-Za-z0-9_:-][A-Za-z0-9_:.-]*$`)

// read also returns the whole text, and says whether the file concerns us: by its name, by
// its content, or because we may not read its content.
func read(host checks.Host, p string) (f source, content string, concerns bool) {
	content, err := host.ReadFile(p)
	f = source{Path: p}
	ours := named(p, "zextras", "carbonio", "pgdg")
	if err != nil {
		f.Unseen = checks.ClassifyError(err)
		if info, err := fs.Stat(host.Files, p[1:]); err == nil && info.Size() > checks.MaxFileSize { // our limit, not the package manager's
			f.Unseen.Code = checks.CodeTooLarge
		}
		return f, "", f.Unseen.Code != checks.CodeOther || ours
	}
	f.Flaw = flawOf(p, content)
	meant := content
	if f.Flaw.Line == 0 && f.Flaw.Encoding != "" { // else no comment or secret would be recognised
		if meant = text.Decode(content); strings.Contains(meant, "\x00") {
			meant = platform.Redacted
		}
	}
	f.Text = needed(p, meant)
	return f, content, ours || mention.MatchString(meant)
}

var mention = regexp.MustCompile(`(?i)zextras|postgresql\.org|-pgdg`)

// readKeys looks at every key that an entry names, and at apt's own keyring where
// an entry of Carbonio names none.
func readKeys(host checks.Host, files []source) []keyFile {
	var out []keyFile
	add := func(p string) {
		if p != "" && len(out) < maxKeys && !slices.ContainsFunc(out, func(k keyFile) bool { return k.Path == p }) {
			out = append(out, readKey(host, p))
		}
	}
	trusted, _ := list(host, trustedDir) // what cannot be listed cannot be read either
	trusted = append(trusted[:min(len(trusted), maxKeys/2)], trustedFile)
	for _, f := range files {
		for _, e := range parse(f.Path, f.Text) {
			for _, k := range e.Keys {
				add(keyPath(k))
			}
			if e.ofCarbonio() && (len(e.Keys) == 0 || slices.ContainsFunc(e.Keys, isFingerprint)) {
				for _, p := range trusted {
					add(p)
				}
			}
		}
	}
	return out
}

// keyPath is the file that signed-by or gpgkey names; empty for a fingerprint,
// a URL, a key in the file itself, and a path that only dnf can fill in.
func keyPath(k string) string {
	k = strings.TrimPrefix(k, "file://")
	if !strings.HasPrefix(k, "/") || strings.Contains(k, "$") {
		return ""
	}
	return path.Clean(k)
}

func readKey(host checks.Host, p string) keyFile {
	k := keyFile{Path: p, Closed: closed(host, p)}
	info, err := fs.Stat(host.Files, p[1:])
	if errors.Is(err, fs.ErrNotExist) {
		k.Missing = true
		return k
	}
	var content string
	if err == nil {
		k.Mode, k.Size = info.Mode(), info.Size()
		content, err = host.ReadFile(p)
	}
	if err != nil {
		k.Unseen = checks.ClassifyError(err)
		return k
	}
	k.Head = []byte(content[:min(len(content), headSize)])
	k.Zextras = bytes.Contains(dearmor(content), zextrasID)
	return k
}

// closed is the first directory on the path of a file that other users may not enter.
func closed(host checks.Host, p string) string {
	for i, r := range p {
		if r != '/' || i == 0 {
			continue
		}
		info, err := fs.Stat(host.Files, p[1:i])
		if err == nil && info.IsDir() && info.Mode().Perm()&0o001 == 0 {
			return p[:i]
		}
	}
	return ""
}

// zextrasID is the ID of Zextras' key. The key's signature
// on itself holds it, in any encoding but the armour (RFC 9580 §5.2.3.12).
var zextrasID = []byte{0x52, 0xfd, 0x40, 0x24, 0x3e, 0x58, 0x4a, 0x21}

// dearmor decodes the blocks of an armoured key; any other text is as it is.
func dearmor(content string) []byte {
	if !strings.Contains(content, armour) {
		return []byte(content)
	}
	var out []byte
	for _, block := range strings.Split(strings.ReplaceAll(content, "\r\n", "\n"), armour)[1:] {
		_, body, _ := strings.Cut(block, "\n\n") // after the headers
		body, _, _ = strings.Cut(body, "\n=")    // before the checksum
		body, _, _ = strings.Cut(body, "\n-")
		b, err := base64.StdEncoding.DecodeString(strings.ReplaceAll(body, "\n", ""))
		if err == nil {
			out = append(out, b...)
		}
	}
	return out
}

const armour = "-----BEGIN PGP PUBLIC KEY BLOCK-----"
