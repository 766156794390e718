/**
 * Between the loop that serves and the gossip thread. Neither side can fill the other's memory: each message of the thread
 * that comes again and again waits for an answer to the one before, and what it tells is as much as there are members.
 */
import type { MemberFacts } from "../../engine/commands/views/gossip-view.ts";
import type { IntroducedMember } from "../../engine/membership/membership-ports.ts";
import type { DropReason, HeardMember } from "./gossip-agent.ts";
import type { NetworkCounters } from "./network.ts";
import type { Suspicion } from "./news.ts";

export interface GossipThreadData {
  readonly self: { readonly id: string; readonly incarnation: number };
  /** An IP address. Of the ports the first that is free is taken; 0 picks one. */
  readonly listen: { readonly address: string; readonly ports: readonly number[] };
}

export type ToGossipThread =
  | { readonly kind: "members"; readonly members: readonly IntroducedMember[] }
  /** The answer to `wantFacts`, and whenever others should know at once. */
  | { readonly kind: "facts"; readonly facts: MemberFacts }
  | { readonly kind: "suspicions"; readonly suspicions: readonly Suspicion[] }
  | { readonly kind: "leave" }
  /** The answer to `heard`. */
  | { readonly kind: "taken" };

export interface GossipReport {
  readonly members: readonly (HeardMember & { readonly heardAgoMs: number | null })[];
  readonly counters: NetworkCounters;
  readonly dropped: Readonly<Record<DropReason, number>>;
  /** Neighbours that hear this node, of so many. */
  readonly hearing: number;
  readonly neighbours: number;
}

export type FromGossipThread =
  | { readonly kind: "open"; readonly key: string; readonly proof: string; readonly port: number }
  /** No port could be opened; it is tried again. */
  | { readonly kind: "blocked"; readonly problem: string }
  | { readonly kind: "wantFacts" }
  | { readonly kind: "heard"; readonly report: GossipReport };
