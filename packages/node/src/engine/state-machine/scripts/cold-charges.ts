/**
 * Charges a script for the cold keys whose reads may block the node: those beyond what it can wait for, and below feature level 12
 * all that it has not declared. The price is the same whether or not this node has the value cached, because all nodes must agree.
 */
import type { KeyspaceApi } from "@ferrite/storage";
import type { RunnableCommand } from "../../commands/command.ts";
import { coldReadNs } from "../../commands/costs.ts";
import type { Argv } from "../../resp/argv.ts";
import { forEachColdKey, NEEDED_BYTES_MAX } from "../needed-values.ts";

/** The values that were read last stay in any node's cache up to this size, so reading them again is free. */
const PAID_BYTES_MAX = 256 * 1024;
const FIRST_KEY = 3;
/** The undeclared cold keys that a script reads free of charge from level 12, within `NEEDED_BYTES_MAX`. */
export const FREE_KEYS_MAX = 10_000;

export class ColdCharges {
  /** The cold keys that cost nothing. */
  readonly #free = new Set<string>();
  readonly #paid = new Set<string>();
  readonly #keyspace: KeyspaceApi;
  #paidBytes = 0;
  #freeKeysLeft: number;
  #freeBytesLeft: number;

  /** `argv` is the script's request. */
  constructor(keyspace: KeyspaceApi, argv: Argv, keyCount: number, mayWait: boolean) {
    this.#keyspace = keyspace;
    let bytes = 0;
    for (let index = FIRST_KEY; index < FIRST_KEY + keyCount; index++) {
      const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], 0);
      if (ref === 0 || !keyspace.cold.isCold(ref)) continue;
      bytes += keyspace.valueLength(ref);
      if (bytes > NEEDED_BYTES_MAX && this.#free.size > 0) break;
      this.#free.add(`${keyspace.database} ${argv.latin1(index)}`);
    }
    this.#freeKeysLeft = mayWait ? FREE_KEYS_MAX : 0;
    this.#freeBytesLeft = NEEDED_BYTES_MAX - bytes;
  }

  workNs(command: RunnableCommand, argv: Argv): number {
    const keyspace = this.#keyspace;
    let workNs = 0;
    forEachColdKey(keyspace, command, argv, (ref, index) => {
      if (!keyspace.cold.isCold(ref)) return;
      const name = `${keyspace.database} ${argv.latin1(index)}`;
      if (this.#free.has(name) || this.#paid.has(name)) return;
      const bytes = keyspace.valueLength(ref);
      if (this.#freeKeysLeft > 0 && bytes <= this.#freeBytesLeft) {
        this.#freeKeysLeft--;
        this.#freeBytesLeft -= bytes;
        this.#free.add(name);
        return;
      }
      workNs += coldReadNs(bytes);
      if (bytes > PAID_BYTES_MAX) return;
      this.#paidBytes += bytes;
      if (this.#paidBytes > PAID_BYTES_MAX) {
        this.#paid.clear();
        this.#paidBytes = bytes;
      }
      this.#paid.add(name);
    });
    return workNs;
  }
}
