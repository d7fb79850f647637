// Package procfs reads what the kernel publishes about a process below /proc: its mounts and its open files.
package procfs
