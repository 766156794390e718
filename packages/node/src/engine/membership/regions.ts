/**
 * Where members run, and what follows from that. Locations are settings that nodes announce on their links. They are not
 * replicated, so apply must not read them.
 */

export const LOCATION_LENGTH_MAX = 255;

/** The settings `region` and `availability-zone`. Each is empty if it is not set. */
export interface Location {
  readonly region: string;
  readonly zone: string;
}

export const NOWHERE: Location = { region: "", zone: "" };

export function isLocationName(text: unknown): text is string {
  return typeof text === "string" && text.length <= LOCATION_LENGTH_MAX && !/\p{Cc}/u.test(text);
}

export interface LocatedMember {
  readonly learner: boolean;
  /** Absent if the member has had no link to this node since this node started. */
  readonly location?: Location | undefined;
}

/** Whether the clients of a node in `region` may learn of the member. A learner is announced only in its own region. */
export function isAnnouncedIn(region: string, { learner, location }: LocatedMember): boolean {
  return !learner || (location?.region ?? "") === region;
}

/** The members that this node announces to its Sentinel and cluster clients. */
export function announcedMembers<Member extends LocatedMember & { readonly isSelf: boolean }>(
  members: readonly Member[],
): readonly Member[] {
  const region = members.find(({ isSelf }) => isSelf)?.location?.region ?? "";
  return members.filter((member) => isAnnouncedIn(region, member));
}

/** A standby is a learner in a region that has no voter. A cluster without regions has none. */
export function standbyMembers<Member extends LocatedMember>(
  members: readonly Member[],
): readonly Member[] {
  if (members.every(({ location }) => (location?.region ?? "") === "")) return [];
  const voting = members.flatMap(({ learner, location }) =>
    learner ? [] : (location?.region ?? []),
  );
  return members.filter(
    ({ learner, location }) => learner && !voting.includes(location?.region ?? ""),
  );
}
