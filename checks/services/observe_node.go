package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// An exposure is what a node offers on its public addresses.
type exposure struct {
	Public []netip.Addr `json:"public,omitempty"`
	Ports  []open       `json:"ports,omitempty"`
}

// An open port is one that can be reached at a public address.
type open struct {
	Port     int    `json:"port"`
	Protocol string `json:"protocol"`
	Process  string `json:"process,omitempty"`
}

// observeExposure keeps the sockets that are bound to a public address, or to all of them.
func observeExposure(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (exposure, error) {
	interfaces, err := host.Machine.Interfaces()
	if err != nil {
		return exposure{}, err
	}
	var out exposure
	for _, i := range interfaces {
		for _, p := range i.Addresses {
			if public(p.Addr()) {
				out.Public = append(out.Public, p.Addr())
			}
		}
	}
	if len(out.Public) == 0 {
		return out, nil
	}
	sockets, err := host.Machine.Listeners(ctx)
	for _, s := range sockets {
		// A socket on :: takes IPv4, too.
		all := s.Address.IsUnspecified() && (s.Address.Is6() || slices.ContainsFunc(out.Public, netip.Addr.Is4))
		if all || slices.Contains(out.Public, s.Address.Unmap()) {
			out.Ports = append(out.Ports, open{s.Port, s.Protocol, s.Process})
		}
	}
	slices.SortStableFunc(out.Ports, func(a, b open) int {
		return cmp.Or(cmp.Compare(a.Port, b.Port), cmp.Compare(a.Protocol, b.Protocol), cmp.Compare(b.Process, a.Process))
	})
	out.Ports = slices.CompactFunc(out.Ports, func(a, b open) bool { return a.Port == b.Port && a.Protocol == b.Protocol })
	return out, err
}

// shared is the address space of carriers (RFC 6598), which the Internet does not route.
var shared = netip.MustParsePrefix("100.64.0.0/10")

func public(a netip.Addr) bool { return a.IsGlobalUnicast() && !a.IsPrivate() && !shared.Contains(a) }

// descriptors are the files and connections that a program has open, and may have.
type descriptors struct {
	Process string `json:"process"`
	PID     int    `json:"pid"`
	Open    int    `json:"open"`
	Most    int    `json:"most"`
}

// daemonNames are the processes of Carbonio that hold a connection for each client, as the
// kernel names them.
var daemonNames = []string{"slapd", "nginx", "java", "mariadbd", "mysqld", "clamd", "memcached", "envoy", "consul", "beam.smp", "haproxy", "postgres"}

var openFiles = regexp.MustCompile(`(?m)^Max open files +(\d+)`)

// observeDescriptors reads proc_pid_fd(5) and proc_pid_limits(5) of each.
func observeDescriptors(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) ([]descriptors, error) {
	if host.Machine.UID() != 0 {
		return nil, fmt.Errorf("%w: only root sees the files that others have open", fs.ErrPermission)
	}
	processes, err := host.Machine.Processes(ctx)
	if err != nil {
		return nil, err
	}
	out := []descriptors{}
	for _, p := range processes {
		if !slices.Contains(daemonNames, p.Name) || ctx.Err() != nil {
			continue
		}
		dir := "proc/" + strconv.Itoa(p.PID)
		limits, err := host.ReadFile(dir + "/limits")
		files, listErr := fs.ReadDir(host.Files, dir+"/fd")
		if err := cmp.Or(err, listErr); errors.Is(err, fs.ErrPermission) {
			return nil, err
		}
		m := openFiles.FindStringSubmatch(limits)
		if err != nil || listErr != nil || m == nil {
			continue // it has ended since
		}
		most, _ := strconv.Atoi(m[1])
		out = append(out, descriptors{p.Name, p.PID, len(files), most})
	}
	return out, ctx.Err()
}

// A log is where Carbonio writes what is wrong: the journal of a unit, or a file.
type log struct {
	Unit string `json:"unit,omitempty"`
	File string `json:"file,omitempty"` // of a folder the newest of its logs
}

// logs are those that the signatures are in.
func logs() []log {
	var out []log
	for _, s := range signatures {
		if !slices.Contains(out, s.log) {
			out = append(out, s.log)
		}
	}
	return out
}

func logTargets(scope checks.Scope, host checks.Host) ([]checks.Target[log], error) {
	self := scope.Self().Node
	var out []checks.Target[log]
	for _, l := range logs() {
		if of, some := onlyOn[l.Unit]; some && !scope.Node(self).Has(of...) {
			continue
		}
		if l.File != "" {
			if there, err := host.Exists(l.File); !there && err == nil {
				continue
			}
		}
		out = append(out, checks.Target[log]{Name: cmp.Or(l.File, l.Unit), Node: self, Ask: l})
	}
	return out, nil
}

const (
	// tail is how much of the end of a file is read, in bytes.
	tail = 512 << 10
	// lastHour bounds what is read of a journal, and linesOfJournal how much of it.
	lastHour       = "-1h"
	linesOfJournal = "5000"
)

// A hit is a line that means something is wrong.
type hit struct {
	Pattern string `json:"pattern"`
	Count   int    `json:"count"`
	Last    string `json:"last"` // the last such line
}

func observeLog(ctx context.Context, host checks.Host, t checks.Target[log]) ([]hit, error) {
	var text string
	var err error
	if t.Ask.Unit != "" {
		if host.Machine.UID() != 0 {
			return nil, fmt.Errorf("%w: only root can read the journal of %s", fs.ErrPermission, t.Ask.Unit)
		}
		text, err = host.Run(ctx, "journalctl", "-u", t.Ask.Unit, "--since", lastHour, "-n", linesOfJournal, "-o", "short-iso", "-q", "--no-pager")
	} else {
		text, err = end(host, t.Ask.File)
	}
	if err != nil {
		return nil, err
	}
	return search(text, t.Ask, time.Now().Add(-time.Hour)), nil
}

// stamp is how lines of mailbox.log begin, in the time zone of the system.
const stamp = "2006-01-02 15:04:05"

// recent is a text without the lines that are older than that, where they say so.
func recent(text string, since time.Time) string {
	for line := range strings.Lines(text) {
		at, err := time.ParseInLocation(stamp, line[:min(len(line), len(stamp))], time.Local)
		if err == nil && !at.Before(since) {
			return text[strings.Index(text, line):]
		}
	}
	return ""
}

// search counts the signatures of a log in its lines: of the mailbox's those since a time.
func search(text string, in log, since time.Time) []hit {
	if in.File == mailboxLog {
		text = recent(text, since)
	}
	out, lines := []hit{}, strings.SplitAfter(text, "\n")
	for _, s := range signatures {
		if s.log != in {
			continue
		}
		h := hit{Pattern: s.pattern}
		for i, line := range lines {
			if strings.Contains(line, s.pattern) {
				h.Count, h.Last, lines[i] = h.Count+1, line, ""
			}
		}
		if h.Count > 0 {
			h.Last = peer.HTTPResponse{Body: []byte(h.Last)}.ErrorText()
			out = append(out, h)
		}
	}
	return out
}

// end reads the end of a file, or of the newest in a folder: their names are times.
func end(host checks.Host, name string) (string, error) {
	name = strings.TrimPrefix(name, "/")
	info, err := fs.Stat(host.Files, name)
	if err != nil {
		return "", err
	}
	if info.IsDir() {
		entries, err := fs.ReadDir(host.Files, name)
		if err != nil || len(entries) == 0 {
			return "", err
		}
		return end(host, path.Join("/", name, entries[len(entries)-1].Name()))
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("/%s is not a regular file", name)
	}
	f, err := host.Files.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	if s, ok := f.(io.Seeker); ok && info.Size() > tail {
		if _, err := s.Seek(-tail, io.SeekEnd); err != nil {
			return "", err
		}
	} else if info.Size() > tail {
		return "", errors.New("only its beginning can be read")
	}
	text, err := io.ReadAll(io.LimitReader(f, tail))
	return string(text), err
}

// internal is what a port is for that no client needs from outside; empty of the others.
func internal(o open) string {
	if slices.Contains(external, o.Port) {
		return ""
	}
	switch o.Port {
	case 4369:
		return "Erlang's port mapper"
	case 6071:
		return "admin panel: for a VPN"
	case 15692:
		return "message broker, metrics"
	}
	for _, p := range platform.Ports {
		if p.Covers(o.Port, o.Protocol) && (p.Protocol == "tcp" || p.Last == 0) {
			return p.Purpose
		}
	}
	return ""
}

// external are the ports that are meant for everybody (the manual's Requirements), and SSH.
var external = []int{22, 25, 80, 110, 143, 443, 465, 587, 993, 995, 5222, 8636}
