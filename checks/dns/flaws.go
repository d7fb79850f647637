package dns

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

// overlooked finds the servers that a person reads in the file, and the C library does not.
func (c *resolvConf) overlooked(file string) {
	c.Flaw, _ = text.Misread(file, func(file string) any {
		read := parseResolvConf(file)
		return []any{read.Servers, len(read.Bad)} // a flaw before the word hides even that it is a bad line
	})
	for line := range strings.Lines(file) {
		words := text.Fields(strings.ReplaceAll(line, ",", " "))
		if len(words) < 3 || words[0] != nameserver {
			continue
		}
		for _, word := range words[2:] {
			a, err := netip.ParseAddr(word)
			if err != nil { // a comment
				break
			}
			if !slices.Contains(slices.Concat(c.Servers, c.Beside), a.String()) && len(c.Servers)+len(c.Beside) < maxServers {
				c.Beside = append(c.Beside, a.String())
			}
		}
	}
}

func judgeBeside(s checks.Basis, servers []string) checks.Finding {
	const split = `sed -i --follow-symlinks -E ':a; s/^(nameserver\s+[0-9a-f.:]+)[ \t,]+([0-9a-f]*[.:])/\1\nnameserver \2/IM; ta' `
	return resolvers.Warn(s, resolvFile, "%s has several addresses on a nameserver line: the system never asks %s", resolvFile, strings.Join(servers, ", ")).
		Want("one address on each line").
		WithRemedy(checks.RunHere(split + resolvFile + "   # or with netplan or nmcli, where the file is generated").Repeatable())
}

// allHidden says whether a flaw leaves the system none of the servers that are listed.
func (c resolvConf) allHidden() bool { return c.Default && c.Flaw != text.Flaw{} }

func (c resolvConf) judgeFlaw(s checks.Basis) checks.Finding {
	say := resolvers.Warn
	if c.allHidden() {
		say = resolvers.Fail
	}
	return say(s, resolvFile, "%s", c.Flaw.Misleads(resolvFile, "the system")).
		Got("it asks %s", strings.Join(c.Servers, ", ")).WithRemedy(checks.RunHere(c.Flaw.Mend(resolvFile)))
}
