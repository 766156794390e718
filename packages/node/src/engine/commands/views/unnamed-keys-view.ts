/** What a write needs when it concerns keys that no argument names. Keys and prefixes are byte strings. */
import type { KeyAccess, KeyFilter } from "@ferrite/acl";
import type { KeyEvent } from "../key-event.ts";

export interface UnnamedKeysView {
  /** Null if the user has this access to every possible key with one of the prefixes. Otherwise the error, which is also audited. */
  refusal(prefixes: readonly string[], access: KeyAccess): string | null;
  /** The keys of the selected database that the user may write with this command, or null for all. */
  writable(): KeyFilter | null;
  /** Whether the user may run another command. */
  mayRun(command: string): boolean;
  /** Call this before changing keys of any slots. Returns false if one of those is paused for a move. */
  admitSlots(keys: readonly string[]): boolean;
  /** Like `WriteContext.changed`. */
  changed(key: Uint8Array, kind: KeyEvent, event: string): void;
}
