/** Tests the checks of `ferrite doctor` that compare the replies of several nodes. */
import { expect, it } from "vitest";
import { clusterChecks } from "../../src/doctor/cluster-checks.ts";
import {
  answerOf,
  type ExaminedMember,
  type ExaminedNode,
} from "../../src/doctor/examined-node.ts";

const NAMES = ["n1", "n2", "n3"];

interface Reported {
  readonly offsetMs?: number;
  readonly maxmemory?: string;
  readonly settings?: Readonly<Record<string, string>>;
  /** The members to which this node has no connection. */
  readonly cut?: readonly string[];
  readonly suspected?: readonly string[];
  readonly linkProblems?: Readonly<Record<string, string>>;
  readonly rejoining?: readonly string[];
  readonly leaderId?: null;
  readonly version?: string;
  readonly clusterId?: string;
}

function up(name: string, reported: Reported = {}): ExaminedMember {
  const { cut = [], suspected = [], version = "1.0.0" } = reported;
  const members = NAMES.map((member) => ({
    id: `id-${member}`,
    name: member,
    clientAddress: "127.0.0.1:1",
    peerAddress: `10.0.0.${member.at(-1)}:16379`,
    learner: false,
    connected: !cut.includes(member),
    matchIndex: null,
    hasLeft: false,
    suspectedBy: [],
    health: suspected.includes(member) ? "suspected" : "alive",
  }));
  const status = {
    nodeId: `id-${name}`,
    clusterId: reported.clusterId ?? "ours",
    nodeName: name,
    role: name === "n1" ? "leader" : "follower",
    leaderId: reported.leaderId === null ? null : "id-n1",
    rejoining: reported.rejoining ?? [],
    writeRefusal: null,
    commitIndex: 10,
    appliedIndex: 10,
    members,
  } as unknown as ExaminedNode["status"];
  const membership = {
    featureLevel: 1,
    members: NAMES.map((member) => ({
      version: member === "n1" ? version : "1.0.0",
      featureLevel: 1,
    })),
    alarms: [],
    linkProblems: reported.linkProblems ?? {},
  } as unknown as ExaminedNode["membership"];
  const clock = { offsetMs: reported.offsetMs ?? 0, uncertaintyMs: 2 };
  const settings = new Map(
    Object.entries(reported.settings ?? { maxmemory: reported.maxmemory ?? "0" }),
  );
  return member(name, { status, membership, clock, checkup: [], settings });
}

function member(name: string, answer: ExaminedNode | string): ExaminedMember {
  return { name, isLearner: false, startCommand: `start ${name}`, answer };
}

/** Returns each warning and error as "<severity> <name of the check>". The check named "answer" tests whether a node replies. */
function problems(members: readonly ExaminedMember[]): string[] {
  return clusterChecks(members).flatMap(({ state, check }) =>
    state === "good" ? [] : [`${state} ${check}`],
  );
}

it("ferrite doctor finds no problem in a healthy cluster", () => {
  expect(problems(NAMES.map((name) => up(name)))).toEqual([]);
});

it("ferrite doctor warns and names the node to start when one of three nodes is down, and reports an error when the quorum is lost", () => {
  const cut = ["n3"];
  const one = [up("n1", { cut }), up("n2", { cut }), member("n3", "connection refused")];
  expect(problems(one)).toEqual(["error answer", "warning quorum"]);
  expect(clusterChecks(one).find(({ check }) => check === "quorum")?.command).toBe("start n3");
  const two = [
    up("n1", { cut: ["n2", "n3"] }),
    ...["n2", "n3"].map((name) => member(name, "silence")),
  ];
  expect(problems(two)).toEqual(["error answer", "error answer", "error quorum"]);
  expect(problems([up("n1"), up("n2")])).toEqual(["warning quorum"]);
});

it("ferrite doctor counts an unreachable node as down only if the other nodes cannot reach it either", () => {
  expect(problems([up("n1"), up("n2"), member("n3", "no reply within 15000 ms")])).toEqual([
    "warning answer",
  ]);
  const suspected = ["n3"];
  const hanging = [up("n1", { suspected }), up("n2", { suspected }), member("n3", "no answer")];
  expect(problems(hanging)).toEqual(["error answer", "warning quorum"]);
});

it("ferrite doctor suggests a network test instead of starting a node that can connect out but cannot be reached", () => {
  const cause = "it connects from 10.0.0.3, but n2 cannot connect to it";
  const results = clusterChecks([
    up("n1", { cut: ["n3"] }),
    up("n2", { cut: ["n3"], linkProblems: { n3: cause } }),
    member("n3", "connection refused"),
  ]);
  expect(results[0]).toMatchObject({ state: "error", check: "links", cause });
  expect(new Set(results.flatMap(({ command }) => command ?? []))).toEqual(
    new Set(["nc -vz 10.0.0.3 16379   # on another node"]),
  );
});

it("ferrite doctor counts a member as down if a node of another cluster replies at its address", () => {
  const found = NAMES.map((name): ExaminedMember => {
    const recovered = up(name, name === "n1" ? { clusterId: "new" } : { cut: ["n1"] });
    const { answer } = recovered;
    if (typeof answer === "string") return recovered;
    return { ...recovered, answer: answerOf({ id: `id-${name}`, clusterId: "ours" }, answer) };
  });
  expect(problems(found)).toEqual(["error answer", "warning quorum"]);
  const [first] = clusterChecks(found);
  expect(first?.symptom).toBe("n1 does not respond: a different node responds at its address");
});

it("ferrite doctor detects broken links, suspected nodes, clock skew, and differences in versions and settings", () => {
  expect(problems([up("n1", { cut: ["n2"] }), up("n2"), up("n3")])).toEqual(["error links"]);
  expect(problems([up("n1"), up("n2", { suspected: ["n3"] }), up("n3")])).toEqual([
    "warning links",
  ]);
  expect(problems([up("n1"), up("n2", { offsetMs: 2000 }), up("n3")])).toEqual(["warning clocks"]);
  expect(problems([up("n1"), up("n2", { offsetMs: -90_000 }), up("n3")])).toEqual(["error clocks"]);
  expect(problems([up("n1", { version: "1.1.0" }), up("n2"), up("n3")])).toEqual([
    "warning versions",
  ]);
  expect(problems([up("n1", { maxmemory: "5" }), up("n2"), up("n3")])).toEqual([
    "warning settings-alike",
  ]);
});

it("for a setting that differs between nodes, ferrite doctor suggests CONFIG SET where possible, and picks the safer value of a security setting", () => {
  const advice = (name: string, ...values: readonly string[]): string | null | undefined => {
    const members = NAMES.map((node, at) => up(node, { settings: { [name]: values[at] ?? "" } }));
    return clusterChecks(members).find(({ check }) => check === "settings-alike")?.command;
  };
  expect(advice("maxmemory", "5", "0", "0")).toBe(
    "redis-cli config set maxmemory 5   # on n2, n3, and in its configuration file",
  );
  expect(advice("protected-mode", "no", "yes", "yes")).toBe(
    "redis-cli config set protected-mode yes   # on n1, and in its configuration file",
  );
  expect(advice("at-rest-encryption", "no", "yes", "no")).toBe(
    "echo 'at-rest-encryption yes' >> /etc/ferrite/ferrite.conf   # on n1, n3: then restart one " +
      "node at a time",
  );
  expect(advice("election-timeout-ms", "900", "1000", "900")).toMatch(/^echo 'election-timeout-ms/);
});

it("a member with a new node ID leads to a recovery only if the other voters cannot form a quorum", () => {
  const rejoinOf = (reported: Reported) =>
    clusterChecks([
      up("n1", { cut: ["n2", "n3"], ...reported }),
      member("n2", "refused"),
      member("n3", "refused"),
    ]).find(({ check }) => check === "rejoin");
  expect(rejoinOf({})).toBeUndefined();
  expect(rejoinOf({ rejoining: ["n2"] })).toMatchObject({ state: "warning" });
  expect(rejoinOf({ rejoining: ["n2"], leaderId: null })?.command).toContain(
    "n1, n3 can form a quorum",
  );
  expect(rejoinOf({ rejoining: ["n2", "n3"], leaderId: null })?.command).toContain(
    "ferrite recover --from-survivor",
  );
});
