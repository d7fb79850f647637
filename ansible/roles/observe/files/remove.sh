# remove ends what a run has started on this node, and removes its folder, $1.
remove() {
	for process in /proc/[0-9]*; do
		if [ "$process/cwd" -ef "$1" ] && [ "$(cat "$process/comm")" = carbonio-check ]; then
			kill "${process#/proc/}"
		fi
	done 2>/dev/null
	# A copy that broke off is still with Ansible's files. Its second line names the run.
	uploads=$(getent passwd "${SUDO_USER:-$(id -un)}" | cut -d : -f 6)/.ansible/tmp
	for upload in "$uploads"/ansible-tmp-*/source "$uploads"/ansible-tmp-*/.source; do
		if [ -f "$upload" ] && head -c 100 "$upload" | grep -qaxF "# run ${1##*-}"; then
			rm -f "$upload" && rmdir "${upload%/*}"
		fi
	done
	# What was ended may write its last file meanwhile.
	rm -rf "$1" 2>/dev/null || rm -rf "$1"
}
