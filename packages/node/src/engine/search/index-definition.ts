/** What FT.CREATE defines. It is plain data in the replicated state. All names and prefixes are byte strings. */

interface FieldBase {
  /** The hash field, or the JSONPath. */
  readonly identifier: string;
  /** The name that queries use. */
  readonly name: string;
  /** Every field can be sorted by. SORTABLE only decides whether that ignores case; see `sortsWithoutCase`. */
  readonly isSortable: boolean;
  /** NOINDEX: the field can be sorted by and returned, but not queried. */
  readonly isIndexed: boolean;
  /** INDEXMISSING: queries may use `ismissing`. */
  readonly indexesMissing: boolean;
  /** UNF and WITHSUFFIXTRIE, if they were given. */
  readonly hints?: readonly string[];
}

export interface TagField extends FieldBase {
  readonly type: "TAG";
  /** One byte, or empty if values are not split. */
  readonly separator: string;
  readonly isCaseSensitive: boolean;
  /** INDEXEMPTY: the empty string is a tag. */
  readonly indexesEmpty: boolean;
}

export interface TextField extends FieldBase {
  readonly type: "TEXT";
  /** How often each word of the field counts in a score. As in Redis, it is rounded down and is at least 1. */
  readonly weight: number;
  readonly isUnstemmed: boolean;
  /** INDEXEMPTY: the empty string can be searched for. */
  readonly indexesEmpty: boolean;
}

export interface NumericField extends FieldBase {
  readonly type: "NUMERIC";
}

export interface GeoField extends FieldBase {
  readonly type: "GEO";
}

export type DistanceMetric = "COSINE" | "IP" | "L2";

export interface VectorField extends FieldBase {
  readonly type: "VECTOR";
  /** FLAT is exact. HNSW is approximate in a large index. */
  readonly algorithm: "FLAT" | "HNSW";
  /** The type of blobs in hashes and queries. */
  readonly dataType: "FLOAT32" | "FLOAT64";
  readonly dimensions: number;
  readonly metric: DistanceMetric;
  /** M, EF_CONSTRUCTION and the like, by their lowercase names. Only `ef_runtime` has an effect. */
  readonly tuning: Readonly<Record<string, number>>;
}

export type IndexField = TagField | TextField | NumericField | GeoField | VectorField;

export interface IndexDefinition {
  readonly name: string;
  readonly keyType: "HASH" | "JSON";
  /** At least one. The empty prefix covers every key. */
  readonly prefixes: readonly string[];
  /** The factor of a document's score, unless the hash field or JSONPath `scoreField` holds another. */
  readonly defaultScore: number;
  readonly scoreField: string | null;
  /** One of `LANGUAGES`. */
  readonly language: string;
  /** MAXTEXTFIELDS, NOOFFSETS, NOHL, NOFIELDS and NOFREQS, if they were given. */
  readonly options: readonly string[];
  /** Null: the setting `search-default-dialect`. */
  readonly defaultDialect: number | null;
  readonly isStemmed: boolean;
  /** Whether results are ordered by score unless the search says otherwise. If not, they are in key order. */
  readonly isRanked: boolean;
  /** In lowercase. Null: `DEFAULT_STOP_WORDS`. */
  readonly stopWords: readonly string[] | null;
  readonly fields: readonly IndexField[];
}

/** The languages that Redis can stem. Chinese is missing, because it needs a dictionary to split text into words. */
export const LANGUAGES: readonly string[] = (
  "arabic armenian basque catalan danish dutch english finnish french german greek hindi hungarian indonesian irish " +
  "italian lithuanian nepali norwegian portuguese romanian russian serbian spanish swedish tamil turkish yiddish"
).split(" ");

/** As in Redis, only a SORTABLE field of a hash is lowercased for sorting, unless it has UNF or CASESENSITIVE. */
export function sortsWithoutCase({ keyType }: IndexDefinition, field: IndexField): boolean {
  const isText = field.type === "TEXT" || (field.type === "TAG" && !field.isCaseSensitive);
  return isText && keyType === "HASH" && field.isSortable && !field.hints?.includes("UNF");
}
