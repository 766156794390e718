/** The first byte of what is no key in an RDB file (`RDB_OPCODE_...` in Redis). */
export const Part = {
  SlotSizes: 244,
  Function: 245,
  EarlyFunction: 246,
  ModuleFacts: 247,
  IdleSeconds: 248,
  Frequency: 249,
  Fact: 250,
  Sizes: 251,
  ExpiryMs: 252,
  ExpirySeconds: 253,
  Database: 254,
  End: 255,
} as const;
