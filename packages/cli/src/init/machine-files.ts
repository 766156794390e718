/** The text of the files in a machine's folder: its configuration, its systemd units and the script that installs them. */
import { formatHostPort, quoteWord } from "@ferrite/node/config";
import { archiverOf, type ClusterPlan, type Machine } from "./cluster-plan.ts";
import { FOUNDED_FILE } from "./folder-layout.ts";

const PEER_PORT = 16_379;
export const BACKUPS_DEFAULT = "/var/lib/ferrite-backups";

function peerAddress({ address }: Machine): string {
  return formatHostPort({ host: address, port: PEER_PORT });
}

export function configurationOf(plan: ClusterPlan, machine: Machine): string {
  const foundersIn = (shard: number): Machine[] =>
    plan.machines.filter((each) => each.shard === shard && each.isFounder);
  const founders = foundersIn(machine.shard).map(({ name }) => name);
  const firstShard = foundersIn(0).map((each) => `${each.name}=${peerAddress(each)}`);
  const membership = [
    "seeds-file seeds",
    ...(machine.isFounder
      ? [`expected-members ${founders.join(",")}`, `founded-file ${FOUNDED_FILE}`]
      : []),
    ...(machine.shard === 0
      ? []
      : [`shard-id ${machine.shard}`, `first-shard ${firstShard.join(",")}`]),
  ];
  return `node-name ${machine.name}
node-address ${machine.address}
region ${quoteWord(machine.region)}
dir /var/lib/ferrite

cluster-token ${plan.token}
${membership.join("\n")}
gossip-port 7946

# Clients connect to port 6380 with TLS, a certificate and a password. The other client ports stay on loopback.
tls-cert-file cert.pem
tls-key-file key.pem
tls-ca-cert-file ca.pem
tls-crl-file ca.crl
# Clients in Redis Cluster mode, which fail over by themselves, connect to this port in the same way.
cluster-client-tls-port 7380

peer-tls-cert-file peer-cert.pem
peer-tls-key-file peer-key.pem
peer-tls-ca-cert-file peer-ca.pem
peer-tls-crl-file peer-ca.crl

at-rest-encryption yes
at-rest-key-file at-rest.key

# Audit records also go to the journal, which the node's user cannot change.
audit-stdout yes
acl-new-commands deny

# The users of a new cluster. Change them afterwards with \`ferrite user\`.
${plan.users.join("\n")}
`;
}

export function seedsOf({ machines }: ClusterPlan, machine: Machine): string {
  const others = machines.filter((each) => each.shard === machine.shard && each !== machine);
  return others.map((other) => `${peerAddress(other)} # ${other.name}\n`).join("");
}

const HARDENING = `UMask=0077
CapabilityBoundingSet=
NoNewPrivileges=yes
PrivateDevices=yes
PrivateTmp=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectHome=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectSystem=strict
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
SystemCallArchitectures=native
`;

/** Without `limits`, this is deploy/systemd/ferrite.service. */
export function nodeUnit(limits: string): string {
  return `# One node as a service: see docs/operating/running.md.
[Unit]
Description=Ferrite node
After=network-online.target
Wants=network-online.target
# Limit restarts, so that an endless restart loop does not bury the reason for a failed start.
StartLimitIntervalSec=300
StartLimitBurst=5

[Service]
Type=notify
# The node sends its notifications by running systemd-notify.
NotifyAccess=all
User=ferrite
Group=ferrite
ExecStart=ferrite start --config /etc/ferrite/ferrite.conf
# Reloads certificates and keys.
ExecReload=/bin/kill -HUP $MAINPID
Restart=on-failure
RestartSec=1
# A slow start extends this timeout as long as it makes progress.
TimeoutStartSec=60
# shutdown-delay-ms plus 30 s.
TimeoutStopSec=35
KillMode=mixed
# The exit status of a node that was stopped during startup.
SuccessExitStatus=143
WatchdogSec=60
LimitNOFILE=65536
${limits}
# /var/lib/ferrite is the data directory: set \`dir /var/lib/ferrite\` in the configuration.
StateDirectory=ferrite
StateDirectoryMode=0700
ConfigurationDirectory=ferrite
${HARDENING}
[Install]
WantedBy=multi-user.target
`;
}

export function backupUnit(plan: ClusterPlan, { address, region }: Machine): string {
  const isMounted = plan.backups.startsWith("/") && plan.backups !== BACKUPS_DEFAULT;
  return `[Unit]
Description=Ferrite backups
After=network-online.target ferrite.service
Wants=network-online.target
${isMounted ? `RequiresMountsFor=${plan.backups}\n` : ""}
[Service]
User=ferrite
Group=ferrite
WorkingDirectory=/etc/ferrite
# For S3, put the AWS variables into this file.
EnvironmentFile=-/etc/ferrite/backup.env
ExecStart=ferrite backup ${plan.backups}/${region}/ --archive --every 1d --keep 7 --key-file backup.key --host ${address} --cacert ca.pem --cert backup-cert.pem --key backup-key.pem --user backup --login-password-file backup.password
Restart=always
RestartSec=5
${isMounted ? `ReadWritePaths=${plan.backups}` : "StateDirectory=ferrite-backups\nStateDirectoryMode=0700"}
${HARDENING}
[Install]
WantedBy=multi-user.target
`;
}

export function installScript(plan: ClusterPlan, machine: Machine): string {
  const directory = plan.backups.startsWith("/")
    ? `install -d -o ferrite -g ferrite -m 700 ${plan.backups}/${machine.region}\n`
    : "";
  const archiver =
    archiverOf(plan, machine.region) === machine
      ? "systemctl enable ferrite-backup\nsystemctl restart ferrite-backup\n"
      : "";
  return `#!/bin/sh
# Installs and starts ${machine.name}. Run it as root on ${machine.address}, and again to install renewed certificates.
set -eu
cd "$(dirname "$0")"
if ! (PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin && command -v ferrite > /dev/null); then
  echo "systemd would not find ferrite: install it in /usr/local/bin or /usr/bin." >&2
  exit 1
fi
identity() { grep -E '^(node-name|cluster-token) ' "$1" | tr -d '"' | tr -s ' '; }
if [ -e /etc/ferrite/ferrite.conf ] && [ "$(identity ferrite.conf)" != "$(identity /etc/ferrite/ferrite.conf)" ]; then
  echo "/etc/ferrite/ferrite.conf belongs to another node or cluster, so nothing was installed. To discard that node and its data," >&2
  echo "stop ferrite and ferrite-backup, and move /etc/ferrite and /var/lib/ferrite away." >&2
  exit 1
fi
id ferrite > /dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/ferrite --shell /usr/sbin/nologin ferrite
install -d -o ferrite -g ferrite -m 700 /etc/ferrite
put() {
  install -o ferrite -g ferrite -m 600 "$1" "/etc/ferrite/$1.new"
  mv "/etc/ferrite/$1.new" "/etc/ferrite/$1"
}
# These files may have been changed on the machine, and stored data depends on the keys.
for file in ferrite.conf at-rest.key backup.key backup.password; do
  if [ ! -e "/etc/ferrite/$file" ] || cmp -s "$file" "/etc/ferrite/$file"; then
    put "$file"
  else
    echo "/etc/ferrite/$file differs from the one in this folder, and was kept." >&2
  fi
done
for file in *.pem *.crl seeds; do put "$file"; done
if [ -e ${FOUNDED_FILE} ]; then put ${FOUNDED_FILE}; fi
install -m 644 ferrite.service ferrite-backup.service /etc/systemd/system/
${directory}systemctl daemon-reload
systemctl enable --now ferrite
${archiver}`;
}
