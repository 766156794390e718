/** The part of a source that is imported, and the database into which it goes. */
import { Glob } from "@ferrite/acl";
import { toBytes, type DatabaseKey } from "./keys.ts";

export interface SelectionFlags {
  /** None means all. */
  readonly db?: readonly number[];
  readonly match?: readonly Buffer[];
  /** It needs exactly one database in `db`. */
  readonly intoDb?: number | undefined;
}

export class Selection {
  readonly hasPatterns: boolean;
  readonly hasAllDatabases: boolean;
  readonly #flags: Required<SelectionFlags>;
  readonly #globs: readonly Glob[];

  constructor({ db = [], match = [], intoDb }: SelectionFlags = {}) {
    this.#flags = { db, match, intoDb };
    this.#globs = match.map((pattern) => new Glob(pattern, { countsLooks: false }));
    this.hasPatterns = match.length > 0 && !this.#globs.some(({ matchesAll }) => matchesAll);
    this.hasAllDatabases = db.length === 0;
  }

  /** The cluster's database for one of the source, or null if that is not imported. */
  databaseOf(database: number): number | null {
    const { db, intoDb } = this.#flags;
    return this.hasAllDatabases || db.includes(database) ? (intoDb ?? database) : null;
  }

  /** The inverse of `databaseOf`. */
  sourceOf(database: number): number {
    return database === this.#flags.intoDb ? this.#flags.db[0] : database;
  }

  matches(name: Buffer): boolean {
    return !this.hasPatterns || this.#globs.some((glob) => glob.matches(name, 0, name.length));
  }

  /** Turns keys of the source into those of the cluster, without the ones that are not imported. */
  pick<K extends { readonly database: number; readonly name: DatabaseKey["name"] | Buffer }>(
    keys: readonly K[],
  ): readonly K[] {
    if (this.hasAllDatabases && !this.hasPatterns) return keys;
    return keys.flatMap((key) => {
      const database = this.databaseOf(key.database);
      const name = typeof key.name === "string" ? toBytes(key.name) : key.name;
      return database !== null && this.matches(name) ? { ...key, database } : [];
    });
  }

  /** The keys of the cluster that the import may write. */
  inCluster(): Selection {
    const { db, match, intoDb } = this.#flags;
    return new Selection({ db: intoDb === undefined ? db : [intoDb], match });
  }
}
