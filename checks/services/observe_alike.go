package services

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

// A configuration is what tells whether another node has the same: the settings by name.
type configuration map[string]setting

// A setting is compared by its digest, so that most values never leave the node.
type setting struct {
	Digest string `json:"digest"`
	// Neutral is the digest without the node's own name and addresses, where they are in
	// the value.
	Neutral string `json:"neutral,omitempty"`
	// Value is there only if it is short and can be no secret.
	Value string `json:"value,omitempty"`
}

func observeConfiguration(ctx context.Context, host checks.Host, t checks.Target[platform.Component]) (configuration, error) {
	i := slices.IndexFunc(roles, func(r role) bool { return r.Component == t.Ask })
	if i < 0 {
		return nil, fmt.Errorf("nothing is known of the configuration of %s", t.Ask)
	}
	own, err := identity(host, t.Node)
	if err != nil {
		return nil, err
	}
	found, err := roles[i].read(ctx, host)
	if err != nil {
		return nil, err
	}
	return found.digested(own), nil
}

// identity finds the name and the addresses of this node in a text.
func identity(host checks.Host, name string) (*regexp.Regexp, error) {
	interfaces, err := host.Machine.Interfaces()
	own := []string{regexp.QuoteMeta(name)}
	for _, i := range interfaces {
		for _, a := range i.Addresses {
			if !a.Addr().IsLoopback() {
				own = append(own, regexp.QuoteMeta(a.Addr().WithZone("").String()))
			}
		}
	}
	return regexp.MustCompile(`(?i)\b(?:` + strings.Join(own, "|") + `)\b`), err
}

// statements are the values of each setting, and how often it has each.
type statements map[string]map[string]int

// confidential is in a setting that may hold a credential, unless it names a file.
var (
	confidential = regexp.MustCompile(`(?i)pass(w|phrase)|pwd|_pw\b|secret|token|credential|authoriz|cookie|api.?key|://[^/\s]*@`)
	namesFile    = regexp.MustCompile(`_(file|maps) ([a-z]+:)*/(opt|etc|usr|var)/[\w./-]*$`)
)

// add notes a value, unless it may be a credential: that is not even compared.
func (s statements) add(name string, times int, values ...string) {
	for _, v := range values {
		if confidential.MatchString(name+" "+v) && !namesFile.MatchString(name+" "+v) {
			return
		}
	}
	if s[name] == nil {
		s[name] = map[string]int{}
	}
	for _, v := range values {
		s[name][v] += times
	}
}

func (s statements) digested(own *regexp.Regexp) configuration {
	out := configuration{}
	for name, values := range s {
		neutral := map[string]int{}
		for v, times := range values {
			neutral[own.ReplaceAllLiteralString(v, "(this node)")] += times
		}
		one := setting{Digest: digest(values), Neutral: digest(neutral), Value: shown(values)}
		if one.Neutral == one.Digest {
			one.Neutral = ""
		}
		out[name] = one
	}
	return out
}

// digest is the same for the same values, in whatever order.
func digest(values map[string]int) string {
	hash := sha256.New()
	for _, v := range slices.Sorted(maps.Keys(values)) {
		fmt.Fprintf(hash, "%d %q\n", values[v], v)
	}
	return base64.RawURLEncoding.EncodeToString(hash.Sum(nil)[:9])
}

// mostShown bounds a value that is shown, in bytes.
const mostShown = 100

// harmless are numbers with a unit, addresses, names of hosts and files, and words without
// digits or capitals: no credential that deserves the name.
var harmless = regexp.MustCompile(`^(\d+[a-zA-Z%]{0,2}|\[?[0-9a-f]*[.:][0-9a-f.:]*\]?(/\d+)?|([a-z]+:)*/(opt|etc|usr|var)/[\w./*-]*|[a-z][a-z0-9-]*(\.[a-z0-9-]+)+(:\d+)?|\$?[a-z][a-z_-]*)$`)

// shown are values that anybody may read; empty if one of them is not, or all are too long.
func shown(values map[string]int) string {
	text := strings.Join(slices.Sorted(maps.Keys(values)), " ")
	if len(text) > mostShown || slices.ContainsFunc(strings.Fields(text), func(w string) bool { return !harmless.MatchString(w) }) {
		return ""
	}
	return text
}

// personal are the settings of Postfix that name the node to others, or choose among its
// own addresses.
var personal = []string{"myhostname", "smtp_helo_name", "smtpd_banner", "inet_interfaces", "proxy_interfaces", "smtp_bind_address", "smtp_bind_address6"}

// readPostfix takes the settings of main.cf that are not as Postfix has them anyway: whether
// a default is written there says nothing.
func readPostfix(ctx context.Context, host checks.Host) (statements, error) {
	text, err := host.ReadFile(postfixFile)
	if err != nil {
		return nil, err
	}
	printed, err := host.Zextras(ctx, carbonio.PostconfPath, "-d")
	if err != nil {
		return nil, err
	}
	defaults := parsePostfix(printed)
	if len(defaults) == 0 {
		return nil, errors.New("postconf -d printed no setting")
	}
	out := statements{}
	for name, value := range parsePostfix(text) {
		usual, known := defaults[name]
		switch {
		case slices.Contains(personal, name), known && value == usual:
		case name == "mynetworks" && !strings.Contains(value, "!"): // their order says nothing
			out.add(name, 1, strings.Fields(value)...)
		default:
			out.add(name, 1, value)
		}
	}
	return out, nil
}

// parsePostfix reads "name = value" lines, of which each that begins with a space continues
// the one before; the last of a name counts (postconf(5)). Commas are as good as spaces.
func parsePostfix(text string) map[string]string {
	var logical []string
	for line := range strings.Lines(text) {
		switch trimmed := strings.TrimSpace(line); {
		case trimmed == "" || trimmed[0] == '#':
		case (line[0] == ' ' || line[0] == '\t') && len(logical) > 0:
			logical[len(logical)-1] += " " + trimmed
		default:
			logical = append(logical, trimmed)
		}
	}
	out := map[string]string{}
	for _, l := range logical {
		if name, value, ok := strings.Cut(l, "="); ok {
			out[strings.TrimSpace(name)] = strings.Join(strings.Fields(strings.ReplaceAll(value, ",", " ")), " ")
		}
	}
	return out
}

const (
	// mostIncluded bounds how many files nginx may read, and mostOfFile each, in bytes:
	// there are some thirty, and every domain adds 30 KB.
	mostIncluded = 200
	mostOfFile   = 128 << 20
	// ofCarbonioConf is where the files are that Carbonio writes.
	ofCarbonioConf = "/opt/zextras/conf/"
)

// readNginx reads what nginx does: a file that an earlier release has left says nothing.
func readNginx(ctx context.Context, host checks.Host) (statements, error) {
	out := statements{}
	files := []string{nginxFile}
	for i := 0; i < len(files); i++ {
		lines, err := readLines(host, files[i])
		if err == nil {
			err = ctx.Err()
		}
		if errors.Is(err, fs.ErrNotExist) && i > 0 {
			continue
		}
		if err != nil {
			return nil, err
		}
		for line, times := range lines {
			name, values := parseNginx(line)
			if name == "" {
				continue
			}
			out.add(path.Base(files[i])+" "+name, times, values...)
			if name != "include" || !strings.HasPrefix(values[0], ofCarbonioConf) {
				continue
			}
			more, err := included(host, values[0])
			if err != nil {
				return nil, err
			}
			for _, m := range more {
				if !slices.Contains(files, m) && len(files) < mostIncluded {
					files = append(files, m)
				}
			}
		}
	}
	return out, nil
}

// included are the files of an include, which may be a pattern.
func included(host checks.Host, name string) ([]string, error) {
	if !strings.ContainsAny(name, "*?[") {
		return []string{name}, nil
	}
	entries, err := fs.ReadDir(host.Files, strings.TrimPrefix(path.Dir(name), "/"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var out []string
	for _, e := range entries {
		if ok, _ := path.Match(path.Base(name), e.Name()); ok {
			out = append(out, path.Join(path.Dir(name), e.Name()))
		}
	}
	return out, nil
}

// readLines counts the different lines of a file: of many domains most are the same.
func readLines(host checks.Host, name string) (map[string]int, error) {
	name = strings.TrimPrefix(path.Clean(name), "/")
	info, err := fs.Stat(host.Files, name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > mostOfFile {
		return nil, fmt.Errorf("/%s is no regular file of at most %d bytes", name, mostOfFile)
	}
	f, err := host.Files.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	out := map[string]int{}
	lines := bufio.NewScanner(io.LimitReader(f, mostOfFile))
	lines.Buffer(nil, checks.MaxFileSize)
	for lines.Scan() {
		out[strings.TrimSpace(lines.Text())]++
	}
	return out, lines.Err()
}

var directive = regexp.MustCompile(`^([a-zA-Z_]\w*)\s*([^;{]*)[;{]?`)

// parseNginx reads a line of a template of Carbonio, which holds one directive at most.
func parseNginx(line string) (name string, values []string) {
	m := directive.FindStringSubmatch(line)
	if m == nil {
		return "", nil
	}
	if values = strings.Fields(m[2]); len(values) == 0 {
		values = []string{""}
	}
	return m[1], values
}

func readJanus(_ context.Context, host checks.Host) (statements, error) {
	text, err := host.ReadFile(janusFile)
	if err != nil {
		return nil, err
	}
	return parseJanus(text), nil
}

var (
	// janusSetting is one in libconfig's form; what is in a list is not looked at.
	janusSetting = regexp.MustCompile(`(?m)^[\t ]*(\w+)[\t ]*[=:][\t ]*(?:"([^"\n]*)"|([\w.-]+))`)
	// janusPersonal must differ, or name the server and its interfaces: the subject video looks
	// at the first two.
	janusPersonal = []string{"nat_1_1_mapping", "rtp_port_range", "server_name", "interface", "ice_enforce_list"}
)

func parseJanus(text string) statements {
	out := statements{}
	for _, m := range janusSetting.FindAllStringSubmatch(text, -1) {
		if !slices.Contains(janusPersonal, m[1]) {
			out.add(m[1], 1, m[2]+m[3])
		}
	}
	return out
}
