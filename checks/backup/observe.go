package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

type target = checks.Target[checks.NoParams]

// services are those of the module, by name: "module", "smartscan-cron", "backup-realtime".
type services struct {
	// Community: the Community Edition has no backup.
	Community bool               `json:"community,omitempty"`
	Services  map[string]service `json:"services,omitempty"`
}

type service struct {
	Running *bool  `json:"running"`
	Because string `json:"could_not_start_because,omitempty"`
}

func observeServices(ctx context.Context, host checks.Host, _ target) (services, error) {
	var r services
	err := carbonio.RunJSON(ctx, host, &r, "backup", "getServices")
	if errors.Is(err, carbonio.ErrCommandMissing) {
		return services{Community: true}, nil
	}
	return services{Services: r.Services}, err
}

// A scan is when SmartScan last ran; zero where the answer does not say so: its form is
// not documented.
type scan struct {
	Last time.Time `json:"last,omitzero"`
}

func observeScan(ctx context.Context, host checks.Host, _ target) (scan, error) {
	var r struct {
		Stat struct {
			Scan struct {
				Last json.Number `json:"lastScan"` // milliseconds since 1970
			} `json:"scan"`
		} `json:"backupStat"`
	}
	err := carbonio.RunJSON(ctx, host, &r, "backup", "getBackupInfo")
	if ms, wrong := r.Stat.Scan.Last.Int64(); wrong == nil && ms > 0 {
		return scan{time.UnixMilli(ms).UTC()}, err
	}
	return scan{}, err
}

// A place is where the backup is stored, and what is stored there.
type place struct {
	Path    string    `json:"path"`
	Backup  volume    `json:"backup,omitzero"`
	Mail    []volume  `json:"mail,omitempty"`
	Archive time.Time `json:"archive,omitzero"` // the newest that SmartScan made of the configuration
	Dump    time.Time `json:"dump,omitzero"`    // the newest of the directory
}

// A volume is a directory, and the file system that holds it.
type volume struct {
	Path   string `json:"path"`
	Source string `json:"source"`
	Size   uint64 `json:"size"`
	Free   uint64 `json:"free"`
}

const (
	mailDir     = "/opt/zextras/store"
	databaseDir = "/opt/zextras/db"
)

func observePlace(ctx context.Context, host checks.Host, t target) (place, error) {
	folder, err := carbonio.ReadAttribute(ctx, host, "ZxBackup_DestPath", "server", t.Name)
	if err != nil {
		return place{}, err
	}
	if !path.IsAbs(folder) {
		return place{}, errors.New("carbonio config get names no path of the backup")
	}
	p := place{Path: path.Clean(folder)}
	p.Archive, p.Dump = newest(host, p.Path)
	// A directory that is not there has no line, and makes df fail.
	text, err := host.Run(ctx, "df", "-B1", "--output=file,source,size,avail", p.Path, mailDir, databaseDir)
	for _, v := range parse(text) {
		if v.Path == p.Path {
			p.Backup = v
		} else {
			p.Mail = append(p.Mail, v)
		}
	}
	if p.Backup != (volume{}) && len(p.Mail) > 0 {
		err = nil
	}
	return p, err
}

// parse reads the output of df: a directory, its file system, and bytes.
func parse(text string) []volume {
	var out []volume
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) != 4 {
			continue
		}
		size, err := strconv.ParseUint(f[2], 10, 64)
		free, wrong := strconv.ParseUint(f[3], 10, 64)
		if err == nil && wrong == nil {
			out = append(out, volume{f[0], platform.RedactSource(f[1]), size, free})
		}
	}
	return out
}

// newest finds the newest archive of the configuration, and dump of the directory. The
// manual has both names for the folder, and none for the dump.
func newest(host checks.Host, folder string) (archive, dump time.Time) {
	for _, below := range []string{"", "server", "servers"} {
		entries, _ := fs.ReadDir(host.Files, strings.TrimPrefix(path.Join(folder, below), "/")) // what is not there is no proof
		for _, e := range entries {
			info, err := e.Info()
			if err != nil || !info.Mode().IsRegular() {
				continue
			}
			at := &archive
			if strings.Contains(strings.ToLower(e.Name()), "ldap") {
				at = &dump
			} else if below == "" {
				continue
			}
			if info.ModTime().After(*at) {
				*at = info.ModTime().UTC()
			}
		}
	}
	return archive, dump
}

// possible is whether the directory can be dumped, in Carbonio's words if it cannot.
type possible struct {
	Refused string `json:"refused,omitempty"`
	Words   string `json:"words,omitempty"`
}

func observeDump(ctx context.Context, host checks.Host, _ target) (possible, error) {
	var r json.RawMessage
	err := carbonio.RunJSON(ctx, host, &r, "backup", "check-ldap-dump")
	if refused, ok := errors.AsType[*carbonio.RefusedError](err); ok {
		return possible{Refused: checks.TruncateDetail(refused.Words)}, nil
	}
	return possible{Words: checks.TruncateDetail(string(r))}, err
}

// A store is a bucket, and what it is used for.
type store struct {
	Name   string `json:"name"`
	URL    string `json:"url,omitempty"`
	Mail   bool   `json:"mail,omitempty"`
	Backup bool   `json:"backup,omitempty"`
}

func observeBuckets(ctx context.Context, host checks.Host, _ target) ([]store, error) {
	type bucket struct {
		Name, BucketName, URL string
		Mail                  json.RawMessage `json:"usage in powerstore volumes"`
		Backup                json.RawMessage `json:"usage in external backup"`
	}
	var r struct{ Values, Buckets []bucket }
	if err := carbonio.DecodeBuckets(ctx, host, &r); err != nil {
		return nil, err
	}
	out := []store{}
	for _, b := range append(r.Values, r.Buckets...) {
		out = append(out, store{cmp.Or(b.BucketName, b.Name), b.URL, used(b.Mail), used(b.Backup)})
	}
	return out, nil
}

// used reads "unused", or a list of who uses it.
func used(text json.RawMessage) bool {
	switch strings.Trim(string(text), `" `) {
	case "", "unused", "null", "[]", "{}":
		return false
	}
	return true
}
