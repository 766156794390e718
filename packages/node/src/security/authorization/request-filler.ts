/**
 * Describes a request for the ACL check: its command ID, its keys and the access to each. It uses the same key specifications as
 * COMMAND GETKEYS, so that the checked keys are the accessed keys. It allocates nothing for commands with fixed key positions,
 * which are nearly all commands.
 */
import { KeyAccess, ALL_DATABASES, type AccessRequest } from "@ferrite/acl";
import type { NumberedCatalogue } from "../../engine/commands/registry/catalogue.ts";
import type { CommandSpec, KeyFlag, KeySpec } from "../../engine/commands/command.ts";
import { extractKeys, hasKeys } from "../../engine/commands/registry/key-extraction.ts";
import type { Argv } from "../../engine/resp/argv.ts";

/** Keys at fixed positions: every `step`-th argument from `first` to `last`. A negative `last` counts from the end. */
interface FixedKeys {
  readonly first: number;
  readonly last: number;
  readonly step: number;
  readonly access: KeyAccess;
}

interface Plan {
  readonly commandId: number;
  readonly usesData: boolean;
  /** Null when some keys have to be searched for. */
  readonly fixed: readonly FixedKeys[] | null;
}

/** Creates an empty request that is meant to be reused. */
export function newAccessRequest(): AccessRequest {
  return {
    commandId: 0,
    buffer: Buffer.alloc(0),
    firstArgumentStart: 0,
    firstArgumentEnd: 0,
    databases: 0,
    keyCount: 0,
    keyStarts: new Int32Array(16),
    keyEnds: new Int32Array(16),
    keyAccess: new Uint8Array(16),
    channelCount: 0,
    channelStarts: new Int32Array(0),
    channelEnds: new Int32Array(0),
    channelsArePatterns: false,
  };
}

export class AccessRequestFiller {
  readonly #catalogue: NumberedCatalogue;
  readonly #plans = new Map<CommandSpec, Plan>();

  constructor(catalogue: NumberedCatalogue) {
    this.#catalogue = catalogue;
  }

  /** Overwrites `request` with the description of `argv`, which must already have been resolved to `command`. */
  fill(command: CommandSpec, argv: Argv, database: number, request: AccessRequest): void {
    const plan = this.#planOf(command);
    request.commandId = plan.commandId;
    request.buffer = argv.buffer;
    const hasArgument = argv.count > 1;
    request.firstArgumentStart = hasArgument ? argv.starts[1] : 0;
    request.firstArgumentEnd = hasArgument ? argv.ends[1] : 0;
    const selected = plan.usesData ? 1 << database : 0;
    request.databases =
      command.readsAllKeys === true
        ? ALL_DATABASES
        : (command.databasesOf?.(argv, selected) ?? selected);
    request.keyCount = 0;
    request.channelCount = 0;
    if (command.channels !== undefined) addChannels(command.channels, argv, request);
    if (plan.fixed === null) this.#search(command, argv, request);
    else for (const keys of plan.fixed) addFixed(keys, argv, request);
  }

  #planOf(command: CommandSpec): Plan {
    let plan = this.#plans.get(command);
    if (plan === undefined) {
      const { authorizedAs, categories } = command;
      plan = {
        commandId:
          authorizedAs === undefined
            ? this.#catalogue.idOf(command)
            : this.#catalogue.find(authorizedAs)!.id,
        usesData: hasKeys(command) || categories.includes("keyspace"),
        fixed: fixedKeys(command),
      };
      this.#plans.set(command, plan);
    }
    return plan;
  }

  /**
   * If the arguments contradict the key specifications (such as an invalid key count), the accessed keys are unknown.
   * Only a user with access to all keys may send such a request.
   */
  #search(command: CommandSpec, argv: Argv, request: AccessRequest): void {
    if (command.readsAllKeys === true) return addRange(request, 0, 0, KeyAccess.ReadAll);
    const keys = extractKeys(command, argv);
    if (keys === null) {
      addRange(request, 0, 0, KeyAccess.Unknown);
      return;
    }
    for (const { index, flags } of keys) addKey(request, argv, index, keyAccess(flags));
    if (typeof command.unnamedKeysOf?.(argv) === "string") {
      addRange(request, 0, 0, KeyAccess.ReadAll);
    }
  }
}

/** Maps key specification flags to permissions as Redis does: `access` needs read; `insert`, `update` and `delete` need write. */
export function keyAccess(flags: readonly KeyFlag[]): KeyAccess {
  const reads = flags.includes("access");
  const writes = flags.includes("insert") || flags.includes("update") || flags.includes("delete");
  if (reads) return writes ? KeyAccess.ReadWrite : KeyAccess.Read;
  return writes ? KeyAccess.Write : KeyAccess.None;
}

function fixedKeys(command: CommandSpec): FixedKeys[] | null {
  if (command.readsAllKeys === true) return null;
  const fixed: FixedKeys[] = [];
  for (const spec of command.keySpecs) {
    if (spec.flags.includes("not_key")) continue;
    const keys = fixedKeysOf(spec);
    if (keys === null) return null;
    fixed.push(keys);
  }
  return fixed;
}

function fixedKeysOf({ beginSearch, findKeys, flags }: KeySpec): FixedKeys | null {
  if (beginSearch.kind !== "index" || findKeys.kind !== "range") return null;
  if (flags.includes("variable_flags") || flags.includes("incomplete") || findKeys.limit > 1)
    return null;
  const first = beginSearch.index;
  const last = findKeys.lastKey < 0 ? findKeys.lastKey : first + findKeys.lastKey;
  return { first, last, step: findKeys.keyStep, access: keyAccess(flags) };
}

function addChannels(
  { first, last, arePatterns }: NonNullable<CommandSpec["channels"]>,
  argv: Argv,
  request: AccessRequest,
): void {
  const end = last < 0 ? argv.count + last : last;
  const count = end - first + 1;
  if (request.channelStarts.length < count) {
    request.channelStarts = new Int32Array(count);
    request.channelEnds = new Int32Array(count);
  }
  request.channelCount = count;
  request.channelsArePatterns = arePatterns;
  for (let index = 0; index < count; index++) {
    request.channelStarts[index] = argv.starts[first + index];
    request.channelEnds[index] = argv.ends[first + index];
  }
}

function addFixed(keys: FixedKeys, argv: Argv, request: AccessRequest): void {
  const last = keys.last < 0 ? argv.count + keys.last : Math.min(keys.last, argv.count - 1);
  for (let index = keys.first; index <= last; index += keys.step) {
    addKey(request, argv, index, keys.access);
  }
}

function addKey(request: AccessRequest, argv: Argv, index: number, access: KeyAccess): void {
  addRange(request, argv.starts[index], argv.ends[index], access);
}

function addRange(request: AccessRequest, start: number, end: number, access: KeyAccess): void {
  const at = request.keyCount;
  if (at === request.keyStarts.length) grow(request);
  request.keyStarts[at] = start;
  request.keyEnds[at] = end;
  request.keyAccess[at] = access;
  request.keyCount = at + 1;
}

function grow(request: AccessRequest): void {
  const size = request.keyStarts.length * 2;
  const starts = new Int32Array(size);
  starts.set(request.keyStarts);
  const ends = new Int32Array(size);
  ends.set(request.keyEnds);
  const access = new Uint8Array(size);
  access.set(request.keyAccess);
  request.keyStarts = starts;
  request.keyEnds = ends;
  request.keyAccess = access;
}
