/** The settings, clients, faults and final checks that a random run with tiering adds. */
import type { SimNode } from "../sim-node.ts";
import { ColdClients, type ColdClientsOptions } from "./cold-clients.ts";
import type { ColdWatch } from "./cold-watch.ts";
import type { NodeTiering } from "./node-cold.ts";
import { damageSegment, failSegments, healSegments, SEGMENT_DAMAGES } from "./segment-faults.ts";
import { SettledFiles } from "./settled-files.ts";
import { ROOMY_DISK_BYTES, type TieringShape } from "./tiering-shape.ts";

const DEFAULT_USER = 0;
const SETTINGS_RETRY_MS = 100;
const CHECK_INTERVAL_MS = 250;
const FAULT_PAUSE_MS_MAX = 2000;
/** The quota counts as reached when a value of this length would not fit. */
const VALUE_BYTES_MAX = 24 * 1024;
/**
 * With `debug-spill-bytes`, each write stores its whole value again, and snapshots follow each other within 200 ms. The slowest disks
 * can only just write those segments, or read the log again at that rate, so a node on them never makes up for a delay. They therefore
 * become this fast when the faults end.
 */
const HEALED_STEP_MS_MAX = 0.5;

export class TieringPart {
  readonly #shape: TieringShape;
  readonly #segmentDisk: NodeTiering;
  readonly #watch: ColdWatch;
  readonly #options: ColdClientsOptions;
  readonly #clients: ColdClients;
  readonly #files: SettledFiles;
  /** The only node whose segment files get faults. All other nodes keep their copies intact. */
  readonly #victim: SimNode | null;
  #flaw: string | null = null;
  #checkAtMs = 0;
  #hasBegun = false;
  #isHealed = false;

  constructor(shape: TieringShape, tiering: NodeTiering, options: ColdClientsOptions) {
    this.#shape = shape;
    this.#segmentDisk = tiering;
    this.#watch = tiering.watch;
    this.#options = options;
    this.#clients = new ColdClients(options, shape.hasUndeclaredKeys, (text) =>
      this.#refused(text),
    );
    this.#files = new SettledFiles(tiering.watch);
    this.#victim = shape.hasVictim ? options.prng.pick(options.nodes) : null;
  }

  /** If a minority stayed broken, the remaining majority might have no intact copy of a segment. */
  get needsAllNodes(): boolean {
    return this.#victim !== null;
  }

  start(): void {
    this.#configure();
    this.#strikeLater();
  }

  /** Ends the faults of segments, and lifts the quota so that every write is served again. */
  heal(): void {
    this.#isHealed = true;
    const { nodes } = this.#options;
    for (const node of nodes) healSegments(node);
    if (this.#shape.debugSpillBytes === 0) return;
    for (const disk of [this.#segmentDisk, ...nodes.map(({ diskSpeed }) => diskSpeed)])
      disk.stepMs = Math.min(disk.stepMs, HEALED_STEP_MS_MAX);
  }

  stop(): void {
    this.#clients.stop();
  }

  nodeDied(node: SimNode): void {
    this.#clients.nodeDied(node);
  }

  /** Describes an unmet condition, or returns null. */
  unsettled(): string | null {
    if (!this.#clients.isIdle) return "liveness: a request for a cold value did not end";
    const { nodes, scheduler } = this.#options;
    if (this.#flaw !== null && scheduler.nowMs < this.#checkAtMs) return this.#flaw;
    this.#checkAtMs = scheduler.nowMs + CHECK_INTERVAL_MS;
    this.#flaw = nodes.map((node) => this.#files.flawOf(node)).find(Boolean) ?? null;
    return this.#flaw;
  }

  /** Checks every value on every node, after they have converged. */
  finish(): void {
    if (this.#shape.maxDiskBytes === ROOMY_DISK_BYTES)
      this.#options.count("run in which OOM is a defect");
    for (const node of this.#options.nodes) {
      const { cold } = node.replica!.keyspace;
      cold.checkInvariants();
      this.#clients.audit(node);
      if (cold.pages.count > 0) this.#options.count("cold pages read back");
      if (node.atRest.isSealed && cold.segments.sealed.size > 0)
        this.#options.count("encrypted segments read back");
    }
  }

  /** Proposes the settings whenever the leader's differ, and starts the clients once they are in effect. */
  #configure(): void {
    const { nodes, scheduler } = this.#options;
    scheduler.after(SETTINGS_RETRY_MS, () => this.#configure());
    const replica = nodes.find(
      (node) => node.replica?.role() === "leader" && !node.isPaused,
    )?.replica;
    if (replica === undefined || replica === null) return;
    const { debugSpillBytes } = this.#shape;
    const maxDiskBytes = this.#isHealed ? ROOMY_DISK_BYTES : this.#shape.maxDiskBytes;
    if (replica.machine.settings.current.maxDiskBytes < maxDiskBytes) {
      const settings = [
        ["maxDiskBytes", `${maxDiskBytes}`],
        ["debugSpillBytes", `${debugSpillBytes}`],
      ] as const;
      replica.settings.propose(settings, DEFAULT_USER, () => undefined);
    } else if (!this.#hasBegun) {
      this.#hasBegun = true;
      this.#clients.start();
    }
  }

  #refused(errorText: string): void {
    const { count, problem } = this.#options;
    const [code] = errorText.split(" ");
    if (code === "NOSPACE" || code === "IOERR") count(`${code} reply`);
    if (code === "IOERR" && this.#victim === null)
      problem(`no IOERR without a fault: ${errorText}`);
    if (code === "ERR" || code === "WRONGTYPE")
      problem(`cold values behave the same: ${errorText}`);
    if (code !== "OOM") return;
    if (this.#watch.liveBytesMax + VALUE_BYTES_MAX > this.#shape.maxDiskBytes)
      count("OOM at the quota");
    else problem(`no OOM below the quota: ${this.#watch.liveBytesMax} cold bytes at most`);
  }

  #strikeLater(): void {
    const { scheduler, prng } = this.#options;
    scheduler.after(prng.next() * FAULT_PAUSE_MS_MAX, () => {
      if (this.#isHealed) return;
      this.#strike();
      this.#strikeLater();
    });
  }

  #strike(): void {
    const { nodes, prng } = this.#options;
    const victim = this.#victim;
    const kind = prng.between(0, 10);
    if (kind < 2) this.#fail(prng.pick(nodes), "write", "ENOSPC", "no space for a segment");
    else if (kind === 2) this.#fail(prng.pick(nodes), "write", "EIO", "failed segment write");
    else if (victim === null) return;
    else if (kind < 5) this.#fail(victim, "read", "EIO", "failed segment read");
    else this.#damage(victim);
  }

  #fail(node: SimNode, operation: "read" | "write", code: "EIO" | "ENOSPC", kind: string): void {
    const { scheduler, prng, count } = this.#options;
    failSegments(node, operation, code, () => count(kind));
    scheduler.after(prng.pick([20, 200, 1500]), () => healSegments(node));
  }

  #damage(victim: SimNode): void {
    const { nodes, prng, count } = this.#options;
    if (nodes.length === 1) return;
    const damage = prng.pick(SEGMENT_DAMAGES);
    const share = prng.pick([0.1, 0.3, 1]);
    for (const segment of victim.cold.store.list()) {
      const isCopied = nodes.some((node) => node !== victim && node.cold.store.has(segment));
      if (!isCopied || !prng.chance(share)) continue;
      count(`segment file ${damage}`);
      damageSegment(victim, segment, damage, prng);
    }
  }
}
