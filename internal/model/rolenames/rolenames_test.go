package rolenames

import (
	"testing"

	"carbonio-check/platform"
)

func TestEveryNameLeadsToItsOwnComponent(t *testing.T) {
	for _, info := range platform.Components {
		if len(plainWords[info.Component]) == 0 {
			t.Errorf("%s has no plain word", info.Component)
		}

		for _, name := range append([]string{string(info.Component), info.Name, Word(info.Component)}, plainWords[info.Component]...) {
			if got, ok := Parse(name); !ok || got != info.Component {
				t.Errorf("Parse(%q) = %q, %t, want %q", name, got, ok, info.Component)
			}
		}
	}
}

func TestParse(t *testing.T) {
	for word, want := range map[string]platform.Component{
		"MailStore":          platform.ComponentMailstore,
		"mailstores":         platform.ComponentMailstore,
		"APPLICATIONSERVERS": platform.ComponentMailstore,
		"mta_servers":        platform.ComponentMTA,
		"ldap_replica":       platform.ComponentDirectoryReplica,
		"chat":               platform.ComponentChats,
		"":                   "",
		"s":                  "",
		"*":                  "",
		"webservers":         "",
		"loadbalancers":      "",
	} {
		if got, ok := Parse(word); got != want || ok != (want != "") {
			t.Errorf("Parse(%q) = %q, %t, want %q", word, got, ok, want)
		}
	}
}

func TestWord(t *testing.T) {
	for component, want := range map[platform.Component]string{platform.ComponentMailstore: "mailstore", "webservers": "webservers"} {
		if got := Word(component); got != want {
			t.Errorf("Word(%q) = %q, want %q", component, got, want)
		}
	}
}
