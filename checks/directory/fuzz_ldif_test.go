package directory

import "testing"

func FuzzSyncreplLDIF(f *testing.F) {
	f.Add("olcSyncrepl: {0}rid=100 provider=ldap://a:389/ cre\n dentials=\"x\"\nolcSyncrepl:: cmlkPTE=\n")

	f.Fuzz(func(_ *testing.T, ldif string) {
		for _, value := range parseLDIFValues(ldif, "olcSyncrepl") {
			ldapURLHost(parseAgreement(value).Provider)
		}
	})
}
