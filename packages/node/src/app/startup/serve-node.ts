/**
 * Assembles the client-facing parts of a node: access control, indexes, HTTP and the RESP ports. start-node.ts
 * assembles the replica beneath them.
 */
import { randomInt } from "node:crypto";
import type { FileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import { SemanticCacheIndex } from "../../search/semantic-cache/cache-index.ts";
import type { AtRestService } from "../../security/encryption-at-rest/at-rest-service.ts";
import type { AuditService } from "../../security/audit/audit-service.ts";
import { AGREED_FIELDS } from "../../engine/commands/agreed-settings.ts";
import { isolationRule } from "../../engine/shards/majority.ts";
import type { ShutdownView } from "../../server/commands/server-view.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";
import { ElementIndex } from "../../search/vector-set-index/element-index.ts";
import { startDocumentIndexes } from "./wiring/node-documents.ts";
import { KeyEvents } from "../../server/redis/key-events.ts";
import { formatHostPort } from "../../config/host-port.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { Settings } from "../../config/settings.ts";
import { REDACTED } from "../../config/show.ts";
import type { NodeAddresses } from "./node-handle.ts";
import type { ProbeService } from "../../cluster/failure-detector/probe-service.ts";
import { everyInterval } from "../../platform/os/shared-wakes.ts";
import { Readiness } from "../../cluster/replica/readiness.ts";
import type { Promotion } from "../../cluster/standby/promotion.ts";
import { DEFAULT_USER_NAME } from "../../security/authentication/protected-mode.ts";
import { RECOVERY_POLL_INTERVAL_MS } from "../../security/user-recovery/recovery-service.ts";
import { systemClock } from "../../server/redis/clock.ts";
import { serveGatheredReads } from "../../server/redis/dispatch/gathered-read.ts";
import { RespServer } from "../../server/redis/server.ts";
import { clientLimitProblem } from "./wiring/client-limits.ts";
import { clientTls } from "./wiring/client-tls.ts";
import { CLOCK_NOTICE_INTERVAL_MS, ClockNotice } from "./log-notices.ts";
import {
  applyEdits,
  type ConfiguredUsersPort,
  beginSettings,
  type ConfiguredSettingsParts,
} from "./configured-settings.ts";
import type { AppliedConfig } from "./identity/applied-config-file.ts";
import { changeClusterSettings } from "../../server/commands/server/config/config-set.ts";
import { NODE_ACTOR_ID } from "../../engine/state-machine/batch.ts";
import { pauseAtDeparture, waitForReturnedElements, type Draining } from "./shutdown/draining.ts";
import type { ClusterLinks } from "./boot/join-cluster.ts";
import type { LiveReplicaView } from "./wiring/live-replica-view.ts";
import { NodeAccess } from "./wiring/node-access.ts";
import { attachAtRest } from "./wiring/node-at-rest.ts";
import { CERTIFICATE_FIELDS, type NodeCertificates } from "./wiring/node-certificates.ts";
import { tieringHitRate } from "../../server/commands/tiering-hit-rate.ts";
import { createCheckup } from "./wiring/node-checkup.ts";
import { createGossip } from "./wiring/node-gossip.ts";
import { startHttp } from "./wiring/node-http.ts";
import { serveConsoleData } from "./wiring/console-backend.ts";
import { serveAnswerParts } from "./wiring/semantic-cache-backend.ts";
import type { RunningReplica } from "./boot/open-replica.ts";
import type { Parts } from "./shutdown/parts.ts";
import type { StartProgress } from "./boot/start-progress.ts";
import { clientCommands, type namesForClients } from "./renamed-commands.ts";
import { printEventClasses } from "../../engine/commands/key-event.ts";
import { createShards } from "./wiring/node-shards.ts";
import { memoryRefusal } from "../../server/redis/dispatch/command-runner.ts";

/** Backstops: both steps have their own shorter timeouts (draining.ts, server/redis/limits.ts). */
const HANDOVER_TIMEOUT_MS = 10_000;
const CLIENTS_TIMEOUT_MS = 8_000;
/**
 * Each node starts its client IDs at a random value below this one, so that an ID sent to another node through a load
 * balancer is unlikely to match a client there. After a billion connections, IDs still fit in a signed 32-bit integer.
 */
const FIRST_CLIENT_ID_END = 1_000_000_000;

/** The components that start-node.ts has already created. */
export interface NodeCore {
  readonly config: NodeConfig;
  readonly settings: Settings;
  readonly openFiles: number | null;
  readonly fileSystem: FileSystem;
  readonly logger: Logger;
  readonly certificates: NodeCertificates;
  readonly atRest: AtRestService | null;
  readonly table: CommandTable;
  readonly newNames: ReturnType<typeof namesForClients>;
  readonly links: ClusterLinks;
  readonly running: RunningReplica;
  readonly promotion: Promotion;
  /** Increases at every start. */
  readonly incarnation: number;
  /** Null if the failure detector is off. */
  readonly probes: ProbeService | null;
  readonly view: LiveReplicaView;
  readonly audit: AuditService;
  readonly draining: Draining;
  readonly ending: ShutdownView;
  readonly progress: StartProgress;
}

export interface ServedNode {
  readonly addresses: NodeAddresses;
  readonly readiness: Readiness;
  /** Resolves with null when the initial users are known, or with the error that prevents it. */
  readonly booted: Promise<Error | null>;
}

/** Starts serving, and adds every component that must be closed to `parts`. */
export async function serveNode(core: NodeCore, parts: Parts): Promise<ServedNode> {
  const { config, settings, certificates, links, running, view, audit, atRest, draining } = core;
  const { table, logger } = core;
  const shards = createShards(core, () => memoryRefusal(server));
  parts.add("shards", () => shards.stop());
  const access = new NodeAccess({
    config: () => settings.current(),
    fileSystem: core.fileSystem,
    replica: view,
    table,
    audit,
    atRest,
    logger,
    clients: () => server.clients(),
    unauthenticated: () => server.unauthenticatedCount,
    checking: (client, begins) => server.checkingLogin(client, begins),
  });
  parts.add("password hashing", () => access.close());
  if (atRest !== null) {
    const aclFile = access.file.path;
    const { fileSystem } = core;
    attachAtRest(atRest, {
      settings,
      fileSystem,
      running,
      audit,
      aclFile,
      appliedConfigFile: access.applied.path,
      logger,
    });
    parts.add("encryption keys", () => atRest.close());
  }
  // Invalid user settings fail the start before any client is served.
  await access.check();
  const readiness = new Readiness({
    replica: view,
    isDraining: () => draining.isDraining,
    isDrained: () => draining.isDrained,
    awaitsRaise: () => running.replica.members.table.awaitsRaise,
    lacksKeys: () => running.replica.service.lacksKeys,
    shortage: () => running.replica.service.shortage,
    credentialsRefusal: () => access.credentialsRefusal(),
    delaysRequests: () => running.replica.access.credentialsDelay() !== null,
    certificateWarnings: () => certificates.warnings(),
  });
  const keyEvents = new KeyEvents();
  const elements = new ElementIndex({ state: view, keyEvents: keyEvents, logger });
  parts.add("vector set index", () => elements.close());
  const documents = startDocumentIndexes(running.replica, keyEvents, logger, parts);
  running.replica.searchWith(elements, documents);
  const server: RespServer = new RespServer({
    config,
    checkup: createCheckup(core, () => ({
      answersRefusal: answers.searchRefusal,
      externalSentinels: server.sentinel.externalMonitors,
      tiering: { ...view.tiering(), hitRate: tieringHitRate(server) },
    })),
    ending: core.ending,
    readiness,
    guard: access.access.guard,
    access: access.access.view,
    audit,
    ...clientCommands(table, running.replica, core.newNames),
    elements,
    documents,
    keyEvents,
    replica: view,
    shards,
    certificates,
    ...(atRest === null ? {} : { atRest }),
    settings,
    clock: systemClock,
    logger,
    messages: running.replica.messages,
    sentinelPortOf: (id, isTls) =>
      links.network.sentinelPortsOf(id)?.[isTls ? "tls" : "plain"] ?? null,
    firstClientId: randomInt(1, FIRST_CLIENT_ID_END),
    ...clientTls(certificates, access),
  });
  running.signals.roundDone = () => server.flush();
  running.signals.isSendingBehind = () => server.isSendingBehind;
  view.access.onUsersChanged(() => server.reviewClients());
  pauseAtDeparture(running.replica, server.pause);
  running.replica.listenToKeys(server.keyEvents);
  running.replica.countLookups(server.lookups);
  running.signals.keysExpired = (count) => (server.counters.expiredKeys += count);
  running.signals.keysEvicted = (count) => (server.counters.evictedKeys += count);
  running.signals.delays.listener = (cause, tookMs) => server.watch.delayed(cause, tookMs);
  followSettings(core, { server, access });
  serveGatheredReads(server, table);
  const answers: SemanticCacheIndex = new SemanticCacheIndex({
    state: view,
    shards: server.shards,
    keyEvents: server.keyEvents,
    cold: running.replica.tiering,
    logger,
  });
  running.replica.eviction.indexBytes = () =>
    documents.usedBytes + elements.vectorBytes + answers.vectorBytes;
  serveAnswerParts(server, answers);
  serveConsoleData(server);
  parts.add("semantic cache index", () => answers.close());
  parts.add("return of popped elements", async () => {
    if (await waitForReturnedElements(running.replica)) return;
    logger.warn(
      "shutting down before blocking pops were confirmed; elements popped for disconnected " +
        "clients may be lost",
    );
  });
  let { httpPort } = config;
  const gossip = await createGossip(core, { server: () => server, httpPort: () => httpPort });
  if (gossip !== null) {
    view.gossip = gossip;
    parts.add("gossip", () => gossip.close());
  }
  const http = await startHttp({
    config,
    settings,
    view,
    running,
    peers: links.network,
    gossip,
    probes: core.probes,
    server,
    shards,
    access,
    audit,
    certificates,
    atRest,
    readiness,
    draining,
    progress: core.progress,
    openFilesMax: core.openFiles,
    answers,
    logger,
  });
  if (http !== null) {
    httpPort = http.address.port;
    parts.add("HTTP server", () => http.close());
  }
  const resp = await server.start();
  const { tlsAddresses } = server;
  const tlsPort = tlsAddresses[0]?.port ?? config.tlsPort;
  settings.adopt({ ...config, port: resp.at(0)?.port ?? null, tlsPort });
  parts.add("RESP server", () => server.stop(), CLIENTS_TIMEOUT_MS);
  running.start();
  const clockNotice = new ClockNotice(logger);
  const checkClock = (): void => clockNotice.look(view.clockOffsetMs());
  parts.add("clock monitor", everyInterval(CLOCK_NOTICE_INTERVAL_MS, checkClock));
  const pollRecovery = (): void => void access.recovery.poll();
  parts.add("user recovery", everyInterval(RECOVERY_POLL_INTERVAL_MS, pollRecovery));
  const booting = new AbortController();
  parts.add("first users", () => booting.abort());
  const { signal } = booting;
  const configured: ConfiguredSettingsParts = {
    settings: running.replica.settings,
    change: (changes) => changeClusterSettings(server, changes, NODE_ACTOR_ID),
    changeNewCommands: (policy) => access.access.view.setNewCommandsPolicy(policy, null),
    onMembersChanged: (listener) => running.replica.members.onChanged(listener),
    featureLevel: () => view.membership.featureLevel(),
    configured: config,
    logger,
    signal,
  };
  const applyConfig = async (
    users: ConfiguredUsersPort,
    last: AppliedConfig | null,
  ): Promise<AppliedConfig> => {
    await beginSettings(configured);
    if (!signal.aborted) await new Promise<void>((resolve) => shards.start(resolve));
    return applyEdits(configured, users, last);
  };
  const booted = access.boot(signal, applyConfig).then(
    () => null,
    (error: Error) => error,
  );
  void booted.then(() => {
    // Without HTTP, no client can query this node's semantic cache directly.
    if (http !== null) answers.beginIfMany(Math.random);
  });
  const handOver = (): Promise<void> => draining.handOver(running.replica, config);
  parts.add("leadership", handOver, HANDOVER_TIMEOUT_MS);
  parts.add("read lease", () => running.replica.followerLease.stop());
  if (gossip !== null) {
    gossip.beginAfter(booted);
    parts.add("farewell", () => gossip.leave());
  }
  return {
    addresses: {
      resp: resp.map(formatHostPort),
      tls: tlsAddresses.map(formatHostPort),
      peer: links.address,
      http: http === null ? null : formatHostPort(http.address),
    },
    readiness,
    booted,
  };
}

/** Connects CONFIG GET and CONFIG SET to the components that use the settings. */
function followSettings(
  core: NodeCore,
  { server, access }: { readonly server: RespServer; readonly access: NodeAccess },
): void {
  const { settings, certificates, audit, links, running, view, logger } = core;
  for (const field of AGREED_FIELDS) {
    settings.showAgreed(field, () => String(view.settings.current[field]));
  }
  settings.showAgreed("defaultReadConsistency", () => view.settings.defaultConsistency);
  settings.showAgreed("isolatedShards", () => {
    const { isolatedShards } = view.settings.current;
    const { record } = running.replica.machine.shards;
    if (record !== null) return isolationRule(record.map, isolatedShards);
    return isolatedShards === "serve" ? "serve" : "majority";
  });
  settings.showAutomatic("readConsistency", () => view.settings.defaultConsistency);
  settings.showAutomatic("leaseReads", () =>
    view.settings.defaultConsistency === "lease" ? "yes" : "no",
  );
  settings.showAgreed("notifyKeyspaceEvents", () => {
    const { keyspaceEvents } = view.settings.current;
    return keyspaceEvents === undefined ? undefined : printEventClasses(keyspaceEvents);
  });
  settings.isSharded = () => server.shards.isSharded;
  settings.showAgreed("aclNewCommands", () => view.access.users().knownCommands?.policy);
  settings.showAgreed("requirepass", () => {
    const passwords = view.access.users().get(DEFAULT_USER_NAME)?.passwords ?? [];
    return passwords.length > 0 ? REDACTED : "";
  });
  settings.checkBefore(["maxClients", "maxClientsReserved"], (next) => {
    return Promise.resolve(clientLimitProblem(next, core.openFiles));
  });
  settings.checkBefore(CERTIFICATE_FIELDS, (next) => certificates.prepare(next));
  settings.onChange((changed, fields) => {
    certificates.applyConfig(changed);
    server.applyConfig(changed, fields);
    access.applyConfig(changed, fields);
    audit.applySettings(changed);
    if (fields.has("peerAllowedSan") || fields.has("tlsCloseExpired")) links.network.reviewLinks();
    if (fields.has("region") || fields.has("availabilityZone")) links.network.announce();
    running.replica.access.maxStalenessMs = changed.aclMaxStalenessMs;
    running.replica.eviction.limits.own = changed.maxMemoryBytes;
    running.replica.eviction.samples = changed.maxMemorySamples;
    running.useCounting.logFactor = changed.lfuLogFactor;
    running.useCounting.decayMinutes = changed.lfuDecayMinutes;
    if (fields.has("logLevel")) logger.level = changed.logLevel;
  });
}
