/** Tests how /cluster/status maps the health of another member to the statuses alive, suspected and dead. */
import { afterEach, expect, it } from "vitest";
import type { MemberView } from "../../../../src/cluster/replica/replica-view.ts";
import {
  UNWATCHED,
  type MemberHealth,
} from "../../../../src/cluster/replica/members/liveness-view.ts";
import { ApiFixture } from "./api-fixture.ts";

const OTHER: MemberView = {
  id: "00000000-0000-4000-8000-000000000002",
  name: "node-b",
  isSelf: false,
  isLeader: false,
  learner: false,
  connected: true,
  matchIndex: null,
  peerAddress: "10.0.0.2:16379",
  clientAddress: "10.0.0.2:6379",
};

let api: ApiFixture;
afterEach(() => api.close());

it.each<[MemberHealth, boolean, string]>([
  ["alive", true, "alive"],
  ["suspected", true, "suspected"],
  ["failed", false, "dead"],
  ["unknown", true, "alive"],
  ["unknown", false, "suspected"],
])(
  "a member with ping health %s (connected: %s) is reported as %s",
  async (health, connected, status) => {
    api = await ApiFixture.open();
    const { replica } = api.resp;
    replica.extraMembers = [{ ...OTHER, connected }];
    replica.liveness = { address: null, of: () => ({ ...UNWATCHED, health, phi: 1.5 }) };
    const [, answer] = await api.ask("/cluster/status");
    expect(answer).toMatchObject({
      mode: "clustered",
      node_count: 2,
      peer_health: { [OTHER.id]: { status, phi: 1.5 } },
    });
    const { dead_nodes: dead } = answer as { readonly dead_nodes?: readonly string[] };
    expect(dead).toEqual(status === "dead" ? [OTHER.id] : undefined);
  },
);
