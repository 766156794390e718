/**
 * `ferrite shard repair`: reports what a restore has lost and, after a confirmation, serves those slots again without
 * their keys.
 */
import { countSlots, formatSlots } from "@ferrite/node/slots";
import { withSession } from "../connection/operator-login.ts";
import {
  awaitedShards,
  decodeMoves,
  type ListedMove,
  type ShardList,
} from "../connection/shard-discovery.ts";
import { CliError } from "../errors.ts";
import { printable } from "../terminal/table.ts";
import type { World } from "../world.ts";
import { readAccepted, watchMap } from "./watch-map.ts";
import type { WaitFlags } from "../connection/connection-options.ts";

export interface RepairFlags extends WaitFlags {
  /** The revision of the slot map whose losses the operator accepts. */
  readonly yesIGiveUpTheKeys?: number;
}

/** @throws CliError */
export async function repairShards(world: World, flags: RepairFlags): Promise<void> {
  const { list, moves } = await withSession(world, flags, async (session) => {
    const { list: seen } = await readAccepted(session);
    const isWhole = awaitedShards(seen).length === 0 && seen.lostSlots.length === 0;
    const words = ["FERRITE.SHARD", "REPAIR", String(seen.revision), "DRYRUN"];
    return { list: seen, moves: isWhole ? null : decodeMoves(await session.askOne(...words)) };
  });
  const report = (state: string, text: string): void => {
    const givenUpShards = awaitedShards(list).map(({ id }) => id);
    const facts = { state, givenUpShards, emptiedSlots: moves?.at(0)?.slots ?? [] };
    world.print(flags.json ? JSON.stringify(facts, null, 2) : text);
  };
  if (moves === null) return report("done", "every slot has an owner; there is nothing to repair");
  for (const line of lossLines(list, moves)) world.complain(printable(line));
  await confirm(world, list.revision, flags.yesIGiveUpTheKeys);
  const accepted = await withSession(world, flags, async (session) => {
    await session.askOne("FERRITE.SHARD", "REPAIR", String(list.revision));
    return await readAccepted(session);
  });
  if (!flags.wait) return report("accepted", "repairing: accepted");
  const isOver = (seen: ShardList): boolean => seen.moves.length === 0;
  await watchMap(world, flags, { ...accepted, what: "repairing", isOver });
  return report("done", "repairing: done; every slot has an owner");
}

function lossLines(list: ShardList, moves: readonly ListedMove[]): string[] {
  return [
    ...awaitedShards(list).map(({ id, members, invited }) => {
      const names = [...members.map(({ name }) => name), ...invited].join(", ");
      return (
        `Shard ${id} (${names}) has not reported its slots. It will be removed with all its keys. ` +
        "To keep it, start or recover it instead."
      );
    }),
    ...moves.map(
      ({ to, slots }) =>
        `No shard has the keys of ${countSlots(slots)} slots: ${formatSlots(slots)}. Shard ${to} will serve ` +
        "them empty. If a newer backup has them, restore that instead.",
    ),
  ];
}

async function confirm(world: World, revision: number, given: number | undefined): Promise<void> {
  if (given === revision) return;
  if (given === undefined && world.input.isTerminal) {
    if ((await world.input.readHidden("To accept this loss, type yes: ")).trim() === "yes") return;
    throw new CliError("badArgument", "nothing was changed");
  }
  throw new CliError(
    "badArgument",
    `nothing was changed: to accept the loss above, pass --yes-i-give-up-the-keys ${revision}`,
  );
}
