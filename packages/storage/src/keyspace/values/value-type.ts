/** The low nibble of an entry's type byte. The numbers are stored in snapshots and have no gaps. */
export const ValueType = {
  String: 0,
  List: 1,
  Set: 2,
  SortedSet: 3,
  Hash: 4,
  Stream: 5,
  Bloom: 6,
  Cuckoo: 7,
  CountMin: 8,
  TopK: 9,
  TDigest: 10,
  VectorSet: 11,
  Json: 12,
} as const;
export type ValueType = (typeof ValueType)[keyof typeof ValueType];

export const TYPE_MASK = 0x0f;
export const VALUE_TYPE_MAX: number = Math.max(...Object.values(ValueType));
