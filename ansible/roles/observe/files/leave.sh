# Removes what a run has left on this node. The arguments: the run, and "keep" if the program is
# to stay. It follows remove.sh.
run=$1 keep=$2

for parent in "$HOME" /var/lib /opt; do
	folder=$parent/.carbonio-check-$(uname -n)-$run
	if [ -d "$folder" ]; then
		remove "$folder" || exit
	fi
	kept=$parent/.carbonio-check
	if [ "$keep" != keep ] && [ -w "$kept/carbonio-check" ]; then
		rm -f "$kept/carbonio-check" "$kept/carbonio-check.new" "$kept/heard" || exit
		rmdir --ignore-fail-on-non-empty "$kept"
	fi
done
