#!/bin/bash
# Reads one base64-encoded command per line. For each it prints a line with the exit code, and stdout and stderr in base64.
# Shell state (directory, variables) carries over to the next command.

# begin TEXT COMMAND: starts a long-running command, and waits until it has printed TEXT.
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

results=$(mktemp -d)
mkdir -p "$HOME"
cd "$HOME" || exit
exec 3<&0 4>&1 < /dev/null > /dev/null 2>&1
set -m
while read -r command <&3; do
  base64 -d <<< "$command" > "$results/command"
  # shellcheck disable=SC1091
  . "$results/command" > "$results/output" 2> "$results/errors" 3<&- 4>&-
  echo "$? $(base64 -w0 "$results/output") $(base64 -w0 "$results/errors")" >&4
done
