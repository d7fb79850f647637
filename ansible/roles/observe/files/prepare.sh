# Says where carbonio-check is on this node, and a folder of its own for this run; and "copy" if
# the program must be copied there first. The arguments: its version, digest and architecture,
# the run, its seconds, the control node on which it runs alone or "any", and "keep" if the
# program is to stay. It follows remove.sh.
version=$1 digest=$2 architecture=$3 run=$4 seconds=$5 control=$6 keep=$7
now=$(date +%s)

# over says whether the run of a folder has ended: another control node's may be under way.
over() {
	if read -r end from < "$1/run"; then
		[ "$end" -lt "$now" ] || { [ "$from" = "$control" ] && [ "$from" != any ]; }
	else
		[ -n "$(find "$1" -maxdepth 0 -mtime +0)" ]
	fi
}

for folder in "$HOME"/.carbonio-check-* /var/lib/.carbonio-check-* /opt/.carbonio-check-*; do
	[ -d "$folder" ] && [ "${folder##*-}" != "$run" ] && over "$folder" && remove "$folder"
done 2>/dev/null

installed=
for program in /usr/bin/carbonio-check /usr/local/bin/carbonio-check; do
	case " $("$program" version 2>/dev/null) " in
	*" $version "*)
		installed=$program
		break
		;;
	esac
done
if [ -z "$installed" ] && [ "$(uname -m)" != "$architecture" ]; then
	echo "the carbonio-check of the control node is for $architecture, and this node is $(uname -m): install the package of the same version here" >&2
	exit 1
fi
# Some file systems are mounted without the permission to execute anything.
for parent in "$HOME" /var/lib /opt; do
	# With the name of the node, because several may share one home.
	folder=$parent/.carbonio-check-$(uname -n)-$run kept=$parent/.carbonio-check/carbonio-check
	mkdir -p -m 0700 "$folder" || continue
	echo "$((now + seconds)) $control" > "$folder/run"
	program=$folder/carbonio-check
	if [ -n "$installed" ]; then
		printf '%s\n%s\n' "$installed" "$folder"
		exit
	elif [ -x "$kept" ] && [ "$(sha256sum < "$kept")" = "$digest  -" ]; then
		printf '%s\n%s\n' "$kept" "$folder"
		exit
	elif echo '#!/bin/sh' > "$program" && chmod 0700 "$program" && "$program"; then
		[ "$keep" = keep ] && mkdir -p -m 0700 "${kept%/*}" && program=$kept
		printf '%s\n%s\ncopy\n' "$program" "$folder"
		exit
	fi
	rm -r "$folder"
done 2>/dev/null
echo "there is no folder for carbonio-check from which a program may be run: $HOME, /var/lib and /opt are full, read-only or mounted with noexec" >&2
exit 1
