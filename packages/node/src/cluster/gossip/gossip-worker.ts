/** The gossip worker thread, which runs this node's agent on libp2p. Only gossip-service.ts starts it. */
import { parentPort, workerData } from "node:worker_threads";
import { listenProblem } from "../../platform/os/listen-trial.ts";
import { shrinkHeapAfterLoading } from "../../platform/os/thread-memory.ts";
import { lowerThreadPriority } from "../../platform/os/thread-priority.ts";
import { GossipAgent } from "./gossip-agent.ts";
import { IntroductionProofs, provenText } from "./introduction-proof.ts";
import type { Libp2pNetwork } from "./libp2p/libp2p-network.ts";
import type { FromGossipThread, GossipThreadData, ToGossipThread } from "./thread-messages.ts";

/** Updates within this time go to the main thread in one report. */
const REPORT_DELAY_MS = 50;
const REOPEN_MS = 30_000;

const service = parentPort;
if (service === null) throw new Error("the gossip worker runs in a worker thread only");
const { self, listen } = workerData as GossipThreadData;

// Lower the priority before loading libp2p, which takes a second of CPU time that clients need more.
lowerThreadPriority("less");

const clock = {
  nowMs: () => performance.now(),
  after: (delayMs: number, run: () => void) => {
    const timer = setTimeout(run, delayMs);
    return () => clearTimeout(timer);
  },
};
const proofs = new IntroductionProofs();
let network: Libp2pNetwork | null = null;
/** A request for facts and a report are each sent again only after the main thread has replied. */
let areFactsWanted = false;
let isReportTaken = true;
let isReportDue = false;

const agent = new GossipAgent(self, {
  clock,
  random: () => Math.random(),
  wantFacts: () => {
    if (!areFactsWanted) postToService({ kind: "wantFacts" });
    areFactsWanted = true;
  },
  changed: () => {
    isReportDue = true;
    reportWhenDue();
  },
});

function postToService(message: FromGossipThread): void {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread's port has no origin
  service?.postMessage(message);
}

function reportWhenDue(): void {
  if (!isReportDue || !isReportTaken || network === null) return;
  isReportTaken = false;
  clock.after(REPORT_DELAY_MS, report);
}

function report(): void {
  if (network === null) return;
  isReportDue = false;
  const nowMs = clock.nowMs();
  const members = agent.heard().map((member) => {
    const heardAgoMs = member.heardAtMs === null ? null : nowMs - member.heardAtMs;
    return { ...member, heardAgoMs };
  });
  const { hearing, counters } = network;
  const { dropped, neighbours } = agent;
  postToService({ kind: "heard", report: { members, counters, dropped, hearing, neighbours } });
}

service.on("message", (message: ToGossipThread) => {
  switch (message.kind) {
    case "members":
      agent.follow(proofs.check(message.members));
      break;
    case "facts":
      areFactsWanted = false;
      agent.publishFacts(message.facts);
      break;
    case "suspicions":
      agent.publishSuspicions(message.suspicions);
      break;
    case "leave":
      agent.announce("leaving");
      break;
    case "taken":
      isReportTaken = true;
      reportWhenDue();
  }
});

const { Libp2pNetwork: Network } = await import("./libp2p/libp2p-network.ts");

/** Listens on the first free port. If there is none, reports the reason and returns null. */
async function open(): Promise<Libp2pNetwork | null> {
  const { address, ports } = listen;
  let problem = "";
  for (const port of ports) {
    const hosts = [address];
    const taken = await listenProblem({ port, hosts, optionalHosts: [], ipv6Only: false });
    if (taken !== null) {
      problem = taken.message;
      continue;
    }
    try {
      return await Network.open({ address, port }, agent);
    } catch (error) {
      problem = error instanceof Error ? error.message : String(error);
    }
  }
  postToService({ kind: "blocked", problem });
  return null;
}

async function begin(): Promise<void> {
  network = await open();
  if (network === null) {
    clock.after(REOPEN_MS, () => void begin());
    return;
  }
  agent.begin(network);
  const proof = await network.sign(provenText(self.id));
  postToService({ kind: "open", key: network.key, proof, port: network.port });
}

await begin();
shrinkHeapAfterLoading();
