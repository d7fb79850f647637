package fix

import "carbonio-check/checks/shell"

// AsZextras returns the command for root that runs a command in the login shell of the user zextras.
// Carbonio's programs need that user's environment.
func AsZextras(format shell.Format, args ...any) shell.Command {
	return shell.Commandf("su - zextras -c %s", shell.Commandf(format, args...).Quoted())
}

// AsUser returns the command for root that runs one program as another user, without a shell.
func AsUser(user string, format shell.Format, args ...any) shell.Command {
	return shell.Commandf("runuser -u %s -- %s", user, shell.Commandf(format, args...))
}
