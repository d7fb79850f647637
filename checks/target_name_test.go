package checks_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestParseTargetName(t *testing.T) {
	tests := map[string]checks.TargetName{
		"svc1":                    {Node: "svc1"},
		"carbonio-files on svc1":  {Service: "carbonio-files", Node: "svc1"},
		"/etc/hosts:2 on svc1":    {Service: "/etc/hosts:2", Node: "svc1"},
		"loss on port 25 on svc1": {Service: "loss on port 25", Node: "svc1"},
		"svc1:7071/tcp":           {Node: "svc1", Port: "7071/tcp"},
	}

	for target, want := range tests {
		assert.Equal(t, want, checks.ParseTargetName(target), target)
	}
}

func FuzzTargetNameRoundTrip(f *testing.F) {
	for _, target := range []string{"", " on a", "a on ", "a:", ":1", "a:1 on b"} {
		f.Add(target)
	}
	f.Fuzz(func(t *testing.T, target string) {
		assert.Equal(t, target, checks.ParseTargetName(target).String())
	})
}
