/** The settings behind `cjson.encode_...` and `cjson.decode_...`. */
export interface JsonSettings {
  convertsSparse: boolean;
  sparseRatio: number;
  sparseSafe: number;
  encodeDepthMax: number;
  decodeDepthMax: number;
  encodeInvalidNumbers: "off" | "on" | "null";
  decodesInvalidNumbers: boolean;
  numberPrecision: number;
  keepsBuffer: boolean;
  /** Decoded arrays get a metatable with `ARRAY_FIELD`, so that an empty one is encoded as an array again. */
  marksArrays: boolean;
  /** False for scripts of earlier releases, which have neither that setting nor the meaning of the field. */
  readonly knowsArrayMetatable: boolean;
}

export const ARRAY_FIELD = "__is_cjson_array";

/** A hard nesting limit regardless of the settings, because encoder and decoder are recursive. */
export const JSON_DEPTH_MAX = 1000;

export const DEFAULT_JSON_SETTINGS: Readonly<JsonSettings> = {
  convertsSparse: false,
  sparseRatio: 2,
  sparseSafe: 10,
  encodeDepthMax: 1000,
  decodeDepthMax: 1000,
  encodeInvalidNumbers: "off",
  decodesInvalidNumbers: true,
  numberPrecision: 14,
  keepsBuffer: true,
  marksArrays: false,
  knowsArrayMetatable: true,
};

/** Runs before each script. Assigning field by field takes a tenth of the time of `Object.assign`. */
export function resetJsonSettings(settings: JsonSettings): void {
  const defaults = DEFAULT_JSON_SETTINGS;
  settings.convertsSparse = defaults.convertsSparse;
  settings.sparseRatio = defaults.sparseRatio;
  settings.sparseSafe = defaults.sparseSafe;
  settings.encodeDepthMax = defaults.encodeDepthMax;
  settings.decodeDepthMax = defaults.decodeDepthMax;
  settings.encodeInvalidNumbers = defaults.encodeInvalidNumbers;
  settings.decodesInvalidNumbers = defaults.decodesInvalidNumbers;
  settings.numberPrecision = defaults.numberPrecision;
  settings.keepsBuffer = defaults.keepsBuffer;
  settings.marksArrays = defaults.marksArrays;
}
