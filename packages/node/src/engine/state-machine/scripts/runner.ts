/**
 * Runs scripts and functions in the context of the calling command, and replies with their result. A run leaves no interpreter state
 * behind, so the outcome does not depend on which scripts this node has run before.
 */
import { asCString } from "../../commands/registry/refusal.ts";
import { OOM } from "../../commands/memory-refusals.ts";
import { ALLOW_OOM, NO_WRITES } from "../../commands/scripting/script-flags.ts";
import type { ScriptCall, ScriptCaller } from "../../commands/views/scripts-view.ts";
import { describe } from "../../lua/library/base.ts";
import {
  LuaError,
  LuaTable,
  type LuaFunction,
  type LuaRuntime,
  type LuaValue,
  type SavedState,
} from "../../lua/index.ts";
import type { Argv } from "../../resp/argv.ts";
import { byteString } from "../../resp/byte-strings.ts";
import { REPLY_BYTES_MAX, replyBytes, replyWithValue, isCountedError } from "./lua-reply.ts";
import type { ScriptCommands } from "./script-commands.ts";
import { scriptAbort, ScriptBudget } from "./script-budget.ts";
import { RequestStopped } from "../atomic-requests.ts";
import { refundsGarbage, refusesLibraryChanges } from "../../replay/level-rules.ts";
import { READ_NS } from "../../commands/costs.ts";
import type { Sha1 } from "../../commands/digest.ts";
import type { Runtimes } from "./runtimes.ts";

const ONLY_READS = "ERR Can not execute a script with write flag using *_ro command.";
const OUTER_STATE_CHANGED =
  "the function changed a variable or table of its library, which cannot keep state between " +
  "calls. Declare it inside the function, or store it in a key";
const TOO_LARGE = "what the script returns would take more than 512 MiB";

/**
 * A result up to this size is not checked against the budget, so that a script that finishes near its memory limit can
 * still reply.
 */
const RESULT_BYTES_UNCHECKED = 64 * 1024;

const CONVERTED_BYTES = 1024;

/** Identifies the running script for error messages and permission checks. */
export interface Running {
  /** The hash of a script, the name of a function. */
  readonly name: string;
  readonly flags: number | null;
}

/** `values` is called after the script's limits take effect. */
export function runScript(
  commands: ScriptCommands,
  running: Running,
  { runtime, callee, values, outerState }: ScriptStart,
  caller: ScriptCaller,
  call: ScriptCall,
): void {
  const { reply } = caller;
  const refusal = refusalOf(running.flags, call);
  if (refusal !== null) return reply.error(refusal);
  const script = ScriptBudget.of(caller.budget);
  commands.begin(caller, call, running.flags ?? 0, script);
  const losesState = (): boolean =>
    outerState !== undefined && commands.follows(refusesLibraryChanges) && outerState.hasChanged();
  let outcome: LuaValue;
  try {
    [outcome] = runtime.call(callee, () => {
      script?.start();
      const given = values();
      if (commands.follows(refundsGarbage)) script?.refundGarbage({ runtime, commands });
      return given;
    });
    commands.checkValues();
    if (losesState()) throw new LuaError(OUTER_STATE_CHANGED, "stop");
    const bytes = replyBytes(outcome);
    if (script !== null) chargeResult(script, outcome, bytes);
    if (bytes > REPLY_BYTES_MAX) throw new LuaError(TOO_LARGE, "stop");
    replyWithValue(reply, outcome, commands.answer.protocol);
  } catch (thrown) {
    commands.checkValues();
    if (!(thrown instanceof LuaError)) throw thrown;
    const error =
      thrown.limit === null && losesState() ? new LuaError(OUTER_STATE_CHANGED, "stop") : thrown;
    outcome = error.value;
    const isUndone = error.limit !== null && caller.keyspace.journal.isOpen;
    if (isUndone) throw new RequestStopped(errorText(error, running.name));
    reply.error(errorText(error, running.name));
  } finally {
    commands.end(isCountedError(outcome));
  }
}

/**
 * Charges for the reply, which can be huge even for a small table. The work is not checked, because `replyBytes` has
 * already done it.
 */
function chargeResult(script: ScriptBudget, result: LuaValue, bytes: number): void {
  const { budget } = script;
  if (bytes > RESULT_BYTES_UNCHECKED && bytes > budget.memoryLeftBytes) script.keepOnly(result);
  budget.workNs += bytes * READ_NS;
  if (bytes > RESULT_BYTES_UNCHECKED && bytes > budget.memoryLeftBytes)
    throw scriptAbort(budget.memoryRefusal(bytes));
  budget.temporaryBytes += bytes;
}

export interface ScriptEngine {
  readonly commands: ScriptCommands;
  readonly runtimes: Runtimes;
  readonly sha1: Sha1;
}

export interface ScriptStart {
  readonly runtime: LuaRuntime;
  readonly callee: LuaFunction;
  readonly values: () => readonly LuaValue[];
  /** For a function, the state of its library, which the call must leave as it is. */
  readonly outerState?: SavedState;
}

/** Arguments `from` to `end` as a list. */
export function argumentList({ buffer, starts, ends }: Argv, from: number, end: number): LuaTable {
  const list = new LuaTable();
  // A substring is much cheaper than a conversion, so short arguments are converted together.
  let converted = "";
  let offset = 0;
  for (let index = from; index < end; index++) {
    if (ends[index] > offset + converted.length) {
      offset = starts[index];
      const limit = Math.min(offset + CONVERTED_BYTES, ends[end - 1]);
      converted = byteString(buffer, offset, Math.max(limit, ends[index]));
    }
    list.append(index - from, converted.slice(starts[index] - offset, ends[index] - offset));
  }
  return list;
}

/** Checks a script that declares flags. Other scripts are checked command by command. */
function refusalOf(flags: number | null, { isReadOnly, lacksMemory }: ScriptCall): string | null {
  if (flags === null) return null;
  if (lacksMemory && (flags & (ALLOW_OOM | NO_WRITES)) === 0) return OOM;
  return isReadOnly && (flags & NO_WRITES) === 0 ? ONLY_READS : null;
}

/** The error reply for a script that has raised `error`. */
export function errorText(error: LuaError, name: string): string {
  const text = messageOf(error);
  if (error.line < 0) return `${text} script: ${name}`;
  return `${text} script: ${name}, on ${error.source}:${error.line}.`;
}

/** The message, including its error code. */
export function messageOf({ value, limit }: LuaError): string {
  if (limit === "stop") return `ERR ${describe(value)}`;
  if (limit !== null) {
    return `ERR the script has reached its limit (${limit}) and was ended`;
  }
  if (!(value instanceof LuaTable)) return asCString(`ERR ${describe(value)}`);
  const text = value.get("err");
  if (typeof text === "string" || typeof text === "number") return asCString(describe(text));
  // Redis 7.0 crashes in this case.
  return "ERR a table was raised that has no 'err'";
}
