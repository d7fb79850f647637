package checks

// The checks of the directory that its clients need, by their IDs.
const (
	DirectoryID = "directory.reachable"
	PasswordsID = "directory.passwords"
)

// DirectoryOf: the directory server of the node responds.
func DirectoryOf(node string) Need { return Need{DirectoryID, node} }

// PasswordsOf: the directory accepts the passwords that the node has for it.
func PasswordsOf(node string) Need { return Need{PasswordsID, node} }
