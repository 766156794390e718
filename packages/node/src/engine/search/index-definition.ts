/** What FT.CREATE defines. It is plain data in the replicated state. All names and prefixes are byte strings. */

interface FieldBase {
  /** The hash field, or the JSONPath. */
  readonly identifier: string;
  /** The name that queries use. */
  readonly name: string;
  /** Only reported: every field can be sorted by. */
  readonly isSortable: boolean;
  /** NOINDEX: the field can be sorted by and returned, but not queried. */
  readonly isIndexed: boolean;
  /** INDEXMISSING: queries may use `ismissing`. */
  readonly indexesMissing: boolean;
  /** UNF and WITHSUFFIXTRIE, which are only reported. */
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
  /** Only reported, as is `isUnstemmed`: results are not ranked and words are never stemmed. */
  readonly weight: number;
  readonly isUnstemmed: boolean;
  /** INDEXEMPTY: the empty string can be searched for. */
  readonly indexesEmpty: boolean;
}

export interface NumericField extends FieldBase {
  readonly type: "NUMERIC";
}

export type DistanceMetric = "COSINE" | "IP" | "L2";

export interface VectorField extends FieldBase {
  readonly type: "VECTOR";
  /** FLAT is exact. HNSW is approximate in a large index. */
  readonly algorithm: "FLAT" | "HNSW";
  /** The type of blobs in hashes and queries. The index keeps 32-bit floats. */
  readonly dataType: "FLOAT32" | "FLOAT64";
  readonly dimensions: number;
  readonly metric: DistanceMetric;
  /** M, EF_CONSTRUCTION and the like, by their lowercase names. Only `ef_runtime` has an effect. */
  readonly tuning: Readonly<Record<string, number>>;
}

export type IndexField = TagField | TextField | NumericField | VectorField;

export interface IndexDefinition {
  readonly name: string;
  readonly keyType: "HASH" | "JSON";
  /** At least one. The empty prefix covers every key. */
  readonly prefixes: readonly string[];
  /** Only reported. */
  readonly defaultScore: number;
  /** In lowercase. Null: `DEFAULT_STOP_WORDS`. */
  readonly stopWords: readonly string[] | null;
  readonly fields: readonly IndexField[];
}
