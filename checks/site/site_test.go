package site

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/checkstest"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// On an overloaded machine, a plugin may fail only because its own timeout expired.
func TestOnlySuccessIsConclusive(t *testing.T) {
	assert.True(t, commandProbe.Certain(commandData{Message: "OK"}))
	assert.False(t, commandProbe.Certain(commandData{Status: 2, Message: "CRITICAL - Socket timeout"}))
}

// pluginOutputs maps a plugin's output to its parsed form. The first three outputs are from monitoring-plugins 2.3.3.
var pluginOutputs = map[string]commandData{
	"PROCS WARNING: 117 processes | procs=117;1;;0;\n": {Message: "PROCS WARNING: 117 processes", Performance: "procs=117;1;;0;"},
	"connect to address 127.0.0.1 and port 25: Connection refused\nSMTP CRITICAL - 0.000 sec. response time|time=0.000303s;;;0.000000\n": {
		Message: "connect to address 127.0.0.1 and port 25: Connection refused", Performance: "time=0.000303s;;;0.000000",
	},
	"Usage:\ncheck_smtp -H host [-p port] [-4|-6] [-e expect]\n": {Message: "Usage:"},

	"\nOK|a=1\r\nlong\ntext | 'b c'=2%\nd=U\n": {Message: "OK", Performance: "a=1 'b c'=2% d=U"},
	"\x7fELF\x00|":            {Binary: true},
	"caf\xe9":                 {Message: "caf\ufffd"},
	strings.Repeat("x", 5000): {Message: strings.Repeat("x", 1024) + "…"},
}

func TestParse(t *testing.T) {
	for output, want := range pluginOutputs {
		assert.Equal(t, want, parsePluginOutput(output))
	}
}

func FuzzParse(f *testing.F) {
	for output := range pluginOutputs {
		f.Add(output)
	}
	f.Fuzz(func(t *testing.T, output string) {
		r := parsePluginOutput(output)
		assert.True(t, utf8.ValidString(r.Message+r.Performance))
		assert.NotContains(t, r.Message+r.Performance, "\n")
	})
}

func TestWithoutPasswords(t *testing.T) {
	for _, args := range []string{"-P s3cr3t", "-ps3cr3t", "-a me:s3cr3t", "-a -P s3cr3t", "--authpass s3cr3t", "--api-token=s3cr3t"} {
		assert.NotContains(t, redactPasswords(args, strings.Fields(args)), "s3cr3t")
	}
	for _, args := range []string{"-H relay.example.com -p 2525", "-p /opt/zextras", "-al", "--password"} {
		assert.Equal(t, args, redactPasswords(args, strings.Fields(args)))
	}
}
