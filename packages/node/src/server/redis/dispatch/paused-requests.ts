/**
 * Requests that a connection had accepted before a migration paused their hash slot, and that could not run. If the
 * slot moves, they are redirected like all later ones. If it stays, they run here before any later request, because a
 * client would retry a redirected one too late.
 */
import { NO_SLOT, type RequestSlot } from "../../../engine/commands/registry/request-slot.ts";
import type { LateAnswer } from "../../commands/edge-command.ts";
import { RespReply } from "../../../engine/resp/encoder.ts";
import { isPaused, SlotState } from "../../../engine/shards/shard-state.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { redirectText } from "./slot-routing.ts";

/** Cluster clients do not retry after ERR. */
const OVERTAKEN =
  "ERR the request did not run, because a later one overtook it while a move of its slot was abandoned";

/** Runs the request again, and calls `beginReply` and `endReply` around its reply, now or later. */
type Rerun = () => void;

interface PausedRequest {
  readonly slot: number;
  readonly rerun: Rerun;
  /** Null once a command that replies later has taken it over. */
  answer: LateAnswer | null;
  /** It gets this reply instead of running. */
  errorText: string | null;
}

export class PausedRequests {
  readonly #client: ClientStream;
  readonly #pipeline: { readonly isEmpty: boolean };
  /** Oldest first. They run one at a time. */
  #requests: PausedRequest[] = [];
  #state: "idle" | "waiting" | "running" | "refusedAgain" = "idle";
  #isAdvancing = false;
  #isGone = false;
  #resume: (() => void) | null = null;

  constructor(client: ClientStream, pipeline: { readonly isEmpty: boolean }) {
    this.#client = client;
    this.#pipeline = pipeline;
  }

  get isEmpty(): boolean {
    return this.#requests.length === 0;
  }

  /** Holds back the connection's next request until none is left here. */
  holdsNext(): boolean {
    if (!this.isEmpty) this.#resume = this.#client.holdRequest();
    return !this.isEmpty;
  }

  /** Whether a request that was accepted earlier must go through `add` now. */
  blocks(slot: number): boolean {
    if (this.#client.host.view.shards.slots.stateOf(slot) > SlotState.Copying) return true;
    return this.#state !== "running" && this.#requests.some((each) => each.slot === slot);
  }

  /** For the request whose reply has just begun. */
  add(slot: number, rerun: Rerun): void {
    const client = this.#client;
    if (this.#isGone) return;
    if (this.#state === "running") this.#state = "refusedAgain";
    else if (this.isEmpty && !isPaused(client.host.view.shards.slots.stateOf(slot))) {
      client.currentReply.error(redirectText(client, slot));
    } else this.#requests.push({ slot, rerun, answer: client.answerLater(), errorText: null });
  }

  /**
   * A later write to this slot (null: to any) may have run. It was submitted before this node knew of the pause, and entered the log
   * after the pause had ended.
   */
  overtake(slot: RequestSlot | null): void {
    if (this.#state === "running") return;
    const { slots } = this.#client.host.view.shards;
    for (const request of this.#requests) {
      // FLUSHALL and FLUSHDB name no slot, but abort the migration and so end the pause.
      const isExposed = slot === NO_SLOT && slots.stateOf(request.slot) <= SlotState.Copying;
      if (slot === null || slot === request.slot || isExposed) request.errorText = OVERTAKEN;
    }
  }

  /** If the oldest request is running again, its reply goes to the place that it has kept. */
  beginReply(): void {
    if (this.#state !== "running" || this.isEmpty) return;
    const client = this.#client;
    const [request] = this.#requests;
    const reply = new RespReply(client.host.pool);
    reply.protocol = client.protocol;
    const answerLater = (): LateAnswer => {
      const answer = request.answer!;
      request.answer = null;
      return answer;
    };
    client.diversion = { reply, answerLater };
  }

  endReply(): void {
    const { diversion } = this.#client;
    if (diversion === null) return;
    this.#client.diversion = null;
    if (this.#state === "running") {
      this.#requests.shift()?.answer?.((reply) => reply.raw?.(diversion.reply.peekPending()));
    }
    diversion.reply.discard();
    this.#state = "idle";
  }

  /** To be called whenever a write has been answered. */
  advance(): void {
    // A write may be answered before its submission returns.
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    while (!this.isEmpty && this.#state === "idle" && this.#pipeline.isEmpty) this.#takeOldest();
    this.#isAdvancing = false;
    if (!this.isEmpty) return;
    this.#resume?.();
    this.#resume = null;
  }

  #takeOldest(): void {
    const client = this.#client;
    const { shards } = client.host.view;
    const [{ slot, rerun, answer, errorText }] = this.#requests;
    const state = shards.slots.stateOf(slot);
    if (errorText === null && isPaused(state)) {
      this.#state = "waiting";
      shards.afterPause(slot, (failure) => {
        for (const request of this.#requests) request.errorText ??= failure;
        this.#state = "idle";
        this.advance();
      });
    } else if (errorText !== null || state > SlotState.Copying) {
      this.#requests.shift();
      answer!((reply) => reply.error(errorText ?? redirectText(client, slot)));
    } else {
      this.#state = "running";
      rerun();
    }
  }

  /** The client is gone. */
  clear(): void {
    this.#isGone = true;
    this.#requests = [];
  }
}
