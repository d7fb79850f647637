package hosts

import "strings"

// uncommented leaves out the comments, in which people note passwords. Each line keeps its
// number, and just enough of its comment for the playbook's pattern to match it as before.
func uncommented(text string) string {
	lines := strings.Split(text, "\n")
	for i, whole := range lines {
		kept, _, commented := strings.Cut(whole, "#")
		if !commented {
			continue
		}
		kept = strings.TrimRight(kept, " \t")
		switch counted := localhostWord.MatchString(whole); {
		case kept == "" || counted == localhostWord.MatchString(kept):
		case counted:
			kept += " # localhost"
		default: // localhost#loop
			kept += "#"
		}
		lines[i] = kept
	}
	return strings.Join(lines, "\n")
}
