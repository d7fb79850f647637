package carbonio

import (
	"errors"
	"io/fs"
	"regexp"

	"carbonio-check/checks"
)

// RelayHost is the first of the settings that names where Postfix hands over outgoing mail, with
// its value; empty where it delivers by itself, or is not installed. It reads main.cf, which
// unlike postconf takes no root, and does not wait for other commands of Carbonio.
func RelayHost(host checks.Host) (setting, value string, err error) {
	text, err := host.ReadFile("/opt/zextras/common/conf/main.cf")
	if errors.Is(err, fs.ErrNotExist) {
		return "", "", nil
	}
	values := map[string]string{}
	for _, m := range firstValue.FindAllStringSubmatch(text, -1) {
		values[m[1]] = m[2]
	}
	for _, name := range []string{"relayhost", "smtp_fallback_relay", "sender_dependent_relayhost_maps"} {
		if values[name] != "" {
			return name, checks.TruncateDetail(values[name]), nil
		}
	}
	return "", "", err
}

// firstValue is a setting and the first word of its value, which may be on the next line.
var firstValue = regexp.MustCompile(`(?m)^(\w+)[ \t]*=(?:\n?[ \t])*([^\s,#]*)`)
