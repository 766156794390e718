/**
 * The cluster-wide settings (engine/commands/agreed-settings.ts). They change only in apply, which also passes the relevant ones to the
 * keyspace.
 */
import type { KeyspaceApi } from "@ferrite/storage";
import { defaultCollectionLimits, type CollectionLimits } from "@ferrite/storage/collection-limits";
import {
  AGREED_FIELDS,
  agreedField,
  agreedName,
  defaultAgreedSettings,
  declarationOf,
  initialAgreedSettings,
  levelOfField,
  type AgreedSettings,
  SHARED_FIELDS,
  STORED_FIELDS,
  OPTIONAL_FIELDS,
} from "../commands/agreed-settings.ts";
import { MemoryQuotas } from "../commands/memory-quotas.ts";
import { readQuotas, type QuotaLimit } from "../commands/quota-text.ts";
import { LEVEL_0_1 } from "../feature-level.ts";

const INITIAL: AgreedSettings = initialAgreedSettings();
const ALL_FIELDS = [...STORED_FIELDS, ...OPTIONAL_FIELDS];
const COLLECTION_LIMITS = Object.keys(defaultCollectionLimits()) as (keyof CollectionLimits)[];

/** The form for snapshots and the state hash. `values` is keyed by setting name. */
export interface ClusterSettingsRecord {
  readonly revision: number;
  readonly values: Readonly<Record<string, string>>;
}

type Change = readonly [keyof AgreedSettings, number | string];

export class ClusterSettings {
  readonly quotas: MemoryQuotas;
  readonly #keyspace: KeyspaceApi;
  /** Each change replaces this object. */
  current: AgreedSettings = INITIAL;
  /** Counts the changes in this Raft group. It is 0 until the group has committed its initial settings. */
  revision = 0;
  /** Not part of the replicated state, because snapshots below feature level 12 do not record it. */
  #isConsistencyChosen = false;
  #hasReplacedSession = false;
  /** Called after each change of `current`, inside apply. */
  onChanged: () => void = () => undefined;

  constructor(keyspace: KeyspaceApi) {
    this.#keyspace = keyspace;
    this.quotas = new MemoryQuotas(keyspace);
  }

  /** `words` alternates names and values. Applies all of them, or none and returns an error. */
  change(words: readonly string[]): string | null {
    const changes = readChanges(words);
    if (typeof changes === "string") return changes;
    this.#change(changes);
    this.revision++;
    return null;
  }

  #change(changes: readonly Change[]): void {
    const { maxDiskBytes } = this.current;
    this.#take(changes);
    if (changes.some(([field]) => field === "defaultReadConsistency")) {
      this.#isConsistencyChosen = true;
      this.#hasReplacedSession = false;
    }
    // Writes must not get OOM between a rise of the quota and the leader's next move.
    if (this.current.maxDiskBytes !== maxDiskBytes)
      this.#keyspace.cold.segments.isExhausted = false;
  }

  /** Sets the default read consistency of a newly formed cluster. */
  adoptNewDefaults(): void {
    if (this.revision > 0) return;
    this.#take([["defaultReadConsistency", defaultAgreedSettings().defaultReadConsistency]]);
  }

  /**
   * Called when the feature level rises to 12. Earlier snapshots do not record whether an operator chose `session`, so
   * every member replaces it, and a node that knows of the choice proposes it again.
   */
  replaceSessionDefault(): void {
    if (this.current.defaultReadConsistency !== "session") return;
    this.#take([["defaultReadConsistency", "lease"]]);
    this.#hasReplacedSession = true;
    // The other shards copy the settings when the revision rises. At 0, `begin` must still accept the initial ones.
    if (this.revision > 0) this.revision++;
  }

  /** Not null from `replaceSessionDefault` until the next change of that setting. It is `chosen` if this node's log had the choice. */
  get replacedSession(): "chosen" | "unknown" | null {
    if (!this.#hasReplacedSession) return null;
    return this.#isConsistencyChosen ? "chosen" : "unknown";
  }

  /** Called when sharding is turned on at feature level 11. Sets the default of release 0.3.0, unless the operator has chosen a value. */
  adoptIsolationDefault(): void {
    if (this.current.isolatedShards === "unset") this.#take([["isolatedShards", "serve"]]);
  }

  /** The settings that other shards copy, as alternating names and values: all, or only `SHARED_FIELDS`. */
  sharedWords(all = false): readonly string[] {
    const fields = all ? [...AGREED_FIELDS, ...OPTIONAL_FIELDS] : SHARED_FIELDS;
    return fields.flatMap((field) =>
      this.current[field] === undefined ? [] : [agreedName(field), String(this.current[field])],
    );
  }

  /**
   * Takes the first shard's `sharedWords`. The revision is unchanged, so that `begin` still accepts a new shard's own
   * initial settings.
   */
  copyShared(words: readonly string[]): void {
    for (let at = 0; at < words.length; at += 2) {
      // A first shard of a later release may share settings that this one does not know.
      const changes = readChanges(words.slice(at, at + 2));
      if (typeof changes !== "string") this.#change(changes);
    }
  }

  /**
   * Takes the initial settings from a node's configuration, if no settings were committed yet. A cluster that already has keys has run with
   * the defaults, and keeps them.
   */
  begin(words: readonly string[], hasKeys: boolean): string | null {
    if (this.revision > 0) return null;
    return this.change(hasKeys ? [] : words);
  }

  /** Null until settings are committed, so that the state equals that of versions without cluster-wide settings. */
  record(): ClusterSettingsRecord | null {
    const isChanged = (field: keyof AgreedSettings): boolean =>
      this.current[field] !== INITIAL[field];
    if (this.revision === 0 && !ALL_FIELDS.some(isChanged)) return null;
    // Newer settings are omitted while they have their default, so that the state equals that of versions without them.
    const values = ALL_FIELDS.filter(
      (field) =>
        (levelOfField(field) === LEVEL_0_1 && field !== "scriptStepsMax") || isChanged(field),
    ).map((field) => [agreedName(field), String(this.current[field])] as const);
    return { revision: this.revision, values: Object.fromEntries(values) };
  }

  /** @throws RangeError if this version cannot read the record */
  restore(record: ClusterSettingsRecord | null): void {
    const { revision, values } = record ?? { revision: 0, values: {} };
    if (!Number.isSafeInteger(revision) || typeof values !== "object") {
      throw new RangeError("they are no settings");
    }
    const changes = readChanges(Object.entries(values).flat());
    if (typeof changes === "string") throw new RangeError(changes);
    this.current = INITIAL;
    this.#take(changes);
    this.revision = revision;
    this.#hasReplacedSession = false;
  }

  #take(changes: readonly Change[]): void {
    this.current = { ...this.current, ...Object.fromEntries(changes) };
    for (const limit of COLLECTION_LIMITS) this.#keyspace.limits[limit] = this.current[limit];
    this.quotas.take(readQuotas(this.current.memoryQuotas) as readonly QuotaLimit[]);
    const policies = [this.current.maxMemoryPolicy, ...this.quotas.all.map(({ policy }) => policy)];
    this.#keyspace.countsUses = policies.some((policy) => policy.endsWith("-lfu"));
    this.onChanged();
  }
}

function readChanges(words: readonly string[]): readonly Change[] | string {
  const changes: Change[] = [];
  for (let at = 0; at < words.length; at += 2) {
    const field = agreedField(words[at]) ?? ALL_FIELDS.find((one) => agreedName(one) === words[at]);
    const value = field === undefined ? null : readValue(field, words[at + 1]);
    if (field === undefined || value === null) {
      return `ERR the cluster can not agree on ${words[at]} ${words[at + 1]}`;
    }
    changes.push([field, value]);
  }
  return changes;
}

/** The client's node has validated the range. Apply only has to parse the value identically on all nodes. */
function readValue(field: keyof AgreedSettings, text: string | undefined): number | string | null {
  if (field === "appliedEdit") return text ?? null;
  const declared =
    field === "keyspaceEvents" || field === "maxMemoryBytes" ? null : declarationOf(field);
  if (declared?.values.kind === "quotas")
    return text === undefined || typeof readQuotas(text) === "string" ? null : text;
  if (declared?.values.kind === "choice") {
    const { words, aliases = {} } = declared.values;
    return (
      [...words, ...Object.keys(aliases), declared.whenAbsent].find((word) => word === text) ?? null
    );
  }
  const value = /^-?\d{1,16}$/.test(text ?? "") ? Number(text) : NaN;
  return Number.isSafeInteger(value) ? value : null;
}
