/**
 * The client-facing side of a simulated process: the real RESP server with connections and access control, on virtual
 * streams. Password hashing needs a thread and is not simulated. Users without a password authenticate through the same
 * code.
 */
import {
  AclLog,
  AuditOff,
  AuthThrottle,
  Authenticator,
  liveReplicaView,
  type LiveReplicaView,
  PasswordHasher,
  Readiness,
  RespServer,
  Settings,
  commandCatalogue,
  createAccess,
  type CommandTable,
  type Genesis,
  type Hashing,
  type Member,
  type ProcessFacts,
  type Replica,
  type ShardService,
} from "@ferrite/node/simulation";
import { parseConfig, type NodeConfig } from "@ferrite/node/config";
import { NodeSemanticCache } from "../answers/node-answers.ts";
import type { Prng } from "../prng.ts";
import { VirtualStream, type ClientEvents, type StreamWorld } from "./virtual-stream.ts";

/** Parts that all nodes of a simulation share. */
export interface EdgeParts {
  readonly table: CommandTable;
  readonly catalogue: ReturnType<typeof commandCatalogue>;
  readonly config: NodeConfig;
}

export function edgeParts(table: CommandTable, maxMemoryBytes: number = 0): EdgeParts {
  const host = { hostname: "simulated", workingDirectory: "/", isTerminal: false };
  const { config } = parseConfig({ environment: {}, flags: [] }, host);
  return { table, catalogue: commandCatalogue(table), config: { ...config, maxMemoryBytes } };
}

/** The parts of a running process that the server needs. */
export interface EdgeLife {
  readonly replica: Replica;
  readonly genesis: Genesis;
  readonly shards?: ShardService | undefined;
  readonly self: Member;
  readonly wallClockMs: () => number;
  readonly monotonicMs: () => number;
  readonly prng: Prng;
  /** Runs after the current event, in this process only. */
  readonly defer: (run: () => void) => void;
  readonly after: (milliseconds: number, run: () => void) => void;
}

const NO_HASHING: Hashing = {
  run: () => {
    throw new Error("a simulated node hashes no passwords");
  },
};
const NO_FILE = { ok: false, errorText: "ERR a simulated node has no ACL file" } as const;
/** This node flushes replies to one client per tick, as if it had thousands of clients. */
const SLOW_SENDER = "node2";
const QUIET = { debug() {}, info() {}, warn() {}, error() {} };

/** Fixed values, because real ones would differ between runs and take longer to read than a step. */
const PROCESS_FACTS: ProcessFacts = {
  processId: 1,
  operatingSystem: "simulated",
  architectureBits: 64,
  executable: "simulated",
  nodeVersion: "simulated",
  totalSystemBytes: 1024 * 1024 * 1024,
  residentBytes: () => 0,
  usedBytes: () => 0,
  cpuMicroseconds: () => ({ user: 0, system: 0 }),
};

/** Fails the run on a logged error, because the server itself survives a command that throws. */
function failRun({ err }: Record<string, unknown>, message: string): never {
  throw new Error(message, { cause: err });
}

export class NodeEdge {
  readonly server: RespServer;
  readonly #life: EdgeLife;
  readonly #view: LiveReplicaView;
  #answers: NodeSemanticCache | null = null;

  constructor({ table, catalogue, config }: EdgeParts, life: EdgeLife) {
    const { replica, wallClockMs, prng } = life;
    const undamaged = { ...life, damage: () => ({ damages: [], floor: null }) };
    const view = liveReplicaView({
      locationOf: () => undefined,
      ...undamaged,
      config: () => config,
      logger: { warn: () => undefined },
    });
    this.#life = life;
    this.#view = view;
    const audit = new AuditOff();
    const iterations = (): number => config.passwordHashIterations;
    const clusterNowMs = (): number => replica.logicalNowMs();
    const authenticator = new Authenticator({
      users: () => replica.access.users(),
      credentialsRefusal: () => replica.access.credentialsRefusal(),
      isProtected: () => config.protectedMode,
      policyIterations: iterations,
      clusterNowMs,
      hashing: NO_HASHING,
      throttle: new AuthThrottle({ isEnabled: false, maxDelayMs: 1 }),
      monotonicNowMs: life.monotonicMs,
      sleep: () => Promise.resolve(),
      onRehash: () => Promise.resolve(),
      logger: QUIET,
    });
    const access = createAccess({
      state: replica.access,
      table,
      catalogue,
      authenticator,
      hasher: new PasswordHasher(NO_HASHING, iterations),
      log: new AclLog(() => config.aclLogEntriesMax),
      file: {
        save: () => Promise.resolve(NO_FILE.errorText),
        read: () => Promise.resolve(NO_FILE),
      },
      audit,
      logger: QUIET,
      clients: () => this.server.clients(),
      certificateUser: () => config,
      loginFacts: () => [],
      checking: (client, begins) => this.server.admissionControl.checking(client.id, begins),
      clusterNowMs,
      nowMs: wallClockMs,
    });
    this.server = new RespServer({
      config,
      table,
      writePath: replica,
      replica: view,
      readiness: new Readiness({
        replica: view,
        isDraining: () => false,
        shortage: () => replica.service.shortage,
        credentialsRefusal: () => replica.access.credentialsRefusal(),
        certificateWarnings: () => [],
      }),
      ...(life.shards === undefined ? {} : { shards: life.shards }),
      settings: new Settings(config),
      guard: access.guard,
      access: access.view,
      audit,
      clock: { nowMs: wallClockMs, nowMicroseconds: () => Math.round(wallClockMs() * 1000) },
      logger: { ...QUIET, error: failRun },
      staticReads: false,
      // Disable limits that depend on real time, which would make runs nondeterministic.
      limits: {
        requestsPerTurnMs: Infinity,
        queuedWorkMsMax: Infinity,
        sharesTime: false,
        sendingSliceMs: life.self.name === SLOW_SENDER ? 0 : Infinity,
        closingsPerTurnMax: Infinity,
      },
      processFacts: PROCESS_FACTS,
      messages: replica.messages,
      defer: life.defer,
      after: life.after,
      randomBytes: (count) =>
        Buffer.from(Array.from({ length: count }, () => prng.between(0, 256))),
    });
    replica.access.onUsersChanged(() => this.server.connected.review());
    replica.machine.changes.changeListener = this.server.keyEvents;
  }

  /** The semantic cache. It is created on first use, because most seeds do not need it. */
  get answers(): NodeSemanticCache {
    const { server } = this;
    this.#answers ??= new NodeSemanticCache(server, this.#view, this.#life, this.#life.prng.fork());
    return this.#answers;
  }

  /** Accepts a loopback connection. */
  connect(world: StreamWorld, client: ClientEvents, port: number): VirtualStream {
    const stream = new VirtualStream(world, client);
    const ends = {
      address: `127.0.0.1:${port}`,
      localAddress: "127.0.0.1:6379",
      origin: "loopback",
    } as const;
    this.server.acceptor.admit(stream, ends);
    return stream;
  }
}
