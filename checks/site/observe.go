package site

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A call is what to run. Only the program is recorded.
type call struct {
	Program string `json:"program"`
	entry   Entry
}

// A result is how a program ended.
type result struct {
	Missing     bool   `json:"missing,omitempty"` // it is not installed
	Status      int    `json:"status"`
	Binary      bool   `json:"binary,omitempty"` // its output is no text
	Message     string `json:"message,omitempty"`
	Performance string `json:"performance,omitempty"`
	Stderr      string `json:"stderr,omitempty"` // its last line, unless the status is 0
}

// targets name no node: commands that hang would use up the looks that it is allowed at once.
func targets(scope checks.Scope, _ checks.Host) ([]checks.Target[call], error) {
	var out []checks.Target[call]
	for _, e := range entries.Value(scope) {
		if e.runsOn(scope.Node(scope.Self().Node)) {
			out = append(out, checks.Target[call]{Name: e.Name, Ask: call{e.Command[0], e}})
		}
	}
	return out, nil
}

func observe(ctx context.Context, host checks.Host, t checks.Target[call]) (result, error) {
	e := t.Ask.entry
	program, args := e.Command[0], e.Command[1:]
	if e.unprotected != "" {
		return result{}, fmt.Errorf("not run, because others could change the configuration: %s", e.unprotected)
	}
	output, err := host.Plugin(e.User)(ctx, program, args...)
	r := parse(withoutPasswords(output, args))
	switch exit, exited := errors.AsType[*checks.ExitError](err); {
	case exited:
		r.Status, r.Stderr = exit.Code, tidy(withoutPasswords(exit.Stderr, args))
	case errors.Is(err, fs.ErrNotExist):
		r.Missing = true
	case err != nil:
		return result{}, err
	}
	return r, nil
}

// parse reads the output of a plugin, and drops the long text:
//
//	message | performance data
//	long text
//	long text | more performance data,
//	to the end
func parse(output string) result {
	if strings.ContainsRune(output, 0) {
		return result{Binary: true}
	}
	first, rest, _ := strings.Cut(strings.TrimSpace(output), "\n")
	message, performance, _ := strings.Cut(first, "|")
	_, more, _ := strings.Cut(rest, "|")
	// A bar is also found in "Usage: check_smtp [-4|-6]".
	return result{Message: tidy(message), Performance: tidy(performance + " " + measurements.FindString(more))}
}

// measurements are those that a text begins with: 'label'=value[unit];[warn];[crit];[min];[max].
var measurements = regexp.MustCompile(`^(?:\s*(?:'[^=\n]+'|[^\s=]+)=[-\d.U]\S*)+`)

// tidy makes one line of limited length.
func tidy(text string) string {
	return checks.TruncateDetail(strings.Join(strings.Fields(strings.ToValidUTF8(text, "\ufffd")), " "))
}

var (
	// login is an option that takes a password in some plugin, as -P does in check_smtp, -p in
	// check_mysql and -a in check_http, and the value that may be attached to it.
	login = regexp.MustCompile(`^(?:(-[Ppa])|(?i:--[\w-]*(?:pas|pwd|secret|token|authorization|community)[\w-]*)=?)(.*)`)
	// harmless is what follows the same letters in other plugins: a port, a path, more letters.
	harmless = regexp.MustCompile(`^(?:\d{1,5}|/[a-z\d/._-]*|.{1,3})$`)
)

// withoutPasswords hides what a program repeats of its arguments that may be a password. That is a
// guess, and so not for [checks.Host.Hide], which would change what other subjects saw.
func withoutPasswords(text string, args []string) string {
	for i, arg := range args {
		m := login.FindStringSubmatch(arg)
		if m == nil {
			continue
		}
		long, value := m[1] == "", m[2]
		if value == "" && i+1 < len(args) {
			value = args[i+1]
		}
		if value != "" && (long || !harmless.MatchString(value)) {
			text = strings.ReplaceAll(text, value, platform.Redacted)
		}
	}
	return text
}
