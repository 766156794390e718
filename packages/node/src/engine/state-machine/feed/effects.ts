/**
 * Translates a finished write into commands that give a replica the same result, whatever its clock, random numbers and
 * rounding. A write without a rule is sent as the new values of its keys, which is always right but can be long.
 */
import { ValueType, type EntryRef } from "@ferrite/storage";
import { withDatabase } from "../../commands/arguments/database.ts";
import type { WriteCommand, WriteContext } from "../../commands/command.ts";
import { dumpSketch } from "../../commands/sketch/value-type.ts";
import { openGroup } from "../../commands/stream/open-stream.ts";
import { idText } from "../../commands/stream/stream-id-text.ts";
import { TrimOptions } from "../../commands/stream/trim-options.ts";
import { idempotentIdOf } from "../../commands/stream/xadd.ts";
import { VALUE_TYPES } from "../../commands/value-types.ts";
import type { EffectWord } from "../../commands/views/feed-view.ts";
import { payloadFooter } from "../../rdb/payload.ts";
import { ANY_REDIS, REDIS_8_12, type FormReaders } from "../../rdb/file-writer.ts";
import { ValueOutput } from "../../rdb/value-output.ts";
import { hasCompleteFeed } from "../../replay/level-rules.ts";
import { encodeRequest } from "../../resp/multibulk.ts";
import type { Argv } from "../../resp/argv.ts";
import { formatScore } from "../../resp/double.ts";

export interface KeyChange {
  readonly key: Uint8Array;
  readonly database: number;
  /** The name of the keyspace event. */
  readonly event: string;
}

export interface Effects {
  readonly hasJson: boolean;
  /** The default is the selected database. */
  add(words: readonly EffectWord[], database?: number): void;
  /** Reports a change that only `readers` can store, besides Ferrite. */
  restrict(nouns: string, readers: FormReaders): void;
  /** Ends the stream, because only a full copy can express the change. */
  giveUp(): void;
}

type Rule = (effects: Effects, context: WriteContext, changes: readonly KeyChange[]) => void;

/** The number of fields in one HSET of a whole hash. */
const FIELDS_PER_COMMAND = 512;

const SCORE_OPTIONS = ["NX", "XX", "GT", "LT", "CH", "INCR"];

const NO_SERVER: FormReaders = {};
const INDEX_CHANGE = /^ft\.(?:create|alter|drop|alias)/;
const OPTIONAL_COMMAND = "redis.pcall(unpack(ARGV))";

/** The commands that not every server has. */
const RESTRICTIONS: ReadonlyMap<string, readonly [nouns: string, readers: FormReaders]> = new Map([
  ["xackdel", ["XACKDEL commands", { redis: 802 }]],
  ["xdelex", ["XDELEX commands", { redis: 802 }]],
  ["xcfgset", ["XCFGSET commands", { redis: 806 }]],
  ["xnack", ["XNACK commands", { redis: 808 }]],
  ["xidmprecord", ["the idempotent IDs of streams", { redis: 806 }]],
  ["bless|set", ["the protection of keys from eviction (BLESS)", REDIS_8_12]],
]);

const asRequested: Rule = (effects, { argv }) => effects.add(wordsOf(argv, 0));
/** The command adds its effects itself (`WriteContext.effects`), or has none. */
const addedByCommand: Rule = () => undefined;

function rulesByName(rules: readonly (readonly [string, Rule])[]): ReadonlyMap<string, Rule> {
  return new Map(rules.flatMap(([names, rule]) => names.split(" ").map((name) => [name, rule])));
}

function wordsOf(argv: Argv, start: number, end: number = argv.count): EffectWord[] {
  const words: EffectWord[] = [];
  for (let index = start; index < end; index++) words.push(argv.bytes(index));
  return words;
}

function isLeftOut({ hasJson }: Effects, type: ValueType): boolean {
  return type === ValueType.Json ? !hasJson : VALUE_TYPES[type].rdb === null;
}

/** Adds a command as the message of a PING, which Redis ignores and `ferrite import` unpacks. */
function addForFerrite(
  effects: Effects,
  { featureLevel }: WriteContext,
  words: readonly EffectWord[],
): void {
  if (hasCompleteFeed(featureLevel)) effects.add(["PING", encodeRequest(words)]);
}

/** Sends the request of a write to a type that replicas do not get. Its last change is that of such a key, or its deletion. */
const addLeftOutWrite: Rule = (effects, context, changes) => {
  const { argv, keyspace, nowMs } = context;
  addForFerrite(effects, context, wordsOf(argv, 0));
  const { key } = changes.at(-1)!;
  const ref = keyspace.find(key, 0, key.length, nowMs);
  if (ref !== 0) effects.restrict(VALUE_TYPES[keyspace.type(ref)].nouns[1], NO_SERVER);
};

/** A change of a search index has no key event. */
export function addIndexChange(
  effects: Effects,
  { name }: WriteCommand,
  context: WriteContext,
): void {
  if (INDEX_CHANGE.test(name)) addForFerrite(effects, context, wordsOf(context.argv, 0));
  if (name === "ft.create") effects.restrict("search indexes", NO_SERVER);
}

const addNewValues: Rule = (effects, context, changes) => {
  const { keyspace, nowMs } = context;
  for (const change of changes) {
    const { key, event } = change;
    const ref = keyspace.find(key, 0, key.length, nowMs);
    if (ref === 0) effects.add(["UNLINK", key]);
    else if (event === "expire" || event === "persist") addExpiry(effects, context, key, ref);
    else {
      addValue(effects, context, change, ref);
      // Unlike SET, RESTORE ends the mark.
      if (keyspace.blessed.has(ref)) addOptional(effects, key, ["BLESS", "SET", key, "NO-EVICT"]);
    }
  }
};

function addExpiry(
  effects: Effects,
  { keyspace }: WriteContext,
  key: Uint8Array,
  ref: EntryRef,
): void {
  const atMs = keyspace.expireAtMs(ref);
  effects.add(atMs === 0 ? ["PERSIST", key] : ["PEXPIREAT", key, String(atMs)]);
}

function addValue(
  effects: Effects,
  context: WriteContext,
  { key, event }: KeyChange,
  ref: EntryRef,
): void {
  const { keyspace, nowMs } = context;
  const type = keyspace.type(ref);
  const atMs = keyspace.expireAtMs(ref);
  if (type === ValueType.String) {
    const start = keyspace.valueStart(ref);
    const value = keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref));
    effects.add(atMs === 0 ? ["SET", key, value] : ["SET", key, value, "PXAT", String(atMs)]);
    return;
  }
  if (type === ValueType.Hash) return addHash(effects, context, key, ref);
  if (keyspace.deadlines.areIn(ref)) return addExpiringSet(effects, context, key, ref);
  const { rdb, nouns } = VALUE_TYPES[type];
  if (isLeftOut(effects, type) && event !== "restore" && !hasCompleteFeed(context.featureLevel))
    return effects.restrict(nouns[1], NO_SERVER);
  // Redis cannot restore the DUMP of a vector set, which lacks the graph.
  if (type === ValueType.VectorSet) return effects.giveUp();
  const output = new ValueOutput();
  if (rdb === null) dumpSketch(keyspace, ref, output);
  else rdb.dump(keyspace, ref, output, { nowMs, target: ANY_REDIS, idempotentIdsAtMs: nowMs });
  output.raw(payloadFooter(output.bytes));
  const restore = ["RESTORE", key, String(atMs), output.bytes, "REPLACE", "ABSTTL"];
  if (!isLeftOut(effects, type)) {
    if (type === ValueType.Stream)
      effects.restrict("streams with the features of Redis 8", rdb!.forms[output.bytes[0]]);
    return effects.add(restore);
  }
  if (event === "restore") effects.add(["UNLINK", key]);
  addForFerrite(effects, context, restore);
  effects.restrict(nouns[1], NO_SERVER);
}

/** Redis and Valkey cannot restore each other's hashes with expiring fields, so a hash is sent as commands. */
function addHash(effects: Effects, context: WriteContext, key: Uint8Array, ref: EntryRef): void {
  const { hashes } = context.keyspace;
  const fields: Buffer[] = [];
  for (hashes.open(ref, 0); hashes.next();) {
    fields.push(Buffer.from(hashes.buffer.subarray(hashes.fieldStart, hashes.fieldEnd)));
  }
  effects.add(["UNLINK", key]);
  for (let at = 0; at < fields.length; at += FIELDS_PER_COMMAND) {
    addFields(effects, context, { key, fields: fields.slice(at, at + FIELDS_PER_COMMAND) }, true);
  }
  if (context.keyspace.expireAtMs(ref) !== 0) addExpiry(effects, context, key, ref);
}

function addExpiringSet(
  effects: Effects,
  context: WriteContext,
  key: Uint8Array,
  ref: EntryRef,
): void {
  const members: Buffer[] = [];
  for (const set = context.keyspace.sets.open(ref, 0); set.next();)
    members.push(Buffer.from(set.buffer.subarray(set.start, set.end)));
  effects.add(["UNLINK", key]);
  addMembers(effects, context, key, members, false);
  if (context.keyspace.expireAtMs(ref) !== 0) addExpiry(effects, context, key, ref);
}

/** Sends the present state of set members. SADDEX removes a deadline, because SPERSIST may find the member expired by the replica's clock. */
function addMembers(
  effects: Effects,
  { keyspace, nowMs }: WriteContext,
  key: Uint8Array,
  members: readonly Buffer[],
  hasPersisted: boolean,
): void {
  const set = keyspace.sets.open(keyspace.find(key, 0, key.length, nowMs), 0);
  const byDeadline = Map.groupBy(members, (member) =>
    set.has(member, 0, member.length) ? set.deadlineMs : null,
  );
  // Removals come last, because a set that is empty for a moment would lose its expiry.
  for (const [deadlineMs, all] of [...byDeadline].toSorted(([one]) => (one === null ? 1 : -1))) {
    for (let at = 0; at < all.length; at += FIELDS_PER_COMMAND) {
      const names = all.slice(at, at + FIELDS_PER_COMMAND);
      effects.add([deadlineMs === null ? "SREM" : "SADD", key, ...names]);
      if (deadlineMs === null || (deadlineMs === 0 && !hasPersisted)) continue;
      const command = deadlineMs === 0 ? ["SADDEX", key] : ["SPEXPIREAT", key, String(deadlineMs)];
      addOptional(effects, key, [...command, "MEMBERS", String(names.length), ...names]);
      effects.restrict("the expiry of set members", REDIS_8_12);
    }
  }
}

const addNamedMembers: Rule = (effects, context, changes) => {
  const hasPersisted = changes.some(({ event }) => event === "spersist");
  const members = namedElements(context.argv, "MEMBERS", 1);
  addMembers(effects, context, changes[0].key, members, hasPersisted);
};

const addMemberMove: Rule = (effects, context, changes) => {
  const { argv, keyspace, nowMs } = context;
  const target = keyspace.find(argv.buffer, argv.starts[2], argv.ends[2], nowMs);
  if (!keyspace.deadlines.areIn(target)) return asRequested(effects, context, changes);
  effects.add(["SREM", argv.bytes(1), argv.bytes(3)]);
  return addMembers(effects, context, argv.bytes(2), [argv.bytes(3)], false);
};

/** Sends a command through a script, so that a replica that lacks it does not fail the transaction around it. */
function addOptional(effects: Effects, key: Uint8Array, words: readonly EffectWord[]): void {
  effects.add(["EVAL", OPTIONAL_COMMAND, "1", key, ...words]);
}

/** The elements follow the keyword and their number, and each takes `step` arguments. */
function namedElements(argv: Argv, keyword: string, step: number): Buffer[] {
  let at = 2;
  while (!argv.isWord(at, keyword)) at++;
  return Array.from({ length: Number(argv.latin1(at + 1)) }, (_, rank) =>
    argv.bytes(at + 2 + rank * step),
  );
}

function addOneField(effects: Effects, context: WriteContext): void {
  const { argv } = context;
  addFields(effects, context, { key: argv.bytes(1), fields: [argv.bytes(2)] }, true);
}

function addNamedFields(effects: Effects, context: WriteContext, hasValues: boolean): void {
  const { argv } = context;
  const fields = namedElements(argv, "FIELDS", hasValues ? 2 : 1);
  addFields(effects, context, { key: argv.bytes(1), fields }, hasValues);
}

/**
 * Sends the present state of hash fields. Expired fields count until they are removed, as they do on a replica. A deadline is removed
 * with HSET, because Redis ignores HPERSIST for a field that has expired by its own clock.
 */
function addFields(
  effects: Effects,
  { keyspace, nowMs, featureLevel }: WriteContext,
  { key, fields }: { readonly key: Uint8Array; readonly fields: readonly Buffer[] },
  withValues: boolean,
): void {
  const { hashes } = keyspace;
  hashes.open(keyspace.find(key, 0, key.length, nowMs), 0);
  const persistsBySetting = withValues || hasCompleteFeed(featureLevel);
  const pairs: Buffer[] = [];
  const missing: Buffer[] = [];
  const byDeadline = new Map<number, Buffer[]>();
  for (const field of fields) {
    if (!hashes.find(field, 0, field.length)) {
      missing.push(field);
      continue;
    }
    if (withValues || (persistsBySetting && hashes.deadlineMs === 0))
      pairs.push(field, hashes.buffer.subarray(hashes.valueStart, hashes.valueEnd));
    byDeadline.getOrInsertComputed(hashes.deadlineMs, () => []).push(field);
  }
  if (pairs.length > 0) effects.add(["HSET", key, ...pairs]);
  for (const [deadlineMs, names] of byDeadline) {
    const named = ["FIELDS", String(names.length), ...names];
    if (deadlineMs !== 0) {
      effects.add(["HPEXPIREAT", key, String(deadlineMs), ...named]);
      effects.restrict("expiring hash fields", { redis: 704, valkey: 900 });
    } else if (!persistsBySetting) effects.add(["HPERSIST", key, ...named]);
  }
  if (missing.length > 0) effects.add(["HDEL", key, ...missing]);
}

/** Servers parse and round numbers differently, so each member is sent with the score that it has now. */
const addScores: Rule = (effects, { argv, keyspace, nowMs }, [{ key }]) => {
  const ref = keyspace.find(key, 0, key.length, nowMs);
  const step = argv.isWord(0, "GEOADD") ? 3 : 2;
  const words: EffectWord[] = ["ZADD", key];
  let at = 2;
  while (SCORE_OPTIONS.some((option) => argv.isWord(at, option))) at++;
  for (at += step - 1; at < argv.count; at += step) {
    const score = keyspace.sortedSets.find(ref, argv.buffer, argv.starts[at], argv.ends[at]);
    if (!Number.isNaN(score)) words.push(formatScore(score), argv.bytes(at));
  }
  effects.add(words);
};

/** The request ends with a side, or with `COUNT count`. */
const addCountedPop: Rule = (effects, { argv }, [{ event, key }]) => {
  const last = argv.latin1(argv.count - 1);
  effects.add([event.toUpperCase(), key, /^\d+$/.test(last) ? last : "1"]);
};

/** The last change is that of the destination. */
const addTransfer: Rule = (effects, context, changes) => {
  const { keyspace, nowMs } = context;
  const { key, database, event } = changes.at(-1)!;
  const type = withDatabase(keyspace, database, () =>
    keyspace.type(keyspace.find(key, 0, key.length, nowMs)),
  );
  // Redis cannot copy a vector set.
  if (type === ValueType.VectorSet && event === "copy_to") return effects.giveUp();
  if (!isLeftOut(effects, type)) return asRequested(effects, context, changes);
  effects.add(["UNLINK", key], database);
  addForFerrite(effects, context, wordsOf(context.argv, 0));
  effects.restrict(VALUE_TYPES[type].nouns[1], NO_SERVER);
};

/** Names the ID of the new entry, and the exact length that a trim has left. */
const addEntryOrTrim: Rule = (effects, context, changes) => {
  const { argv, keyspace, nowMs } = context;
  const [{ key, event }] = changes;
  const options = new TrimOptions(context, event === "xadd");
  options.read();
  keyspace.streams.open(keyspace.find(key, 0, key.length, nowMs));
  const { head } = keyspace.streams;
  const { policy, producer, idempotentId, index } = options;
  const trim = changes.at(-1)!.event === "xtrim" ? ["MAXLEN", String(head.length)] : [];
  if (trim.length > 0 && policy !== null && policy !== "KEEPREF") {
    trim.push(policy);
    effects.restrict(`trims with ${policy}`, { redis: 802 });
  }
  if (event === "xtrim") return effects.add(["XTRIM", key, ...trim]);
  const entry = [idText(head.lastId), ...wordsOf(argv, index + 1)];
  if (producer === 0) return effects.add(["XADD", key, ...trim, ...entry]);
  effects.restrict("the idempotent IDs of streams", { redis: 806 });
  if (!hasCompleteFeed(context.featureLevel)) {
    const idempotency = wordsOf(argv, producer - 1, (idempotentId || producer) + 1);
    return effects.add(["XADD", key, ...idempotency, ...trim, ...entry]);
  }
  // With IDMP, a replica would drop the entry if it has not yet forgotten an earlier use of the ID.
  const message = idempotentIdOf(argv, options);
  effects.add(["XADD", key, ...entry]);
  addOptional(effects, key, ["XIDMPRECORD", key, message.producer, message.id, entry[0]]);
  if (trim.length > 0) effects.add(["XTRIM", key, ...trim]);
};

/** Servers correct an impossible ENTRIESREAD differently, so the group is sent as it is now. */
const addGroupPosition: Rule = (effects, context, [{ key, event }]) => {
  const { argv, keyspace, nowMs } = context;
  const ref = keyspace.find(key, 0, key.length, nowMs);
  keyspace.streams.open(ref);
  openGroup(context, ref, 3);
  const { lastId, entriesRead } = keyspace.streams.group.record;
  const creation = event === "xgroup-create" ? ["MKSTREAM"] : [];
  const position = [idText(lastId), ...creation, "ENTRIESREAD", String(entriesRead)];
  effects.add([...wordsOf(argv, 0, 4), ...position]);
};

const RULES: ReadonlyMap<string, Rule> = rulesByName([
  ["append setrange setbit bitfield pfadd pfdebug", asRequested],
  ["lpush lpushx rpush rpushx lpop rpop lset linsert lrem ltrim lmove rpoplpush", asRequested],
  ["sadd srem hset hmset hdel", asRequested],
  ["smove", addMemberMove],
  ["saddex sexpire spexpire sexpireat spexpireat spersist", addNamedMembers],
  [
    "bless|set bless|clear",
    (effects, { argv }) => addOptional(effects, argv.bytes(2), wordsOf(argv, 0)),
  ],
  ["xidmprecord", (effects, { argv }) => addOptional(effects, argv.bytes(1), wordsOf(argv, 0))],
  ["lmovem blmovem zmove bzmove zmovemember", addedByCommand],
  ["zrem zpopmin zpopmax", asRequested],
  ["zadd zincrby geoadd", addScores],
  ["zremrangebylex zremrangebyrank zremrangebyscore", addedByCommand],
  ["xack xackdel xdel xdelex xnack xsetid xcfgset", asRequested],
  ["xgroup|destroy xgroup|delconsumer", asRequested],
  ["xgroup|create xgroup|setid", addGroupPosition],
  ["spop xreadgroup xclaim xautoclaim xgroup|createconsumer", addedByCommand],
  ["fetch_or_compute_error", addedByCommand],
  // The remaining value may be larger than memory.
  ["ferrite.droplost", (effects) => effects.giveUp()],
  [
    "blpop brpop bzpopmin bzpopmax",
    (effects, _, [{ event, key }]) => effects.add([event.toUpperCase(), key]),
  ],
  ["lmpop blmpop zmpop bzmpop", addCountedPop],
  ["blmove", (effects, { argv }) => effects.add(["LMOVE", ...wordsOf(argv, 1, 5)])],
  ["brpoplpush", (effects, { argv }) => effects.add(["RPOPLPUSH", ...wordsOf(argv, 1, 3)])],
  ["rename renamenx copy move", addTransfer],
  ["hsetnx hincrby hincrbyfloat", addOneField],
  ["hsetex", (effects, context) => addNamedFields(effects, context, true)],
  [
    "hexpire hpexpire hexpireat hpexpireat hpersist hgetex hgetdel",
    (effects, context) => addNamedFields(effects, context, false),
  ],
  ["xadd xtrim", addEntryOrTrim],
]);

export function addEffects(
  effects: Effects,
  { name, group }: WriteCommand,
  context: WriteContext,
  changes: readonly KeyChange[],
): void {
  const restriction = RESTRICTIONS.get(name);
  if (restriction !== undefined) effects.restrict(...restriction);
  if (group === "vector-set") effects.restrict("vector sets", { redis: 800 });
  (RULES.get(name) ?? ruleOfGroup(effects, group, context.featureLevel))(effects, context, changes);
}

function ruleOfGroup(
  { hasJson }: Effects,
  group: WriteCommand["group"],
  featureLevel: number,
): Rule {
  if (group === "vector-set" || (group === "json" && hasJson)) return asRequested;
  const isOfLeftOutType = group === "json" || group === "probabilistic";
  return isOfLeftOutType && hasCompleteFeed(featureLevel) ? addLeftOutWrite : addNewValues;
}
