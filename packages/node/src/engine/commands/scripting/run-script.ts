/**
 * The implementation of EVAL, EVALSHA, FCALL and their read-only forms. Those are declared as writes too, because the
 * first call replicates the script. Later calls run as local reads (`asRead`).
 */
import type { Argv } from "../../resp/argv.ts";
import { parseInteger } from "../arguments/integer.ts";
import type { KeyContext, ReadRun, WriteContext } from "../command.ts";
import { scriptCost } from "../costs.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import type { Script, ScriptRequester } from "../views/scripts-view.ts";
import { NO_WRITES } from "./script-flags.ts";

/** Parses `numkeys` (argument 2). Returns -1 after an error reply. */
function readKeyCount(
  { argv, reply }: Pick<KeyContext, "argv" | "reply">,
  notANumber: string,
): number {
  const count = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (count !== null && count >= 0 && count <= argv.count - 3) return Number(count);
  if (count === null) reply.error(notANumber);
  else if (count < 0) reply.error("ERR Number of keys can't be negative");
  else reply.error("ERR Number of keys can't be greater than number of args");
  return -1;
}

const NO_SCRIPT = "NOSCRIPT No matching script. Please use EVAL.";
const NOT_A_COUNT = "ERR Bad number of keys provided";
const HASH_DIGITS = 40;
const HASH_MARK = 0x23;
const EXCLAMATION_MARK = 0x21;

export function runText(context: WriteContext, isReadOnly: boolean): void {
  const keyCount = readKeyCount(context, NOT_AN_INTEGER);
  if (keyCount < 0) return;
  const script = context.scripts.cache.take(context.argv.latin1(1), "evaluated", context.budget);
  if (typeof script === "string") context.reply.error(script);
  else run(script, context, keyCount, isReadOnly);
}

export function runHash(context: WriteContext, isReadOnly: boolean): void {
  const { argv, reply, scripts } = context;
  if (argv.length(1) !== HASH_DIGITS) return reply.error(NO_SCRIPT);
  const keyCount = readKeyCount(context, NOT_AN_INTEGER);
  if (keyCount < 0) return;
  const script = scripts.cache.byHash(hashOf(argv, 1));
  if (script === undefined) return reply.error(NO_SCRIPT);
  scripts.cache.used(script);
  run(script, context, keyCount, isReadOnly);
}

export function runFunction(context: WriteContext, isReadOnly: boolean): void {
  const { argv, reply, scripts } = context;
  const found = scripts.libraries.functionNamed(argv.latin1(1));
  if (found === undefined) return reply.error("ERR Function not found");
  const keyCount = readKeyCount(context, NOT_A_COUNT);
  if (keyCount >= 0) run(found, context, keyCount, isReadOnly);
}

function run(script: Script, context: WriteContext, keyCount: number, isReadOnly: boolean): void {
  const { userId, lacksMemory, renames, audience = null, outlet } = context;
  script.run(context, { keyCount, isReadOnly, userId, lacksMemory, renames, audience, outlet });
}

/** Caches the last digest as sent and in lower case, because consecutive calls usually run the same script. */
const lastBytes = Buffer.alloc(HASH_DIGITS);
let lastHash = "";

/** Returns argument `index` as a lower-case digest. */
export function hashOf(argv: Argv, index: number): string {
  const { buffer, starts } = argv;
  const isHash = argv.length(index) === HASH_DIGITS;
  if (isHash && isLast(buffer, starts[index])) return lastHash;
  const given = argv.latin1(index);
  const hash = /[A-Z]/.test(given) ? given.toLowerCase() : given;
  if (isHash) {
    buffer.copy(lastBytes, 0, starts[index], starts[index] + HASH_DIGITS);
    lastHash = hash;
  }
  return hash;
}

function isLast(buffer: Uint8Array, start: number): boolean {
  for (let at = 0; at < HASH_DIGITS; at++) {
    if (buffer[start + at] !== lastBytes[at]) return false;
  }
  return true;
}

/** A read must not mark the script as used, because the cache's eviction order is replicated state. */
function readRun(
  script: Script | undefined,
  { userId, renames, outlet }: ScriptRequester,
  notANumber = NOT_AN_INTEGER,
): ReadRun | null {
  if (script === undefined) return null;
  return {
    cost: scriptCost,
    run: (context: KeyContext) => {
      const keyCount = readKeyCount(context, notANumber);
      if (keyCount < 0) return;
      script.run(context, {
        keyCount,
        isReadOnly: true,
        userId,
        lacksMemory: false,
        renames,
        outlet,
      });
    },
  };
}

/** Only a shebang line can declare `no-writes`, so other scripts skip the cache lookup. */
export function textAsRead(argv: Argv, asker: ScriptRequester): ReadRun | null {
  const { buffer, starts } = argv;
  const [, start] = starts;
  if (buffer[start] !== HASH_MARK || buffer[start + 1] !== EXCLAMATION_MARK) return null;
  return readRun(unlessItWrites(asker.scripts.cache.byText(argv.latin1(1))), asker);
}

export function textOnlyRead(argv: Argv, asker: ScriptRequester): ReadRun | null {
  return readRun(asker.scripts.cache.byText(argv.latin1(1)), asker);
}

export function hashAsRead(argv: Argv, asker: ScriptRequester): ReadRun | null {
  return readRun(unlessItWrites(asker.scripts.cache.byHash(hashOf(argv, 1))), asker);
}

export function hashOnlyRead(argv: Argv, asker: ScriptRequester): ReadRun | null {
  return readRun(asker.scripts.cache.byHash(hashOf(argv, 1)), asker);
}

export function functionAsRead(argv: Argv, asker: ScriptRequester): ReadRun | null {
  const found = asker.scripts.libraries.functionNamed(argv.latin1(1));
  return readRun(unlessItWrites(found), asker, NOT_A_COUNT);
}

export function functionOnlyRead(argv: Argv, asker: ScriptRequester): ReadRun | null {
  const found = asker.scripts.libraries.functionNamed(argv.latin1(1));
  return readRun(found, asker, NOT_A_COUNT);
}

function unlessItWrites(script: Script | undefined): Script | undefined {
  return ((script?.flags ?? 0) & NO_WRITES) === 0 ? undefined : script;
}
