/** The cluster-wide settings (engine/commands/agreed-settings.ts). */
import {
  agreedName,
  defaultAgreedSettings,
  EVICTION_POLICIES,
  ISOLATION_RULES,
  formerNames,
  type AgreedField,
  type AgreedSettings,
} from "../../engine/commands/agreed-settings.ts";
import { DEFAULT_CONSISTENCY_LEVELS } from "../../engine/commands/arguments/consistency-levels.ts";
import { bytes, choice, count, integer, type ValueKind } from "../kinds/value-kinds.ts";
import type { Setting, SettingTable } from "./setting.ts";

const INT_MAX = 2147483647;
/** A lower limit would abort even short scripts. */
const SCRIPT_STEPS_MIN = 1000;
const anyBytes = bytes({ min: 0, max: Number.MAX_SAFE_INTEGER });

const DEFAULTS = defaultAgreedSettings();

export const AGREED_SETTINGS: SettingTable<Pick<AgreedSettings, AgreedField>> = {
  hashPackedEntriesMax: agreed("hashPackedEntriesMax", {
    kind: count,
    about: "Maximum number of fields in a hash that uses the compact encoding.",
  }),
  hashPackedValueBytesMax: agreed("hashPackedValueBytesMax", {
    kind: anyBytes,
    about: "Maximum length of a field or value in a hash that uses the compact encoding.",
  }),
  setIntegersMax: agreed("setIntegersMax", {
    kind: count,
    about: "Maximum number of members in a set of integers that is stored as a sorted array.",
  }),
  setPackedEntriesMax: agreed("setPackedEntriesMax", {
    kind: count,
    about: "Maximum number of members in a set that uses the compact encoding.",
  }),
  setPackedValueBytesMax: agreed("setPackedValueBytesMax", {
    kind: anyBytes,
    about: "Maximum length of a member in a set that uses the compact encoding.",
  }),
  sortedSetPackedEntriesMax: agreed("sortedSetPackedEntriesMax", {
    kind: count,
    about: "Maximum number of members in a sorted set that uses the compact encoding.",
  }),
  sortedSetPackedValueBytesMax: agreed("sortedSetPackedValueBytesMax", {
    kind: anyBytes,
    about: "Maximum length of a member in a sorted set that uses the compact encoding.",
  }),
  listPackedSize: agreed("listPackedSize", {
    kind: integer({ min: -INT_MAX - 1, max: INT_MAX }),
    about:
      "Page size of a large list: -1 to -5 mean about 1, 2, 4, 8 and 16 KiB. Element counts are " +
      "accepted, as in Redis, and mean 2 KiB.",
  }),
  listCompressDepth: agreed("listCompressDepth", {
    kind: integer({ min: 0, max: INT_MAX }),
    about: "Accepted for compatibility with Redis tools. Lists are not compressed.",
  }),
  streamNodeBytesMax: agreed("streamNodeBytesMax", {
    kind: anyBytes,
    about: "Maximum size of each node of a stream, in bytes. 0 means no limit.",
  }),
  streamNodeEntriesMax: agreed("streamNodeEntriesMax", {
    kind: count,
    about: "Maximum number of entries in each node of a stream. 0 means no limit.",
  }),
  hllSparseBytesMax: agreed("hllSparseBytesMax", {
    kind: anyBytes,
    about: "Maximum size of a HyperLogLog that uses the sparse encoding, in bytes.",
  }),
  maxMemoryPolicy: agreed("maxMemoryPolicy", {
    kind: choice(EVICTION_POLICIES),
    about:
      "Which keys are evicted when `maxmemory` is reached. With noeviction, none are, and " +
      "writes that need memory fail with OOM. The allkeys policies can evict any key; the " +
      "volatile policies evict only keys with an expiry. Among those, lru picks the least " +
      "recently used, lfu the least frequently used, ttl the one that expires first, and random " +
      "any key. All members evict the same keys.",
  }),
  defaultReadConsistency: agreed("defaultReadConsistency", {
    kind: choice(DEFAULT_CONSISTENCY_LEVELS),
    about:
      "Read consistency of every node that does not set `read-consistency`. A change applies to all " +
      "shards and to open connections.",
  }),
  isolatedShards: agreed("isolatedShards", {
    kind: choice<AgreedSettings["isolatedShards"]>(ISOLATION_RULES, { refuse: "majority" }),
    about:
      "What a shard does while it cannot reach a majority of the shards. majority: it stops " +
      "serving after `acl-max-staleness-ms`. serve: it keeps serving with the users that it last " +
      "knew, so a deleted user keeps access there, and changes of users reply INCOMPLETE.",
  }),
  searchDialect: agreed("searchDialect", {
    kind: integer({ min: 1, max: 4 }),
    about: "Dialect of a search query that has no `DIALECT` option, from 1 to 4.",
  }),
  scriptStepsMax: agreed("scriptStepsMax", {
    kind: integer({ min: SCRIPT_STEPS_MIN, max: Number.MAX_SAFE_INTEGER }),
    about:
      "A value below the default aborts a Lua script or function after that many interpreter " +
      "steps, and undoes its changes. Otherwise only `request-work-limit` limits how long " +
      "a script runs. Below feature level 10, the step limit applies at every value.",
  }),
  workMsMax: agreed("workMsMax", {
    kind: integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
    about:
      "Maximum work of one command, transaction or script, in milliseconds of a slow CPU core. " +
      "The work is estimated, not timed, so all nodes reach the same verdict. A command above " +
      "the limit is refused before it changes anything. A transaction or script that reaches it " +
      "is stopped, and its changes are undone.",
  }),
  busyReplyThresholdMs: agreed("busyReplyThresholdMs", {
    kind: integer({ min: -INT_MAX - 1, max: Number.MAX_SAFE_INTEGER }),
    about:
      "A value above the default raises the work limit to that many milliseconds, unless " +
      "`request-work-limit` is higher. Other values have no effect: clients wait for a running " +
      "script and never get BUSY. At feature level 10, every positive value is the work limit.",
  }),
  maxDiskBytes: agreed("maxDiskBytes", {
    kind: bytes({ min: 0, max: Number.MAX_SAFE_INTEGER }),
    about:
      "Maximum total size of the values that are kept on disk instead of in memory. When the " +
      "data nears `maxmemory`, the least recently used values move there. Keys are evicted or " +
      "writes refused only once this quota is reached too. 0 moves no further values.",
  }),
  debugSpillBytes: agreed("debugSpillBytes", {
    kind: bytes({ min: 0, max: Number.MAX_SAFE_INTEGER }),
    about:
      "For tests. Every write moves its values of at least this size to disk at once, " +
      "regardless of `maxmemory` and `maxdisk`, and no cold value is cached. 0 turns this off.",
  }),
  requestMemoryBytesMax: agreed("requestMemoryBytesMax", {
    kind: bytes({ min: 1024 * 1024, max: Number.MAX_SAFE_INTEGER }),
    about:
      "Maximum temporary memory of one command or script. A script's garbage does not count. A " +
      "request gets less when the data is close to `maxmemory`. Keep it below three quarters of " +
      "the JavaScript heap limit, which is half of a container's memory limit.",
  }),
};

function agreed<Field extends AgreedField>(
  field: Field,
  { kind, about }: { readonly kind: ValueKind<AgreedSettings[Field]>; readonly about: string },
): Setting<AgreedSettings[Field]> {
  const former = formerNames(field);
  return {
    name: agreedName(field),
    group: "agreed",
    kind,
    defaultText: kind.print(DEFAULTS[field]),
    about,
    live: true,
    ...(former.length === 0 ? {} : { alsoNamed: former }),
  };
}
