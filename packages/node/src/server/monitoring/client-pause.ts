/** CLIENT PAUSE: holds the requests of this node's clients until the pause ends. */
import type { RunnableCommand } from "../../engine/commands/command.ts";

/** The longest delay that `setTimeout` accepts. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export class ClientPause<Client extends object> {
  readonly #goOn: (client: Client) => void;
  readonly #waiting = new Set<Client>();
  #held: "all" | "writes" | null = null;
  #isNodeHolding = false;
  #endsAtMs = 0;
  #timer: NodeJS.Timeout | undefined;

  /** `goOn` is called for each waiting client when the pause ends. The client retries its request after the current event. */
  constructor(goOn: (client: Client) => void) {
    this.#goOn = goOn;
  }

  get isOn(): boolean {
    return this.#held !== null || this.#isNodeHolding;
  }

  /** CLIENT UNPAUSE always passes, or a pause could not be ended early. */
  holds(command: RunnableCommand, neverWrites: boolean): boolean {
    if (this.#held === "all") return command.name !== "client|unpause";
    if (!this.isOn) return false;
    return !neverWrites || command.mayReplicate === true;
  }

  wait(client: Client): void {
    this.#waiting.add(client);
  }

  /** False once the client should retry its request, even if another pause has begun since. */
  isWaiting(client: Client): boolean {
    return this.#waiting.has(client);
  }

  left(client: object): void {
    this.#waiting.delete(client as Client);
  }

  /** Pauses all commands, or only writes. It never relaxes or shortens a pause in progress. */
  begin(held: "all" | "writes", milliseconds: number): void {
    this.#held = this.#held === "all" ? "all" : held;
    this.#endsAtMs = Math.max(this.#endsAtMs, performance.now() + milliseconds);
    this.#plan();
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#held = null;
    this.#endsAtMs = 0;
    this.#wake();
  }

  /** The node's own write pause. It is independent of CLIENT PAUSE: neither ends nor extends the other. */
  holdWrites(isHolding: boolean): void {
    this.#isNodeHolding = isHolding;
    if (!isHolding) this.#wake();
  }

  #wake(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const client of waiting) this.#goOn(client);
  }

  #plan(): void {
    clearTimeout(this.#timer);
    const leftMs = this.#endsAtMs - performance.now();
    const isOver = (): void => (performance.now() >= this.#endsAtMs ? this.end() : this.#plan());
    this.#timer = setTimeout(isOver, Math.min(Math.ceil(leftMs), TIMER_MS_MAX)).unref();
  }
}
