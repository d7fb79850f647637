package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
	"carbonio-check/platform"
)

// A watcher is habeat on this node: what it would do, and whether it runs.
type watcher struct {
	Role    string `json:"role"` // "appserver": it promotes
	Self    string `json:"self"` // "secondary" promotes, "primary" never does
	Watched string `json:"watched,omitempty"`
	Witness string `json:"witness,omitempty"` // whom it asks after a lost ping: "consul"
	Address string `json:"address,omitempty"`
	// Sample: the token is the one that habeat is shipped with.
	Sample bool         `json:"sample,omitempty"`
	Timer  systemd.Unit `json:"timer"`
	Ran    time.Time    `json:"ran,omitzero"` // when the last run ended
	Log    string       `json:"log,omitempty"`
	Locks  []lock       `json:"locks,omitempty"`
	// Alive: the watched mailstore responds to ping; nil where that is unknown.
	Alive  *bool  `json:"alive,omitempty"`
	Member member `json:"member,omitzero"`
}

// A lock is a file with which habeat remembers what it has done.
type lock struct {
	Path  string    `json:"path"`
	Since time.Time `json:"since"`
}

// A member is what the mesh shows habeat of the watched mailstore.
type member struct {
	Listed int    `json:"listed"` // members, of all nodes
	Alive  bool   `json:"alive,omitempty"`
	Status int    `json:"status,omitempty"` // HTTP, where it is no list
	Unseen string `json:"unseen,omitempty"`
}

const (
	watcherTimer = "habeat.timer"
	watcherLog   = "/var/log/habeat.log"
	// sampleToken is in the file that habeat is shipped with (config/habeat.yml).
	sampleToken = "4546546-7725-ff01-07e1-b55a4b90620a" //nolint:gosec // everybody's
	promoter    = "appserver"
	theMesh     = "consul"
)

// configuration is the part of habeat's file that decides what it does.
type configuration map[string]map[string]any

func (c configuration) word(section, key string) string {
	if v := c[section][key]; v != nil {
		return strings.TrimSpace(fmt.Sprint(v))
	}
	return ""
}

func observeWatcher(ctx context.Context, host checks.Host, t checks.Target[checks.NoParams]) (watcher, error) {
	conf, err := readYAML(host, t.Name)
	if err != nil {
		return watcher{}, err
	}
	token := conf.word("consul", "token")
	host.RegisterSecret(token)
	watched := conf.word("local", "dc_check")
	w := watcher{
		Role: conf.word("local", "role"), Self: conf.word("local", "whoami"), Sample: token == sampleToken,
		Watched: conf.word(watched, "appserver_vmname"), Address: conf.word(watched, "appserver_ip"), Witness: conf.word("local", "provider"),
	}
	if w.Role == "" {
		return watcher{}, fmt.Errorf("%s names no role", t.Name)
	}
	units, err := systemd.Show(ctx, host, watcherTimer)
	if err != nil {
		return w, err
	}
	w.Timer = units[0]
	if w.Ran, err = lastRun(host); err != nil {
		w.Log = err.Error()
	}
	if w.Locks, err = locksOf(host, conf); err != nil || w.Role != promoter {
		return w, err
	}
	if a, err := netip.ParseAddr(w.Address); err == nil {
		if echo, err := host.Network.Ping(ctx, a, 3); err == nil {
			w.Alive = new(echo.Received > 0)
		}
	}
	if w.Witness == theMesh {
		w.Member = askMesh(ctx, host, net.JoinHostPort(conf.word("consul", "hostname"), conf.word("consul", "port")), w.Watched)
	}
	return w, ctx.Err()
}

// readYAML reads a file of sections.
func readYAML(host checks.Host, file string) (configuration, error) {
	text, err := host.ReadFile(file)
	if err != nil {
		return nil, err
	}
	node, err := platform.ParseYAML([]byte(text))
	if err == nil && node == nil {
		err = errors.New("it is empty")
	}
	var out configuration
	if err == nil {
		err = platform.DecodeYAML(node, &out)
	}
	if err != nil { // its words may hold a value of the file
		return nil, fmt.Errorf("%s is no YAML that habeat could read", file)
	}
	return out, nil
}

// locksOf are the lock files that are there: the first two are called after the role.
func locksOf(host checks.Host, conf configuration) ([]lock, error) {
	suffix := "-" + conf.word("local", "role")
	var out []lock
	for _, name := range []string{
		conf.word("local", "checkDownFile") + suffix, conf.word("local", "checkPromotionFile") + suffix,
		conf.word("local", "checkRestartReplicaFile"),
	} {
		if !strings.HasPrefix(name, "/") {
			continue // not set
		}
		info, err := fs.Stat(host.Files, strings.TrimPrefix(name, "/"))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return out, err
		}
		out = append(out, lock{name, info.ModTime().UTC()})
	}
	return out, nil
}

// tail is how much of the log is read: some hundred runs.
const tail = 64 << 10

// stamped is a line that habeat.py writes: by the clock of the node, without its zone.
var stamped = regexp.MustCompile(`(?m)^(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d),\d+ (.*)$`)

// lastRun is when the last run ended: its STOP line is so much older than the last line,
// which was written when the file was changed.
func lastRun(host checks.Host) (time.Time, error) {
	text, changed, err := end(host, watcherLog)
	if err != nil {
		return time.Time{}, err
	}
	lines := stamped.FindAllStringSubmatch(text, -1)
	for _, line := range slices.Backward(lines) {
		if !strings.Contains(line[2], "STOP Check HA habeat") {
			continue
		}
		stop, stopErr := time.Parse(time.DateTime, line[1])
		last, lastErr := time.Parse(time.DateTime, lines[len(lines)-1][1])
		return changed.Add(stop.Sub(last)), errors.Join(stopErr, lastErr)
	}
	return time.Time{}, fmt.Errorf("%s shows no run that ended", watcherLog)
}

// end is the end of a file, and when it was last written.
func end(host checks.Host, name string) (string, time.Time, error) {
	f, err := host.Files.Open(strings.TrimPrefix(name, "/"))
	if err != nil {
		return "", time.Time{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", time.Time{}, err
	}
	if s, ok := f.(io.Seeker); ok && info.Size() > tail {
		if _, err := s.Seek(-tail, io.SeekEnd); err != nil {
			return "", time.Time{}, err
		}
	}
	text, err := io.ReadAll(io.LimitReader(f, tail))
	return string(text), info.ModTime().UTC(), err
}

const maxMembers = 4 << 20 // bytes of the mesh's list

// askMesh asks the agent as habeat does after a lost ping: without a token, whatever its
// file says, and for a name with dashes for dots (modules/provider/consul.py). Whoever is
// not in the list counts as lost.
func askMesh(ctx context.Context, host checks.Host, agent, watched string) member {
	client := peer.NewHTTPClient(host.Network, maxMembers, 0)
	defer client.Close()
	answer, err := client.Get(ctx, "http://"+agent+"/v1/agent/members", nil)
	if err != nil {
		return member{Unseen: checks.ClassifyError(err).String()}
	}
	var list []struct {
		Name   string
		Status int
	}
	if answer.Status != http.StatusOK {
		return member{Status: answer.Status}
	}
	if err := answer.DecodeJSON(&list); err != nil {
		return member{Unseen: err.Error()}
	}
	out := member{Listed: len(list)}
	for _, m := range list {
		name := strings.ReplaceAll(strings.ReplaceAll(m.Name, "agent-", ""), "server-", "")
		if name == strings.ReplaceAll(watched, ".", "-") {
			out.Alive = m.Status == 1
			break
		}
	}
	return out
}
