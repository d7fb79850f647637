# Shell functions that the action plugin carbonio.check.node calls on a node. The plugin appends
# its calls to this file and sends both to the standard input of /bin/sh, so no argument appears
# on a command line or in the node's journal.

# report MARKER FUNCTION ARG... calls a function, and prints its output, its error output and its
# exit status between markers. The markers separate them from login banners.
report() {
	marker=$1
	shift
	printf %s "$marker"
	errors=$("$@" </dev/null 2>&1 >&3 3>&-)
	printf %s "$marker$errors$marker$?$marker"
} 3>&1

# prepare VERSION DIGEST ARCHITECTURE RUN SECONDS CONTROL KEEP creates the run's directory. It
# prints the program's path, the directory, and "copy" if the program must be copied first.
#
# SECONDS is the longest time that the run can take. CONTROL is the name of the control node if
# that allows only one run at a time, or else "any". KEEP is "keep" if the copy is to stay.
prepare() {
	version=$1 digest=$2 architecture=$3 run=$4 seconds=$5 control=$6 keep=$7
	now=$(date +%s)

	for directory in "$HOME"/.carbonio-check-* /var/lib/.carbonio-check-* /opt/.carbonio-check-*; do
		[ -d "$directory" ] && [ "${directory##*-}" != "$run" ] && has_ended "$directory" && remove_run "$directory"
	done 2>/dev/null

	installed=$(find_installed "$version")
	if [ -z "$installed" ] && [ "$(uname -m)" != "$architecture" ]; then
		echo "carbonio-check on the control node is built for $architecture, but this node is $(uname -m), so version $version must be installed on this node" >&2
		return 1
	fi

	# Several parents are tried, because a file system may be mounted with noexec.
	for parent in "$HOME" /var/lib /opt; do
		# The name includes the node, because several nodes may share one home directory.
		directory=$parent/.carbonio-check-$(uname -n)-$run
		program=$directory/carbonio-check
		kept=$parent/.carbonio-check/carbonio-check
		mkdir -p -m 0700 "$directory" || continue
		echo "$((now + seconds)) $control" > "$directory/run"

		if [ -n "$installed" ]; then
			printf '%s\n' "$installed" "$directory"
			return
		elif [ -x "$kept" ] && [ "$(sha256sum < "$kept")" = "$digest  -" ]; then
			printf '%s\n' "$kept" "$directory"
			return
		elif echo '#!/bin/sh' > "$program" && chmod 0700 "$program" && "$program"; then
			[ "$keep" = keep ] && mkdir -p -m 0700 "${kept%/*}" && program=$kept
			printf '%s\n' "$program" "$directory" copy
			return
		fi
		rm -r "$directory"
	done 2>/dev/null

	echo "carbonio-check cannot be copied to the node because $HOME, /var/lib and /opt are full, read-only or mounted with noexec" >&2
	return 1
}

# has_ended DIRECTORY reports whether the run that owns the directory has ended. A run from
# another control node may still be active. It uses the variables now and control of prepare.
has_ended() {
	if read -r end from < "$1/run"; then
		[ "$end" -lt "$now" ] || { [ "$from" = "$control" ] && [ "$from" != any ]; }
	else
		[ -n "$(find "$1" -maxdepth 0 -mtime +0)" ]
	fi
}

# find_installed VERSION prints the path of the installed program, if it has that version.
find_installed() {
	for program in /usr/bin/carbonio-check /usr/local/bin/carbonio-check; do
		case " $("$program" version 2>/dev/null) " in
		*" $1 "*)
			echo "$program"
			return
			;;
		esac
	done
}

# run_program REQUEST DIRECTORY PROGRAM ARG... runs the program in the run's directory. The
# request may hold secrets. No other process sees it, because printf is built into the shell.
run_program() {
	cd "$2" || return
	printf %s "$1" | {
		shift 2
		exec "$@"
	}
}

# stop_listener DIRECTORY stops the listener and prints its observations. It waits up to 20 seconds.
stop_listener() {
	cd "$1" || return
	rm listening
	for _ in $(seq 200); do
		[ -e heard ] && break
		sleep 0.1
	done
	cat heard
}

# clean_up RUN KEEP removes the run's directory, and also a kept program unless KEEP is "keep".
clean_up() {
	run=$1 keep=$2

	for parent in "$HOME" /var/lib /opt; do
		directory=$parent/.carbonio-check-$(uname -n)-$run
		if [ -d "$directory" ]; then
			remove_run "$directory" || return
		fi

		kept=$parent/.carbonio-check
		if [ "$keep" != keep ] && [ -w "$kept/carbonio-check" ]; then
			# Older versions left the other two files.
			rm -f "$kept/carbonio-check" "$kept/carbonio-check.new" "$kept/heard" || return
			rmdir "$kept" 2>/dev/null
		fi
	done
	return 0
}

# remove_run DIRECTORY stops the processes of a run and removes its files.
remove_run() {
	for process in /proc/[0-9]*; do
		if [ "$process/cwd" -ef "$1" ] && [ "$(cat "$process/comm")" = carbonio-check ]; then
			kill "${process#/proc/}"
		fi
	done 2>/dev/null

	# Without pipelining, an interrupted run leaves its upload in Ansible's temporary directory.
	uploads=$(getent passwd "${SUDO_USER:-$(id -un)}" | cut -d : -f 6)/.ansible/tmp
	for upload in "$uploads"/ansible-tmp-*/"carbonio-check-${1##*-}"; do
		[ -f "$upload" ] && rm -f "$upload" && rmdir "${upload%/*}"
	done 2>/dev/null

	# The second attempt is needed if a stopped process has just written its last file.
	rm -rf "$1" 2>/dev/null || rm -rf "$1"
}
