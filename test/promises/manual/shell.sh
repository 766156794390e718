#!/bin/bash
# Reads commands, one a line in base64, and answers each with a line: exit code, output and error output in base64. What a
# command changes in the shell (directory, variables) holds for the next.

# begin SIGN COMMAND: starts a command that goes on, and waits until it has printed SIGN.
begin() {
  local log
  log=$(mktemp)
  eval "$2" > "$log" 2>&1 &
  until grep -qF "$1" "$log"; do
    if ! kill -0 $! 2> /dev/null; then
      cat "$log"
      return 1
    fi
    sleep 0.1
  done
}

# shown LINE: prints the block of the page that begins with this line, without indentation.
shown() {
  sed 's/^ *//' "$PAGE" |
    awk -v first="$1" '/^```/ { inside = 0 } inside || ($0 == first && fence) { inside = 1; print } { fence = /^```/ }'
}

answers=$(mktemp -d)
mkdir -p "$HOME"
cd "$HOME" || exit
exec 3<&0 4>&1 < /dev/null > /dev/null 2>&1
set -m
while read -r command <&3; do
  base64 -d <<< "$command" > "$answers/command"
  # shellcheck disable=SC1091
  . "$answers/command" > "$answers/output" 2> "$answers/errors" 3<&- 4>&-
  echo "$? $(base64 -w0 "$answers/output") $(base64 -w0 "$answers/errors")" >&4
done
