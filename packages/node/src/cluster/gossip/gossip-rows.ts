/** Builds one row per member from the received gossip. The replicated table determines the members, never gossip. */
import type { NodeId } from "@ferrite/raft";
import type { GossipRow, GossipState, MemberFacts } from "../replica/members/gossip-view.ts";
import type { IntroducedMember } from "../../engine/membership/membership-ports.ts";
import type { NodeIdentity } from "../../engine/membership/member.ts";
import { intervalsFor } from "./intervals.ts";
import type { GossipReport } from "./thread-messages.ts";

/** A live member publishes once per interval. One message may be lost, but two in a row rarely are. */
const MISSED_INTERVALS = 3;

type Heard = GossipReport["members"][number];

export interface GossipSources {
  readonly selfId: NodeId;
  readonly selfIncarnation: number;
  readonly selfAddress: string | null;
  readonly selfFacts: MemberFacts;
  readonly members: readonly NodeIdentity[];
  /** The members that do not respond to this node. */
  readonly unreachable: readonly NodeId[];
  readonly introduced: readonly IntroducedMember[];
  readonly heard: readonly Heard[];
  /** The age of `heard`. */
  readonly reportAgeMs: number;
}

export function gossipRows(sources: GossipSources): readonly GossipRow[] {
  const speakers = sources.introduced.filter(({ introduction }) => introduction !== null);
  const silentMs = intervalsFor(speakers.length + 1).mostMs * MISSED_INTERVALS;
  const stateOf = (heard: Heard | undefined): GossipState => {
    if (heard === undefined || heard.heardAgoMs === null) return "unknown";
    if (heard.hasLeft) return "left";
    return heard.heardAgoMs + sources.reportAgeMs > silentMs ? "silent" : "alive";
  };
  const speaking = sources.heard.filter((heard) => stateOf(heard) === "alive");
  const names = new Map(sources.members.map(({ id, name }) => [id, name]));
  return sources.members.map(({ id, name }): GossipRow => {
    const heard = sources.heard.find((each) => each.id === id);
    const incarnation = heard?.incarnation ?? 0;
    const suspecting = speaking.filter((each) => each.id !== id && suspects(each, id, incarnation));
    const suspectedBy = suspecting.map((each) => names.get(each.id) ?? each.id);
    if (id === sources.selfId) return selfRow(sources, { id, name, suspectedBy });
    if (sources.unreachable.includes(id)) suspectedBy.push(names.get(sources.selfId) ?? "");
    const state = stateOf(heard);
    const { introduction = null } = sources.introduced.find((each) => each.id === id) ?? {};
    const heardAgoMs = heard?.heardAgoMs ?? null;
    return {
      id,
      name,
      isSelf: false,
      state,
      // A member that has announced its shutdown is not expected to respond.
      suspectedBy: state === "left" ? [] : suspectedBy.toSorted(),
      heardAgoMs: heardAgoMs === null ? null : Math.round(heardAgoMs + sources.reportAgeMs),
      incarnation: heardAgoMs === null ? null : incarnation,
      gossipAddress: introduction?.address ?? null,
      facts: heard?.facts ?? null,
    };
  });
}

/** A suspicion does not apply to a later incarnation of the member. */
function suspects({ suspicions }: Heard, id: NodeId, incarnation: number): boolean {
  return suspicions.some((each) => {
    return each.id === id && (each.incarnation === 0 || each.incarnation >= incarnation);
  });
}

function selfRow(
  { selfAddress, selfIncarnation, selfFacts }: GossipSources,
  self: Pick<GossipRow, "id" | "name" | "suspectedBy">,
): GossipRow {
  return {
    ...self,
    isSelf: true,
    state: selfAddress === null ? "unknown" : "alive",
    heardAgoMs: null,
    incarnation: selfIncarnation,
    gossipAddress: selfAddress,
    facts: selfFacts,
  };
}
