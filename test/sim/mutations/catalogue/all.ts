/** All mutations, sorted by id. */
import type { Mutation } from "../mutation.ts";
import { answers } from "./answers.ts";
import { collections } from "./collections.ts";
import { configurations } from "./configurations.ts";
import { crashLoops } from "./crash-loops.ts";
import { defaultReads } from "./default-reads.ts";
import { disk } from "./disk.ts";
import { elections } from "./elections.ts";
import { entryBuffers } from "./entry-buffers.ts";
import { followerLeases } from "./follower-leases.ts";
import { members } from "./members.ts";
import { messages } from "./messages.ts";
import { leadership } from "./leadership.ts";
import { promotions } from "./promotions.ts";
import { reads } from "./reads.ts";
import { replication } from "./replication.ts";
import { shards } from "./shards.ts";
import { snapshots } from "./snapshots.ts";
import { states } from "./states.ts";
import { tiering } from "./tiering.ts";
import { transactions } from "./transactions.ts";
import { waiters } from "./waiters.ts";
import { writes } from "./writes.ts";

export const MUTATIONS: readonly Mutation[] = [
  ...elections,
  ...replication,
  ...reads,
  ...defaultReads,
  ...writes,
  ...entryBuffers,
  ...snapshots,
  ...states,
  ...crashLoops,
  ...disk,
  ...configurations,
  ...followerLeases,
  ...members,
  ...messages,
  ...promotions,
  ...leadership,
  ...collections,
  ...transactions,
  ...waiters,
  ...answers,
  ...shards,
  ...tiering,
].toSorted((left, right) => (left.id < right.id ? -1 : 1));
