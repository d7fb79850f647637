#!/bin/bash
# Sets up the test account of carbonio-check. Run it as root on mail.example.com.
# It changes no existing account, and you can run it again after a failure.
( # Because of this bracket, an incomplete copy does nothing.
set -euo pipefail +ax
umask 022

fail() { printf '%s\n' "$@" >&2; exit 1; }

# With -f, prov neither repeats its input nor saves it in its history. Its exit status shows no error.
prov() { su - zextras -c 'cat | carbonio prov -f /dev/stdin' 2>&1 || true; }

attributes=(
  zimbraHideInGal TRUE zimbraIsSystemAccount TRUE zimbraIsSystemResource TRUE
  zimbraPasswordMaxAge 0 zimbraPasswordLockoutEnabled FALSE zimbraAuthTokenLifetime 10m
  zimbraMailQuota 10485760 zimbraMailMessageLifetime 31d zimbraDumpsterEnabled FALSE
  zimbraPrefAutoAddAddressEnabled FALSE zimbraPrefSaveToSent TRUE
  zimbraPrefDedupeMessagesSentToSelf dedupeNone
)

set_up() {
  local account=$1 mailstore=$2 file=/etc/carbonio-check/$1.password
  local query="ga $account zimbraMailHost" result='exists already' password reply

  reply=$(echo "$query" | prov)
  if [[ $reply == *account.NO_SUCH_ACCOUNT* ]]; then
    # The password is saved first, so that no failure can lose it. Its start is for password policies.
    if [[ ! -s $file ]]; then
      password=Aa1.Bb2.$(head -c 18 /dev/urandom | base64 | tr +/ xy)
      echo "$password" | install -D -m 600 /dev/stdin "$file"
    fi
    password=$(head -n 1 "$file")
    reply=$(printf '%s\n' "ca $account \"$password\" zimbraMailHost $mailstore ${attributes[*]}" "$query" | prov)
    reply=${reply//"$password"/PASSWORD}
    result='was created'
  fi

  [[ $reply != *account.INVALID_PASSWORD* ]] ||
    fail "$reply" "Write a password that your policy allows into $file, and run this script again."
  [[ ${reply,,} == *"# name ${account%@*}@"*"zimbramailhost: $mailstore"$'\n'* ]] ||
    fail "$reply" "Expected the account $account on $mailstore. Fix the cause, and run this script again."
  [[ -s $file ]] || fail "$account exists, but $file does not." \
    "Copy that file from the node that has it, or write the password into it (mode 600)." \
    "If the password is lost and nobody else uses the account, delete the account:" \
    "  su - zextras -c 'carbonio prov da $account'" "Then run this script again."
  echo "$account $result on $mailstore."
}

[[ $(id -u) == 0 ]] || fail 'Run this script as root.'
set_up carbonio-check@example.com mail.example.com

config=/etc/carbonio-check/config.yaml
setting='mailbox:
  user: carbonio-check@example.com
  password: {file: /etc/carbonio-check/carbonio-check@example.com.password}
  round_trip: true
  outage_logins: true'
content() { [[ ! -e $config ]] || cat "$config"; }

if [[ $(content | tr -d '\r\0') == *"$setting"* ]]; then
  echo "$config has the setting already."
elif [[ $(content | sha256sum) == e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855* ]]; then
  # This is the content with which carbonio-check has tested the addition.
  mkdir -p "${config%/*}/"
  size=$(content | wc -c)
  printf '\n%s\n' "$setting" >>"$config" || {
    # A full disk may have taken a part of the setting.
    truncate -c -s "$size" "$config"
    fail "$config was not changed, because it cannot be written. Fix the cause, and run this script again."
  }
  echo "Added the setting mailbox to $config."
else
  printf '\n%s\n' "$config was not changed, because it is newer than this script." \
    'To finish, put these lines into it, in place of any setting mailbox:' "$setting"
fi

cat <<'END'

To undo this, delete the setting mailbox from the configuration, and run:
  su - zextras -c 'carbonio prov da carbonio-check@example.com'
  rm /etc/carbonio-check/carbonio-check@example.com.password

To try the round trip, run:
  carbonio-check access
END
)
