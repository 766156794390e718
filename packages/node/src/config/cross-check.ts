/**
 * Finds settings that are valid alone but conflict with each other. CONFIG SET runs the same checks before it changes
 * anything.
 */
import { checkAtRest } from "./table/at-rest-settings.ts";
import type { ConfigProblem } from "./config-error.ts";
import { formatBytes } from "./kinds/value-kinds.ts";
import { numberedNames, hasPeersOrSeeds } from "./founders.ts";
import { parseHostPort } from "./host-port.ts";
import type { NodeConfig } from "./node-config.ts";
import { clientTlsFiles, peerTlsFiles } from "./tls-files.ts";
import { SETTINGS, type SettingField } from "./schema.ts";
import { PEER_FRAME_OVERHEAD_BYTES } from "./table/cluster-settings.ts";

/** The election timeout must span at least this many heartbeats. */
const HEARTBEATS_PER_ELECTION_MIN = 3;

/** Returns every conflict. `sourceOf` returns where a value was configured. */
export function crossCheck(
  config: NodeConfig,
  sourceOf: (field: SettingField) => string,
): readonly ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const report = (field: SettingField, text: string): void => {
    const { name } = SETTINGS[field];
    problems.push({ setting: name, source: sourceOf(field), text: `${name}: ${text}` });
  };
  const electionMinMs = config.heartbeatIntervalMs * HEARTBEATS_PER_ELECTION_MIN;
  if (config.electionTimeoutMs < electionMinMs) {
    report(
      "electionTimeoutMs",
      `must be at least ${HEARTBEATS_PER_ELECTION_MIN} times heartbeat-interval-ms, that is ${electionMinMs}`,
    );
  }
  const bulkMax = config.peerFrameBytesMax - PEER_FRAME_OVERHEAD_BYTES;
  if (config.protoMaxBulkBytes > bulkMax) {
    report(
      "protoMaxBulkBytes",
      `must be at most peer-frame-bytes-max minus ${formatBytes(PEER_FRAME_OVERHEAD_BYTES)}, ` +
        `that is ${bulkMax}`,
    );
  }
  if (config.clientQueryBufferBytesMax < config.protoMaxBulkBytes) {
    report("clientQueryBufferBytesMax", "must be at least proto-max-bulk-len");
  }
  checkPorts(config, report);
  checkTls(config, report);
  checkAtRest(config, report);
  if (config.aclFile !== null && (config.firstUsers ?? []).length > 0) {
    report(
      "aclFile",
      "cannot be combined with user lines, because both define the users; remove one of them",
    );
  }
  if (hasPeersOrSeeds(config)) checkPeers(config, report);
  if (config.expectedMembers !== null) checkExpectedMembers(config, report);
  if (config.foundedFile?.startsWith(`${config.dataDir}/`) === true)
    report("foundedFile", "must be outside dir, because it has to outlast the data directory");
  if (hasPeerPort(config)) checkPeerTls(config, report);
  if (config.shardId !== 0 && config.firstShard.length === 0 && config.firstShardFile === null) {
    report("shardId", "needs first-shard, the nodes that this group asks to join");
  }
  if ((config.shardId !== 0 || config.shards > 1) && !hasPeerPort(config)) {
    report(
      config.shardId === 0 ? "shards" : "shardId",
      "needs a peer port and peer-tls-cert-file, because shards use mutual TLS",
    );
  }
  return problems;
}

type Report = (field: SettingField, text: string) => void;

/** Incomplete TLS settings are an error, so that a TLS port is never silently missing. */
function checkTls(config: NodeConfig, report: Report): void {
  const files = clientTlsFiles(config);
  if (files === null && (config.tlsCertFile !== null || config.tlsKeyFile !== null)) {
    const missing: SettingField = config.tlsCertFile === null ? "tlsCertFile" : "tlsKeyFile";
    report(missing, "is missing: a certificate and its key must be set together");
  }
  if (files === null) {
    const forgotten = config.tlsCertFile === null && config.tlsKeyFile === null;
    if (forgotten && config.tlsPort !== null && config.tlsPort !== 0) {
      report("tlsPort", "needs tls-cert-file and tls-key-file");
    }
    if (config.httpTls) report("httpTls", "needs tls-cert-file and tls-key-file");
  }
  if (config.requireTls && (files === null || config.tlsPort === null)) {
    report(
      "requireTls",
      "needs a tls-port with tls-cert-file and tls-key-file, or no client could connect",
    );
  }
  const hasAuthorities = config.tlsCaCertFile !== null || config.tlsCaCertDirectory !== null;
  const asked = hasAuthorities && config.tlsAuthClients !== "no";
  if (config.tlsAuthClientsUser !== "off" && !asked) {
    report(
      "tlsAuthClientsUser",
      "needs client certificates: set tls-ca-cert-file, and tls-auth-clients yes or optional",
    );
  }
  if ((config.auditSyslogCertFile === null) !== (config.auditSyslogKeyFile === null)) {
    const isCertMissing = config.auditSyslogCertFile === null;
    report(
      isCertMissing ? "auditSyslogCertFile" : "auditSyslogKeyFile",
      "is missing: a certificate and its key must be set together",
    );
  }
  if (config.tlsCrlFile !== null && !hasAuthorities) {
    report("tlsCrlFile", "needs tls-ca-cert-file: revocation lists are signed by a CA");
  }
}

/** True with peers, and for a single node that others may join. */
function hasPeerPort(config: NodeConfig): boolean {
  return config.peerPort !== null && (hasPeersOrSeeds(config) || config.peerTlsCertFile !== null);
}

function checkPeerTls(config: NodeConfig, report: Report): void {
  const files = peerTlsFiles(config);
  if (files !== null && (files.caFile !== null || files.caDirectory !== null)) return;
  const missing = [
    ["peerTlsCertFile", config.peerTlsCertFile ?? config.tlsCertFile],
    ["peerTlsKeyFile", config.peerTlsKeyFile ?? config.tlsKeyFile],
    ["peerTlsCaCertFile", files?.caFile ?? config.peerTlsCaCertFile ?? config.tlsCaCertFile],
  ].flatMap(([field, value]) => (value === null ? [field as SettingField] : []));
  if (!hasPeersOrSeeds(config)) {
    const names = missing.map((field) => SETTINGS[field].name).join(", ");
    report("peerTlsCertFile", `is set, which allows other nodes to join; missing: ${names}`);
    return;
  }
  report(
    settingOfOthers(config),
    "are set, and nodes connect to each other only over mutual TLS; missing: " +
      `${missing.map((field) => SETTINGS[field].name).join(", ")}. Create certificates with ` +
      `\`ferrite certs init\` and \`ferrite certs node ${config.nodeName}\`, then set them`,
  );
}

function settingOfOthers({ peers, seeds }: NodeConfig): SettingField {
  if (peers.length > 0) return "peers";
  return seeds.length > 0 ? "seeds" : "seedsFile";
}

/** A duplicate port is reported for the later setting in the list. */
function checkPorts(config: NodeConfig, report: Report): void {
  const ports: readonly (readonly [SettingField, number | null])[] = [
    ["port", config.port],
    ["httpPort", config.httpPort],
    ["answersPort", config.answersPort],
    ["tlsPort", config.tlsPort],
    ["sentinelPort", config.sentinelPort],
    ["sentinelTlsPort", config.sentinelTlsPort],
    ["clusterClientPort", config.clusterClientPort],
    ["clusterClientTlsPort", config.clusterClientTlsPort],
    ["peerPort", hasPeerPort(config) ? config.peerPort : null],
  ];
  if (config.answersPort !== null && config.httpPort === null) {
    report("answersPort", "needs http-port, which serves the same requests");
  }
  if (config.sentinelTlsPort !== null && (config.tlsPort ?? 0) === 0) {
    report("sentinelTlsPort", "needs a fixed tls-port, to which it sends clients");
  }
  const hasTls = config.tlsPort !== null && config.tlsCertFile !== null;
  if (config.clusterClientTlsPort !== null && !hasTls) {
    report("clusterClientTlsPort", "needs tls-port and its certificate");
  }
  if (config.sentinelPort !== null && parseHostPort(config.clientAnnounce)?.port === 0) {
    report("sentinelPort", "needs a fixed port or client-announce, to which it sends clients");
  }
  const taken = new Map<number, SettingField>();
  for (const [field, port] of ports) {
    if (port === null || port === 0) continue;
    const other = taken.get(port);
    if (other === undefined) taken.set(port, field);
    else report(field, `is the same as ${SETTINGS[other].name} (${port})`);
  }
}

function checkPeers(config: NodeConfig, report: Report): void {
  if (config.peerPort === null) {
    report("peerPort", "is no, but the other nodes need a port to reach this node");
  }
  for (const peer of config.peers) {
    if (parseHostPort(peer.address)?.port === 0) {
      report("peers", `${peer.name} has port 0; the port of a peer must be known`);
    }
    if (peer.address === config.peerAnnounce) {
      report("peers", `${peer.name} has this node's own address ${peer.address}`);
    }
  }
}

function checkExpectedMembers(config: NodeConfig, report: Report): void {
  const { expectedMembers, nodeName } = config;
  if (!hasPeersOrSeeds(config)) {
    report("expectedMembers", "needs seeds or peers to find the other nodes");
  }
  if (
    typeof expectedMembers === "object" &&
    expectedMembers?.length === 1 &&
    config.foundedFile === null
  ) {
    report(
      "expectedMembers",
      "needs founded-file with a single name, or the founder could form a second cluster after losing its disk",
    );
  }
  if (typeof expectedMembers === "number" && numberedNames(nodeName, expectedMembers) === null) {
    report(
      "expectedMembers",
      `is a number, but the node name "${nodeName}" does not end in an ordinal: list the names ` +
        "of the founding members instead",
    );
  }
}
