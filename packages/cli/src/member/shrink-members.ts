/**
 * Takes out the members that a StatefulSet of a smaller size does not have: before its pods are ended, as a pod that is only
 * stopped still counts as a voter.
 */
import { withSession } from "../connection/operator-login.ts";
import { CliError } from "../errors.ts";
import { readStatus } from "../status/members.ts";
import type { World } from "../world.ts";
import { changeMembership, type ChangeFlags } from "./change-membership.ts";

/**
 * The highest number goes first, as the pods do, but the node that is asked goes last. Members that are not there any more are
 * nothing to fail about: a script may run this again.
 * @throws CliError "badArgument" where members are not named as pods are; what changeMembership throws
 */
export async function shrinkMembers(
  world: World,
  flags: ChangeFlags,
  count: number,
): Promise<void> {
  const { members, nodeId } = await withSession(world, flags, readStatus);
  const asked = members.find(({ id }) => id === nodeId)?.name;
  const names = surplus(
    members.map(({ name }) => name),
    count,
  ).toSorted((a, b) => Number(a === asked) - Number(b === asked));
  for (const name of names) {
    // A cluster takes one change at a time.
    const wait = flags.wait || name !== names.at(-1);
    await changeMembership(world, { ...flags, wait }, ["REMOVE", name]);
  }
  if (names.length === 0 && !flags.json) world.print(`no member has the number ${count} or above`);
}

/** Names with this number or a higher one, the highest first. */
export function surplus(names: readonly string[], count: number): readonly string[] {
  const numbered = names.map((name) => {
    const number = /-(\d+)$/.exec(name)?.[1];
    if (number !== undefined) return { name, number: Number(number) };
    throw new CliError(
      "badArgument",
      `${name} is not named like a StatefulSet pod (ferrite-0, ferrite-1, ...); remove members ` +
        `one at a time: \`ferrite member remove ${name}\``,
    );
  });
  return numbered
    .filter(({ number }) => number >= count)
    .toSorted((a, b) => b.number - a.number)
    .map(({ name }) => name);
}
