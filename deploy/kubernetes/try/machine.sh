# Sourced by run.sh inside its namespaces: starts Kubernetes on a machine that has nothing but 10.200.0.1, and waits for it.
cd "$STATE"
ip link set lo up
ip link add machine type veth peer name nobody
ip link set nobody up
ip address add 10.200.0.1/24 dev machine
ip link set machine up
ip route add default via 10.200.0.2
echo 1 >/proc/sys/net/ipv4/ip_forward
# The kubelet, containerd and the pods write there, whatever they are told.
for folder in /var/log /var/lib/kubelet /var/lib/cni /run/netns /run/containerd; do
  mkdir -p "$folder"
  mount -t tmpfs tmpfs "$folder"
done
mount --make-rshared /

openssl genrsa -out accounts.key 2048 2>/dev/null
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens.csv
cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{ name: try, cluster: { server: "https://127.0.0.1:6443", insecure-skip-tls-verify: true } }]
users: [{ name: admin, user: { token: $token } }]
contexts: [{ name: try, context: { cluster: try, user: admin } }]
current-context: try
END
etcd --data-dir etcd --unsafe-no-fsync &>etcd.log &
kube-apiserver --etcd-servers=http://127.0.0.1:2379 --secure-port=6443 --advertise-address=10.200.0.1 \
  --kubelet-preferred-address-types=InternalIP --cert-dir=api --token-auth-file=tokens.csv --authorization-mode=RBAC --service-cluster-ip-range=10.96.0.0/16 \
  --service-account-issuer=https://kubernetes.default.svc --service-account-key-file=accounts.key \
  --service-account-signing-key-file=accounts.key &>kube-apiserver.log &
wait_for() {
  local what=$1
  shift
  for ((tries = 0; tries < 600; tries++)); do
    if "$@" &>/dev/null; then return; fi
    sleep 0.2
  done
  echo "$what did not come up:"
  tail -n 20 "$STATE"/*.log
  exit 1
}
wait_for "the API server" kubectl get --raw /readyz
kube-controller-manager --kubeconfig kubeconfig --service-account-private-key-file=accounts.key --leader-elect=false \
  --use-service-account-credentials &>kube-controller-manager.log &
kube-scheduler --kubeconfig kubeconfig --leader-elect=false &>kube-scheduler.log &

mkdir cni
cat >cni/pods.conflist <<END
{ "cniVersion": "0.4.0", "name": "pods", "plugins": [{
  "type": "bridge", "bridge": "pods", "isGateway": true, "hairpinMode": true,
  "ipam": { "type": "host-local", "dataDir": "$STATE/addresses", "ranges": [[{ "subnet": "10.244.0.0/24" }]],
            "routes": [{ "dst": "0.0.0.0/0" }] } }] }
END
# Lowering what the system would end first, and profiles of AppArmor, need rights that a container of CI does not have.
cat >containerd.toml <<END
version = 2
root = "$STATE/containerd"
state = "$STATE/containerd-state"
[grpc]
  address = "$STATE/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "$STATE/cni"
END
containerd --config containerd.toml &>containerd.log &
images() { ctr --address containerd.sock --namespace k8s.io images "$@"; }
wait_for containerd images list
images import "$IMAGE_ARCHIVE" >/dev/null
imported=$(images list --quiet | grep -m 1 '/ferrite:')
for tag in 0.5.0 0.5.1; do images tag --force "$imported" "docker.io/library/ferrite:$tag" >/dev/null; done
# The container that holds a pod's network: an image of one file.
mkdir -p pause/root
cp -L "$(command -v catatonit)" pause/root/pause
tar -C pause/root -cf pause/layer.tar pause
layer=$(sha256sum pause/layer.tar | cut -d ' ' -f 1)
echo "{\"architecture\":\"amd64\",\"os\":\"linux\",\"config\":{\"Entrypoint\":[\"/pause\",\"-P\"]},\"rootfs\":{\"type\":\"layers\",\"diff_ids\":[\"sha256:$layer\"]}}" >pause/config.json
echo '[{"Config":"config.json","RepoTags":["localhost/pause:1"],"Layers":["layer.tar"]}]' >pause/manifest.json
tar -C pause -cf pause.tar manifest.json config.json layer.tar
images import pause.tar >/dev/null

cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
containerRuntimeEndpoint: unix://$STATE/containerd.sock
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
enforceNodeAllocatable: []
localStorageCapacityIsolation: false
makeIPTablesUtilChains: false
oomScoreAdj: 0
clusterDNS: [10.200.0.1]
clusterDomain: try.internal
resolvConf: ""
syncFrequency: 5s
END
kubelet --config kubelet.yaml --kubeconfig kubeconfig --root-dir "$STATE/kubelet" --hostname-override machine \
  --node-ip 10.200.0.1 &>kubelet.log &
kube-proxy --kubeconfig kubeconfig --hostname-override machine --proxy-mode iptables --conntrack-max-per-core 0 \
  &>kube-proxy.log &
cat >Corefile <<END
. {
  bind 10.200.0.1
  errors
  kubernetes try.internal {
    kubeconfig $STATE/kubeconfig try
    ttl 5
  }
}
END
coredns -conf Corefile &>coredns.log &
wait_for "the machine" kubectl wait --for=condition=Ready node/machine --timeout=1s
cd "$OLDPWD"
