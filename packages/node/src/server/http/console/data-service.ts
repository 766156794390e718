/** Sends each request of the data views to its node. The page names a key, a shard or a member, never an address. */
import { setTimeout as sleep } from "node:timers/promises";
import { z } from "zod";
import { QUERY_RETRY_MS } from "../../../cluster/shards/all-shards-query.ts";
import { UNAVAILABLE } from "../../../cluster/shards/failure-reasons.ts";
import { CONSOLE_DATA_CALL, type CallOutcome } from "../../../cluster/shards/shards-view.ts";
import { slotOf } from "../../../engine/shards/slots.ts";
import { HttpError } from "../http-error.ts";
import { notRun, type DataBackend } from "./console-backend.ts";
import {
  DATA_MESSAGE,
  DATA_REPLIES,
  type DataMessage,
  type DataReplies,
  type DataReply,
} from "./data-messages.ts";
import { DataRunner } from "./data-runner.ts";
import { COMMAND_TIMEOUT_MS } from "./inner-client.ts";

const CALL_TIMEOUT_MS = 15_000;
const RETRY_DELAY_MS = 100;
/** Errors of commands that have not run, and that may succeed on another node or a little later. */
const TEMPORARY = /^(?:CLUSTERDOWN|LOADING|MOVED) /;
const SHARD_REPLY = z.union([DATA_REPLIES, z.object({ status: z.int(), text: z.string() })]);

export class DataService {
  readonly #backend: DataBackend;
  readonly #runner: DataRunner;

  constructor(backend: DataBackend) {
    this.#backend = backend;
    this.#runner = new DataRunner(backend);
  }

  nodeNames(): string[] {
    return this.#backend
      .nodes()
      .map(({ name }) => name)
      .toSorted();
  }

  /** @throws HttpError */
  async send(sent: Omit<DataMessage, "aclRevision">): Promise<DataReplies> {
    const { shards } = this.#backend;
    const { request } = sent;
    const message = { ...sent, aclRevision: this.#backend.aclRevision() };
    const { key, shard, node } =
      "edit" in request ? request.edit : "inspect" in request ? request.inspect : request.prompt;
    const nodes = node === undefined ? [] : this.#backend.nodes();
    const member = nodes.find(({ name }) => name === node);
    if (member === undefined && node !== undefined)
      throw new HttpError(400, `there is no node ${node}`);
    const isHere = member ? member === nodes[0] : !shards.isSharded || (key ?? shard) === undefined;
    if (isHere) return await this.#runner.run(message);
    const timeoutMs = "prompt" in request ? COMMAND_TIMEOUT_MS : CALL_TIMEOUT_MS;
    const call = { kind: CONSOLE_DATA_CALL, body: message, timeoutMs };
    const deadlineMs = performance.now() + (member ? 0 : QUERY_RETRY_MS);
    for (; ; await sleep(RETRY_DELAY_MS)) {
      const id =
        member?.shardId ?? shard ?? shards.slots.ownerOf(slotOf(Buffer.from(key!, "latin1")));
      if (!member && shards.slots.record?.map.shards.some((each) => each.id === id) !== true) {
        throw new HttpError(400, `there is no shard ${id}`);
      }
      const outcome = await new Promise<CallOutcome>((resolve) =>
        member
          ? shards.calls.callMember(id, member, call, resolve)
          : shards.calls.call(id, call, resolve),
      );
      if (outcome.ok) return repliesIn(outcome.body);
      const { errorText, isSent } = outcome;
      const callee = node ?? `shard ${id}`;
      if (isSent && !("inspect" in request)) {
        const text = `${callee} did not confirm the request, which may have been applied`;
        throw new HttpError(504, `${text}: ${errorText}`);
      }
      if (!TEMPORARY.test(errorText) || performance.now() >= deadlineMs) {
        throw new HttpError(503, `${callee} is unavailable: ${errorText}`);
      }
    }
  }

  /** Serves the request of a node of any shard. */
  async handle(body: unknown): Promise<CallOutcome> {
    const { data: message } = DATA_MESSAGE.safeParse(body);
    if (message === undefined) return notRun("ERR a shard received a malformed request");
    if (this.#backend.aclRevision() < message.aclRevision) {
      return notRun("CLUSTERDOWN it does not have the latest ACL changes yet");
    }
    try {
      const result = await this.#runner.run(message);
      const { request } = message;
      // A key that has moved since SCAN listed it must not fail the other keys of its page.
      const fatal =
        "inspect" in request && request.inspect.shard !== undefined ? UNAVAILABLE : TEMPORARY;
      const errorText = result.replies.map(errorOf).find((text) => fatal.test(text));
      return errorText === undefined ? { ok: true, body: result } : notRun(errorText);
    } catch (error) {
      if (!(error instanceof HttpError)) throw error;
      if (TEMPORARY.test(error.message)) return notRun(error.message);
      return { ok: true, body: { status: error.statusCode, text: error.message } };
    }
  }
}

function repliesIn(body: unknown): DataReplies {
  const { data } = SHARD_REPLY.safeParse(body);
  if (data === undefined) throw new HttpError(503, "a shard's reply is malformed");
  if ("status" in data) throw new HttpError(data.status, data.text);
  return data;
}

function errorOf(reply: DataReply): string {
  return typeof reply === "object" && reply !== null && "error" in reply ? reply.error : "";
}
