#!/usr/bin/env bash
# Creates a host volume for each node of the job, which pins the node to that machine. Existing volumes are kept.
set -euo pipefail

usage() {
  cat <<'TEXT'
Usage: create-volumes.sh MACHINE...

The first MACHINE (a Nomad client ID or ID prefix, see `nomad node status`) gets the volume ferrite-data[0], the
second one ferrite-data[1], and so on. To grow the cluster, list the existing machines in their original order, then the new ones.

SHARD              the shard's ID. Shard 1 gets ferrite-data-s1[0] and so on. Default: 0
VOLUME             name of the volumes. Default: ferrite-data
OWNER              uid and gid of the tasks' user. Default: 65534 (nobody), which the exec driver uses
NOMAD_ADDR, ...    as for the program `nomad`
TEXT
}

case "${1:-}" in
  "" | -h | --help)
    usage
    [ $# -gt 0 ]
    exit
    ;;
esac
command -v nomad >/dev/null || { echo "create-volumes.sh: the program nomad is not on the PATH" >&2; exit 1; }

volume=${VOLUME:-ferrite-data}
shard=${SHARD:-0}
[[ $shard =~ ^(0|[1-9][0-9]{0,2})$ ]] || { echo "create-volumes.sh: SHARD must be a shard's ID, such as 1" >&2; exit 1; }
[ "$shard" = 0 ] || volume="$volume-s$shard"
owner=${OWNER:-65534}
there=$(nomad volume status -type=host -verbose)

index=0
for machine in "$@"; do
  name="${volume}[$index]"
  index=$((index + 1))
  if grep -qF " $name " <<<"$there"; then
    echo "there     $name"
    continue
  fi
  id=$(nomad node status -json "$machine" | sed -n 's/^    "ID": "\(.*\)",$/\1/p')
  nomad volume create -detach - >/dev/null <<VOLUME
name      = "$name"
type      = "host"
plugin_id = "mkdir"
node_id   = "$id"
capability {
  access_mode     = "single-node-multi-writer"
  attachment_mode = "file-system"
}
parameters {
  mode = "0700"
  uid  = "$owner"
  gid  = "$owner"
}
VOLUME
  echo "made      $name on $id"
done
