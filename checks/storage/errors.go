package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
)

var damages = &checks.Probe[checks.NoParams, damage]{
	Kind:    "errors",
	Targets: layoutTargets,
	Observe: observeDamage,
}

// A damage is what the kernel has recorded. The other file systems than ext4 record
// nothing: XFS stops at its first error.
type damage struct {
	Files  []faulty `json:"files,omitempty"`
	Arrays []array  `json:"arrays,omitempty"` // that lack disks
	// Looked is how many there are that would show errors, or a disk that is missing.
	Looked int `json:"looked,omitempty"`
}

// A faulty file system of ext4.
type faulty struct {
	Point  string    `json:"point,omitempty"` // empty: it is not mounted here
	Source string    `json:"source"`
	Errors int       `json:"errors"`
	Last   time.Time `json:"last,omitzero"`
}

// An array of md(4).
type array struct {
	Name       string `json:"name"`
	Disks      int    `json:"disks"`
	Missing    int    `json:"missing"`
	Rebuilding bool   `json:"rebuilding,omitempty"`
}

// mdArray is an active array of /proc/mdstat, how many disks it should have and has, and
// what is done to it:
//
//	md0 : active raid1 sdb1[1] sda1[0](F)
//	      1048512 blocks super 1.2 [2/1] [_U]
//	      [===>......]  recovery = 17.3% (181632/1048064) finish=0.5min
var mdArray = regexp.MustCompile(`(?m)^(md\S*) : active.*\n.*\[(\d+)/(\d+)\](?:.*\n[ \t]+.*(recovery))?`)

func observeDamage(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (damage, error) {
	mounts, err := readMounts(host)
	if err != nil {
		return damage{}, err
	}
	counts, err := host.Glob("sys/fs/ext4/*/errors_count")
	if err != nil {
		return damage{}, err
	}
	if len(counts) == 0 && slices.ContainsFunc(mounts, func(m mount) bool { return m.Type == "ext4" }) {
		return damage{}, errors.New("/sys does not show the file systems that are mounted")
	}
	d := damage{Looked: len(counts)}
	for _, file := range counts {
		dir := path.Dir(file)
		if n := number(host, file); n > 0 && len(d.Files) < maxFilesystems {
			f := faulty{Source: "/dev/" + path.Base(dir), Errors: n}
			if at := number(host, dir+"/last_error_time"); at > 0 {
				f.Last = time.Unix(int64(at), 0).UTC()
			}
			device, _ := host.ReadFile("sys/class/block/" + path.Base(dir) + "/dev") // without it, it is known by its name
			if i := slices.IndexFunc(mounts, func(m mount) bool { return m.Device == strings.TrimSpace(device) && m.Root == "/" }); i >= 0 {
				f.Point, f.Source = mounts[i].Point, mounts[i].Source
			}
			d.Files = append(d.Files, f)
		}
	}
	text, _ := host.ReadFile("proc/mdstat") // it is there where there are arrays
	for _, m := range mdArray.FindAllStringSubmatch(text, maxFilesystems) {
		d.Looked++
		disks, _ := strconv.Atoi(m[2])
		present, _ := strconv.Atoi(m[3])
		if present < disks {
			d.Arrays = append(d.Arrays, array{m[1], disks, disks - present, m[4] != ""})
		}
	}
	return d, nil
}

func number(host checks.Host, file string) int {
	text, _ := host.ReadFile(file)
	n, _ := strconv.Atoi(strings.TrimSpace(text))
	return n
}

func judgeDamage(s checks.ProbeResult[checks.NoParams, damage]) []checks.Finding {
	d, got := s.Data()
	if !got {
		return []checks.Finding{diskErrors.UnknownFromProbe(s, s.Vantage)}
	}
	var out []checks.Finding
	for _, f := range d.Files {
		where, last := cmp.Or(f.Point, f.Source), checks.Text{}
		if !f.Last.IsZero() {
			last = checks.Textf(", the last on %s", checks.Amount(f.Last.Format(time.DateOnly)))
		}
		out = append(out, diskErrors.Warn(s, where, "the kernel has found errors on the file system of %s", where).
			Got("errors: %d%s", f.Errors, last).WithRemedy(checks.RunHere(f.repair())))
	}
	for _, a := range d.Arrays {
		if a.Rebuilding {
			out = append(out, diskErrors.Warn(s, a.Name, "the array %s is being rebuilt: until then it cannot lose another disk", a.Name).
				WithRemedy(checks.RunHere("cat /proc/mdstat     # how long it takes").Repeatable()))
			continue
		}
		lacking := strconv.Itoa(a.Missing) // no amount: another one is news
		out = append(out, diskErrors.Fail(s, a.Name, "the array %s lacks %s of its %d disks", a.Name, lacking, a.Disks).
			WithRemedy(checks.RunHere("mdadm --detail /dev/"+a.Name+"     # then replace the disk: mdadm /dev/"+a.Name+" --add /dev/sdX1"), a.Name))
	}
	switch {
	case len(out) > 0:
		return out
	case d.Looked == 0:
		return []checks.Finding{diskErrors.Skip(s, s.Vantage, "there is neither ext4 nor an array: nothing else records errors")}
	}
	return []checks.Finding{diskErrors.Pass(s, s.Vantage, "no errors are recorded, and no array lacks a disk")}
}

// repair checks the file system, which clears what is recorded: that of the system when it
// starts.
func (f faulty) repair() string {
	switch {
	case f.Point == "/":
		return "systemctl reboot     # it is checked at the start, because of its errors"
	case f.Point == "" || !checks.IsShellSafe(f.Point, f.Source):
		return ""
	}
	return fmt.Sprintf("umount %s && e2fsck -fy %s && mount %s     # after stopping what uses it: fuser -vm %s", f.Point, f.Source, f.Point, f.Point)
}
