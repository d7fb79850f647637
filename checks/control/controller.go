package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
)

// A place is where the playbooks would be run: the folder of the inventory, which may
// have an ansible.cfg.
type place struct {
	Folder string `json:"folder,omitempty"`
}

// A controller is what a machine has to run the playbooks with.
type controller struct {
	User    string `json:"user"`              // who looked: Ansible reads files of the user
	Program string `json:"program,omitempty"` // ansible-playbook
	Engine  engine `json:"engine,omitzero"`
	// Unseen is why the engine is not known.
	Unseen checks.ProbeError `json:"unseen,omitzero"`
	// Collections are Carbonio's, and those that they need, in the order in which
	// Ansible searches: of two with the same name it uses the first.
	Collections []collection `json:"collections,omitempty"`
	// Foreign: they are there for everybody, and the user is not root. Whose keys are
	// used with them is not known.
	Foreign bool `json:"foreign,omitempty"`
	// Others are users who have Carbonio's collections in their home, while this one does not.
	Others []string `json:"others,omitempty"`
}

// An engine is the Ansible that a program belongs to, in its own words.
type engine struct {
	Interpreter string   `json:"interpreter"`
	Python      string   `json:"python"`
	Core        string   `json:"core"`
	Bundle      string   `json:"bundle,omitempty"` // empty: only the core is there
	Virtual     bool     `json:"virtual,omitempty"`
	Netaddr     bool     `json:"netaddr,omitempty"`
	Folders     []string `json:"folders,omitempty"` // with collections of the bundle
}

func ownMachine(scope checks.Scope, _ checks.Host) ([]checks.Target[place], error) {
	self := scope.Self().Node
	return []checks.Target[place]{{Name: self, Ask: placeOf(scope)}}, nil
}

func placeOf(scope checks.Scope) place {
	if inv := scope.Topology.Inventory; inv != nil && inv.Path != "" {
		return place{path.Dir(inv.Path)}
	}
	return place{}
}

func observeController(ctx context.Context, host checks.Host, t checks.Target[place]) (controller, error) {
	c, s := stand(host, t.Ask)
	// The program that a shell finds is the one that will be run.
	if found, err := host.Run(ctx, "sh", "-c", "command -v ansible-playbook"); err == nil {
		c.Program = strings.TrimSpace(found)
	}
	if c.Program == "" {
		return c, nil
	}
	var err error
	if c.Engine, err = observeEngine(ctx, host, c.Program, s.home); err != nil {
		c.Unseen = checks.ClassifyError(err)
	}
	c.Collections = installed(host, slices.Concat(s.Collections, c.Engine.Folders))
	return c, nil
}

// stand is what the files alone say of the controller: it is quick.
func stand(host checks.Host, p place) (controller, settings) {
	user, home := account(host)
	s := effective(host, p.Folder, home)
	c := controller{User: user, Collections: installed(host, s.Collections)}
	c.Foreign = user != root && !s.Chosen && !slices.ContainsFunc(c.Collections, func(l collection) bool { return strings.HasPrefix(l.Path, home+"/") })
	for _, dir := range []string{home + "/.local/bin", "/usr/local/bin", "/usr/bin"} {
		if there, err := host.Exists(dir + "/" + playbook); err == nil && there && c.Program == "" {
			c.Program = dir + "/" + playbook
		}
	}
	if len(c.Collections) == 0 {
		// Homes that cannot be read are passed over.
		found, _ := host.Glob("home/*/.ansible/collections/ansible_collections/" + namespace + "/" + family + "*")
		for _, dir := range found {
			c.Others = append(c.Others, strings.Split(dir, "/")[1])
		}
		c.Others = slices.Compact(c.Others)
	}
	return c, s
}

const (
	playbook = "ansible-playbook"
	root     = "root"
)

// account is who we are, and the home where Ansible and ssh look for the user's files.
func account(host checks.Host) (user, home string) {
	uid := strconv.Itoa(host.Machine.UID())
	text, _ := host.ReadFile("etc/passwd") // users of a directory are not in it
	for line := range strings.Lines(text) {
		if f := strings.Split(strings.TrimSpace(line), ":"); len(f) == 7 && f[2] == uid {
			return f[0], path.Clean("/" + f[5])
		}
	}
	if uid == "0" {
		return root, "/root"
	}
	return "user " + uid, "/nonexistent"
}

// versions is asked of the Python that runs Ansible. It imports nothing that would
// create folders, as each command of Ansible does.
const versions = `import importlib.util, json, os, sys
def version(name):
    try:
        from importlib import metadata
        return metadata.version(name)
    except Exception:
        return ""
try:
    from ansible.release import __version__ as core
except ImportError:
    core = ""
print(json.dumps({
    "python": ".".join(map(str, sys.version_info[:3])), "core": core, "bundle": version("ansible"),
    "virtual": sys.prefix != sys.base_prefix, "netaddr": importlib.util.find_spec("netaddr") is not None,
    "folders": [p for p in sys.path if p and os.path.isdir(os.path.join(p, "ansible_collections"))],
}))`

func observeEngine(ctx context.Context, host checks.Host, program, home string) (engine, error) {
	script, err := host.ReadFile(program)
	if err != nil {
		return engine{}, err
	}
	interpreter := interpreterOf(script)
	if interpreter == "" {
		return engine{}, errors.New(program + " does not name the Python that runs it")
	}
	text, err := host.Run(ctx, "env", "HOME="+home, interpreter, "-B", "-c", versions)
	if err != nil {
		return engine{}, err
	}
	var e engine
	if err := json.Unmarshal([]byte(text), &e); err != nil {
		return engine{}, err
	}
	e.Interpreter = interpreter
	return e, nil
}

// interpreterOf is the Python of the first line of a script; empty for another program.
func interpreterOf(script string) string {
	line, _, _ := strings.Cut(script, "\n")
	rest, ok := strings.CutPrefix(line, "#!")
	words := strings.Fields(rest)
	if ok && len(words) > 1 && path.Base(words[0]) == "env" {
		words = words[1:]
	}
	if !ok || len(words) == 0 || !strings.HasPrefix(path.Base(words[0]), "python") {
		return ""
	}
	return words[0]
}

// A collection is a copy of one.
type collection struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"` // empty where it does not say
	Path    string `json:"path"`
	// Needs are the collections without which it does not work, and their versions.
	Needs map[string]string `json:"needs,omitempty"`
}

// Carbonio's collections: zxbot.carbonio_install and the like.
const (
	namespace = "zxbot"
	family    = "carbonio_"
	carbonio  = namespace + "." + family
)

// installed are Carbonio's collections in these folders, and what they need.
func installed(host checks.Host, folders []string) []collection {
	var out []collection
	needed := []string{}
	for _, folder := range folders {
		// What cannot be read, Ansible cannot use either.
		found, _ := host.Glob(folder + "/ansible_collections/" + namespace + "/" + family + "*")
		for _, dir := range found {
			c := read(host, folder, namespace+"."+path.Base(dir))
			out = append(out, c)
			for name := range c.Needs {
				needed = append(needed, name)
			}
		}
	}
	slices.Sort(needed)
	for _, name := range slices.Compact(needed) {
		for _, folder := range folders {
			c := read(host, folder, name)
			if there, err := host.Exists(c.Path); err == nil && there && !strings.HasPrefix(name, carbonio) {
				out = append(out, c)
			}
		}
	}
	return out
}

// qualified is the full name of a collection.
var qualified = regexp.MustCompile(`^[a-z][a-z0-9_]*\.[a-z][a-z0-9_]*$`)

// read reads what a collection says of itself: galaxy.yml of one that was copied from its
// repository, else MANIFEST.json.
func read(host checks.Host, folder, name string) collection {
	c := collection{Name: name, Path: folder + "/ansible_collections/" + strings.Replace(name, ".", "/", 1)}
	text, _ := host.ReadFile(c.Path + "/MANIFEST.json")
	c.Version, c.Needs = parseManifest(text)
	if source, err := host.ReadFile(c.Path + "/galaxy.yml"); err == nil {
		if m := sourceVersion.FindStringSubmatch(source); m != nil {
			c.Version = m[1]
		}
	}
	c.Needs = c.allNeeds()
	return c
}

var sourceVersion = regexp.MustCompile(`(?m)^version:[ \t]*["']?([\w.+-]+)`)

// parseManifest reads MANIFEST.json: the version, and what the collection needs.
func parseManifest(text string) (version string, needs map[string]string) {
	var manifest struct {
		Info struct {
			Version string            `json:"version"`
			Needs   map[string]string `json:"dependencies"`
		} `json:"collection_info"`
	}
	if json.Unmarshal([]byte(text), &manifest) != nil {
		return "", nil
	}
	for name, version := range manifest.Info.Needs {
		if !qualified.MatchString(name) {
			continue // a name is a part of a path
		}
		if needs == nil {
			needs = map[string]string{}
		}
		needs[name] = checks.TruncateDetail(version)
	}
	return checks.TruncateDetail(manifest.Info.Version), needs
}

// compare orders versions by their numbers: 2.9.27 is before 2.15.13. What follows a
// number in its part, as in 2.16.0rc1, does not count.
func compare(a, b string) int {
	as, bs := strings.Split(a, "."), strings.Split(b, ".")
	for i := range max(len(as), len(bs)) {
		if c := cmp.Compare(number(as, i), number(bs, i)); c != 0 {
			return c
		}
	}
	return 0
}

func number(parts []string, i int) int {
	if i >= len(parts) {
		return 0
	}
	digits := parts[i]
	if end := strings.IndexFunc(digits, func(r rune) bool { return r < '0' || r > '9' }); end >= 0 {
		digits = digits[:end]
	}
	n, _ := strconv.Atoi(digits) // none: 0
	return n
}
