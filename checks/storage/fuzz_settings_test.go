package storage

import "testing"

func FuzzConfiguredMode(f *testing.F) {
	f.Add("~1777")
	f.Fuzz(func(_ *testing.T, mode string) { parseConfiguredMode(mode, "f") })
}

func FuzzFstabLineWithoutPasswords(f *testing.F) {
	f.Add("//s/x /opt cifs user=a,pass=b 0 0")
	f.Fuzz(func(_ *testing.T, line string) { parseLineWithoutPasswords(line) })
}
