package fleetrun

import (
	"carbonio-check/fleet"
	"carbonio-check/internal/words/english"
	"carbonio-check/report"
)

// A progressWatcher passes the events of a playbook to the live line, on which each node has a label such as "mbox1 (copy)".
type progressWatcher struct {
	progress  *report.Progress
	onCleanup func()

	// names and labels are listed by host.
	names, labels map[string]string
}

// newProgressWatcher returns a watcher for a play on the given number of nodes. The line appears with the first node,
// because Ansible may ask for passwords before that.
func newProgressWatcher(progress *report.Progress, nodes int, onCleanup func()) fleet.StageWatcher {
	progress.Start(nodes)
	return &progressWatcher{progress: progress, onCleanup: onCleanup, names: map[string]string{}, labels: map[string]string{}}
}

// Began shows the host by its short name, unless another host has that.
func (w *progressWatcher) Began(host string) {
	name := english.ShortenNodeName(host)
	for _, taken := range w.names {
		if taken == name {
			name = host
		}
	}

	w.names[host], w.labels[host] = name, name
	w.progress.Began(name)
}

// Entered adds the stage to the host's label.
func (w *progressWatcher) Entered(host, stage string) {
	label := w.names[host] + " (" + stage + ")"
	w.progress.Relabel(w.labels[host], label)
	w.labels[host] = label
}

// Failed writes a line at once, because the report may be minutes away.
func (w *progressWatcher) Failed(host string, isUnreachable bool) {
	if isUnreachable {
		w.progress.Note(w.names[host] + ": no SSH connection; the report will say why")
	} else {
		w.progress.Note(w.names[host] + ": the run has failed on this node; the report will say why")
	}
}

// Ended counts the host as finished.
func (w *progressWatcher) Ended(host string) { w.progress.Ended(w.labels[host]) }

// Cleaning ends the live line when the cleanup of unfinished hosts starts.
func (w *progressWatcher) Cleaning() { w.onCleanup() }
