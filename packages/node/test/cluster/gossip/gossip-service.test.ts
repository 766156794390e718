/** Tests gossip as a real node runs it: each member has its own worker thread and connects over the loopback interface. */
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import type { GossipRow, MemberFacts } from "../../../src/cluster/replica/members/gossip-view.ts";
import { GossipService } from "../../../src/cluster/gossip/gossip-service.ts";
import { silentLogger } from "../../../src/platform/logging/server-logger.ts";
import type {
  GossipIntroduction,
  GossipIntroductions,
  IntroducedMember,
} from "../../../src/engine/membership/membership-ports.ts";
import type { NodeIdentity } from "../../../src/engine/membership/member.ts";
import { factsOf } from "./support/simulated-cluster.ts";

const TIMEOUT_MS = 40_000;
/**
 * How long a member may hear from no other member before it warns. Only the test that waits for this warning uses such a short
 * time. In the other tests, a busy machine could trigger the warning by mistake.
 */
const UNREACHABLE_WARNING_MS = 4000;

/** Fakes the peer connections, which deliver each member's introduction (its gossip key and address) to the other members. */
class Links {
  readonly members: NodeIdentity[] = [];
  readonly said = new Map<string, GossipIntroduction | null>();
  readonly #listeners = new Map<string, (members: readonly IntroducedMember[]) => void>();

  of(id: string): GossipIntroductions {
    return {
      introduce: (own) => {
        this.said.set(id, own);
        this.notify();
      },
      onIntroduced: (listener) => {
        this.#listeners.set(id, listener);
        this.notify();
      },
    };
  }

  notify(): void {
    for (const [own, listener] of this.#listeners) {
      const others = this.members.filter(({ id }) => id !== own);
      listener(others.map((each) => ({ ...each, introduction: this.said.get(each.id) ?? null })));
    }
  }
}

class Member {
  readonly service: GossipService;
  readonly warnings: string[] = [];
  readonly identity: NodeIdentity;
  facts: MemberFacts;
  unreachable: string[] = [];

  constructor(links: Links, ports: readonly number[] = [0], unheardMs = TIMEOUT_MS) {
    const number = links.members.length + 1;
    const id = `00000000-0000-4000-8000-00000000000${number}`;
    const name = `n${number}`;
    this.identity = { id, name };
    links.members.push(this.identity);
    this.facts = factsOf(name);
    this.service = new GossipService(
      {
        self: { id, incarnation: 1 },
        listen: { address: "127.0.0.1", ports },
        announce: null,
        announceHost: "127.0.0.1",
        unheardMs,
      },
      {
        introductions: links.of(id),
        members: () => links.members,
        facts: () => this.facts,
        role: () => this.facts.role,
        unreachable: () => this.unreachable,
        logger: {
          ...silentLogger,
          warn: (fields) => this.warnings.push(String(fields["problem"])),
        },
      },
    );
    members.push(this);
  }

  row(of: Member): GossipRow {
    const found = this.service.rows().find(({ id }) => id === of.identity.id);
    if (found === undefined) throw new Error(`${of.identity.name} is no member`);
    return found;
  }
}

const members: Member[] = [];

afterEach(async () => {
  await Promise.all(members.splice(0).map(({ service }) => service.close()));
});

async function until(condition: () => boolean): Promise<void> {
  const endMs = performance.now() + TIMEOUT_MS;
  while (!condition() && performance.now() < endMs) await pause(20);
  expect(condition()).toBe(true);
}

describe("the gossip service", () => {
  it("reports a member's status, which members suspect it of having failed, and that it has left", async () => {
    const links = new Links();
    const [one, two, silent] = [new Member(links), new Member(links), new Member(links)];
    for (const { service } of [one, two]) service.begin();
    await until(() => one.row(two).state === "alive" && two.row(one).state === "alive");
    expect(one.row(two)).toMatchObject({ facts: two.facts, suspectedBy: [], incarnation: 1 });
    expect(one.row(two).gossipAddress).toBe(two.service.address);
    expect(one.row(one)).toMatchObject({ isSelf: true, facts: one.facts });
    expect(one.row(silent)).toMatchObject({ state: "unknown", facts: null, gossipAddress: null });
    two.unreachable = [silent.identity.id];
    await until(() => one.row(silent).suspectedBy.length === 1);
    expect(one.row(silent).suspectedBy).toEqual(["n2"]);
    two.unreachable = [];
    await until(() => one.row(silent).suspectedBy.length === 0);
    two.service.leave();
    await until(() => one.row(two).state === "left");
    expect([one.warnings, two.warnings]).toEqual([[], []]);
  });

  it("does not attribute messages to a member that claims another member's key", async () => {
    const links = new Links();
    const [one, two, liar] = [new Member(links), new Member(links), new Member(links)];
    for (const { service } of [one, two]) service.begin();
    await until(() => links.said.size === 2);
    links.said.set(liar.identity.id, links.said.get(two.identity.id) ?? null);
    links.notify();
    await until(() => one.row(two).state === "alive");
    expect(one.row(liar).state).toBe("unknown");
  });

  it("warns once if no other member is reachable, and recovers when a member becomes reachable", async () => {
    const links = new Links();
    const [one, other] = [new Member(links, [0], UNREACHABLE_WARNING_MS), new Member(links)];
    other.service.begin();
    await until(() => other.service.address !== null);
    const { id } = other.identity;
    const real = links.said.get(id);
    if (real === undefined || real === null) throw new Error("it has an address");
    // Simulates a firewall that blocks gossip while the peer links are up.
    links.said.set(id, { ...real, address: "127.0.0.1:1" });
    links.said.set(one.identity.id, null);
    one.service.begin();
    await until(() => one.service.problem !== null);
    await pause(1500);
    expect(one.warnings).toEqual(["no member can be reached at its gossip address"]);
    links.said.set(id, real);
    links.notify();
    await until(() => one.service.problem === null);
    // The other member's status arrives some time after the connection opens, so the test has to wait for it.
    await until(() => one.row(other).state === "alive");
  });

  it("warns once if its port is in use", async () => {
    const holder = createServer().listen(0, "127.0.0.1");
    await new Promise((resolve) => holder.once("listening", resolve));
    onTestFinished(() => void holder.close());
    const { port } = holder.address() as AddressInfo;
    const links = new Links();
    const [blocked, other] = [new Member(links, [port]), new Member(links, [port, 0])];
    for (const { service } of [blocked, other]) service.begin();
    await until(() => blocked.warnings.length > 0 && other.service.address !== null);
    await pause(1500);
    expect(blocked.warnings).toEqual([expect.stringContaining("cannot be opened")]);
    expect(blocked.service).toMatchObject({ address: null, neighbours: 0 });
    expect(blocked.service.problem).toContain(String(port));
    expect(other.warnings).toEqual([]);
  });
});
