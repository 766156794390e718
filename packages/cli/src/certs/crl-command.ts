/** `ferrite certs crl`: signs a new revocation list, to replace one before it expires. */
import { Command, InvalidArgumentError } from "commander";
import type { World } from "../world.ts";
import { authorityDirectory, shown, withSigning, type SigningFlags } from "./certs-options.ts";
import { openAuthorityIn } from "./open-authority.ts";
import { publishRevocations, type PublishedList } from "./publish-revocations.ts";
import { CRL_DAYS_DEFAULT, CRL_DAYS_MAX } from "./revocation-list.ts";

interface Flags extends SigningFlags {
  readonly days: number;
}

const NOTES = `
Each revocation list (CRL) states when the next one is due, so sign a new one before then. When a list is overdue, nodes
keep using it and raise an alarm. With tls-crl-stale refuse, they reject all certificates of that CA instead.

Examples:
  $ ferrite certs crl
  $ ferrite certs crl --days 7 --ca-dir /secure/ca --out /secure/ca`;

export function crlCommand(world: World): Command {
  return withSigning(new Command("crl"))
    .description("sign a new revocation list with all revocations so far")
    .option(
      "--days <days>",
      "days until the next revocation list is due",
      parseListDays,
      CRL_DAYS_DEFAULT,
    )
    .addHelpText("after", NOTES)
    .action(async (flags: Flags) => {
      const directory = authorityDirectory(world, flags);
      const authority = await openAuthorityIn(world, directory, flags.caPassphraseFile);
      const published = await publishRevocations(authority, {
        days: flags.days,
        nowMs: Date.now(),
        choose: () => [],
      });
      printList(world, published);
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

/** @throws InvalidArgumentError */
export function parseListDays(text: string): number {
  const days = Number(text);
  if (!/^\d+$/.test(text) || days < 1 || days > CRL_DAYS_MAX) {
    throw new InvalidArgumentError(`A whole number of days from 1 to ${CRL_DAYS_MAX} is needed.`);
  }
  return days;
}
