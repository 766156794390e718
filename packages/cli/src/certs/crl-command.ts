/** `ferrite certs crl`: signs a new revocation list, to replace one before it expires. */
import { Command } from "commander";
import type { World } from "../world.ts";
import {
  shown,
  withSigning,
  withListDays,
  signingAuthority,
  type SigningFlags,
} from "./certs-options.ts";
import { publishRevocations, type PublishedList } from "./publish-revocations.ts";

const NOTES = `
Each revocation list (CRL) states when the next one is due, so sign a new one before then. When a list is overdue, nodes
keep using it and raise an alarm. With tls-crl-stale refuse, they reject all certificates of that CA instead.

Examples:
  $ ferrite certs crl
  $ ferrite certs crl --days 7 --ca-dir /secure/ca --out /secure/ca`;

export function crlCommand(world: World): Command {
  return withListDays(withSigning(new Command("crl")))
    .description("sign a new revocation list with all revocations so far")
    .addHelpText("after", NOTES)
    .action(async (flags: SigningFlags & { readonly days: number }) => {
      const authority = await signingAuthority(world, flags);
      const list = { days: flags.days, nowMs: Date.now(), choose: () => [] };
      printList(world, await publishRevocations(authority, list));
    });
}

export function printList(world: World, list: PublishedList): void {
  const { file, number, revoked, nextUpdate } = list;
  const count = revoked === 1 ? "one certificate" : `${revoked} certificates`;
  world.print(
    `List:    ${shown(world, file)} (number ${number}, ${count}, the next one is due ${nextUpdate.toISOString().slice(0, 10)})`,
  );
  world.print("Copy it to the tls-crl-file and peer-tls-crl-file paths on every node.");
}
