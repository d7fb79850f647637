package provisioning

// This file reads the snapshot through Carbonio's own client, which sends the password as the node's other programs do.
// The form of its output is that of ProvUtil.java and ProvUtilDumper.java in carbonio-mailbox.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
)

const (
	// provScript gives prov each of its arguments as a command. Without -f, prov would save them in its history. It
	// prints a command's error, and goes on; its exit status is 0 even then.
	provScript = `printf '%s\n' "$@" | carbonio prov -l -f /dev/stdin 2>&1`
	// provPrompt precedes the output of each command, and the end of the input.
	provPrompt = "prov> "
)

func readFromProv(ctx context.Context, host checks.Host, serverName string) (*Snapshot, error) {
	if !shell.IsPlain(serverName) {
		return nil, errors.New("zimbra_server_hostname in localconfig.xml is not a hostname")
	}

	// The accounts are listed without -v, which would print all their attributes, including the password's hash.
	output, err := host.Zextras(ctx, "sh", "-c", provScript, "sh",
		"gs "+serverName+" "+strings.Join(namesOf(serverAttributes), " "),
		"gacf "+strings.Join(namesOf(globalAttributes), " "),
		"gc default "+strings.Join(namesOf(cosAttributes), " "),
		"gad -v "+strings.Join(namesOf(domainAttributes), " "),
		"sa "+systemAccountFilter+" types accounts",
	)
	if provErr := findProvError(output); provErr != nil {
		return nil, provErr
	}
	if _, hasExited := errors.AsType[*checks.ExitError](err); hasExited {
		return nil, fmt.Errorf("carbonio prov failed: %s", checks.TruncateErrorDetail(strings.TrimSpace(output)))
	}
	if err != nil {
		return nil, err
	}
	return parseProvOutput(output)
}

// findProvError returns the first error that prov has printed. A platform need not have a default class of service.
func findProvError(output string) error {
	for line := range strings.Lines(strings.ReplaceAll(output, provPrompt, "")) {
		if message, isError := strings.CutPrefix(line, "ERROR: "); isError && !strings.HasPrefix(message, "account.NO_SUCH_COS") {
			return fmt.Errorf("carbonio prov reports %s", strings.TrimSpace(message))
		}
	}
	return nil
}

func parseProvOutput(output string) (*Snapshot, error) {
	parts := strings.Split(output, provPrompt)
	if len(parts) != 7 {
		return nil, &checks.UnexpectedAnswerError{Reason: "carbonio prov did not answer each of its five commands"}
	}
	server, global, cos, domains, accounts := parts[1], parts[2], parts[3], parts[4], parts[5]

	servers := parseProvEntries(server, serverAttributes)
	if len(servers) != 1 {
		return nil, &checks.UnexpectedAnswerError{Reason: "carbonio prov returned no server"}
	}

	// prov prints the global configuration without a name.
	snapshot := &Snapshot{Server: servers[0], Global: parseProvEntries("# name \n"+global, globalAttributes)[0]}
	for _, entry := range parseProvEntries(cos, cosAttributes) {
		snapshot.DefaultCOS = entry
	}
	for _, entry := range parseProvEntries(domains, domainAttributes) {
		entry.Name = strings.ToLower(entry.Name)
		snapshot.Domains = append(snapshot.Domains, Domain{Entry: entry})
	}
	for line := range strings.Lines(strings.ToLower(accounts)) {
		if address := strings.TrimSpace(line); strings.Contains(address, "@") && !strings.Contains(address, " ") {
			snapshot.SystemAccounts = append(snapshot.SystemAccounts, Account{Address: address})
		}
	}
	return snapshot, nil
}

// parseProvEntries returns the entries in a command's output. Each starts with "# name NAME". An indented line continues
// the value before it, as in a DKIM key. Any other line, such as one of the JVM's log, is ignored.
func parseProvEntries(output string, attributes []Attribute) []Entry {
	var entries []Entry
	for _, text := range strings.Split("\n"+output, "\n# name ")[1:] {
		lines := splitUnindentedLines(text)
		entry := Entry{Name: strings.TrimSpace(lines[0]), values: map[Attribute][]string{}}

		for _, line := range lines[1:] {
			name, value, _ := strings.Cut(line, ": ")
			if attribute := Attribute(name); slices.Contains(attributes, attribute) {
				entry.values[attribute] = append(entry.values[attribute], strings.TrimSpace(value))
			}
		}
		entries = append(entries, entry)
	}
	return entries
}

// splitUnindentedLines splits the text at each line break that no space or tab follows.
func splitUnindentedLines(text string) []string {
	var lines []string
	start := 0
	for i := range len(text) - 1 {
		if text[i] == '\n' && text[i+1] != ' ' && text[i+1] != '\t' {
			lines = append(lines, text[start:i])
			start = i + 1
		}
	}
	return append(lines, text[start:])
}
