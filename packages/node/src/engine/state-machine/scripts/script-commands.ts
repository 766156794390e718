/**
 * Runs the commands that a script calls, with the time, randomness and permissions of the script's own log entry. Arguments go into a
 * reused buffer, and replies become Lua values directly.
 */
import { FIRST_KEY, ColdCharges, ScriptReadAhead } from "./script-read-ahead.ts";
import type { Keyspace } from "@ferrite/storage";
import { Verdict } from "@ferrite/acl";
import type { AgreedSettings } from "../../commands/agreed-settings.ts";
import { denialReason, denialText } from "../../commands/denial.ts";
import { effort } from "../../commands/effort.ts";
import type { MemoryQuotas } from "../../commands/memory-quotas.ts";
import { isFull, KEYSPACE_FULL, OOM } from "../../commands/memory-refusals.ts";
import type { CommandSpec, RunnableCommand } from "../../commands/command.ts";
import { isForScripts, isBlockingPop } from "../../commands/scripting/for-scripts.ts";
import { ALLOW_OOM, NO_WRITES } from "../../commands/scripting/script-flags.ts";
import { arityAt, hasRedis88Texts, hasRedis8Options, rollsBack } from "../../replay/level-rules.ts";
import type { SubscribersView } from "../../commands/views/pubsub-view.ts";
import type {
  ScriptCall,
  ScriptCaller,
  ScriptLogLevel,
  ScriptOutlet,
  ScriptsView,
} from "../../commands/views/scripts-view.ts";
import type { LuaValue, LuaCall } from "../../lua/index.ts";
import {
  meter,
  spendExactBytes,
  spendSteps,
  spendWork,
  spendUnderBudget,
} from "../../lua/values/meter.ts";
import { formatDouble, formatScore } from "../../resp/double.ts";
import type { Computations } from "../../commands/computations.ts";
import type { KeyChanges } from "../key-changes.ts";
import { RequestStopped } from "../atomic-requests.ts";
import { NestedContext } from "./nested-context.ts";
import { ScriptRenames } from "./script-renames.ts";
import { LuaReply } from "./lua-reply.ts";
import { legacySteps, legacyWork } from "./legacy-charges.ts";
import { acceptsCount } from "../../commands/registry/refusal.ts";
import { scriptAbort, type ScriptBudget } from "./script-budget.ts";
import { OverBudget } from "../../commands/views/budget-view.ts";
import { AWAITED_VALUES } from "../../commands/views/cold-keys.ts";
import { costOf } from "../budget/budget.ts";
import type { SearchIndexes } from "../../commands/search-indexes.ts";
import {
  NO_SLOT,
  sameSlot,
  slotOfRequest,
  type RequestSlot,
} from "../../commands/registry/request-slot.ts";
import type { ShardState } from "../../shards/shard-state.ts";
import { slotOf } from "../../shards/slots.ts";
import { admitWrite, scriptRefusal } from "../slot-check.ts";
import type { WriteLookup } from "../write-client.ts";
import type { WriteCheck } from "../write-check.ts";
import type { Sha1 } from "../../commands/digest.ts";
import { OLDER_SCRIPT_DENIALS } from "../../replay/older-redis.ts";

/** The fixed cost of a command, excluding its reply, in interpreter steps of about the same duration. */
const COMMAND_STEPS = 64;
/** Argument bytes copied per step, as for replies. They are charged even if the command does not run. */
const ARGUMENT_BYTES_PER_STEP = 64;
/** The work of formatting a number that is not a safe integer. */
const FRACTION_WORK = 32;
const EXPONENT_WORK = 512;
/** A meter value that no command can use up. */
const AMPLE = 2 ** 50;

const NO_ARGUMENTS = "ERR Please specify at least one argument for this redis lib call";
const WRONG_ARGUMENT = "ERR Lua redis lib command arguments must be strings or integers";
const UNKNOWN = "ERR Unknown Redis command called from script";
const WRONG_COUNT = "ERR Wrong number of args calling Redis command from script";
const NOT_ALLOWED = "ERR This Redis command is not allowed from script";
const READ_ONLY = "ERR Write commands are not allowed from read-only scripts.";

export interface ScriptsParts {
  readonly keyspace: Keyspace;
  readonly commands: WriteLookup;
  readonly check: WriteCheck;
  readonly sha1: Sha1;
  readonly changes: KeyChanges;
  readonly computations: Computations;
  readonly searchIndexes: SearchIndexes;
  readonly shards: ShardState;
  readonly settings: { readonly current: AgreedSettings; readonly quotas: MemoryQuotas };
  /** The cluster's feature level. */
  readonly level: () => number;
}

export interface ScriptCommandsParts extends ScriptsParts {
  readonly scripts: ScriptsView;
  readonly subscribers: SubscribersView;
}

export class ScriptCommands {
  readonly answer: LuaReply = new LuaReply();
  readonly #parts: ScriptCommandsParts;
  readonly #context: NestedContext;
  #budget: ScriptBudget | null = null;
  /** Null while no value is cold. */
  #coldCharges: ColdCharges | null = null;
  readonly #readAhead: ScriptReadAhead;
  /** Unlike that of the context, it stays when the run becomes one that is discarded. */
  #outlet: ScriptOutlet | null = null;
  #renames: ScriptRenames | null = null;
  /** Whether a script or function is running. Loading a library does not count. */
  isRunning = false;
  #lacksMemory = false;
  /** Whether a full quota refuses the next write. */
  #heedsQuotas = false;
  /** The caller's database, restored afterwards because SELECT lasts only until the script finishes. */
  #database = 0;
  /** In a sharded cluster, the one slot whose keys the script may use. */
  #slot: RequestSlot = NO_SLOT;
  /** The cost of the last command. */
  #steps = 0;
  #bytes = 0;

  constructor(parts: ScriptCommandsParts) {
    this.#parts = parts;
    this.#context = new NestedContext(this.answer, parts);
    this.#readAhead = new ScriptReadAhead(parts.keyspace, this.answer);
  }

  /** Whether a script or function is running at a feature level that has this rule. */
  follows(rule: (featureLevel: number) => boolean): boolean {
    return this.isRunning && rule(this.#context.featureLevel);
  }

  begin(caller: ScriptCaller, call: ScriptCall, flags: number, budget: ScriptBudget | null): void {
    this.#budget = budget;
    this.isRunning = true;
    this.#database = caller.keyspace.database;
    const hasSlot = this.#parts.shards.isSharded && call.keyCount > 0;
    this.#slot = hasSlot ? slotOf(caller.argv.bytes(FIRST_KEY)) : NO_SLOT;
    const { keyspace, argv } = caller;
    const hasCold = keyspace.cold.segments.count > 0;
    const { renames = "" } = call;
    if (renames !== (this.#renames?.text ?? ""))
      this.#renames = renames === "" ? null : new ScriptRenames(renames, this.#parts.sha1);
    this.#context.begin(caller, call);
    const mayWait = rollsBack(this.#context.featureLevel);
    this.#coldCharges = hasCold ? new ColdCharges(keyspace, argv, call.keyCount, mayWait) : null;
    this.#outlet = call.outlet;
    call.outlet?.began(caller.argv);
    this.answer.protocol = 2;
    this.answer.formatDouble = caller.olderRedis?.hasLongDoubles ? formatDouble : formatScore;
    this.#context.user = this.#parts.check.user(call.userId);
    this.#context.isReadOnly = call.isReadOnly || (flags & NO_WRITES) !== 0;
    this.#lacksMemory = call.lacksMemory && (flags & ALLOW_OOM) === 0;
    this.#heedsQuotas = this.#parts.settings.quotas.all.length > 0 && (flags & ALLOW_OOM) === 0;
  }

  /** The memory charged for the buffer of arguments. */
  get bufferBytes(): number {
    return this.#context.argv.chargedBytes;
  }

  log(level: ScriptLogLevel, text: string): void {
    this.#context.outlet?.logged(level, text);
  }

  /** For `os.clock`. Real CPU time differs between nodes, so this is the work that the request has been charged for. */
  workSeconds(): number {
    const script = this.#budget;
    if (script === null) throw new Error("invariant: a script that has os.clock has a budget");
    script.pause();
    script.resume();
    return script.budget.workNs / 1e9;
  }

  /** Seeds the script's random numbers from the entry, so they are equal on all nodes but differ between scripts. */
  drawSeed(): number {
    return Math.floor(this.#context.random() * 2 ** 32);
  }

  /** @throws AWAITED_VALUES if the script has lacked a cold value, whatever has become of it since */
  checkValues(): void {
    if (this.#readAhead.hasMissed) throw AWAITED_VALUES;
  }

  end(passesErrorOn: boolean): void {
    this.#outlet?.ended(passesErrorOn);
    this.isRunning = false;
    this.#context.keyspace.database = this.#database;
    this.#context.argv.forget();
    if (this.#coldCharges !== null) this.#readAhead.end();
  }

  /** Copies the arguments of a Lua call into `argv`. Returns an error reply if they are invalid, else null. */
  read(call: LuaCall): string | null {
    const { count } = call;
    if (count === 0) return NO_ARGUMENTS;
    const { argv } = this.#context;
    argv.begin();
    for (let index = 1; index <= count; index++) {
      let value = call.get(index);
      if (index === 1 && this.#renames !== null) value = this.#ownName(this.#renames, value);
      if (typeof value === "string") {
        if (value.length >= ARGUMENT_BYTES_PER_STEP) {
          spendSteps(Math.floor(value.length / ARGUMENT_BYTES_PER_STEP));
        }
        const growthBytes = argv.growthFor(value.length);
        if (growthBytes > 0) spendUnderBudget(0, growthBytes);
        argv.add(value);
      } else if (typeof value === "number") {
        const text = this.answer.formatDouble(value);
        if (!Number.isSafeInteger(value))
          spendWork(text.includes("e") ? EXPONENT_WORK : FRACTION_WORK);
        argv.add(text);
      } else return WRONG_ARGUMENT;
    }
    return null;
  }

  #ownName(renames: ScriptRenames, name: LuaValue): LuaValue {
    if (typeof name !== "string") return name;
    // A long name is hashed at every call.
    spendSteps(name.length >>> 2);
    return renames.ownName(name);
  }

  /** Runs the command from `read`. Returns null if its reply is in `answer`, or the error that prevented it from running. */
  run(): string | null {
    const { argv } = this.#context;
    const { commands } = this.#parts;
    const command = commands.lookup(argv);
    const misfit = command === null && commands.resolve(argv) === null ? UNKNOWN : WRONG_COUNT;
    const refusal = command === null ? misfit : this.#refusal(command);
    if (refusal !== null) this.#context.outlet?.refused(argv, refusal);
    else if (this.#budget === null) this.#runAndCharge(command!);
    else if (this.#coldCharges === null) this.#chargeAndRun(command!, this.#budget);
    else {
      this.#readAhead.run(command!, argv, () => this.#chargeAndRun(command!, this.#budget!));
      if (this.#readAhead.hasMissed) this.#context.outlet = null;
    }
    return refusal;
  }

  /** The result of `redis.acl_check_cmd` for the command from `read`, or an error text. */
  mayRun(): boolean | string {
    const { argv, featureLevel, olderRedis } = this.#context;
    const command = this.#parts.commands.resolve(argv);
    if (command === null) return "Invalid command passed to redis.acl_check_cmd()";
    if (!acceptsCount(arityAt(featureLevel, command), argv.count) && !olderRedis?.hasOlderParsers) {
      return "Wrong number of args for redis.acl_check_cmd()";
    }
    return this.#verdict(command) === Verdict.Allowed;
  }

  #refusal(command: RunnableCommand): string | null {
    const { flags } = command;
    const { argv, featureLevel, olderRedis } = this.#context;
    if (!isForScripts(command, featureLevel)) return NOT_ALLOWED;
    if ((command.scriptsNeedLevel ?? 0) > featureLevel) return NOT_ALLOWED;
    const verdict = this.#verdict(command);
    if (verdict !== Verdict.Allowed) return this.#denial(command, verdict);
    const waits = command.kind === "edge" ? undefined : command.waits;
    // A script has no wait queue, so a blocking command replies as it would after its timeout.
    const mayHaveTimeout =
      !olderRedis?.refusesBlockInScripts ||
      (hasRedis8Options(featureLevel) && isBlockingPop(command));
    if (waits !== undefined && !mayHaveTimeout && waits.timeoutMsOf(argv, featureLevel) !== null) {
      return `ERR ${command.name} command is not allowed with BLOCK option from scripts`;
    }
    const isWrite = command.kind === "write";
    if (this.#context.isReadOnly && (isWrite || command.mayReplicate === true)) return READ_ONLY;
    const misplaced = this.#parts.shards.isSharded ? this.#slotRefusal(command) : null;
    if (misplaced !== null) return misplaced;
    if (!isWrite) return null;
    const { keyspace } = this.#context;
    if ((this.#lacksMemory || isFull(keyspace)) && flags.includes("denyoom")) {
      if (this.#lacksMemory) return OOM;
      if (!keyspace.journal.isOpen) return KEYSPACE_FULL;
      throw new RequestStopped(KEYSPACE_FULL);
    }
    if (this.#heedsQuotas && flags.includes("denyoom")) {
      const refusal = this.#parts.settings.quotas.fullRefusal(command, this.#context);
      if (refusal !== null) return refusal.replyText;
    }
    // As in Redis, a script that has started writing is not stopped for lack of memory, which would leave its work half done.
    this.#lacksMemory = this.#heedsQuotas = false;
    return null;
  }

  #slotRefusal(command: RunnableCommand): string | null {
    const { shards, keyspace } = this.#parts;
    const { argv } = this.#context;
    const slot = sameSlot(this.#slot, slotOfRequest(command, argv, keyspace.database));
    const refusal = scriptRefusal(shards, slot);
    if (refusal !== null) return refusal;
    this.#slot = slot;
    if (command.kind === "write") admitWrite(shards, command, argv, keyspace.database);
    return null;
  }

  #verdict(command: CommandSpec): Verdict {
    const { user } = this.#context;
    if (user === undefined) return Verdict.Command;
    if (user.isUnrestricted) return Verdict.Allowed;
    return this.#parts.check.verdict(user, command, this.#context.argv);
  }

  #denial(command: RunnableCommand, verdict: Verdict): string {
    const { argv, featureLevel, outlet, user } = this.#context;
    const ofKeys = verdict === Verdict.Key ? command.unnamedKeysOf?.(argv) : null;
    const reason = denialText(verdict, command.name, user?.name ?? "(deleted)");
    const text =
      ofKeys ??
      (hasRedis88Texts(featureLevel)
        ? reason.replace("NOPERM", "ERR ACL failure in script:")
        : OLDER_SCRIPT_DENIALS[denialReason(verdict)]);
    if (user !== undefined) outlet?.denied(argv, user, verdict, text);
    return text;
  }

  #chargeAndRun(command: RunnableCommand, script: ScriptBudget): void {
    const { argv, nowMs } = this.#context;
    const { budget } = script;
    script.pause();
    try {
      if (this.#coldCharges !== null) budget.require(this.#coldCharges.workNs(command, argv), 0);
      budget.admit(costOf(command), argv, nowMs);
      if (this.#parts.settings.quotas.all.length > 0)
        this.#checkQuotas(command, budget.storedBytes);
      script.resume();
      this.#perform(command);
    } catch (error) {
      throw error instanceof OverBudget ? scriptAbort(error) : error;
    }
    // Charge the reply before `settle` frees the command's memory, so that a reply that was truncated for lack of
    // memory aborts the script.
    if (meter.collects && this.answer.hasOverflowed) throw script.outOfMemory(this.#bytes);
    spendExactBytes(this.#bytes);
    script.pause();
    budget.settle();
    script.resume();
    // The call still counts toward the step limit of old entries. Subtract the steps directly, because `admit` has already charged
    // the work.
    meter.stepsLeft -= COMMAND_STEPS;
    spendSteps(this.#steps);
  }

  /** @throws OverBudget */
  #checkQuotas(command: RunnableCommand, storedBytes: number): void {
    if (command.kind !== "write") return;
    const { quotas } = this.#parts.settings;
    const refusal = command.flags.includes("denyoom")
      ? quotas.excessRefusal(command, this.#context, storedBytes)
      : quotas.transferRefusal(command, this.#context);
    if (refusal !== null) throw refusal;
  }

  /** Runs the command and charges it afterwards. Used while the cluster's feature level predates request budgets. */
  #runAndCharge(command: RunnableCommand): void {
    const context = this.#context;
    const { keyspace } = this.#parts;
    const { madePageBytes } = keyspace;
    effort.steps = 0;
    this.#perform(command);
    spendSteps(COMMAND_STEPS + this.#steps + legacySteps(command, context));
    spendExactBytes(this.#bytes);
    spendWork(legacyWork(command, context, keyspace.madePageBytes - madePageBytes));
  }

  /** The reply is paid for afterwards, because the keyspace must not be interrupted inside a command. The part beyond the script's memory is dropped. */
  #perform(command: RunnableCommand): void {
    const context = this.#context;
    const { keyspace } = this.#parts;
    const { stepsLeft, bytesLeft, countsWork } = meter;
    meter.countsWork = false;
    meter.stepsLeft = AMPLE;
    meter.bytesLeft = AMPLE;
    this.answer.begin(bytesLeft, this.#budget?.budget);
    try {
      if (command.kind === "edge") command.runInScript!(context);
      else if (command.kind === "read") command.run(context);
      else if (command.kind === "write") {
        keyspace.makeRoom();
        command.run(context);
        context.effects?.ran(command, context);
      }
    } finally {
      this.#steps = AMPLE - meter.stepsLeft;
      this.#bytes = AMPLE - meter.bytesLeft;
      meter.stepsLeft = stepsLeft;
      meter.bytesLeft = bytesLeft;
      meter.countsWork = countsWork;
    }
    context.outlet?.called(context.argv, this.answer.errorText, keyspace.database);
  }
}
