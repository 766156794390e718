/**
 * Charges a script for reading cold keys that it has not declared. Nothing could load them in advance, so each read
 * blocks the node. The price is the same whether or not this node has the value cached, because all nodes must agree.
 */
import type { KeyspaceApi } from "@ferrite/storage";
import type { RunnableCommand } from "../../commands/command.ts";
import { COLD_READ_NS } from "../../commands/costs.ts";
import type { Argv } from "../../resp/argv.ts";
import { forEachColdKey } from "../needed-values.ts";

/** This assumes 500 MB/s. */
const COLD_BYTE_NS = 2;
/** The values that were read last stay in any node's cache up to this size, so reading them again is free. */
const PAID_BYTES_MAX = 256 * 1024;
const FIRST_KEY = 3;

export class ColdCharges {
  readonly #declared = new Set<string>();
  readonly #paid = new Set<string>();
  readonly #keyspace: KeyspaceApi;
  #paidBytes = 0;

  /** `argv` is the script's request. */
  constructor(keyspace: KeyspaceApi, argv: Argv, keyCount: number) {
    this.#keyspace = keyspace;
    for (let index = FIRST_KEY; index < FIRST_KEY + keyCount; index++) {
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
      workNs += COLD_READ_NS + bytes * COLD_BYTE_NS;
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
