// Package fix has the typed actions that several subjects use in their remedies.
//
// An action states the wanted change once. The command for the terminal and the script, and the tasks for the playbook,
// are rendered from it, so they cannot differ. An action that only one subject needs lives in that subject's package.
//
// Every action finds what it changes by content, never by a line number or a process ID, and is safe to run twice.
package fix
