/** What a node of a sharded cluster does with a request whose slot it cannot serve now, and with one that changes all shards. */
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import {
  NO_SLOT,
  slotOfRequest,
  type RequestSlot,
} from "../../../engine/commands/registry/request-slot.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { addressFor } from "../../../cluster/shards/shards-view.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { isPaused, SlotState } from "../../../engine/shards/shard-state.ts";
import type { ClientStream } from "../client/client-stream.ts";
import type { LateAnswer } from "../../commands/edge-command.ts";
import { RespReply } from "../../../engine/resp/encoder.ts";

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

/**
 * Requests that a connection had accepted before a migration paused their hash slot, and that could not run. If the
 * slot moves, they are redirected like all later ones. If it stays, they run here before any later request, because a
 * client would retry a redirected one too late.
 */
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

  /** For a request that waited behind writes. True if it must not run now; its reply is then taken care of. */
  holds(slot: RequestSlot, request: Buffer, rerun: (copy: Buffer) => void): boolean {
    const client = this.#client;
    if (typeof slot === "string") {
      client.nextReply().error(slot);
      return true;
    }
    if (slot <= NO_SLOT) return false;
    const hasEarlier =
      this.#state !== "running" && this.#requests.some((each) => each.slot === slot);
    if (!hasEarlier && client.host.shards.slots.stateOf(slot) <= SlotState.Copying) return false;
    const copy = Buffer.from(request);
    const hasLogTime = client.readsAtMs !== undefined;
    client.nextReply();
    this.add(slot, () => {
      this.beginReply();
      if (hasLogTime) client.readsAtMs = client.host.writePath.agreedTimeMs();
      rerun(copy);
      client.readsAtMs = undefined;
      this.endReply();
    });
    return true;
  }

  /** For the request whose reply has just begun. */
  add(slot: number, rerun: Rerun): void {
    const client = this.#client;
    if (this.#isGone) return;
    if (this.#state === "running") this.#state = "refusedAgain";
    else if (this.isEmpty && !isPaused(client.host.shards.slots.stateOf(slot))) {
      client.currentReply.error(redirectText(client, slot));
    } else this.#requests.push({ slot, rerun, answer: client.answerLater(), errorText: null });
  }

  /**
   * A later write to this slot (null: to any) may have run. It was submitted before this node knew of the pause, and entered the log
   * after the pause had ended.
   */
  overtake(slot: RequestSlot | null): void {
    if (this.#state === "running") return;
    const { slots } = this.#client.host.shards;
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
    const { shards } = client.host;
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

export function redirectText(client: ClientStream, slot: number): string {
  const { shards } = client.host;
  const node = shards.statusOf(shards.slots.ownerOf(slot)).nodes.at(0);
  if (node === undefined) return "CLUSTERDOWN Hash slot not served";
  // Redis writes an IPv6 address without brackets, and clients split at the last colon.
  const { host, port } = splitAddress(addressFor(node, client.tls !== null));
  return `MOVED ${slot} ${host}:${port}`;
}

/** Holds back one connection's next request until its slot can be served here or has another owner. */
export class SlotRouter {
  readonly #client: ClientStream;
  /** The result of the held request's wait: an error, null for success, or undefined if it has not waited. */
  #waited: string | null | undefined = undefined;

  constructor(client: ClientStream) {
    this.#client = client;
  }

  /** Null if the request runs here, its error, or true if it is held and will be dispatched again. */
  route(slot: RequestSlot): string | true | null {
    const waited = this.#waited;
    this.#waited = undefined;
    if (typeof slot === "string") return slot;
    const client = this.#client;
    const { writePath, shards } = client.host;
    if (slot <= NO_SLOT) return null;
    const state = shards.slots.stateOf(slot);
    if (state <= SlotState.Copying && !shards.isMinority) return null;
    if (typeof waited === "string") return waited;
    if (state <= SlotState.Copying) shards.confirmMajority(this.#hold());
    else if (isPaused(state)) shards.afterPause(slot, this.#hold());
    // The source may have sent the client here because this shard owns the slot by now. Catching up avoids sending it back.
    else if (state === SlotState.Importing && waited === undefined)
      writePath.confirmRead(this.#hold());
    else return redirectText(client, slot);
    return true;
  }

  #hold(): (errorText: string | null) => void {
    const resume = this.#client.holdRequest();
    return (errorText) => {
      this.#waited = errorText;
      resume();
    };
  }
}

/**
 * Returns the redirection, if any, for a read that waited for data or an index. A slot that is frozen for migration can
 * still be read here.
 */
export function lateRedirection(
  client: ClientStream,
  command: RunnableCommand,
  argv: Argv,
): string | null {
  const slot = slotOfRequest(command, argv, client.database);
  if (typeof slot === "string") return slot;
  const isHere = slot <= NO_SLOT || client.host.shards.slots.stateOf(slot) <= SlotState.Frozen;
  return isHere ? null : redirectText(client, slot);
}
