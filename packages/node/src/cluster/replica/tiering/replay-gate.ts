/** Owns the cold tier during the replay at startup, when no replica exists yet, and lets the replay wait for it. */
import type { Entry, NodeId } from "@ferrite/raft";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { WriteLookup } from "../../../engine/state-machine/write-client.ts";
import type { SafeMode } from "../safe-mode/safe-mode.ts";
import type { PeerPayload } from "../transport.ts";
import type { ColdTier } from "./cold-tier.ts";
import { EntryGate } from "./entry-gate.ts";

const TICK_MS = 20;

export interface ReplayGatePorts {
  readonly commands: WriteLookup;
  readonly maxMemoryBytes: number;
  after(delayMs: number, run: () => void): void;
  /** Starts passing the peers' messages to `receive`. It is called at most once, and only if a segment must be fetched. */
  connect(receive: (from: NodeId, payload: PeerPayload) => void): void;
}

export class ReplayGate extends EntryGate {
  readonly #tier: ColdTier;
  readonly #machine: StateMachine;
  readonly #ports: ReplayGatePorts;
  #resume: (() => void) | null = null;
  #safeMode: SafeMode | undefined;
  #isTicking = false;
  #isConnected = false;

  constructor(tier: ColdTier, machine: StateMachine, ports: ReplayGatePorts) {
    super(tier, ports.commands);
    this.#tier = tier;
    this.#machine = machine;
    this.#ports = ports;
    tier.owner = {
      machine: () => machine,
      maxMemoryBytes: () => ports.maxMemoryBytes,
      leader: () => null,
      wake: () => this.#wake(),
      spaceChanged: () => undefined,
    };
  }

  /** Returns true if the entry must wait. `resume` is then called once, and the caller asks again. @throws ReplicaError */
  holds(entry: Entry, safeMode: SafeMode, resume: () => void): boolean {
    if (this.admits(entry, this.#machine, safeMode)) return false;
    this.#safeMode = safeMode;
    this.#resume = resume;
    if (!this.#isTicking) this.#ports.after(TICK_MS, () => this.#tick());
    this.#isTicking = true;
    return true;
  }

  #tick(): void {
    this.#isTicking = false;
    if (this.#resume === null) return;
    const tier = this.#tier;
    if (tier.fetcher.isBusy && !this.#isConnected) {
      this.#isConnected = true;
      this.#ports.connect((from, payload) => {
        if (payload.kind === "segmentRead" || payload.kind === "segmentBytes")
          tier.receive(from, payload);
        else if (payload.kind === "skipState" && this.#resume !== null)
          this.#safeMode?.receive(from, payload);
      });
    }
    tier.tick();
    this.#wake();
  }

  #wake(): void {
    const resume = this.#resume;
    this.#resume = null;
    resume?.();
  }
}
