package clock

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

// readTimesyncdConfig reads the files described in timesyncd.conf(5), and the servers that systemd-networkd learned
// from DHCP. The setting FallbackNTP applies only if neither the setting NTP nor DHCP names a server. If FallbackNTP is
// not set, systemd's compiled-in list applies, which the packaged file shows in a comment.
func readTimesyncdConfig(host checks.Host) timeServiceConfig {
	const (
		networkdStatePath = "run/systemd/netif/state"
		builtInServersKey = "#FallbackNTP"
	)

	// These are the timesyncd.conf keys that name time servers, in order of precedence. "#FallbackNTP" is a
	// commented-out line in the packaged file, which shows the servers that are compiled into systemd. The servers of
	// each key are collected separately.
	keys := []string{"NTP", "FallbackNTP", builtInServersKey}
	serverLists := make([]timeServiceConfig, len(keys))

	var config timeServiceConfig
	for _, file := range timesyncdFiles(host) {
		section := ""
		for number, line := range logicalSystemdLines(config.readFile(host, file, significantSystemdLines)) {
			if strings.HasPrefix(line, "[") {
				section = line
				continue
			}

			key, value, _ := strings.Cut(line, "=")
			key = text.TrimBlanks(key)
			if key == "Servers" { // Servers is the former name of the NTP key, and systemd still accepts it.
				key = "NTP"
			}

			i := slices.Index(keys, key)
			if i < 0 {
				continue
			}
			if section == "[Time]" || strings.HasPrefix(key, "#") {
				serverLists[i].assignServerList(file, value)
			} else if len(config.IgnoredLines) < maxTimeServers {
				config.IgnoredLines = append(config.IgnoredLines, fmt.Sprintf("/%s:%d", file, number))
			}
		}
	}

	for line := range strings.Lines(config.readFile(host, networkdStatePath, significantSystemdLines)) {
		if list, ok := strings.CutPrefix(line, "NTP="); ok {
			serverLists[0].addServerList(networkdStatePath, list)
		}
	}

	if i := slices.IndexFunc(serverLists, func(list timeServiceConfig) bool { return list.File != "" }); i >= 0 {
		config.File = serverLists[i].File
		config.Servers = serverLists[i].Servers
		config.HasBuiltInServers = keys[i] == builtInServersKey
	}
	return config
}

// logicalSystemdLines yields each logical line of a systemd.syntax(7) file, with the number of the line where it
// starts. A line that ends in a backslash continues on the next line, and comments in between are skipped.
func logicalSystemdLines(content string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		var pending string
		var startLine int

		for i, line := range strings.Split(text.NormalizeNewlines(text.TrimByteOrderMark(content)), "\n") {
			line = text.TrimBlanks(line)
			isComment := strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";")
			if pending == "" {
				startLine = i + 1
			} else if isComment {
				continue
			}

			if part, continues := strings.CutSuffix(line, `\`); continues && !isComment {
				pending += part + " "
				continue
			}

			if !yield(startLine, text.TrimBlanks(pending+line)) {
				return
			}
			pending = ""
		}
	}
}

// timesyncdFiles returns the main timesyncd.conf followed by its drop-ins, in the order in which systemd reads them.
// A file hides any file of the same name in a later directory; see systemd-system.conf(5).
func timesyncdFiles(host checks.Host) []string {
	var mainFile, dropIns []string
	for _, dir := range []string{"etc/systemd", "run/systemd", "usr/local/lib/systemd", "usr/lib/systemd"} {
		if exists, _ := host.Exists(dir + "/timesyncd.conf"); exists && mainFile == nil {
			mainFile = []string{dir + "/timesyncd.conf"}
		}

		// The error is ignored because systemd's drop-in directories are readable by every user.
		files, _ := host.Glob(dir + "/timesyncd.conf.d/*.conf")
		dropIns = append(dropIns, files...)
	}
	return append(mainFile, sortDropInFiles(dropIns)...)
}

// assignServerList applies an assignment as systemd does: a list adds to the earlier ones, and an empty list clears them.
func (c *timeServiceConfig) assignServerList(file, list string) {
	if text.TrimBlanks(list) == "" {
		*c = timeServiceConfig{}
	}
	c.addServerList(file, list)
}

func (c *timeServiceConfig) addServerList(file, list string) {
	for _, name := range text.Fields(list) {
		c.addServer(file, name, ntpPort)
	}
}
