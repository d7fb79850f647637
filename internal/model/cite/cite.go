// Package cite returns the citations that are narrower than the documents in the package platform: one page of a manual,
// one file of source code, or the settings of a check.
package cite

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// SettingsAddress is the address of what [Settings] returns.
const SettingsAddress = "docs/configuration.md"

// These sources hold facts that the manuals in the package platform lack.
var (
	APTManual     = platform.Source{Title: "APT man pages", Address: "https://manpages.debian.org/bookworm/apt/"}
	ConsulManual  = platform.Source{Title: "Consul documentation", Address: "https://developer.hashicorp.com/consul/docs/"}
	OpenSSLManual = platform.Source{Title: "OpenSSL man pages", Address: "https://docs.openssl.org/master/"}
	S3UserGuide   = platform.Source{Title: "Amazon S3 user guide", Address: "https://docs.aws.amazon.com/AmazonS3/latest/userguide/"}
	ClamAVCode    = platform.Source{Title: "ClamAV source code", Address: "https://github.com/Cisco-Talos/clamav/blob/main/"}
	OpenLDAPCode  = platform.Source{Title: "OpenLDAP source code", Address: "https://github.com/openldap/openldap/blob/master/"}
	PatroniCode   = platform.Source{Title: "Patroni source code", Address: "https://github.com/patroni/patroni/blob/master/"}

	DNFConf = platform.Source{Title: "DNF documentation, dnf.conf(5)", Address: "https://dnf.readthedocs.io/en/latest/conf_ref.html"}

	ConnectorTest = platform.Source{
		Title:   "Carbonio documentation, powerstore s3Connector test",
		Address: "https://docs.zextras.com/carbonio/html/cli_commands/powerstore/carbonio_powerstore_s3connector_test.html",
	}
)

// Settings cites the settings that hold a check's thresholds. A rule without a setting cites [platform.SourcePolicy].
func Settings(settings ...checks.AnySetting) platform.Source {
	return platform.Source{
		Title:   "carbonio-check default, which can be changed in the configuration",
		Address: SettingsAddress,
		Detail:  strings.Join(xslices.Map(settings, checks.AnySetting.Name), settingSeparator),
	}
}

const settingSeparator = ", "

// SettingNames returns the names of the settings that the sources cite through [Settings].
func SettingNames(sources []platform.Source) []string {
	var names []string
	for _, source := range sources {
		if source.Address == SettingsAddress {
			names = append(names, strings.Split(source.Detail, settingSeparator)...)
		}
	}
	return names
}

// Page cites one page of a manual. The path replaces what follows the last slash in the manual's address.
func Page(manual platform.Source, path, detail string) platform.Source {
	directory := manual.Address[:strings.LastIndex(manual.Address, "/")+1]
	return platform.Source{Title: manual.Title, Address: directory + path, Detail: detail}
}

// ManPage cites a Linux man page, such as hosts(5).
func ManPage(name string, section int) platform.Source {
	return Page(platform.SourceManPages, fmt.Sprintf("man%d/%s.%[1]d.html", section, name), fmt.Sprintf("%s(%d)", name, section))
}
