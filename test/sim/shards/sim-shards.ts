/** Three simulated Raft groups of three nodes as one sharded cluster. Each group has the usual invariants, and no two may own a slot. */
import {
  accessPorts,
  Argv,
  BatchReader,
  commonSlots,
  createCommandTable,
  decodeShardWrite,
  liveReplicaView,
  readCommandRecord,
  sha1,
  ShardService,
  StateMachine,
  type Genesis,
  type Replica,
  type ShardOptions,
  type SlotRanges,
} from "@ferrite/node/simulation";
import type { Entry } from "@ferrite/raft";
import { Violation } from "../invariants/observer.ts";
import { NO_CANARY } from "../world/canary.ts";
import { edgeParts } from "../world/edge/node-edge.ts";
import { Prng } from "../world/prng.ts";
import { Scheduler } from "../world/scheduler.ts";
import type { SimNodeEvents } from "../world/sim-node-options.ts";
import { SimNode } from "../world/sim-node.ts";
import { ColdWatch, type ColdReports } from "../world/tiering/cold-watch.ts";
import { VirtualNetwork } from "../world/virtual-network.ts";
import { Watch } from "../world/watch.ts";
import type { MoveFault, Step } from "./move-faults.ts";
import { foundCluster, loadSavedState, saveState, type SavedState } from "./saved-state.ts";
import { VirtualShardLinks } from "./virtual-shard-links.ts";

export const STALENESS_MS = 3000;
export const CHANGED_KEYS_MAX = 500;
const QUIET = { debug() {}, info() {}, warn() {}, error() {} };
const UNHEARD: Parameters<StateMachine["apply"]>[1] = {
  batch: () => null,
  commandThrew: (_name, error) => {
    throw error;
  },
  expired() {},
  usersChanged() {},
  membersChanged() {},
};

const table = createCommandTable();
const shared = { table, access: accessPorts(table), edge: edgeParts(table), canary: NO_CANARY };

/** Gives every node a `maxmemory`, and checks the cold values of each group. */
export interface ShardTiering {
  readonly maxMemoryBytes: number;
  readonly reports: ColdReports;
}

export class SimGroup {
  readonly id: number;
  readonly network: VirtualNetwork;
  readonly nodes: SimNode[] = [];
  /** The group's slots as of the highest index that any member has applied. */
  owned: SlotRanges = [];
  appliedIndex = 0;
  /** Every entry that each node has written, by index. */
  readonly logs = new Map<SimNode, Map<number, Entry>>();

  constructor(id: number, network: VirtualNetwork) {
    this.id = id;
    this.network = network;
  }

  /** The leader with the highest term, or any node if there is no leader. */
  get leader(): SimNode {
    const rank = ({ replica }: SimNode): number =>
      replica?.role() === "leader" ? replica.core.term() : 0;
    return this.nodes.toSorted((one, other) => rank(other) - rank(one))[0];
  }
}

export class SimShards {
  readonly scheduler: Scheduler = new Scheduler();
  readonly prng: Prng;
  readonly links: VirtualShardLinks;
  readonly groups: SimGroup[];
  /** The shard service of each node's current process. */
  readonly services = new Map<SimNode, ShardService>();
  /** Restored nodes whose shard service has not started. A real node refuses clients until then. */
  readonly booting = new Set<SimNode>();
  onStep: (step: Step, moment: MoveFault["moment"]) => void = () => undefined;
  onService: (node: SimNode, service: ShardService) => void = () => undefined;
  /** The out-of-memory error that every node returns for an import, or null. */
  memoryRefusal: string | null = null;
  /** Options for nodes that start from now on. */
  options: Partial<ShardOptions> = {};
  /** Users whose deletion has been acknowledged. No node may accept one, not even a node of a replaced group. */
  readonly deletedUsers = new Set<string>();
  readonly #replacedNodes: SimNode[] = [];
  readonly #watches: Watch[] = [];
  readonly #tiering: ShardTiering | undefined;

  constructor(seed: number, shardCount: number, tiering?: ShardTiering) {
    this.#tiering = tiering;
    this.prng = new Prng(seed);
    this.links = new VirtualShardLinks(this.prng.fork());
    this.groups = Array.from({ length: shardCount }, (_, id) => this.#makeGroup(id));
  }

  get nodes(): readonly SimNode[] {
    return this.groups.flatMap(({ nodes }) => nodes);
  }

  /** @throws Violation */
  until(what: string, isSo: () => boolean, withinMs = 20_000): void {
    const { scheduler } = this;
    const endMs = scheduler.nowMs + withinMs;
    for (let nextCheckMs = 0; scheduler.nowMs < endMs && scheduler.step();) {
      for (const watch of this.#watches) watch.stepped(scheduler.nowMs);
      if (scheduler.nowMs < nextCheckMs) continue;
      this.checkDeletedUsers();
      if (isSo()) return;
      nextCheckMs = scheduler.nowMs + 1;
    }
    throw new Violation("liveness", `${what} took more than ${withinMs} ms: ${this.#describe()}`);
  }

  /** @throws Violation */
  checkDeletedUsers(): void {
    for (const name of this.deletedUsers) {
      const node = [...this.nodes, ...this.#replacedNodes].find(
        ({ replica }) =>
          replica?.access.credentialsRefusal() === null &&
          replica.machine.users.get(name) !== undefined,
      );
      if (node === undefined) continue;
      throw new Violation(
        "shared users",
        `${node.member.name} accepts a user after the acknowledged deletion`,
      );
    }
  }

  run(ms: number): void {
    const endMs = this.scheduler.nowMs + ms;
    this.until("time", () => this.scheduler.nowMs >= endMs);
  }

  /** Returns the state that `ferrite recover` builds from this node: its whole log is applied, committed or not. */
  survivorOf(group: SimGroup, node: SimNode): SavedState {
    const replica = node.replica!;
    replica.stop();
    const { appliedIndex: index, appliedTerm: term, configuration } = replica.machine;
    const machine = new StateMachine({
      commands: table,
      access: shared.access,
      sha1,
      configuration,
      members: [],
      hashSeed: group.id,
    });
    loadSavedState(machine, saveState(replica.machine), { index, term, configuration });
    for (let next = index + 1; next <= replica.core.lastIndex(); next++) {
      machine.apply(group.logs.get(node)!.get(next)!, UNHEARD);
    }
    return saveState(machine);
  }

  /** A new group of one node, with the name of a former member, starts from this state in place of a group that is down. */
  replace({ id }: SimGroup, state: SavedState): void {
    this.#replacedNodes.push(...this.groups[id].nodes);
    this.groups[id] = this.#makeGroup(id, state);
    const [node] = this.groups[id].nodes;
    this.booting.add(node);
    node.start();
  }

  #describe(): string {
    const lines = this.nodes.map(({ member, replica }) => {
      const { map, outgoing, incoming, cleanupIndex } = replica?.machine.shards.record ?? {};
      const moves = `${map?.moves.length} moves, out ${outgoing?.phase}, in ${incoming?.phase}`;
      const serving = replica?.access.credentialsRefusal() ?? "serving";
      return `${member.name} ${replica?.role()}, map ${map?.revision}, ${moves}, cleanup ${cleanupIndex}, ${map?.failure ?? serving}`;
    });
    return ["", ...lines].join("\n    ");
  }

  #makeGroup(id: number, state?: SavedState): SimGroup {
    const { prng, scheduler } = this;
    const group = new SimGroup(id, new VirtualNetwork(scheduler, prng.fork()));
    const generation = state === undefined ? 0 : 1;
    const members = (state === undefined ? [1, 2, 3] : [1]).map((number) => ({
      id: `00000000-0000-4000-8000-000000000${generation}${id}${number}`,
      name: `s${id}n${number}`,
      peerAddress: `10.0.${id}.${number}:16379`,
      clientAddress: `10.0.${id}.${number}:6379`,
    }));
    const genesis = {
      clusterId: `11111111-1111-4111-8111-1111111111${generation + 1}${id}`,
      members,
    };
    const events = this.#events(
      group,
      genesis.clusterId,
      new Watch(members.map((member) => member.id)),
    );
    const limits = {
      electionTimeoutMs: 300,
      heartbeatIntervalMs: 50,
      tickMs: 25,
      aclMaxStalenessMs: STALENESS_MS,
      // With the small limits, restarted nodes load snapshots that were taken in the middle of a move.
      snapshotLogBytes: prng.pick([64 * 1024, 64 * 1024 * 1024]),
      logCacheBytesMax: prng.pick([64 * 1024, 1024 * 1024]),
      maxMemoryBytes: this.#tiering?.maxMemoryBytes ?? 0,
    };
    const tiering = this.#tiering && { watch: new ColdWatch(this.#tiering.reports), stepMs: 0.5 };
    for (const member of members) {
      const node: SimNode = new SimNode({
        ...shared,
        member,
        genesis,
        scheduler,
        limits,
        events,
        tiering,
        network: group.network,
        hashSeed: id,
        ...(state === undefined ? {} : { restore: (machine) => foundCluster(machine, state) }),
        prng: prng.fork(),
        atRestPrng: prng.fork(),
        diskSpeed: { syncMs: { low: 0.2, high: prng.pick([1, 5]) }, stepMs: 0.05 },
        shards: (replica, schedule) => this.#startService(node, replica, schedule, genesis, id),
      });
      group.nodes.push(node);
      group.logs.set(node, new Map());
    }
    return group;
  }

  #startService(
    node: SimNode,
    replica: Replica,
    schedule: Pick<Scheduler, "after">,
    genesis: Genesis,
    shardId: number,
  ): ShardService {
    const { life } = node;
    const { clusterId } = genesis;
    const firstShard = this.groups[0].nodes.map(({ member }) => ({
      name: member.name,
      address: member.peerAddress,
    }));
    const service = new ShardService(
      replica,
      {
        clusterId,
        shardId,
        firstShard,
        shards: this.groups.length,
        recordBytesMax: 1024 * 1024,
        changedKeysMax: CHANGED_KEYS_MAX,
        ...this.options,
      },
      {
        links: this.links.linksOf({
          name: node.member.name,
          schedule,
          isAlive: () => node.life === life,
        }),
        logger: QUIET,
        view: liveReplicaView({
          replica,
          genesis,
          self: node.member,
          logger: QUIET,
          config: () => ({ dataDir: "", replBacklogBytes: 0 }),
          locationOf: () => undefined,
          damage: () => ({ damages: [], floor: null }),
        }),
        hasPlaintextPort: true,
        random: () => this.prng.next(),
        after: (delayMs, run) => {
          let isCancelled = false;
          schedule.after(delayMs, () => isCancelled || run());
          return () => void (isCancelled = true);
        },
        defer: (run) => schedule.after(0.01, run),
        monotonicMs: node.clock.runningMs,
        shardJoined: () => undefined,
        hasSentinelPort: () => false,
        joinsAnybody: () => false,
        region: "",
        memoryRefusal: () => this.memoryRefusal,
      },
    );
    const startWhenFresh = (): void => {
      if (replica.access.credentialsRefusal() === null)
        service.start(() => this.booting.delete(node));
      else schedule.after(10, startWhenFresh);
    };
    schedule.after(10, startWhenFresh);
    this.services.set(node, service);
    this.onService(node, service);
    return service;
  }

  #events(group: SimGroup, clusterId: string, watch: Watch): SimNodeEvents {
    this.#watches.push(watch);
    const steps = new Map<number, readonly Step[]>();
    const stop = (node: SimNode, error: Error): never => {
      throw error instanceof Violation
        ? error
        : new Error(`${node.member.name} stopped: ${error.stack}`);
    };
    return {
      touched: (node) => watch.touched(node),
      logWritten: (node, entries, marks) => {
        const facts = node.facts();
        if (facts === null) return;
        watch.each((invariant) => invariant.logWritten?.(facts, node.mirror, entries, marks));
        for (const entry of entries)
          group.logs.get(node)!.set(entry.index, { ...entry, data: Buffer.from(entry.data) });
        for (const entry of facts.role === "leader" ? entries : []) {
          steps.set(entry.index, stepsOf(entry));
          for (const step of steps.get(entry.index)!) this.onStep(step, "logged");
        }
      },
      becameLeader: (node) =>
        watch.each((invariant) => invariant.becameLeader?.(node.facts()!, node.mirror)),
      applied: (node, index, mark) => {
        const facts = node.facts();
        if (facts === null) return;
        watch.each((invariant) => invariant.applied?.(facts, index, mark));
        if (index <= group.appliedIndex) return;
        group.appliedIndex = index;
        // A restored group serves no slot until the repair has decided which slots it owns.
        const { record } = node.replica!.machine.shards;
        const isSettled = record?.clusterId === clusterId && record.repair?.isRestored !== true;
        this.#noteOwnership(group, isSettled ? record.owned : []);
        for (const step of steps.get(index) ?? []) this.onStep(step, "applied");
      },
      restarted: (node) => watch.each((invariant) => invariant.restarted?.(node.facts()!)),
      usersChanged: () => undefined,
      trace: () => undefined,
      ended: () => undefined,
      failed: stop,
      diskFailed: stop,
    };
  }

  /** A write takes effect only in apply, so only a group whose committed state owns a slot accepts writes for it. */
  #noteOwnership(group: SimGroup, owned: SlotRanges): void {
    // A replaced group that returns still owns its slots in its own log, and must serve no client instead.
    if (owned === group.owned || !this.groups.includes(group)) return;
    group.owned = owned;
    const other = this.groups.find(
      (each) => each !== group && commonSlots(each.owned, owned).length > 0,
    );
    if (other !== undefined)
      throw new Violation("one owner", `shards ${other.id} and ${group.id} own the same slot`);
  }
}

function stepsOf({ data }: Entry): Step[] {
  const reader = new BatchReader();
  const argv = new Argv();
  const steps: Step[] = [];
  if (!reader.open(data)) return steps;
  while (reader.next()) {
    const { buffer, recordStart, recordEnd } = reader;
    const isInternal =
      buffer[recordStart] === 0 && readCommandRecord(buffer, recordStart + 1, recordEnd, argv);
    if (!isInternal || argv.latin1(0) !== "shard") continue;
    const write = decodeShardWrite(argv.latin1(1));
    steps.push(
      write.kind === "import" && write.checksum !== null ? "prepare" : (write.kind as Step),
    );
  }
  return steps;
}
