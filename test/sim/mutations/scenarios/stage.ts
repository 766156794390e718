/**
 * A simulated cluster that a script drives, with the same nodes, disks, network and virtual time as random runs.
 * Invariants are checked after every step, and the client history at the end.
 */
import {
  accessPorts,
  createCommandTable,
  type Genesis,
  type Member,
} from "@ferrite/node/simulation";
import { EntryKind, encodeConfiguration, type Configuration } from "@ferrite/raft";
import { CommittedEntries } from "../../invariants/committed-entries.ts";
import { ElectionSafety } from "../../invariants/election-safety.ts";
import { LeaderAppendOnly } from "../../invariants/leader-append-only.ts";
import { LogMatching } from "../../invariants/log-matching.ts";
import { MonotonicReads } from "../../invariants/monotonic-reads.ts";
import { SaneIndexes } from "../../invariants/sane-indexes.ts";
import { Violation, type Invariant } from "../../invariants/observer.ts";
import { checkHistory } from "../../oracle/check-history.ts";
import { splitTokens } from "../../oracle/history.ts";
import { describePayload } from "../../world/describe-payload.ts";
import { edgeParts } from "../../world/edge/node-edge.ts";
import { NO_CANARY } from "../../world/canary.ts";
import { Prng } from "../../world/prng.ts";
import { Scheduler } from "../../world/scheduler.ts";
import { SimNode } from "../../world/sim-node.ts";
import { ColdWatch } from "../../world/tiering/cold-watch.ts";
import type { NodeTiering } from "../../world/tiering/node-cold.ts";
import type { Scenario } from "./scenario.ts";
import { ScriptedNetwork } from "./scripted-network.ts";
import { STAGE_KEY, StageClient } from "./stage-client.ts";

/** Step limit for one scenario. */
const STEPS_MAX = 400_000;
/** Time limit for a healed cluster to converge. */
const SETTLE_MS = 20_000;

/** Aborts a scenario whose failure is already recorded in `problems`. */
export class StageFailed extends Error {}

/** Aborts a scenario whose situation did not arise with this seed. */
export class StageSkipped extends Error {}

export class Stage {
  readonly problems: string[] = [];
  readonly prng: Prng;
  readonly network: ScriptedNetwork;
  /** Members first, then joiners. */
  readonly nodes: readonly SimNode[];
  readonly client: StageClient;
  onTrace: (line: string) => void = () => undefined;
  /** Whether the scenario expects this node to stop with this error. */
  expectsStop: (node: SimNode, error: Error) => boolean = () => false;
  /** Number of elections won. */
  elections = 0;
  /** Undefined unless the scenario moves values to disk. */
  tiering: NodeTiering | undefined;
  /** The notable tiering situations that this run has reached so far. */
  readonly situations: Set<string> = new Set();
  readonly #scheduler: Scheduler = new Scheduler();
  readonly #invariants: readonly Invariant[] = [
    new ElectionSafety(),
    new LeaderAppendOnly(),
    new LogMatching(),
    new CommittedEntries(),
    new SaneIndexes(),
    new MonotonicReads(),
  ];
  #steps = 0;
  readonly #afterStep: (() => void)[] = [];

  constructor(scenario: Scenario, seed: number) {
    this.prng = new Prng(seed);
    this.network = new ScriptedNetwork(this.#scheduler, this.prng.fork());
    this.nodes = this.#makeNodes(scenario);
    this.client = new StageClient(this.#scheduler);
    this.network.onDeliver = (from, to, payload) => {
      this.onTrace(
        `${this.nowMs.toFixed(3)} ${from.slice(-1)}>${to.slice(-1)} ${describePayload(payload)}`,
      );
    };
  }

  get nowMs(): number {
    return this.#scheduler.nowMs;
  }

  start(): void {
    for (const node of this.nodes) node.start();
  }

  /** Runs `run` between the current event and the next one. */
  afterThisStep(run: () => void): void {
    this.#afterStep.push(run);
  }

  /** Advances virtual time. */
  run(ms: number): void {
    const endMs = this.nowMs + ms;
    this.#runWhile(() => this.nowMs < endMs);
  }

  /** Advances time until the condition holds or the limit is reached, and returns the condition. */
  wait(isSo: () => boolean, withinMs: number): boolean {
    const endMs = this.nowMs + withinMs;
    this.#runWhile(() => !isSo() && this.nowMs < endMs);
    return isSo();
  }

  /** Advances time until the condition holds. A timeout is a liveness violation. */
  until(what: string, isSo: () => boolean, withinMs = 10_000): void {
    if (!this.wait(isSo, withinMs))
      throw new Violation("liveness", `${what} took more than ${withinMs} ms`);
  }

  /** Waits for a leader among these nodes and returns the one with the highest term. */
  leader(among: readonly SimNode[] = this.nodes): SimNode {
    const find = (): SimNode | undefined =>
      among
        .filter((node) => node.replica?.role() === "leader")
        .toSorted((left, right) => termOf(right) - termOf(left))[0];
    this.until("an election", () => find() !== undefined);
    return find()!;
  }

  /** Waits for a leader that has applied an entry of its own term. */
  servingLeader(among: readonly SimNode[] = this.nodes): SimNode {
    const leader = this.leader(among);
    this.until("a leader's first commit", () => {
      return leader.replica === null || this.#hasCommittedInTerm(leader);
    });
    return this.leader(among);
  }

  others(...apart: readonly SimNode[]): SimNode[] {
    return this.nodes.filter((node) => !apart.includes(node));
  }

  /** Partitions these nodes from the rest, in both directions. */
  isolate(...apart: readonly SimNode[]): void {
    for (const inside of apart) {
      for (const outside of this.others(...apart)) {
        this.network.cut(inside.member.id, outside.member.id);
        this.network.cut(outside.member.id, inside.member.id);
      }
    }
  }

  /** Restores all links and resets their connections, which a cut may have left unusable. */
  heal(): void {
    this.network.heal();
    for (const [position, node] of this.nodes.entries()) {
      for (const other of this.nodes.slice(position + 1)) {
        this.network.reset(node.member.id, other.member.id);
      }
    }
  }

  kill(...nodes: readonly SimNode[]): void {
    for (const node of nodes) {
      node.kill();
      this.client.nodeDied(node);
    }
  }

  killProcess(...nodes: readonly SimNode[]): void {
    for (const node of nodes) {
      node.killProcess();
      this.client.nodeDied(node);
    }
  }

  /** Writes one token and waits for its outcome. */
  write(node: SimNode): void {
    const append = this.client.write(node);
    this.until("a write", () => append.endMs !== Infinity, 30_000);
    // Advance time, or the checker would treat the next operation as concurrent with this write.
    this.run(0.1);
  }

  /** Proposes a configuration at this leader and returns whether the Raft core accepted it. */
  configure(leader: SimNode, configuration: Configuration): boolean {
    const { replica } = leader;
    const data = encodeConfiguration(configuration);
    const accepted = replica!.core.propose(data, EntryKind.Configuration).accepted;
    replica!.tick();
    return accepted;
  }

  /** Reports the violation of a scenario-specific check. */
  violated(check: string, sentence: string): never {
    throw new Violation(check, sentence);
  }

  /** Skips this seed because the scenario's situation did not arise. */
  skip(): never {
    throw new StageSkipped();
  }

  /** Heals all faults, waits for convergence, and checks the states and the client history. */
  end(): void {
    this.network.passAll();
    this.heal();
    for (const node of this.nodes) {
      if (node.isPaused) node.resume();
      if (!node.isUp) node.start();
    }
    this.until("convergence", () => this.#hasConverged(), SETTLE_MS);
    this.until("the pending replies", () => this.client.isIdle, SETTLE_MS);
    const members = this.#members(this.leader());
    const hashes = new Set(members.map((node) => node.replica?.machine.stateHash()));
    if (hashes.size !== 1) this.problems.push("the nodes hold different states");
    const configurations = new Set(
      members.map(({ replica }) => JSON.stringify(replica?.core.status().configuration)),
    );
    if (configurations.size !== 1) {
      this.problems.push(
        "equal configurations: nodes with the same log use different configurations",
      );
    }
    const tokens = splitTokens(members[0].valueFrom(STAGE_KEY, 0));
    this.problems.push(...checkHistory(this.client.history, new Map([[STAGE_KEY, tokens]])));
  }

  #runWhile(goesOn: () => boolean): void {
    while (this.problems.length === 0 && goesOn()) {
      if (!this.#scheduler.step()) return;
      while (this.#afterStep.length > 0) this.#afterStep.shift()!();
      if (this.#steps++ > STEPS_MAX) throw new Violation("bounded work", `${STEPS_MAX} steps`);
      for (const node of this.nodes) {
        const facts = node.facts();
        if (facts === null) continue;
        for (const invariant of this.#invariants) invariant.step?.(facts);
      }
    }
    if (this.problems.length > 0) throw new StageFailed();
  }

  #hasCommittedInTerm(node: SimNode): boolean {
    const { machine, core } = node.replica!;
    return machine.appliedTerm === core.term();
  }

  /** Whether there is one leader and every member of its configuration has applied its whole log. */
  #hasConverged(): boolean {
    const leaders = this.nodes.filter((node) => node.replica?.role() === "leader");
    if (leaders.length !== 1) return false;
    const lastIndex = leaders[0].replica!.core.lastIndex();
    return this.#members(leaders[0]).every((node) => {
      const facts = node.facts();
      return facts !== null && facts.appliedIndex === lastIndex && facts.lastIndex === lastIndex;
    });
  }

  #members(leader: SimNode): readonly SimNode[] {
    const { progress } = leader.replica!.core.status();
    return this.nodes.filter((node) => node === leader || progress.has(node.member.id));
  }

  #makeNodes(scenario: Scenario): SimNode[] {
    const count = scenario.members + (scenario.joiners ?? 0);
    const all: Member[] = Array.from({ length: count }, (_, index) => ({
      id: `00000000-0000-4000-8000-00000000000${index + 1}`,
      name: `node${index + 1}`,
      peerAddress: `10.0.0.${index + 1}:16379`,
      clientAddress: `10.0.0.${index + 1}:6379`,
    }));
    const genesis: Genesis = {
      clusterId: "11111111-1111-4111-8111-111111111111",
      members: all.slice(0, scenario.members),
    };
    const table = createCommandTable();
    const access = accessPorts(table);
    const each = (run: (invariant: Invariant) => void): void => {
      for (const invariant of this.#invariants) run(invariant);
    };
    const watch = new ColdWatch({
      count: (kind) => this.situations.add(kind),
      problem: (sentence) => this.problems.push(sentence),
    });
    const { coldStepMs } = scenario;
    this.tiering = coldStepMs === undefined ? undefined : { watch, stepMs: coldStepMs };
    return all.map(
      (member, position) =>
        new SimNode({
          member,
          hashSeed: scenario.sharesHashSeed === true ? 0 : position,
          genesis,
          scheduler: this.#scheduler,
          network: this.network,
          prng: this.prng.fork(),
          atRestPrng: this.prng.fork(),
          table,
          access,
          ...(scenario.hasServers === true
            ? {
                edge: edgeParts(
                  table,
                  scenario.coldStepMs === undefined ? 0 : scenario.limits?.maxMemoryBytes,
                ),
              }
            : {}),
          diskSpeed: {
            syncMs: scenario.syncMs ?? { low: 0.2, high: 1 },
            stepMs: scenario.stepMs ?? 0.05,
          },
          canary: NO_CANARY,
          tiering: this.tiering,
          limits: { electionTimeoutMs: 150, heartbeatIntervalMs: 20, ...scenario.limits },
          events: {
            logWritten: (node, entries, marks) => {
              const facts = node.facts();
              if (facts === null) return;
              each((invariant) => invariant.logWritten?.(facts, node.mirror, entries, marks));
            },
            becameLeader: (node) => {
              this.elections++;
              each((invariant) => invariant.becameLeader?.(node.facts()!, node.mirror));
            },
            applied: (node, index, mark) => {
              const facts = node.facts();
              if (facts !== null) each((invariant) => invariant.applied?.(facts, index, mark));
            },
            usersChanged: () => undefined,
            restarted: (node) => each((invariant) => invariant.restarted?.(node.facts()!)),
            trace: (line) => this.onTrace(`${this.nowMs.toFixed(3)} ${line}`),
            failed: (node, error) => {
              if (error instanceof Violation) throw error;
              if (this.expectsStop(node, error)) return;
              this.problems.push(`${node.member.name} stopped: ${error.stack ?? error.message}`);
            },
            diskFailed: (node, error) => {
              if (scenario.expectsDiskFaults === true) return;
              this.problems.push(`${node.member.name} stopped: ${error.message}`);
            },
            ended: (node) => this.client.nodeDied(node),
          },
        }),
    );
  }
}

function termOf(node: SimNode): number {
  return node.replica?.core.term() ?? 0;
}
