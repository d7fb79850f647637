package accountsetup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/machine"
	"carbonio-check/platform/text"
)

// A configEdit is what the script does about the setting.
type configEdit struct {
	Path shell.Command
	// Flags make a run read the setting.
	Flags shell.Command
	// IsComplete is set if the round trip and "outages" use all accounts already.
	IsComplete bool

	Setting  string
	UsesCRLF bool
	// Checksum is that of the content to which the setting may be appended. It is empty if a person must add it.
	Checksum string
	// Obstacle is the reason that the script gives if it does not append the setting.
	Obstacle string
}

// planConfigEdit returns how the accounts get into the last of the configuration files, which may be missing.
func planConfigEdit(suite checks.Suite, paths []string, systemFile string, accounts []account) (configEdit, error) {
	if len(paths) == 0 {
		paths = []string{systemFile}
	}
	files, err := readFiles(paths)
	if err != nil {
		return configEdit{}, err
	}
	loaded, err := config.Parse(suite, files)
	if err != nil {
		return configEdit{}, err
	}

	file := files[len(files)-1]
	current := testaccount.Setting.Value(loaded.Scope())

	edit := configEdit{
		Path:       shell.Commandf("%s", file.Path),
		IsComplete: hasAll(testaccount.RoundTripLogins(loaded.Scope()), accounts) && current.OutageLogins,
		Setting:    formatSetting(accounts),
		UsesCRLF:   strings.Contains(file.Raw, "\r\n"),
	}

	if isSystemFile := len(files) == 1 && file.Path == systemFile; !isSystemFile || !loaded.IsUsedByDefault() {
		for _, file := range files {
			edit.Flags = shell.Commandf("%s -c %s", edit.Flags, file.Path)
		}
	}
	if edit.Path.IsRefused() || edit.Flags.IsRefused() {
		return configEdit{}, errors.New("the path of the configuration file has characters that are not safe in a script")
	}

	switch {
	case current.User != "":
		edit.Obstacle = "the setting mailbox exists"
	case file.Unprotected != "":
		edit.Obstacle = "other users can change it"
	case text.TrimByteOrderMark(file.Raw) != string(file.Content):
		edit.Obstacle = "it is not in UTF-8"
	case !config.CanAppend(suite, file, "\n"+edit.Setting+"\n"):
		edit.Obstacle = "these lines would not fit at its end"
	default:
		edit.Checksum = fmt.Sprintf("%x", sha256.Sum256([]byte(file.Raw)))
		edit.Obstacle = "it is newer than this script"
	}
	return edit, nil
}

// readFiles returns the files with absolute paths. If the last one is missing, it counts as empty.
func readFiles(paths []string) ([]config.File, error) {
	var files []config.File
	for i, path := range paths {
		path, err := filepath.Abs(path)
		if err != nil {
			return nil, err
		}

		read, err := config.ReadFiles([]string{path})
		if errors.Is(err, fs.ErrNotExist) && i == len(paths)-1 {
			return append(files, missingFile(path)), nil
		}
		if err != nil {
			return nil, err
		}
		files = append(files, read...)
	}
	return files, nil
}

func missingFile(path string) config.File {
	file := config.File{Path: path}
	if err := machine.VerifyProtected(path, machine.SudoCallerUID()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		file.Unprotected = err.Error()
	}
	return file
}

// hasAll reports whether the logins have each of the accounts with its password file.
func hasAll(logins []testaccount.Login, accounts []account) bool {
	isMissing := func(wanted account) bool {
		return !slices.ContainsFunc(logins, func(login testaccount.Login) bool {
			return strings.EqualFold(login.User, wanted.Address) && login.Password.File == wanted.PasswordFile
		})
	}
	return !slices.ContainsFunc(accounts, isMissing)
}

func formatSetting(accounts []account) string {
	lines := []string{
		"mailbox:",
		"  user: " + accounts[0].Address,
		"  password: {file: " + accounts[0].PasswordFile + "}",
		"  round_trip: true",
		"  outage_logins: true",
	}
	if len(accounts) > 1 {
		lines = append(lines, "  more_accounts:")
	}
	for _, further := range accounts[1:] {
		lines = append(lines, "    - user: "+further.Address, "      password: {file: "+further.PasswordFile+"}")
	}
	return strings.Join(lines, "\n")
}
