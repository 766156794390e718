/**
 * Connects safe mode to a real node: its files, peers, client ports, operator, log and audit log. In safe mode, a node
 * that has crashed repeatedly in one logged command stops before it. An operator then retries the command, or has all
 * members vote to skip it.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { FileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import {
  positionText,
  type CommandPosition,
} from "../../../cluster/replica/safe-mode/command-position.ts";
import type { LogRest } from "../../../cluster/replica/safe-mode/logged-command.ts";
import { REPLY_AGE_MS_MAX, SafeMode } from "../../../cluster/replica/safe-mode/safe-mode.ts";
import type { SkipVote } from "../../../cluster/replica/safe-mode/skip-votes.ts";
import type { Transport, TransportEvents } from "../../../cluster/replica/transport.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { MemberLinks } from "../../../engine/membership/membership-ports.ts";
import { linkedMembers } from "../../../engine/membership/membership-service.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import type { LiveCredentials } from "../../../platform/tls/live-credentials.ts";
import type { AuditService } from "../../../security/audit/audit-service.ts";
import type { AuditEvent, AuditTrail } from "../../../security/audit/audit-trail.ts";
import * as operator from "./operator-requests.ts";
import { ProgressRecorder } from "./progress-recorder.ts";
import { loadVotes, saveVotes, type StateDirectory } from "./state-files.ts";
import type { Socket } from "node:net";
import { createSecureContext, TLSSocket } from "node:tls";
import { Listeners } from "../../../server/redis/listeners/listeners.ts";
import { serverContextOptions } from "../../../server/redis/tls/tls-context.ts";

export const NOTICE_CONNECTIONS_MAX = 64;
const NOTICE_CONNECTION_MS_MAX = 2000;

/**
 * The client ports of a node in safe mode. They parse nothing and reply with one error, which `ferrite doctor` shows.
 * Returns a function that closes the ports. `isLocal` is true for a client on this machine.
 */
async function listenWithNotice(
  { config, credentials, logger }: NodeSafeModeOptions,
  notice: (isLocal: boolean) => string,
): Promise<() => Promise<void>> {
  const sockets = new Set<Socket>();
  const accept = (raw: Socket, tls: LiveCredentials | null): void => {
    if (sockets.size >= NOTICE_CONNECTIONS_MAX) return void raw.destroy();
    // A Unix socket has neither address.
    const reply = `-LOADING ${notice(raw.remoteAddress === raw.localAddress)}\r\n`;
    const secureContext = tls && createSecureContext(serverContextOptions(config, tls.current()));
    const socket =
      secureContext === null ? raw : new TLSSocket(raw, { isServer: true, secureContext });
    const timer = setTimeout(() => socket.destroy(), NOTICE_CONNECTION_MS_MAX);
    sockets.add(socket);
    socket.on("error", (err) => logger.debug({ err }, "a client connection failed in safe mode"));
    socket.on("data", () => socket.write(reply) || socket.destroy());
    socket.on("end", () => socket.end());
    socket.on("close", () => {
      clearTimeout(timer);
      sockets.delete(socket);
    });
    socket.resume();
  };

  const listeners = new Listeners({
    logger,
    tls: credentials && { accept: (socket) => accept(socket, credentials) },
    accept: (socket) => accept(socket, null),
  });
  // A closed Sentinel or cluster port makes clients ask another node.
  await listeners.open({
    ...config,
    sentinelPort: null,
    sentinelTlsPort: null,
    clusterClientPort: null,
    clusterClientTlsPort: null,
  });
  return async () => {
    listeners.close();
    for (const socket of sockets) socket.destroy();
  };
}

/**
 * Added to the longest time that a write can take to reach the log. Allows for clock skew, and for slow commands ahead
 * of the one that is suspected of the crashes.
 */
const LATE_WRITE_MARGIN_MS = 10_000;
const FILE_ERROR_LOG_INTERVAL_MS = 10_000;

const VOTE_MESSAGES: Readonly<Record<SkipVote["state"], string>> = {
  voted: "voted to skip a command; its entry is not applied until every member has voted",
  skipped: "all members agreed to skip a command",
  refused: "a command cannot be skipped, because a member has applied it",
};

export interface NodeSafeModeOptions {
  readonly config: NodeConfig;
  readonly fileSystem: FileSystem;
  readonly nodeId: string;
  readonly clusterId: string;
  readonly links: {
    readonly network: Transport & MemberLinks;
    activate(events: TransportEvents, logicalNowMs: () => number): void;
  };
  /** For the TLS client port. */
  readonly credentials: LiveCredentials | null;
  readonly logger: Logger;
  readonly signal: AbortSignal | undefined;
  openAudit(): Promise<AuditService>;
  /** The node now waits for an operator, so a supervisor must not restart it. */
  onWaiting(): void;
}

export class NodeSafeMode {
  readonly recorder: ProgressRecorder;
  /** For `/readyz`; null outside safe mode. */
  notice: string | null = null;
  /** Set in safe mode, and once the node runs. A replay that votes while it waits for a cold value enters safe mode next. */
  audit: AuditTrail | null = null;
  readonly #options: NodeSafeModeOptions;
  readonly #directory: StateDirectory;
  readonly #limiter = new LogLimiter(FILE_ERROR_LOG_INTERVAL_MS);

  constructor(options: NodeSafeModeOptions) {
    const { fileSystem, config, clusterId, logger } = options;
    this.#options = options;
    this.#directory = { fileSystem, dataDir: config.dataDir, clusterId };
    this.recorder = new ProgressRecorder(this.#directory, logger);
  }

  /** `machine` returns the state machine that currently serves. */
  async open(machine: () => StateMachine): Promise<SafeMode> {
    const { config, nodeId, links } = this.#options;
    await this.recorder.started;
    await operator.removeMessage(config.dataDir, "notice");
    const safeMode: SafeMode = new SafeMode(this.recorder.atStart, loadVotes(this.#directory), {
      nodeId,
      lateWriteMsMax: config.aclMaxStalenessMs + config.proposalTimeoutMs + LATE_WRITE_MARGIN_MS,
      monotonicMs: () => performance.now(),
      machine,
      hasFinished: (place) => this.recorder.hasFinished(place),
      save: (votes, changed) => this.#save(votes, changed),
      send: (to, message) => void links.network.send(to, message),
      entered: (command, resume) => {
        this.#hold(safeMode, command, machine()).then(() => resume(null), resume);
      },
    });
    return safeMode;
  }

  async #hold(safeMode: SafeMode, command: LogRest, machine: StateMachine): Promise<void> {
    const { config, links, logger } = this.#options;
    const { place, name, user } = command;
    const facts = { index: place.index, position: positionText(place), user, command: name };
    const notice = noticeOf(command, true);
    const audit = await this.#options.openAudit();
    let closePorts: (() => Promise<void>) | undefined;
    try {
      this.audit = audit;
      this.#record("entered", place, { reason: notice });
      // Discard a request file that is left over from an earlier process.
      await operator.removeMessage(config.dataDir, "request");
      await operator.writeMessage(config.dataDir, "notice", notice).catch(this.#fileFailed);
      closePorts = await listenWithNotice(this.#options, (isLocal) => noticeOf(command, isLocal));
      this.notice = notice;
      this.#options.onWaiting();
      logger.error(
        facts,
        "safe mode: this node died repeatedly in the same command and has stopped before it; run " +
          "`ferrite safe-mode skip` or `ferrite safe-mode retry` with this position",
      );
      links.network.setMembers({ ...linkedMembers(machine.members, false), isBehind: true });
      const events: TransportEvents = {
        onPayload: (from, payload) => {
          // Raft is not running, so to the other members this node is down.
          if (payload.kind === "skipState" && this.notice !== null) safeMode.receive(from, payload);
        },
        onConnected: () => undefined,
        onDisconnected: () => undefined,
      };
      links.activate(events, () => Date.now());
      await this.#serveOperator(safeMode, machine.members.all().length > 1);
      const skipped = safeMode.votes.stateOf(place) === "skipped";
      logger.warn({ ...facts, skipped }, "leaving safe mode");
    } finally {
      this.notice = this.audit = null;
      await closePorts?.();
      // The records must be on disk before a retried command can kill the process.
      await audit.close();
      await operator.removeMessage(config.dataDir, "notice");
    }
  }

  async #serveOperator(safeMode: SafeMode, hasPeers: boolean): Promise<void> {
    const { config, signal } = this.#options;
    // Operator requests are refused while a member has not replied, so give the members time to reply first.
    const firstRequestMs = performance.now() + (hasPeers ? REPLY_AGE_MS_MAX : 0);
    let voting: operator.OperatorRequest | null = null;
    while (safeMode.isHolding) {
      await pause(operator.POLL_INTERVAL_MS, null, { signal });
      const isOpen = performance.now() >= firstRequestMs;
      const request = isOpen
        ? await operator.takeRequest(config.dataDir).catch(this.#fileFailed)
        : null;
      if (request !== null) {
        const refusal = this.#carryOut(safeMode, request);
        if (refusal === null && request.action === "skip") voting = request;
        else await operator.replyTo(config.dataDir, request, refusal).catch(this.#fileFailed);
      }
      safeMode.tick();
      if (voting === null) continue;
      const state = safeMode.votes.stateOf(voting.place);
      if (state === "voted") continue;
      const refusal = state === "skipped" ? null : VOTE_MESSAGES.refused;
      await operator.replyTo(config.dataDir, voting, refusal).catch(this.#fileFailed);
      voting = null;
    }
  }

  #carryOut(safeMode: SafeMode, { action, place, uid }: operator.OperatorRequest): string | null {
    const refusal =
      uid === 0 || uid === process.geteuid?.()
        ? safeMode.request(action, place)
        : "only root and the user that runs the node may do this";
    this.#record(`${action}-requested`, place, {
      user: `uid ${uid}`,
      method: "data-directory",
      ...(refusal === null ? {} : { outcome: "failure", reason: refusal }),
    });
    return refusal;
  }

  #save(votes: readonly SkipVote[], changed: SkipVote): boolean {
    try {
      saveVotes(this.#directory, votes);
    } catch (error) {
      this.#fileFailed(error);
      return false;
    }
    this.#options.logger.warn({ position: positionText(changed) }, VOTE_MESSAGES[changed.state]);
    this.#record(changed.state, changed, {});
    return true;
  }

  #record(action: string, place: CommandPosition, details: Partial<AuditEvent>): void {
    this.audit?.record({
      category: "node",
      action: `safe-mode.${action}`,
      severity: "alert",
      outcome: "success",
      index: place.index,
      after: `position ${positionText(place)}`,
      ...details,
    });
  }

  readonly #fileFailed = (err: unknown): null => {
    const passed = this.#limiter.pass("file", performance.now());
    const text =
      "safe mode cannot use a file in the data directory; check its space and permissions";
    if (passed !== null) this.#options.logger.error({ err, ...passed }, text);
    return null;
  };
}

/** Never contains the command's arguments. */
function noticeOf({ place, name, user }: LogRest, namesUser: boolean): string {
  const what = name?.replace("|", " ").toUpperCase() ?? "an internal write";
  const whose = user === null || !namesUser ? "" : ` of user ${user.replaceAll(/[^ -~]/g, "?")}`;
  return `safe mode at ${positionText(place)}: this node died repeatedly in ${what}${whose}, log index ${place.index}`;
}
