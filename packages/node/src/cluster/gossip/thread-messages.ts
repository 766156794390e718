/**
 * The messages between the main thread and the gossip worker. Their queues are bounded: the worker repeats a message
 * only after the previous one has been answered, and a report's size is proportional to the number of members.
 */
import type { MemberFacts } from "../replica/members/gossip-view.ts";
import type { IntroducedMember } from "../../engine/membership/membership-ports.ts";
import type { DropReason, MemberGossipState } from "./gossip-agent.ts";
import type { NetworkCounters } from "./network.ts";
import type { Suspicion } from "./updates.ts";

export interface GossipThreadData {
  readonly self: { readonly id: string; readonly incarnation: number };
  /** An IP address, and ports of which the first free one is used. Port 0 picks any free port. */
  readonly listen: { readonly address: string; readonly ports: readonly number[] };
}

export type ToGossipThread =
  | { readonly kind: "members"; readonly members: readonly IntroducedMember[] }
  /** The reply to `wantFacts`. Also sent unprompted when a change should be published at once. */
  | { readonly kind: "facts"; readonly facts: MemberFacts }
  | { readonly kind: "suspicions"; readonly suspicions: readonly Suspicion[] }
  | { readonly kind: "leave" }
  /** The reply to `heard`. */
  | { readonly kind: "taken" };

export interface GossipReport {
  readonly members: readonly (MemberGossipState & { readonly heardAgoMs: number | null })[];
  readonly counters: NetworkCounters;
  readonly dropped: Readonly<Record<DropReason, number>>;
  /** The number of subscribed neighbors, out of `neighbours`. */
  readonly hearing: number;
  readonly neighbours: number;
}

export type FromGossipThread =
  | { readonly kind: "open"; readonly key: string; readonly proof: string; readonly port: number }
  /** No port could be opened. The worker tries again later. */
  | { readonly kind: "blocked"; readonly problem: string }
  | { readonly kind: "wantFacts" }
  | { readonly kind: "heard"; readonly report: GossipReport };
