/** Counts and names the keys that differ, and formats them as text or JSON. */
import { keyText } from "../../terminal/key-text.ts";
import { counted, nameList } from "../import-report.ts";
import { keyId, toBytes, type DatabaseKey } from "../key-scan.ts";

/** In the order of the report. */
const KINDS = {
  missing: "Missing in Ferrite",
  extra: "Only in Ferrite",
  type: "Different type",
  value: "Different value",
  expiry: "Different expiry time",
  unreadable: "Of a type that cannot be compared",
} as const;

export type DifferenceKind = keyof typeof KINDS;

export interface Difference extends DatabaseKey {
  readonly kind: DifferenceKind;
}

/** SCAN may return a key twice. Beyond this many differences, such a key is counted twice. */
const DISTINCT_KEYS_MAX = 100_000;

interface Group {
  readonly kind: DifferenceKind;
  readonly database: number;
  count: number;
  readonly keys: string[];
}

export class ComparisonReport {
  /** The number of keys that SCAN has returned at the source. */
  compared = 0;
  different = 0;
  readonly #namesMax: number;
  readonly #groups = new Map<string, Group>();
  readonly #seen = new Set<string>();

  /** `namesMax` limits the key names that are kept for each kind of difference and database. */
  constructor(namesMax: number) {
    this.#namesMax = namesMax;
  }

  add(difference: Difference): void {
    const { kind, database, name } = difference;
    if (this.#seen.has(keyId(difference))) return;
    if (this.#seen.size < DISTINCT_KEYS_MAX) this.#seen.add(keyId(difference));
    const empty = { kind, database, count: 0, keys: [] };
    const group = this.#groups.getOrInsert(`${kind} ${database}`, empty);
    this.different++;
    group.count++;
    if (group.keys.length < this.#namesMax) group.keys.push(keyText(toBytes(name)));
  }

  lines(): string[] {
    const { compared, different } = this;
    const result = different === 1 ? "1 difference" : `${different || "no"} differences`;
    return [
      `${counted(compared)} compared, ${result}`,
      ...this.#sorted().map(({ kind, database, count, keys }) => {
        const where = database === 0 ? "" : ` in database ${database}`;
        return `${KINDS[kind]}: ${counted(count)}${where}${nameList(keys, count)}`;
      }),
    ];
  }

  toJSON(): unknown {
    return { compared: this.compared, different: this.different, differences: this.#sorted() };
  }

  #sorted(): readonly Group[] {
    const order = Object.keys(KINDS);
    return [...this.#groups.values()].toSorted(
      (one, other) =>
        order.indexOf(one.kind) - order.indexOf(other.kind) || one.database - other.database,
    );
  }
}
