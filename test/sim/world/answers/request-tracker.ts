/**
 * Tracks semantic cache requests and records their outcomes. The outcome is unknown if the node dies or the client
 * times out.
 */
import { HttpError, type SemanticCacheError } from "@ferrite/node/simulation";
import type { AnswerOperation } from "../../../checkers/answers.ts";
import type { Prng } from "../prng.ts";
import type { ReadLevels } from "../read-levels.ts";
import type { Scheduler } from "../scheduler.ts";
import type { SimNode } from "../sim-node.ts";
import type { KnownCacheEntries } from "./known-entries.ts";
import type { AnswerRequest, CacheResult } from "./answer-requests.ts";
import { ASKERS } from "./node-answers.ts";

/** Client timeout, after which the outcome counts as unknown. */
const TIMEOUT_MS = 15_000;
const LINEARIZABLE_RATE = 0.5;
/** The HTTP status for an unknown outcome. */
const UNKNOWN = 504;
/** Statuses that indicate a bad request or a server bug. Neither may occur. */
const NEVER: ReadonlySet<number> = new Set([400, 401, 422, 500]);
/** The one exception: a vector whose dimension differs from that of its namespace. */
const MISMATCH = "dimension mismatch";

type Recorded = { -readonly [Field in keyof AnswerOperation]: AnswerOperation[Field] };

interface PendingRequest {
  readonly node: SimNode;
  readonly life: number;
  readonly operation: Recorded;
  isOver: boolean;
}

export interface CacheClientsOptions {
  readonly nodes: readonly SimNode[];
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  readonly levels: Pick<ReadLevels, "isFixed">;
  readonly trace: (line: string) => void;
  readonly count: (kind: string) => void;
  readonly problem: (sentence: string) => void;
}

export class CacheRequestTracker {
  readonly operations: Recorded[] = [];
  readonly #options: CacheClientsOptions;
  readonly #known: KnownCacheEntries;
  readonly #next: (ended: AnswerOperation) => void;
  readonly #inFlight = new Set<PendingRequest>();

  /** `next` is called when a request gets its response or is given up. */
  constructor(
    options: CacheClientsOptions,
    known: KnownCacheEntries,
    next: (ended: AnswerOperation) => void,
  ) {
    this.#options = options;
    this.#known = known;
    this.#next = next;
  }

  get isIdle(): boolean {
    return this.#inFlight.size === 0;
  }

  isAsked(node: SimNode): boolean {
    for (const pending of this.#inFlight) if (pending.node === node) return true;
    return false;
  }

  nodeDied(node: SimNode): void {
    for (const pending of this.#inFlight) {
      if (pending.node === node && pending.life !== node.life) this.#end(pending);
    }
  }

  ask(node: SimNode, request: AnswerRequest): void {
    const { scheduler, prng, levels } = this.#options;
    const isLinearizable = request.input.kind === "search" && prng.chance(LINEARIZABLE_RATE);
    const nowMs = node.replica!.logicalNowMs();
    const operation: Recorded = {
      node: node.label,
      isLinearizable,
      startMs: scheduler.nowMs,
      endMs: Infinity,
      outcome: "unknown",
      clock: { startMs: nowMs, endMs: nowMs },
      input: request.input,
      output: null,
    };
    this.operations.push(operation);
    const pending: PendingRequest = { node, life: node.life, operation, isOver: false };
    this.#inFlight.add(pending);
    scheduler.after(TIMEOUT_MS, () => this.#end(pending));
    const strict = levels.isFixed ? "service" : "linearizable";
    request.ask(node.answers!, prng.pick(ASKERS), isLinearizable ? strict : "session").then(
      (reported) => this.#answered(pending, reported),
      (error: Error) => this.#refused(pending, error),
    );
  }

  #answered(pending: PendingRequest, { found = [], ended = [] }: CacheResult): void {
    if (pending.isOver) return;
    const { node, operation } = pending;
    const held = this.#known.heldBy(node);
    operation.outcome = "ok";
    operation.endMs = this.#options.scheduler.nowMs;
    operation.clock = { ...operation.clock, endMs: node.replica!.logicalNowMs() };
    operation.output = { found, ended, held };
    if (operation.input.kind === "insert") this.#checkPlace(node, operation.input.answer.place);
    const isInvalidation = operation.input.kind === "invalidate";
    if (isInvalidation && ended.length > 0)
      this.#options.count("semantic cache entries invalidated");
    if (found.length > 0) this.#options.count("semantic cache hit");
    this.#end(pending);
  }

  /** Checks that all vectors in a namespace have the same dimension. */
  #checkPlace(node: SimNode, place: string): void {
    const dimensions = [...this.#known.dimensionsAt(node, place)];
    if (dimensions.length < 2) return;
    const text = `${place} has vectors of ${dimensions.join(" and ")} dimensions at ${node.label}`;
    this.#options.problem(`answers, mixed: ${text}`);
  }

  #refused(pending: PendingRequest, error: Error): void {
    if (pending.isOver) return;
    const isExpectedType = error instanceof HttpError || isSemanticCacheError(error);
    const status = error instanceof HttpError ? error.statusCode : null;
    const isMismatch = error.message.startsWith(MISMATCH);
    if (isMismatch) this.#options.count("mismatched vector refused");
    if (!isExpectedType || (NEVER.has(status!) && !isMismatch)) {
      this.#options.problem(`answers, refused: ${status} ${error.stack}`);
    }
    if (status !== UNKNOWN) pending.operation.outcome = "fail";
    this.#options.trace(`answers at ${pending.node.label}: ${status} ${error.message}`);
    this.#end(pending);
  }

  #end(pending: PendingRequest): void {
    if (pending.isOver) return;
    pending.isOver = true;
    this.#inFlight.delete(pending);
    const { node, input, outcome, output } = pending.operation;
    const texts = output === null ? [] : [...output.found.map(({ text }) => text), ...output.ended];
    this.#options.trace(`answers at ${node}: ${JSON.stringify(input)} ${outcome} ${texts.join()}`);
    this.#next(pending.operation);
  }
}

function isSemanticCacheError(error: Error): error is SemanticCacheError {
  return error.name === "SemanticCacheError";
}
