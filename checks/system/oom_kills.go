package system

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/limits"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var oomKillsCheck = &checks.Check{
	ID:       checkid.SystemOOMKills,
	Title:    "The kernel has not recently killed a program because memory ran out",
	Headline: checks.Headline{Problem: "out of memory: a program was killed", Repair: "no recent out-of-memory kills"},
	Why: "A service that the kernel kills loses its work in progress and will probably be killed again under the same load. " +
		"systemd restarts most services, so they look healthy afterward. Programs that were killed before the last " +
		"boot are not counted.",
	Manual: "grep oom_kill /proc/vmstat\njournalctl -k --since -24h | grep 'Killed process'",
	Remedy: checks.Fixf("Give the node more memory, or reduce the memory use of its largest programs.").
		InspectHere("journalctl -b | grep -E 'Killed process|OOM killer' | tail\nps -eo rss,user,comm --sort=-rss | head"),
	Sources: []platform.Source{cite.Settings(oomKillAgeSetting)},
	Probes:  []checks.AnyProbe{oomKillsProbe},
	Limits: []string{
		limits.Sentence("The check reads the newest %s matching entries of the journal.", maxJournalEntries),
		containerLimit,
	},
}

var oomKillAgeSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.oom_kill_age",
	Default: platform.Duration(24 * time.Hour),
	Doc:     "How long the check continues to warn after the kernel kills a program because memory ran out.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(time.Minute), platform.Duration(30*24*time.Hour)),
}

var oomKillsProbe = &checks.LocalProbe[oomKillsData]{
	Kind:    "oom-kills",
	Root:    checks.RootForJournal,
	Targets: checks.ThisNode,
	Observe: observeOOMKills,
}

type oomKillsData struct {
	// SinceBoot is the kernel's count of kills. It is nil if the kernel or the container has no such counter.
	SinceBoot *uint64       `json:"since_boot,omitempty"`
	Uptime    time.Duration `json:"uptime,omitempty"`
	// Logged lists the latest kills in the journal. The counter alone does not show when they happened.
	Logged []oomKill `json:"logged,omitempty"`
	// JournalCovers is set if the journal has more entries than were read. It is the period that those entries cover.
	JournalCovers *time.Duration    `json:"journal_covers,omitempty"`
	JournalErr    checks.ProbeError `json:"journal_unseen,omitzero"`
}

type oomKill struct {
	// Victim is the name of the process. In a container it is the name of the unit.
	Victim string        `json:"victim"`
	Age    time.Duration `json:"age"`
}

const (
	maxJournalEntries = 1000
	maxLoggedOOMKills = 100

	// unitOOMMessageID identifies systemd's message that the kernel has killed a process of a unit.
	unitOOMMessageID = "fe6faa94e7774663a0da52717891d8ef"
)

// These patterns match entries of the journal. They capture the victim.
var (
	kernelOOMPattern = lazyregexp.New(`^\S+ .* Killed process \d+ \(([\w .:/@+()-]{1,15})\)`)
	unitOOMPattern   = lazyregexp.New(`^\S+ \S+ \S+ ([\w.:@\\-]+\.(?:service|scope)): `)
)

func observeOOMKills(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (oomKillsData, error) {
	counters, err := openKernelCounters(host)
	if err != nil {
		return oomKillsData{}, err
	}

	count, isCounted := parseCounters(cmp.Or(counters.readProc("vmstat"), counters.readCgroup("memory.events")))["oom_kill"]
	if !isCounted {
		return oomKillsData{}, counters.readErr
	}

	data := oomKillsData{SinceBoot: &count}
	if count > 0 {
		data.Uptime = systemd.Uptime(host)
		data.JournalErr = checks.ClassifyError(data.addLoggedKills(ctx, host, counters.inContainer))
	}
	return data, nil
}

// addLoggedKills adds the latest kills in the journal of this boot. The journal of a container has no messages from the
// kernel, so systemd's messages are read there.
func (d *oomKillsData) addLoggedKills(ctx context.Context, host checks.Host, inContainer bool) error {
	matches, pattern := []string{"_TRANSPORT=kernel", "PRIORITY=3"}, kernelOOMPattern
	if inContainer {
		matches, pattern = []string{"_PID=1", "MESSAGE_ID=" + unitOOMMessageID}, unitOOMPattern
	}

	excerpt, err := journal.Read(ctx, host, journal.Query{Matches: matches, ThisBoot: true, MaxEntries: maxJournalEntries})
	if err != nil {
		return err
	}

	var kills []oomKill
	for _, entry := range excerpt.Entries {
		if match := pattern.FindStringSubmatch(entry.Text); match != nil {
			kills = append(kills, oomKill{Victim: match[1], Age: max(0, time.Since(entry.At).Round(time.Second))})
		}
	}

	// journalctl reports no error to a user who can read only a part of the journal.
	if len(kills) == 0 && host.Machine.UID() != 0 {
		return fmt.Errorf("the system journal: %w", fs.ErrPermission)
	}

	d.Logged = kills[max(0, len(kills)-maxLoggedOOMKills):]
	if excerpt.IsCut {
		d.JournalCovers = new(excerpt.Covered(time.Now()))
	}
	return nil
}

func judgeOOMKills(result pernode.Result[oomKillsData]) checks.Finding {
	node, data := result.Vantage, result.Data
	maxAge := time.Duration(oomKillAgeSetting.Value(result.Scope))
	recent := xslices.Filter(data.Logged, func(kill oomKill) bool { return kill.Age <= maxAge })

	switch {
	case data.SinceBoot == nil:
		return oomKillsCheck.Skip(result, node, "this kernel or container does not count out-of-memory kills")

	case *data.SinceBoot == 0:
		return oomKillsCheck.Pass(result, node, "there have been no out-of-memory kills since the last boot")

	case len(recent) > 0:
		victims := xslices.SortedUnique(xslices.Map(recent, func(kill oomKill) string { return kill.Victim }))
		lastDay := result.At.Add(-recent[len(recent)-1].Age).UTC().Format(time.DateOnly)

		// Only the last kill identifies the event, because the earlier ones leave the period first.
		finding := oomKillsCheck.Warn(result, node, "the out-of-memory killer terminated %s in the last %s",
			checks.Amount(english.ListUpTo(victims, 5)), amount.Period(maxAge)).
			Got("%s in the kernel log", checks.CountOf(len(recent), "out-of-memory kill")).
			WithEvidence("last kill", "on %s, which brought the total since the last boot to %s", lastDay, strconv.FormatUint(*data.SinceBoot, 10))
		finding.Marks.Add(mark.Event)
		return finding

	case data.Uptime > 0 && data.Uptime <= maxAge:
		finding := oomKillsCheck.Warn(result, node, "the out-of-memory killer terminated %s in the last %s",
			english.Count(int(*data.SinceBoot), "program"), amount.Period(maxAge))
		finding.Marks.Add(mark.Event)
		return finding

	case data.JournalErr != checks.ProbeError{}:
		return oomKillsCheck.Unknown(result, node,
			"an out-of-memory kill has occurred, but the journal could not be read because %s", data.JournalErr)

	case data.JournalCovers != nil && *data.JournalCovers < maxAge:
		return oomKillsCheck.Pass(result, node,
			"the journal shows no out-of-memory kills in the last %s; older entries were not read",
			amount.Age(*data.JournalCovers))
	}
	return oomKillsCheck.Pass(result, node, "the journal shows no out-of-memory kills in the last %s", amount.Period(maxAge))
}
