#!/usr/bin/env bash
# Runs deploy/kubernetes for real on one Linux machine: a Kubernetes of one machine in namespaces of its own, with nothing
# left behind, and clients that count their errors while pods go, come, grow more and fewer.
#
#   deploy/kubernetes/try/run.sh helm ferrite.tar          or kustomize; ferrite.tar: podman save ferrite:0.5.0
#   deploy/kubernetes/try/run.sh helm ferrite.tar five     only the steps whose names have that word
#   deploy/kubernetes/try/run.sh shards ferrite.tar        with Helm: adds a shard, upgrades both and removes one
#
# As root, with etcd, kube-apiserver, kube-controller-manager, kube-scheduler, kubelet, kube-proxy, kubectl, coredns and helm
# (conda-forge: kubernetes-server kubernetes-node kubernetes-client kubernetes-helm etcd coredns) and containerd, runc,
# catatonit, containernetworking-plugins, iptables, conntrack, iproute2, openssl, redis-tools (Debian).
set -euo pipefail
cd "$(dirname "$0")/../../.."
how=${1:?helm, kustomize or shards} archive=$(realpath "${2:?an image, as podman save writes it}")
for program in etcd kube-apiserver kube-controller-manager kube-scheduler kubelet kube-proxy kubectl coredns helm \
  containerd ctr runc catatonit iptables conntrack ip openssl redis-cli; do
  command -v "$program" >/dev/null || { echo "$program is missing: see the top of $0"; exit 1; }
done
npm run --silent ferrite -- --version >/dev/null
scenario=main
[ "$how" != shards ] || scenario=shards
state=$(mktemp -d)
clean_up() {
  rm -rf --one-file-system "$state"
  rmdir /run/netns /run/containerd /var/lib/kubelet /var/lib/cni 2>/dev/null || true
  find /sys/fs/cgroup -depth -type d -path '*/kubepods*' -exec rmdir {} + 2>/dev/null || true
}
trap clean_up EXIT
export STATE="$state" IMAGE_ARCHIVE="$archive" KUBECONFIG="$state/kubeconfig"
# Its processes, mounts and networks end with the first of them. unshare itself is deaf to what asks it to stop.
unshare --net --mount --pid --fork --mount-proc --kill-child \
  bash -euc 'source deploy/kubernetes/try/machine.sh; node --conditions=@ferrite/source "$@"' - "deploy/kubernetes/try/$scenario.ts" "$how" "${3:-}" &
machine=$!
trap 'kill -KILL "$machine"' INT TERM
wait "$machine"
