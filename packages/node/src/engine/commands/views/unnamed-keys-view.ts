/** What a write needs when it concerns keys that no argument names. Keys and prefixes are byte strings. */
import type { KeyAccess } from "@ferrite/acl";
import type { KeyEvent } from "../key-event.ts";

export interface UnnamedKeysView {
  /** Null if the user has this access to every possible key with one of the prefixes. Otherwise the error, which is also audited. */
  refusal(prefixes: readonly string[], access: KeyAccess): string | null;
  /** Like `WriteContext.changed`. */
  changed(key: Uint8Array, kind: KeyEvent, event: string): void;
}
