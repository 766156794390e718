/** CLIENT PAUSE: requests of this node's clients stay where they are until it is over. */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { ClientPauseView } from "../../../engine/commands/views/watching-view.ts";

/** What a timer can be set to. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export class ClientPause<Client extends object> implements ClientPauseView {
  readonly #goOn: (client: Client) => void;
  readonly #waiting = new Set<Client>();
  #held: "all" | "writes" | null = null;
  #isNodeHolding = false;
  #endsAtMs = 0;
  #timer: NodeJS.Timeout | undefined;

  /** `goOn`: the pause is over for somebody who waited; he looks at his next request once the current event has ended. */
  constructor(goOn: (client: Client) => void) {
    this.#goOn = goOn;
  }

  get isOn(): boolean {
    return this.#held !== null || this.#isNodeHolding;
  }

  /** Who ends the pause is let through, or nobody could before its time is up. */
  holds(command: RunnableCommand, neverWrites: boolean): boolean {
    if (this.#held === "all") return command.name !== "client|unpause";
    if (!this.isOn) return false;
    return !neverWrites || command.mayReplicate === true;
  }

  wait(client: Client): void {
    this.#waiting.add(client);
  }

  /** False once it is to look at its request again, also when another pause is on by then. */
  isWaiting(client: Client): boolean {
    return this.#waiting.has(client);
  }

  left(client: object): void {
    this.#waiting.delete(client as Client);
  }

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

  /** By the node itself. That and a pause of a client neither end nor lengthen each other. */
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
