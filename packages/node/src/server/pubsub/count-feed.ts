/** Keeps this node's subscriber counts up to date in the log of one shard (engine/state-machine/subscriber-table.ts). */
import { NameSet } from "../../engine/commands/registry/name-map.ts";
import type { SubscriptionKind } from "../../engine/commands/views/pubsub-view.ts";
import { COUNTED_NAME_BYTES_MAX } from "../../engine/state-machine/subscriber-table.ts";
import { COUNT_CHECK_TICKS, COUNT_UPDATE_BYTES, COUNT_WAIT_TICKS } from "./limits.ts";
import type { Subscriptions } from "./subscriptions.ts";

export interface CountFeedPorts {
  readonly subscriptions: Subscriptions;
  /** The kinds of subscriptions that the shard's messages reach here. */
  readonly kinds: readonly SubscriptionKind[];
  /** Makes the versions of this run differ from those of all others. */
  readonly run: string;
  soon(run: () => void): void;
  /** Commits a write, whose words start with the base version. */
  write(words: readonly string[], done: (isApplied: boolean) => void): void;
}

/** One update is in flight at a time. After any failure, the next one replaces all counts. */
export class CountFeed {
  readonly #ports: CountFeedPorts;
  readonly #changed: Record<SubscriptionKind, NameSet> = {
    channel: new NameSet(),
    pattern: new NameSet(),
    shard: new NameSet(),
  };
  /** What the shard has, as far as this node knows. */
  #version = "";
  #updates = 0;
  #state: "idle" | "planned" | "writing" | "failed" = "idle";
  /** The ticks since the last update was sent. */
  #ticks = 0;
  /** The callbacks that wait for the update in flight, and for later ones. */
  #waitingNow: (() => void)[] = [];
  #waitingNext: (() => void)[] = [];

  constructor(ports: CountFeedPorts) {
    this.#ports = ports;
  }

  changed(kind: SubscriptionKind, name: string): void {
    if (!this.#ports.kinds.includes(kind) || name.length > COUNTED_NAME_BYTES_MAX) return;
    if (this.#state === "failed") return;
    this.#changed[kind].add(name);
    this.#plan();
  }

  /** Calls `done` when the shard has all changes so far. It does not wait for a shard that is failing or slow. */
  whenCurrent(done: () => void): void {
    const isSlow = this.#state === "writing" && this.#ticks >= COUNT_WAIT_TICKS;
    if (this.#state === "idle" || this.#state === "failed" || isSlow) done();
    else this.#waitingNext.push(done);
  }

  stopWaiting(): void {
    this.#release(true);
  }

  /** Sends all counts again. */
  restart(): void {
    this.#version = "";
    this.#state = "idle";
    for (const kind of this.#ports.kinds) {
      this.#changed[kind] = new NameSet();
      for (const name of this.#ports.subscriptions.names(kind, null)) this.changed(kind, name);
    }
  }

  /** `known` is the version that the shard has, or null if only a request can tell. */
  tick(known: string | null): void {
    this.#ticks++;
    const isDue = this.#ticks >= COUNT_CHECK_TICKS;
    if (this.#state === "writing" && this.#ticks >= COUNT_WAIT_TICKS) this.stopWaiting();
    else if (this.#state === "failed" && isDue) this.restart();
    else if (this.#state === "idle" && known !== null && known !== this.#version) {
      this.restart();
      this.#plan();
    } else if (this.#state === "idle" && known === null && isDue && this.#version !== "") {
      this.#write([this.#version, this.#version]);
    }
  }

  #plan(): void {
    if (this.#state !== "idle") return;
    this.#state = "planned";
    this.#ports.soon(() => this.#update());
  }

  #update(): void {
    const { kinds, subscriptions, run } = this.#ports;
    const words = [this.#version, ""];
    let bytes = 0;
    for (const kind of kinds) {
      for (const name of this.#changed[kind]) {
        if (bytes >= COUNT_UPDATE_BYTES) break;
        this.#changed[kind].delete(name);
        words.push(kind, name, String(subscriptions.count(kind, name)));
        bytes += kind.length + name.length;
      }
    }
    if (kinds.some((kind) => subscriptions.size(kind) > 0)) words[1] = `${run}.${++this.#updates}`;
    if (!this.#hasChanges()) this.#waitingNow = this.#waitingNext.splice(0);
    this.#write(words);
  }

  #write(words: readonly string[]): void {
    this.#state = "writing";
    this.#ticks = 0;
    this.#ports.write(words, (isApplied) => {
      this.#version = words[1];
      this.#state = isApplied ? "idle" : "failed";
      const goesOn = isApplied && this.#hasChanges();
      if (goesOn) this.#plan();
      this.#release(!goesOn);
    });
  }

  #hasChanges(): boolean {
    return this.#ports.kinds.some((kind) => this.#changed[kind].size > 0);
  }

  #release(isAll: boolean): void {
    const waiting = this.#waitingNow.splice(0).concat(isAll ? this.#waitingNext.splice(0) : []);
    for (const done of waiting) done();
  }
}
