#!/bin/bash
# carbonio-check wrote this script for one server.
#
#   sudo bash THIS_FILE             lists the changes, asks once, and makes them
#   sudo bash THIS_FILE --dry-run   only lists them
#   sudo bash THIS_FILE --yes       does not ask
#
# The exit status is 0 if no step has stopped, and 2 for a wrong option.
# It is 1 if a step has stopped, or if the script or you have refused.
# Ctrl-C lets the current step finish, and stops the others.
#
# Quoted text is only data, and the steps' functions are called by number.
# shellcheck disable=SC1003,SC1111,SC1112,SC2016,SC2317,SC2329

[ -n "${BASH_VERSION-}" ] || { echo 'Run this script with bash.' >&2; exit 2; }

# Bash runs nothing until it has read the closing brace in the last line,
# so an incomplete copy does nothing.
{

title='Fixes for the test.'
check_command='sudo carbonio-check all'
refreshes_apt_lists=no
declare -a problems summary changes files follows

############################################################################
# The steps. Delete those that you do not want.

# ---- Step 1
problems[1]='the hostname is short'
summary[1]='Set the host name.'
changes[1]='/etc/hostname
- ubuntu
+ mail.example.com
$ hostnamectl set-hostname mail.example.com'
files[1]=/etc/hostname

is_done_1() {
  grep -qxF mail.example.com /etc/hostname && uname -n |
    grep -qxF mail.example.com
}

apply_1() {
  hostnamectl set-hostname mail.example.com
}

# ---- Step 2
problems[2]='red is wrong
red is wrong in another way'
summary[2]='Correct the table.'
changes[2]='/etc/table
- red 1
+ red 3'
files[2]=/etc/table

is_done_2() {
  sed -E 's/^red 1$/red 3/' /etc/table | cmp -s - /etc/table
}

apply_2() {
  cp -p --backup=numbered /etc/table /etc/table.before-fix.bak &&
  sed -E -i --follow-symlinks 's/^red 1$/red 3/' /etc/table
}

# ---- Step 3
problems[3]='red is wrong'
summary[3]='Add the list.'
changes[3]='/etc/list
+ a
+ b'
files[3]=/etc/list
follows[3]=2

is_done_3() {
  printf '%s\n' a b | cmp -s - /etc/list
}

apply_3() {
  new=$(mktemp) &&
  printf '%s\n' a b > "$new" &&
  { test -s "$new" ||
    { echo Stopped because the result is empty. >&2; false; }; } &&
  { test ! -e /etc/list ||
    cp -p --backup=numbered /etc/list /etc/list.before-fix.bak;
    } &&
  /bin/cp "$new" /etc/list && rm -f "$new" &&
  chmod 644 /etc/list
}

############################################################################
# What the script leaves to a person.

follow_ups=(
)

left_over=(
  'the MX record is missing'
)

############################################################################
# What must still be true. Otherwise the script changes nothing.

verify_machine() {
  local name
  name=$(uname -n)
  case ${name,,} in
  mail.example.com | ubuntu) ;;
  *) refuse "this script is for another machine than $name" ;;
  esac

  { printf %s 'carbonio-check '; read_file /etc/machine-id; } | sha256sum | grep -q ^b750a99a5318b852 ||
    refuse 'this script is for another machine with the same hostname'

  lacks /opt/zextras/.version '\S' ||
    refuse 'Carbonio has been installed since the check'

  lacks /var/lib/dpkg/status '^Package: (carbonio(?!-check$)|service-discover).*\nStatus: \w+ ok (?!config-files|not-installed)' ||
    refuse 'Carbonio has been installed since the check'

  has /proc/sys/kernel/hostname '^(ubuntu|mail\.example\.com)$' ||
    refuse_changed /proc/sys/kernel/hostname 'the hostname is ubuntu, or already mail.example.com'

  has /proc/net/fib_trie '-- 10\.0\.0\.1\n( +/.*\n)*? +/32 host LOCAL' ||
    refuse_changed /proc/net/fib_trie 'the node has the address 10.0.0.1'

  has /etc/table '^(red 1|red 3)$' ||
    refuse_changed /etc/table 'the file has the line red 1, or already red 3'

  has /etc/list '\A(a\nb\n)?\Z' ||
    refuse_changed /etc/list 'the file does not exist, or already has the correct content'
}

############################################################################
# The rest is the same in every script.

refuse() {
  say '' "Nothing was changed, because $1." >&2
  printf 'To write a new script:\n  %s -o script=fix.sh\n' "$check_command" >&2
  exit 1
}

refuse_changed() { refuse "$1 has changed since the check. Expected: $2"; }

# A missing file counts as empty.
read_file() { [ ! -e "$1" ] || cat -- "$1"; }

# has FILE PATTERN searches the whole file at once. Its status is 2 after an error.
has() { { read_file "$1" | tr -d '\0'; printf '\0'; } | LC_ALL=C grep -Pzq -- "(?m)$2"; }

lacks() { has "$@"; (($? == 1)); }

# has_entries FILE PATTERN tests the checksum of the lines, apart from their order, comments and spacing.
has_entries() (
  export LC_ALL=C
  read_file "$1" | cut -d'#' -f1 | tr -cd '[:graph:]\n' | sort | tr -d '\n' | sha256sum | grep -Eq -- "$2"
)

# say PREFIX TEXT prints a paragraph.
say() {
  local prefix=$1 line
  while IFS= read -r line; do
    printf '%s%s\n' "$prefix" "${line% }"
    prefix=${prefix//?/ }
  done < <(printf '%s\n' "$2" | fold -s -w $((80 - ${#prefix})))
}

print_changes() {
  local line colour
  while IFS= read -r line; do
    case $line in
    '- '*) colour=31 ;;
    '+ '*) colour=32 ;;
    *) colour='' ;;
    esac

    if [[ $line == '~ '* ]]; then
      say '      ~ ' "${line#'~ '}"
    elif [[ $colour && -t 1 && -z ${NO_COLOR-} ]]; then
      printf '      \e[%sm%s\e[0m\n' "$colour" "$line"
    else
      printf '      %s\n' "$line"
    fi
  done <<<"$1"
}

has_done_test() { declare -F "is_done_$1" >/dev/null; }

is_done() { has_done_test "$1" && ("is_done_$1") </dev/null &>/dev/null; }

# A service may need a moment to start.
becomes_done() {
  for _ in 1 2 3 4 5; do
    is_done "$1" && return
    sleep 1
  done
  false
}

# list_steps prints the steps, and counts those that are not done yet.
list_steps() {
  local n problem
  for n in "${!summary[@]}"; do
    echo
    say "$(printf '%2d. ' "$n")" "${summary[n]}"
    if is_done "$n"; then
      echo '    already done'
    else
      while IFS= read -r problem; do
        say '    Problem: ' "$problem"
      done <<<"${problems[n]}"
      print_changes "${changes[n]}"
      pending=$((pending + 1))
    fi
  done
  [[ $refreshes_apt_lists == no || $pending == 0 ]] || printf '\nAfter these steps, the package lists are refreshed.\n'
}

identify() { stat -c '%i %z' -- "$1" 2>/dev/null; }

# remember_files copies the files of a step to the work directory.
remember_files() {
  local i
  for i in "${!paths[@]}"; do
    [ ! -e "${paths[i]}" ] || cp -p -- "${paths[i]}" "$work/$1.$i" || return
    backups[i]=$(identify "${paths[i]}.before-fix.bak") || true
  done
}

# list_backups names the backup of each file that has changed, and makes one if the commands have not.
list_backups() {
  local i path old backup listed=''
  for i in "${!paths[@]}"; do
    path=${paths[i]} old=$work/$1.$i backup=${paths[i]}.before-fix.bak
    if [ "$path" -ef "$listed" ]; then
      continue # It is another name of the same file.
    elif [ ! -e "$old" ]; then
      [ ! -e "$path" ] || echo "new file: $path"
    elif ! cmp -s -- "$old" "$path"; then
      [ "$(identify "$backup")" != "${backups[i]}" ] || cp -p --backup=numbered -- "$old" "$backup" || continue
      echo "backup: $backup"
      listed=$path
    elif [ "$(identify "$backup")" != "${backups[i]}" ] && ! cmp -s -- "$old" "$backup"; then
      rm -f -- "$backup" # The step has left the file as it was, and has not finished this copy.
    fi
  done
}

# explain_failure STATUS prints the reason that a guard has given, or else the end of the commands' output.
explain_failure() {
  local reason
  reason=$(sed -n 's/^Stopped because //p' "$step_output" | tail -n 1)
  say '    ' "stopped because ${reason:-a command has failed with status $1.}"
  grep -av '^Stopped because ' "$step_output" | tail -n 8 | tr -d '\000-\010\013-\037' |
    sed -E 's#://[^/ ]*@#://#g; s/^/      /'
}

run_step() {
  local n=$1 status notes
  local -a paths=() backups=()
  [ -z "${files[n]}" ] || mapfile -t paths <<<"${files[n]}"

  if is_done "$n"; then
    echo '    already done'
    return 0
  elif [[ $is_interrupted ]]; then
    echo '    stopped because you have pressed Ctrl-C.'
    return 1
  elif [[ ${follows[n]} && ${stopped[follows[n]]} ]]; then
    echo "    stopped because step ${follows[n]} has stopped."
    return 1
  elif ! remember_files "$n"; then
    echo '    stopped because its files cannot be backed up.'
    return 1
  fi

  # Half a step, such as half an installed package, is worse than a whole one.
  (trap '' INT; "apply_$n") </dev/null >"$step_output" 2>&1
  status=$?
  notes=$(trap '' INT; list_backups "$n")

  if ((status != 0)); then
    explain_failure "$status"
  elif has_done_test "$n" && ! becomes_done "$n"; then
    echo '    stopped because the commands have run, but not with the wanted result.'
    status=1
  elif ! has_done_test "$n" && [[ ${files[n]} && -z $notes ]]; then
    echo '    already done'
  else
    echo '    done'
    has_made_a_step=1
  fi

  [ -z "$notes" ] || say '    ' "$notes"
  return "$status"
}

# A failure stops no step, because it may come from any other source.
refresh_apt_lists() {
  if [[ ! $is_interrupted ]]; then
    printf '\nRefresh the package lists.\n'
    apt-get update --error-on=any </dev/null >"$step_output" 2>&1 && echo '    done' && return
    explain_failure $?
  fi
  follow_ups+=($'Refresh the package lists.\napt update')
}

run_steps() {
  local n is_interrupted='' has_made_a_step=''
  work=$(mktemp -d) || exit 1
  # /dev/shm is in memory, so it can take the error of a full disk.
  step_output=$(mktemp -p /dev/shm 2>/dev/null) || step_output=$work/output
  trap 'rm -rf "$work" "$step_output"' EXIT
  trap 'is_interrupted=1' INT

  echo
  for n in "${!summary[@]}"; do
    say "$(printf '%2d. ' "$n")" "${summary[n]%%$'\n'*}"
    run_step "$n" || stopped[n]=1
  done
  [[ $refreshes_apt_lists == no || ! $has_made_a_step ]] || refresh_apt_lists
}

confirm() {
  local answer
  printf '\nMake these changes? [y/N] '
  read -r answer || echo
  [[ ${answer,,} == y || ${answer,,} == yes ]] && return
  echo 'Nothing was changed. To run the script without a question, add --yes.'
  exit 1
}

# print_list HEADING ITEM... prints nothing if there is no item.
print_list() {
  local item
  (($# == 1)) || printf '\n%s\n' "$1"
  for item in "${@:2}"; do
    say '  * ' "$item"
  done
}

print_ending() {
  local n
  local -a unfinished=()
  for n in "${!stopped[@]}"; do
    unfinished+=("Step $n: ${summary[n]%%$'\n'*}")
  done

  print_list 'These steps have stopped; the reasons are above:' "${unfinished[@]}"
  ((pending == 0)) || print_list 'After these changes, as root:' "${follow_ups[@]}"
  print_list 'Left for you to do; the report has the fixes:' "${left_over[@]}"
  printf '\nCheck again, because one problem can hide another:\n  %s\n' "$check_command"
}

main() {
  local option is_dry_run='' is_confirmed='' pending=0
  local usage='Usage: sudo bash THIS_FILE [--dry-run] [--yes]'
  local -a stopped=()
  for option; do
    case $option in
    -n | --dry-run) is_dry_run=1 ;;
    -y | --yes) is_confirmed=1 ;;
    -h | --help) echo "$usage"; exit 0 ;;
    *) printf 'Unknown option %s\n%s\n' "$option" "$usage" >&2; exit 2 ;;
    esac
  done

  if ((EUID != 0)); then
    echo "Nothing was changed, because only root may run this script. Use: sudo bash $0" >&2
    exit 1
  fi
  export PATH=$PATH:/usr/sbin:/sbin DEBIAN_FRONTEND=noninteractive
  umask 022

  say '' "$title"
  verify_machine
  list_steps

  if ((pending == 0)); then
    printf '\nThere is nothing to change.\n'
  elif [[ $is_dry_run ]]; then
    printf '\nThis was a dry run, so nothing was changed.\n'
  else
    [[ $is_confirmed ]] || confirm
    # The question may have stood for a long time.
    verify_machine
    run_steps
  fi

  print_ending
  ((${#stopped[@]} == 0))
}

main "$@"
}
