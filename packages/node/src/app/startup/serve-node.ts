/**
 * Assembles the client-facing parts of a node: access control, indexes, HTTP and the RESP ports. start-node.ts
 * assembles the replica beneath them.
 */
import { SemanticCacheIndex } from "../../search/semantic-cache/cache-index.ts";
import { AGREED_FIELDS } from "../../engine/commands/agreed-settings.ts";
import { isolationRule } from "../../engine/shards/slot-map.ts";
import { ElementIndex } from "../../search/vector-set-index/element-index.ts";
import { KeyEvents } from "../../server/redis/key-events.ts";
import { formatHostPort } from "../../config/host-port.ts";
import { dataLimitOf, enforcedMaxMemory, mayFreeMemory } from "../../config/max-memory.ts";
import { REDACTED } from "../../config/show.ts";
import { everyInterval } from "../../platform/os/shared-wakes.ts";
import { Readiness } from "../../cluster/replica/readiness.ts";
import type { Promotion } from "../../cluster/standby/promotion.ts";
import { DEFAULT_USER_NAME } from "../../security/authentication/protected-mode.ts";
import { RECOVERY_POLL_INTERVAL_MS } from "../../security/user-recovery/recovery-service.ts";
import { systemClock, type HostOptions } from "../../server/redis/client/connection-host.ts";
import { serveGatheredReads } from "../../server/redis/dispatch/late-requests.ts";
import { RespServer } from "../../server/redis/server.ts";
import { clientLimitProblem } from "./boot/client-limits.ts";
import { ClientIds } from "./identity/client-ids.ts";
import { INCARNATIONS_PER_START, reserveStart } from "./identity/identity.ts";
import { startHttp } from "./wiring/node-http.ts";
import { CLOCK_NOTICE_INTERVAL_MS, ClockNotice } from "./log-notices.ts";
import { applyEdits, beginSettings, type ConfiguredSettingsParts } from "./configured-settings.ts";
import { changeClusterSettings } from "../../server/commands/server/config/config-set.ts";
import { NODE_ACTOR_ID } from "../../engine/state-machine/batch.ts";
import { pauseAtDeparture, waitForReturnedElements } from "./shutdown/draining.ts";
import { NodeAccess } from "./wiring/node-access.ts";
import { attachAtRest } from "./wiring/node-at-rest.ts";
import { CERTIFICATE_FIELDS } from "./boot/node-certificates.ts";
import { tieringHitRate } from "../../server/commands/tiering-hit-rate.ts";
import { createGossip } from "./wiring/node-gossip.ts";
import { serveConsoleData, serveAnswerParts } from "./wiring/http-backends.ts";
import { printEventClasses } from "../../engine/commands/key-event.ts";
import { createShards } from "./wiring/node-membership.ts";
import { memoryRefusal } from "../../server/redis/dispatch/refusals.ts";
import { AT_REST_OFF } from "../../security/encryption-at-rest/at-rest-view.ts";
import type { LiveNode } from "../../diagnostics/doctor/checked-node.ts";
import { NodeCheckup } from "../../diagnostics/doctor/checkup.ts";
import { hasEvictable } from "../../engine/commands/memory-refusals.ts";
import { ClockSteps } from "../../platform/os/clock-steps.ts";
import { writeCeiling } from "../../engine/state-machine/budget/budget.ts";
import { memoryLimit } from "../../platform/os/memory-limit.ts";
import { DocumentIndexes } from "../../search/document-index/document-indexes.ts";
import type { RunningNode } from "./wiring/running-node.ts";
import { ShutdownCommand } from "./shutdown/node-shutdown.ts";
import { UNSUPPORTED_COMMANDS } from "../../engine/commands/registry/unsupported-commands.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";
import { didYouMean } from "../../config/did-you-mean.ts";
import type { RenamedCommand } from "../../config/node-config.ts";
import { RenamedWrites } from "../../cluster/replica/writes/renamed-writes.ts";
import type { WritePath } from "../../cluster/replica/write-path.ts";
import { encodeRenames } from "../../engine/state-machine/scripts/script-renames.ts";
import { sha1 } from "../../platform/os/sha1.ts";
import { StartError } from "./errors.ts";

/** Returns the table with the new names, and a write path that translates them back. */
function clientCommands(
  table: CommandTable,
  path: WritePath,
  newNames: ReadonlyMap<string, string>,
): Pick<HostOptions, "table" | "writePath"> {
  if (newNames.size === 0) return { table, writePath: path };
  const ownNames = new Map([...newNames].map(([own, shown]) => [shown, own]));
  ownNames.delete("");
  return {
    table: table.renamed(newNames, encodeRenames(newNames, sha1)),
    writePath: new RenamedWrites(path, ownNames),
  };
}

/**
 * `rename-command`. It affects only this node's clients and their scripts; the Raft log, ACL rules and the audit log use the original
 * names.
 * Maps original names to new ones. An empty name disables the command. @throws StartError WRONG_COMMAND, because a typo
 * would leave a command enabled
 */
export function namesForClients(
  table: CommandTable,
  renamed: readonly RenamedCommand[],
): ReadonlyMap<string, string> {
  const foreseen = new Set(UNSUPPORTED_COMMANDS.map(([name]) => name));
  const names = new Set(table.commands.map(({ name }) => name));
  const newNames = new Map<string, string>();
  for (const { from, to, source } of renamed) {
    const refuse = (why: string): StartError =>
      new StartError("WRONG_COMMAND", `${source}: rename-command ${from}: ${why}`);
    const own = from.toLowerCase();
    const shown = Buffer.from(to, "utf8").toString("latin1").toLowerCase();
    if (own.includes("|"))
      throw refuse("only a top-level command can be renamed; use ACL rules for subcommands");
    // A Redis command that this version lacks is unavailable anyway.
    if (!names.has(own) && foreseen.has(own)) continue;
    if (!names.delete(own)) throw refuse(`there is no such command${didYouMean(own, names)}`);
    if (names.has(shown)) throw refuse("another command has its new name");
    if (shown !== "") names.add(shown);
    newNames.set(own, shown);
  }
  return newNames;
}

/** The bound addresses, as host:port. */
export interface NodeAddresses {
  readonly resp: readonly string[];
  /** RESP over TLS; empty without a certificate or when it is off. */
  readonly tls: readonly string[];
  /** Null if the peer port is not open. */
  readonly peer: string | null;
  /** Null when HTTP is off. */
  readonly http: string | null;
}

/** Collects the facts about this node that FERRITE.DOCTOR checks. */
function createCheckup(
  node: RunningNode,
  services: () => Pick<
    LiveNode,
    "answersRefusal" | "externalSentinels" | "misdirectedClient" | "tiering" | "tenants"
  >,
): NodeCheckup {
  const { settings, view, atRest, audit, certificates } = node;
  const clockSteps = new ClockSteps();
  return new NodeCheckup(
    () => settings.current(),
    () => ({
      users: view.access.users(),
      atRest: atRest ?? AT_REST_OFF,
      audit,
      disk: view.disk(),
      certificates: certificates.health(),
      clientCertificate: certificates.clients?.current().certificate ?? null,
      usedBytes: view.keyspace.usedBytes,
      hasEvictable: hasEvictable(view.settings.current.maxMemoryPolicy, view.keyspace),
      residentBytes: process.memoryUsage.rss(),
      clockStepMs: clockSteps.sumMs(),
      clockOffsetMs: view.clockOffsetMs(),
      defaultConsistency: view.settings.defaultConsistency,
      suspendedHolders: view.leases().suspended,
      ...services(),
      nowMs: systemClock.nowMs(),
    }),
    node.links.network,
  );
}

/** A new index starts to build, and a dropped one is freed, within this time even if no client searches. */
const REFRESH_INTERVAL_MS = 1000;

/** Connects the contents of the FT indexes to the replica. */
function startDocumentIndexes(
  { replica, logger, parts }: RunningNode,
  keyEvents: KeyEvents,
): DocumentIndexes {
  const memory = { processBytes: memoryLimit().bytes, heapBytes: Infinity };
  const documents = new DocumentIndexes({
    state: {
      get keyspace() {
        return replica.keyspace;
      },
      definitions: () => replica.machine.searchIndexes.all(),
      isCaughtUp: () => replica.service.isCaughtUp,
      ceilingBytes: () => writeCeiling(replica.eviction.limits.own, memory),
      mayBlock: () => replica.busy.commandBegins(),
    },
    keyEvents,
    cold: replica.tiering,
    logger,
  });
  const stopRefreshing = everyInterval(REFRESH_INTERVAL_MS, () => documents.refresh());
  parts.add("search indexes", () => {
    stopRefreshing();
    return documents.close();
  });
  return documents;
}

/** Backstops: both steps have their own shorter timeouts (draining.ts, server/redis/limits.ts). */
const HANDOVER_TIMEOUT_MS = 10_000;
const CLIENTS_TIMEOUT_MS = 8_000;

function clientIdsOf(node: RunningNode): ClientIds {
  const { config, identity, links, replica, fileSystem, logger } = node;
  return new ClientIds({
    shardId: config.shardId,
    nodeId: identity.id,
    founders: links.genesis.members.map(({ id }) => id),
    start: node.incarnation / INCARNATIONS_PER_START,
    addedBy: () => replica.members.table.get(identity.id)?.since ?? 0,
    reserveStart: (start) => {
      try {
        reserveStart(fileSystem, config.dataDir, start);
      } catch (error) {
        logger.warn(
          { err: error },
          "cannot update identity.json, so client IDs may repeat after a restart; check the disk",
        );
      }
    },
  });
}

export interface ServedNode {
  readonly addresses: NodeAddresses;
  readonly readiness: Readiness;
  /** Resolves with null when the initial users are known, or with the error that prevents it. */
  readonly booted: Promise<Error | null>;
}

/** `newNames` is the result of `namesForClients`. */
export async function serveNode(
  node: RunningNode,
  promotion: Promotion,
  newNames: ReadonlyMap<string, string>,
): Promise<ServedNode> {
  const { config, settings, certificates, links, running, replica, view, audit, atRest } = node;
  const { table, logger, draining, parts } = node;
  const shards = createShards(node, promotion, () => memoryRefusal(server));
  parts.add("shards", () => shards.stop());
  const access: NodeAccess = new NodeAccess(node, () => server);
  parts.add("password hashing", () => access.close());
  if (atRest !== null) attachAtRest(node, atRest, access);
  // Invalid user settings fail the start before any client is served.
  await access.check();
  const readiness = new Readiness({
    replica: view,
    isDraining: () => draining.isDraining,
    isDrained: () => draining.isDrained,
    awaitsRaise: () => replica.members.table.awaitsRaise,
    lacksKeys: () => replica.service.lacksKeys,
    rejoiningNames: () => links.network.rejoiningNames(),
    shortage: () => replica.service.shortage,
    credentialsRefusal: () => access.state.credentialsRefusal(),
    delaysRequests: () => replica.access.credentialsDelay() !== null,
    certificateWarnings: () => certificates.warnings(),
  });
  const keyEvents = new KeyEvents();
  const elements = new ElementIndex({ state: view, keyEvents, logger });
  parts.add("vector set index", () => elements.close());
  const documents = startDocumentIndexes(node, keyEvents);
  replica.readRunner.searchWith(elements, documents);
  const credentials = certificates.clients;
  const clientIds = clientIdsOf(node);
  const server: RespServer = new RespServer({
    config,
    checkup: createCheckup(node, () => ({
      answersRefusal: answers.searchRefusal,
      externalSentinels: server.sentinel.externalMonitors,
      misdirectedClient: server.misdirectedClients.recentAddress,
      tiering: { ...view.tiering(), hitRate: tieringHitRate(server) },
      tenants: {
        keyspace: view.keyspace,
        quotas: view.settings.quotas,
        memoryRefusal: server.memoryRefusal(),
        slowCommands: server.watch.slowLog.newest(Infinity),
        accounts: server.userAccounts(),
        clusterNowMs: view.logicalNowMs(),
        monotonicMs: performance.now(),
      },
    })),
    ending: new ShutdownCommand({ ending: node.ending, draining, delayMs: config.shutdownDelayMs }),
    readiness,
    guard: access.access.guard,
    access: access.access.view,
    audit,
    ...clientCommands(table, replica, newNames),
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
    messages: replica.messages,
    sentinelPortOf: (id, isTls) =>
      links.network.sentinelPortsOf(id)?.[isTls ? "tls" : "plain"] ?? null,
    nextClientId: () => clientIds.next(),
    peerClusterPorts: (name) => links.network.clusterPortsOf(name),
    ...(credentials === null ? {} : { tls: { credentials, logins: access.access.certificates } }),
  });
  running.signals.roundDone = () => server.flush();
  running.signals.isSendingBehind = () => server.flushRound.isBehind;
  view.access.onUsersChanged(() => server.connected.review());
  pauseAtDeparture(replica, server.pause);
  replica.machine.changes.changeListener = server.keyEvents;
  replica.readRunner.lookups = server.lookups;
  running.signals.keysExpired = (count) => (server.counters.expiredKeys += count);
  running.signals.userRuns = (userId) => server.accounts.apply(userId);
  running.signals.lastLongRun = () => server.accounts.lastLongRun;
  running.signals.keysEvicted = (count) => (server.counters.evictedKeys += count);
  running.signals.delayed = (cause, tookMs) => server.watch.delayed(cause, tookMs);
  followSettings(node, server, access);
  serveGatheredReads(server, table);
  const answers: SemanticCacheIndex = new SemanticCacheIndex({
    state: view,
    shards: server.shards,
    keyEvents: server.keyEvents,
    cold: replica.tiering,
    logger,
  });
  replica.eviction.indexBytes = () =>
    documents.usedBytes + elements.vectorBytes + answers.vectorBytes;
  serveAnswerParts(server, answers);
  serveConsoleData(server);
  parts.add("semantic cache index", () => answers.close());
  parts.add("return of popped elements", async () => {
    if (await waitForReturnedElements(replica)) return;
    logger.warn(
      "shutting down before blocking pops were confirmed; elements popped for disconnected " +
        "clients may be lost",
    );
  });
  let { httpPort } = config;
  const gossip = await createGossip(node, server, () => httpPort);
  if (gossip !== null) {
    view.gossip = gossip;
    parts.add("gossip", () => gossip.close());
  }
  const http = await startHttp({ ...node, server, shards, access, readiness, answers, gossip });
  if (http !== null) {
    httpPort = http.address.port;
    parts.add("HTTP server", () => http.close());
  }
  const resp = await server.start();
  const { tlsAddresses } = server.acceptor.listeners;
  const tlsPort = tlsAddresses[0]?.port ?? config.tlsPort;
  settings.adopt({ ...settings.current(), port: resp.at(0)?.port ?? null, tlsPort });
  parts.add("RESP server", () => server.stop(), CLIENTS_TIMEOUT_MS);
  const applyMemoryLimit = deferMemoryLimit(node);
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
    replica,
    change: (changes) => changeClusterSettings(server, changes, NODE_ACTOR_ID),
    changeNewCommands: (policy) => access.access.view.setNewCommandsPolicy(policy, null),

    configured: config,
    logger,
    signal,
  };
  const applyConfig: Parameters<NodeAccess["boot"]>[1] = async (users, last) => {
    await beginSettings(configured);
    if (!signal.aborted) await new Promise<void>((resolve) => shards.start(resolve));
    return applyEdits(configured, users, last);
  };
  const booted = access.boot(signal, applyConfig).then(
    () => null,
    (error: Error) => error,
  );
  void booted.then((problem) => {
    if (problem === null) applyMemoryLimit();
    // Without HTTP, no client can query this node's semantic cache directly.
    if (http !== null) answers.beginIfMany(Math.random);
  });
  const handOver = (): Promise<void> => draining.handOver(replica, config);
  parts.add("leadership", handOver, HANDOVER_TIMEOUT_MS);
  parts.add("read lease", () => replica.followerLease.stop());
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
function followSettings(node: RunningNode, server: RespServer, access: NodeAccess): void {
  const { settings, certificates, audit, links, running, replica, view, logger } = node;
  for (const field of AGREED_FIELDS) {
    settings.showAgreed(field, () => String(view.settings.current[field]));
  }
  settings.showAgreed("defaultReadConsistency", () => view.settings.defaultConsistency);
  settings.showAgreed("isolatedShards", () => {
    const { isolatedShards } = view.settings.current;
    const { record } = replica.machine.shards;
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
  settings.showAgreed("aclNewCommands", () => view.access.users().knownCommands?.policy);
  settings.showAgreed("requirepass", () => {
    const passwords = view.access.users().get(DEFAULT_USER_NAME)?.passwords ?? [];
    return passwords.length > 0 ? REDACTED : "";
  });
  settings.checkBefore(["maxClients", "maxClientsReserved"], (next) =>
    Promise.resolve(clientLimitProblem(next, node.openFiles)),
  );
  settings.checkBefore(CERTIFICATE_FIELDS, (next) => certificates.prepare(next));
  settings.onChange((changed, fields) => {
    certificates.applyConfig(changed);
    server.applyConfig(changed, fields);
    access.applyConfig(changed, fields);
    audit.applySettings(changed);
    if (fields.has("peerAllowedSan") || fields.has("tlsCloseExpired")) links.network.reviewLinks();
    if (fields.has("region") || fields.has("availabilityZone")) links.network.announce();
    replica.access.maxStalenessMs = changed.aclMaxStalenessMs;
    replica.eviction.limits.own = dataLimitOf(changed);
    replica.eviction.samples = changed.maxMemorySamples;
    running.useCounting.logFactor = changed.lfuLogFactor;
    running.useCounting.decayMinutes = changed.lfuDecayMinutes;
    if (fields.has("logLevel")) logger.level = changed.logLevel;
  });
  followMaxMemory(node);
}

/**
 * Keeps this node's limit from evicting keys until the returned function is called. A restart may lower `maxmemory` and add `maxdisk`,
 * and the cluster learns of the quota only after the start.
 */
function deferMemoryLimit({ settings, replica }: RunningNode): () => void {
  let isDeferred = true;
  replica.eviction.limits.ownApplies = () =>
    !isDeferred &&
    mayFreeMemory(settings.current(), replica.machine.settings.current.maxMemoryPolicy);
  return () => void (isDeferred = false);
}

/** Changes this node's limit in the step that applies the cluster's, so that eviction never sees a new policy with the former limit. */
function followMaxMemory({ config, settings, replica, logger }: RunningNode): void {
  settings.showAgreed("maxMemoryBytes", () => replica.settings.current.maxMemoryBytes?.toString());
  let followedBytes: number | undefined;
  replica.machine.settings.onChanged = () => {
    const clusterBytes = replica.settings.current.maxMemoryBytes;
    if (clusterBytes === followedBytes) return;
    followedBytes = clusterBytes;
    const enforcedBytes = enforcedMaxMemory(clusterBytes, config, memoryLimit().bytes);
    settings.enforceMaxMemory(enforcedBytes);
    if (clusterBytes === undefined || enforcedBytes === clusterBytes) return;
    logger.warn(
      { clusterBytes, enforcedBytes },
      "the cluster's maxmemory does not fit into this node's memory, so the node enforces a " +
        "lower limit; give it more memory or lower maxmemory",
    );
  };
  replica.machine.settings.onChanged();
}
