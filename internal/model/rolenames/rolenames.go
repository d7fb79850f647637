// Package rolenames translates between Carbonio's components and the plain words that administrators use for them.
package rolenames

import (
	"slices"
	"strings"

	"carbonio-check/platform"
)

// plainWords holds each component's words, with the preferred one first.
// Words that other software has as much claim to, such as "web" and "mail", are left out.
var plainWords = map[platform.Component][]string{
	platform.ComponentKafka:            {"kafka"},
	platform.ComponentZooKeeper:        {"zookeeper"},
	platform.ComponentDatabase:         {"database", "db", "postgres", "postgresql"},
	platform.ComponentDirectory:        {"ldap", "directory", "ldap-master"},
	platform.ComponentDirectoryReplica: {"ldap-replica"},
	platform.ComponentMesh:             {"mesh", "consul", "service-discover"},
	platform.ComponentDBConnector:      {"db-connector"},
	platform.ComponentMTA:              {"mta"},
	platform.ComponentProxy:            {"proxy", "proxies"},
	platform.ComponentMailstore:        {"mailstore", "mailbox", "mailboxes", "mbox", "appserver"},
	platform.ComponentFiles:            {"files"},
	platform.ComponentDocs:             {"docs"},
	platform.ComponentTasks:            {"tasks"},
	platform.ComponentPreview:          {"preview"},
	platform.ComponentVideo:            {"video"},
	platform.ComponentChats:            {"chats", "workstream"},
	platform.ComponentMonitoring:       {"monitoring", "prometheus"},
	platform.ComponentSyslog:           {"syslog"},
}

// Parse returns the component that a word names: its Ansible group, its title in Carbonio's manual, or a plain word.
// Case, separators and a plural "s" make no difference. It returns false for any other word.
func Parse(word string) (platform.Component, bool) {
	wanted := normalize(word)
	isWanted := func(name string) bool { return normalize(name) == wanted }

	for _, info := range platform.Components {
		if isWanted(string(info.Component)) || isWanted(info.Name) || slices.ContainsFunc(plainWords[info.Component], isWanted) {
			return info.Component, true
		}
	}
	return "", false
}

// Word returns the preferred plain word for a component, such as "mailstore", or the group's name if it has none.
func Word(component platform.Component) string {
	if words := plainWords[component]; len(words) > 0 {
		return words[0]
	}
	return string(component)
}

var withoutSeparators = strings.NewReplacer(" ", "", "-", "", "_", "")

func normalize(name string) string {
	return strings.TrimSuffix(withoutSeparators.Replace(strings.ToLower(name)), "s")
}
