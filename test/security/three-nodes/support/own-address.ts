/** Finds a non-loopback address of this machine, through which a client appears remote to a node. */
import { networkInterfaces } from "node:os";
import { report } from "../../../e2e/harness/cluster.ts";
import { findProgram } from "../../../e2e/harness/program.ts";

/**
 * Returns null and prints a notice if there is none.
 * @throws Error under CI if an address could have been added, so that these tests are not skipped unnoticed
 */
export function ownAddress(): string | null {
  for (const addresses of Object.values(networkInterfaces())) {
    for (const { family, internal, address } of addresses ?? []) {
      if (!internal && family === "IPv4") return address;
    }
  }
  if (process.env["CI"] !== undefined && findProgram("ip") !== null) {
    throw new Error(
      "this machine has only loopback addresses; add one: ip address add 10.99.0.1/32 dev lo",
    );
  }
  report("this machine has only loopback addresses: tests of clients from the network are skipped");
  return null;
}
