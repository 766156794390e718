/** The settings that the cluster agrees on (engine/commands/agreed-settings.ts): a part of the table in schema.ts. */
import {
  agreedName,
  defaultAgreedSettings,
  EVICTION_POLICIES,
  formerNames,
  type AgreedField,
  type AgreedSettings,
} from "../../engine/commands/agreed-settings.ts";
import { bytes, choice, count, integer, type ValueKind } from "../kinds/value-kinds.ts";
import type { Setting } from "./setting.ts";

const INT_MAX = 2147483647;
/** Less would end scripts of a few lines. */
const SCRIPT_STEPS_MIN = 1000;
const anyBytes = bytes({ min: 0, max: Number.MAX_SAFE_INTEGER });

const DEFAULTS = defaultAgreedSettings();

export const AGREED_SETTINGS: {
  readonly [Field in AgreedField]: Setting<AgreedSettings[Field]>;
} = {
  hashPackedEntriesMax: agreed("hashPackedEntriesMax", {
    kind: count,
    about: "Fields up to which a hash is kept packed, in little memory.",
  }),
  hashPackedValueBytesMax: agreed("hashPackedValueBytesMax", {
    kind: anyBytes,
    about: "Longest field or value of a packed hash.",
  }),
  setIntegersMax: agreed("setIntegersMax", {
    kind: count,
    about: "Members up to which a set of integers is kept as a sorted array of them.",
  }),
  sortedSetPackedEntriesMax: agreed("sortedSetPackedEntriesMax", {
    kind: count,
    about: "Members up to which a sorted set is kept packed.",
  }),
  sortedSetPackedValueBytesMax: agreed("sortedSetPackedValueBytesMax", {
    kind: anyBytes,
    about: "Longest member of a packed sorted set.",
  }),
  listPackedSize: agreed("listPackedSize", {
    kind: integer({ min: -INT_MAX - 1, max: INT_MAX }),
    about:
      "Length of the pages of a large list: -1 to -5 mean about 1, 2, 4, 8 and 16 KiB. Numbers of elements are taken, as Redis does, and mean 2 KiB.",
  }),
  listCompressDepth: agreed("listCompressDepth", {
    kind: integer({ min: 0, max: INT_MAX }),
    about: "Kept for tools that ask for it. Lists are not compressed.",
  }),
  streamNodeBytesMax: agreed("streamNodeBytesMax", {
    kind: anyBytes,
    about: "Bytes in each part of a stream. 0 means no limit.",
  }),
  streamNodeEntriesMax: agreed("streamNodeEntriesMax", {
    kind: count,
    about: "Entries in each part of a stream. 0 means no limit.",
  }),
  hllSparseBytesMax: agreed("hllSparseBytesMax", {
    kind: anyBytes,
    about: "Bytes up to which a HyperLogLog is kept in its sparse form.",
  }),
  maxMemoryPolicy: agreed("maxMemoryPolicy", {
    kind: choice(EVICTION_POLICIES),
    about:
      "What becomes of keys when `maxmemory` is reached. noeviction: nothing, and writes that need memory get OOM. allkeys: any key may be evicted; volatile: only those that expire. Of these lru takes what was not used for longest, lfu what is used least, ttl what expires first, random any. All members evict the same keys.",
  }),
  scriptStepsMax: agreed("scriptStepsMax", {
    kind: integer({ min: SCRIPT_STEPS_MIN, max: Number.MAX_SAFE_INTEGER }),
    about:
      "Steps after which a Lua script or function is ended with an error; what it has written stays. Scripts run on every node while nothing else does, so this bounds how long one holds up the cluster: keep it well below `election-timeout-ms`. Counted, not timed, so that all nodes end it at the same place. What steps do not show, such as long values that are copied, may take 32 times as long.",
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
