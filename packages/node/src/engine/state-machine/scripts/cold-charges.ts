/**
 * Charges a script for reading cold keys that it has not declared. Nothing could load them in advance, so each read
 * blocks the node. The price is the same whether or not this node has the value cached, because all nodes must agree.
 */
import type { KeyspaceApi } from "@ferrite/storage";
import type { RunnableCommand } from "../../commands/command.ts";
import { coldReadNs } from "../../commands/costs.ts";
import type { Argv } from "../../resp/argv.ts";
import { forEachColdKey, NEEDED_BYTES_MAX } from "../needed-values.ts";

/** The values that were read last stay in any node's cache up to this size, so reading them again is free. */
const PAID_BYTES_MAX = 256 * 1024;
const FIRST_KEY = 3;

export class ColdCharges {
  /** The declared cold keys that were loaded in advance. */
  readonly #declared = new Set<string>();
  readonly #paid = new Set<string>();
  readonly #keyspace: KeyspaceApi;
  #paidBytes = 0;

  /** `argv` is the script's request. */
  constructor(keyspace: KeyspaceApi, argv: Argv, keyCount: number) {
    this.#keyspace = keyspace;
    let bytes = 0;
    for (let index = FIRST_KEY; index < FIRST_KEY + keyCount; index++) {
      const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], 0);
      if (ref === 0 || !keyspace.cold.isCold(ref)) continue;
      bytes += keyspace.valueLength(ref);
      if (bytes > NEEDED_BYTES_MAX && this.#declared.size > 0) break;
      this.#declared.add(`${keyspace.database} ${argv.latin1(index)}`);
    }
  }

  workNs(command: RunnableCommand, argv: Argv): number {
    const keyspace = this.#keyspace;
    let workNs = 0;
    forEachColdKey(keyspace, command, argv, (ref, index) => {
      const name = `${keyspace.database} ${argv.latin1(index)}`;
      if (this.#declared.has(name) || this.#paid.has(name)) return;
      const bytes = keyspace.valueLength(ref);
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
