/** Scenarios for operators' membership changes, from the request to the committed configuration. */
import { FEATURE_LEVEL_MAX } from "@ferrite/node/simulation";
import type { SimNode } from "../../world/sim-node.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

type Members = NonNullable<SimNode["replica"]>["members"];
type MemberWrite = Parameters<Members["propose"]>[0];
type Outcome = Parameters<Parameters<Members["propose"]>[2]>[0];

const CHANGE = { write: "change", newcomer: null, address: null, asLearner: false } as const;

function propose(stage: Stage, write: MemberWrite): Outcome {
  const leader = stage.servingLeader();
  let outcome: Outcome | null = null;
  leader.replica!.members.propose(write, null, (answer) => {
    outcome = answer;
  });
  stage.until("the reply to a membership write", () => outcome !== null);
  return outcome!;
}

/** Waits until the leader has raised the feature level, which membership changes require. */
export function readyToChange(stage: Stage): void {
  const leader = stage.servingLeader();
  stage.until("raising the feature level", () => !leader.replica!.members.table.awaitsRaise);
}

/** Proposes the join request that the node's handshake would trigger. */
function requestJoin(stage: Stage, node: SimNode): Outcome {
  const { member } = node;
  const known = { tlsAddress: null, priority: 100, featureLevel: FEATURE_LEVEL_MAX, version: "" };
  return propose(stage, { write: "join", record: { ...member, ...known }, anybody: false });
}

function isOver(stage: Stage, changeId: number): boolean {
  const leader = stage.nodes.find((node) => node.replica?.role() === "leader");
  const change = leader?.replica?.members.change();
  return change?.id === changeId && ["done", "refused", "cancelled"].includes(change.phase);
}

/** Begins to add a member of this name, without a node that joins. */
export function invite(stage: Stage, name: string): void {
  const asked = propose(stage, { ...CHANGE, kind: "add", name });
  if (!asked.ok) stage.violated("members", asked.errorText);
}

/** Requests a change, waits for it to finish and returns its final phase. */
function carryOut(
  stage: Stage,
  change: Partial<MemberWrite> & { readonly kind: "add" | "remove"; readonly name: string },
  newcomer?: SimNode,
): string {
  const asked = propose(stage, { ...CHANGE, ...change } as MemberWrite);
  if (!asked.ok) return stage.violated("members", asked.errorText);
  if (newcomer !== undefined) requestJoin(stage, newcomer);
  stage.until("the end of a change", () => isOver(stage, asked.changeId), 20_000);
  return stage.leader().replica!.members.change()!.phase;
}

const joins: Scenario = {
  name: "a-member-joins",
  about: "a node is added under load, then the first leader dies",
  members: 3,
  joiners: 1,
  play(stage) {
    const newcomer = stage.nodes[3];
    readyToChange(stage);
    const leader = stage.servingLeader();
    stage.write(leader);
    const phase = carryOut(stage, { kind: "add", name: newcomer.member.name }, newcomer);
    const { voters } = stage.leader().replica!.core.status().configuration;
    if (phase !== "done" || !voters.includes(newcomer.member.id)) {
      stage.violated("members", `the new node is not a voter: ${phase}, ${voters.length} voters`);
    }
    const old = stage.leader();
    stage.kill(old);
    stage.write(stage.servingLeader(stage.others(old)));
  },
};

const staysLearner: Scenario = {
  name: "a-learner-stays-one",
  about: "a node is added as a learner, and announces itself under another address",
  members: 3,
  joiners: 1,
  play(stage) {
    const newcomer = stage.nodes[3];
    readyToChange(stage);
    carryOut(stage, { kind: "add", name: newcomer.member.name, asLearner: true }, newcomer);
    const moved = { ...newcomer.member, peerAddress: "10.9.9.9:16379" };
    const known = { tlsAddress: null, priority: 100, featureLevel: FEATURE_LEVEL_MAX, version: "" };
    newcomer.replica!.members.propose(
      { write: "announce", record: { ...moved, ...known } },
      null,
      () => undefined,
    );
    stage.run(1000);
    const { voters } = stage.leader().replica!.core.status().configuration;
    if (voters.includes(newcomer.member.id)) {
      stage.violated("members", "a node added as a learner has become a voter");
    }
  },
};

const removedStaysOut: Scenario = {
  name: "a-removed-disk-stays-out",
  about: "a member is removed; its name is added again, and its old disk asks to join",
  members: 3,
  joiners: 1,
  play(stage) {
    readyToChange(stage);
    const leader = stage.servingLeader();
    const [gone] = stage.others(leader, stage.nodes[3]);
    const phase = carryOut(stage, { kind: "remove", name: gone.member.name });
    if (phase !== "done") stage.violated("members", `a removal ended as ${phase}`);
    invite(stage, gone.member.name);
    if (requestJoin(stage, gone).ok) stage.violated("members", "a removed disk was admitted again");
  },
};

export const memberScenarios: readonly Scenario[] = [joins, staysLearner, removedStaysOut];
