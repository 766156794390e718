/** Runs all consistency checkers on the clients' record and the final values. */
import { checkCounter } from "../../checkers/counter.ts";
import { groupByKey, type ListTransaction, type Operation } from "../../checkers/history.ts";
import { checkLinearizable } from "../../checkers/linearizability.ts";
import { checkListAppend } from "../../checkers/list-append.ts";
import {
  appendModel,
  REGISTER,
  withoutUnseenAppends,
  type AppendInput,
  type AppendOutput,
} from "../../checkers/models.ts";
import { checkSessions } from "../../checkers/sessions.ts";
import { checkSet, type SetInput, type SetOutput } from "../../checkers/set.ts";
import {
  isStrong,
  type ClientRecord,
  type CounterOperation,
  type ListOperation,
  type RegisterOperation,
} from "./client-record.ts";

/** The cluster's data after it has converged. */
export interface FinalValues {
  readonly atMs: number;
  readonly lists: ReadonlyMap<string, readonly string[]>;
  readonly registers: ReadonlyMap<string, string | null>;
  readonly counters: ReadonlyMap<string, number>;
  readonly sets: ReadonlyMap<string, readonly string[]>;
}

/** Step limit of one linearizability search. Beyond it, the result is undecided. */
const STEPS_MAX = 300_000;

/** Returns one message per violation. */
export function checkRecord(record: ClientRecord, final: FinalValues): string[] {
  return [
    ...verifyLists(record, final),
    ...verifyRegisters(record, final),
    ...verifyCounters(record, final),
    ...verifySets(record, final),
  ];
}

function verifyLists(record: ClientRecord, final: FinalValues): string[] {
  const problems: string[] = [];
  for (const [key, operations] of groupByKey(record.lists)) {
    const order = final.lists.get(key) ?? [];
    const strong = operations.filter(
      ({ input, mode }) => input.kind === "append" || isStrong(mode),
    );
    const withEnd = [...strong, finalRead(key, order, final.atMs)];
    problems.push(...verifyOrder(record, key, withEnd, order), ...verifyAsSet(key, withEnd));
    problems.push(...verifyLeaderReads(key, operations));
    const transactions = withEnd.map(transaction);
    problems.push(...anomaliesOf(transactions, true));
    // Session reads may be stale, so they must fit a serial order but not real-time order.
    const all = [...operations, finalRead(key, order, final.atMs)].map(transaction);
    problems.push(...anomaliesOf(all, false));
  }
  const sessions = record.lists.filter(({ input, mode }) => {
    return input.kind === "append" || mode !== "local";
  });
  for (const { guarantee, sentence } of checkSessions(sessions, final.lists))
    problems.push(`${guarantee}: ${sentence}`);
  return problems;
}

/** A leader serves no session read that misses a write which was acknowledged before its election. */
function verifyLeaderReads(key: string, operations: readonly ListOperation[]): string[] {
  return operations.flatMap(({ leaderElectedAtMs, output, client, connection }) => {
    if (leaderElectedAtMs === undefined || output === null || !("elements" in output)) return [];
    const seen = new Set(output.elements);
    return operations.flatMap(({ input, outcome, endMs }) => {
      const isDue = input.kind === "append" && outcome === "ok" && endMs < leaderElectedAtMs;
      if (!isDue || seen.has(input.element)) return [];
      return `new leader: a read of ${key} by client ${client}.${connection} misses ${input.element}`;
    });
  });
}

function verifyOrder(
  record: ClientRecord,
  key: string,
  operations: readonly ListOperation[],
  order: readonly string[],
): string[] {
  const relevant = withoutUnseenAppends(operations, order);
  const verdict = checkLinearizable(relevant, appendModel(order), STEPS_MAX);
  if (verdict.kind === "undecided") record.undecided++;
  if (verdict.kind !== "violation") return [];
  return [
    `linearizability of ${key}: ${describeOperation(relevant[verdict.operation])} cannot be linearized`,
  ];
}

function verifyAsSet(key: string, operations: readonly ListOperation[]): string[] {
  const asSet = operations.map((operation): Operation<SetInput, SetOutput> => {
    const { input, output } = operation;
    if (input.kind === "append")
      return { ...operation, input: { kind: "add", element: input.element }, output: null };
    const elements = output !== null && "elements" in output ? output : null;
    return { ...operation, input: { kind: "read" }, output: elements };
  });
  return anomaliesOfSet(key, asSet);
}

function anomaliesOfSet(
  key: string,
  operations: readonly Operation<SetInput, SetOutput>[],
): string[] {
  return checkSet(operations).map(({ kind, element }) => `set ${key}: ${element} is ${kind}`);
}

function verifySets(record: ClientRecord, final: FinalValues): string[] {
  const problems: string[] = [];
  for (const [key, operations] of groupByKey(record.sets)) {
    const strong = operations.filter(({ input, mode }) => input.kind === "add" || isStrong(mode));
    const end = { ...AT_THE_END, key, startMs: final.atMs, endMs: final.atMs };
    const elements = final.sets.get(key) ?? [];
    const read = { ...end, input: { kind: "read" }, output: { elements } } as const;
    problems.push(...anomaliesOfSet(key, [...strong, read]));
  }
  return problems;
}

function anomaliesOf(transactions: readonly ListTransaction[], realtime: boolean): string[] {
  return checkListAppend(transactions, realtime).map(
    ({ kind, sentence }) => `list append, ${kind}: ${sentence}`,
  );
}

function transaction({ key, input, output, ...rest }: ListOperation): ListTransaction {
  if (input.kind === "append")
    return { ...rest, steps: [{ kind: "append", key, element: input.element }] };
  const elements = output !== null && "elements" in output ? output.elements : null;
  return { ...rest, steps: [{ kind: "read", key, elements }] };
}

function finalRead(key: string, elements: readonly string[], atMs: number): ListOperation {
  const input: AppendInput = { kind: "read" };
  const output: AppendOutput = { elements };
  return { ...AT_THE_END, key, startMs: atMs, endMs: atMs, input, output };
}

const AT_THE_END = {
  client: -1,
  connection: 0,
  outcome: "ok",
  mode: "linearizable",
  isAbandoned: false,
} as const;

function verifyRegisters(record: ClientRecord, final: FinalValues): string[] {
  const problems: string[] = [];
  for (const [key, operations] of groupByKey(record.registers)) {
    const strong = operations.filter(({ input, mode }) => input.kind !== "get" || isStrong(mode));
    const value = final.registers.get(key) ?? null;
    const end: RegisterOperation = {
      ...AT_THE_END,
      key,
      startMs: final.atMs,
      endMs: final.atMs,
      input: { kind: "get" },
      output: { value },
    };
    const relevant = withoutUnseenSets([...strong, end]);
    const verdict = checkLinearizable(relevant, REGISTER, STEPS_MAX);
    if (verdict.kind === "undecided") record.undecided++;
    if (verdict.kind === "violation")
      problems.push(
        `linearizability of ${key}: ${describeOperation(relevant[verdict.operation])} cannot be linearized`,
      );
  }
  return problems;
}

/** Values are unique, so a SET with an unknown outcome whose value was never read can always be ordered last. */
function withoutUnseenSets(operations: readonly RegisterOperation[]): RegisterOperation[] {
  const seen = new Set(operations.map(({ output }) => output?.value));
  return operations.filter(({ input, outcome }) => {
    return outcome === "ok" || (input.kind === "set" && seen.has(input.value));
  });
}

function verifyCounters(record: ClientRecord, final: FinalValues): string[] {
  const problems: string[] = [];
  for (const [key, operations] of groupByKey<CounterOperation>(record.counters)) {
    const strong = operations.filter(
      ({ input, mode }) => input.kind === "increment" || isStrong(mode),
    );
    const found = checkCounter(strong, final.counters.get(key) ?? 0);
    problems.push(...found.map((sentence) => `counter ${key}: ${sentence}`));
  }
  return problems;
}

function describeOperation(operation: Operation<unknown, unknown>): string {
  const { client, connection, startMs, endMs, input, output } = operation;
  const shown = JSON.stringify({ input, output });
  const text = shown.length > 200 ? `${shown.slice(0, 200)}...` : shown;
  return `${text} of client ${client}.${connection} from ${startMs} to ${endMs}`;
}
