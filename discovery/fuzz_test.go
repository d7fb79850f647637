package discovery

import "testing"

func FuzzDiscoveryFiles(f *testing.F) {
	f.Add("backend pg\n  server pg1 ipv4@10.0.0.1:5432 check\n")
	f.Add("ldap://a.example.com:389 ldaps://[::1]:636")
	f.Add("controller.quorum.voters=1@a:9093,\\\n 2@b:9093\nserver.1=a:2888:3888\n")

	f.Fuzz(func(_ *testing.T, text string) {
		parseHAProxyConfig(text)
		parseLDAPURLs(text)
		parseProperties(text)
	})
}
