/**
 * Runs unmodified AI libraries and object mappers against a cluster during a failover. The environment variable AI_LIBRARIES names
 * the directory into which clients/install.sh has installed them.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream";
import { expect, it, onTestFinished } from "vitest";
import { CHILD_ENVIRONMENT } from "../../child-environment.ts";
import { report, TestCluster, until } from "../../e2e/harness/cluster.ts";

const INSTALLED = process.env["AI_LIBRARIES"] ?? "";
if (INSTALLED === "") process.stderr.write("skipped: AI_LIBRARIES is not set\n");

/** Each client program writes in a loop. This many iterations must be acknowledged before the failover, and again after it. */
const ROUNDS_PER_PHASE = 15;
const PHASE_TIMEOUT_MS = 120_000;

const NO_REMOTE_LOOKUPS = {
  LITELLM_LOCAL_MODEL_COST_MAP: "True",
  LITELLM_LOCAL_ANTHROPIC_BETA_HEADERS: "True",
  LITELLM_LOCAL_AUTOROUTER_PRESETS: "True",
  LITELLM_LOCAL_BLOG_POSTS: "True",
  LITELLM_LOCAL_POLICY_TEMPLATES: "True",
  LANGSMITH_TRACING: "false",
  HF_HUB_OFFLINE: "1",
  DO_NOT_TRACK: "1",
};

const python = (environment: string): string => join(INSTALLED, environment, "bin/python");

/** Starts a TCP proxy that stands in for a load balancer, and returns the proxy's port. */
async function startBalancer(targetPort: () => number): Promise<number> {
  const server = createServer({ noDelay: true }, (client) => {
    const node = connect({ host: "127.0.0.1", port: targetPort(), noDelay: true });
    pipeline(client, node, client, () => client.destroy());
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

it.skipIf(INSTALLED === "").each([
  ["redisvl", "use_redisvl.py", python("current")],
  ["redisvl with ranking and aggregation", "use_redisvl_ranking.py", python("current")],
  ["langchain", "use_langchain.py", python("current")],
  ["langgraph", "use_langgraph.py", python("current")],
  ["litellm", "use_litellm.py", python("current")],
  ["llamaindex", "use_llamaindex.py", python("llamaindex")],
  ["redis-om-python", "use_redis_om.py", python("current")],
  ["redis-om-node", "use-redis-om.cjs", process.execPath],
  ["langchain.js", "use-langchain.cjs", process.execPath],
])(
  "%s works and loses no acknowledged write when the leader is killed",
  { timeout: 4 * PHASE_TIMEOUT_MS },
  async (library, program, interpreter) => {
    const cluster = await TestCluster.start();
    onTestFinished(() => cluster.close());
    await cluster.newestLevel();
    const leader = await cluster.leader();
    let target = leader;
    const url = `redis://127.0.0.1:${await startBalancer(() => cluster.nodes[target].port)}`;

    const child = spawn(interpreter, [program], {
      cwd: join(import.meta.dirname, "clients"),
      env: {
        ...CHILD_ENVIRONMENT,
        ...NO_REMOTE_LOOKUPS,
        PYTHONPYCACHEPREFIX: join(INSTALLED, "bytecode"),
        PYTHONUNBUFFERED: "1",
        AI_LIBRARIES: INSTALLED,
        REDIS_URL: url,
        REDIS_OM_URL: url,
      },
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    const closed = once(child, "close");
    let errors = "";
    child.stderr.on("data", (bytes: Buffer) => (errors += bytes.toString()));
    const lines: string[] = [];
    createInterface(child.stdout).on("line", (line) => lines.push(line));
    const rounds = (): number => lines.filter((line) => line === "acknowledged").length;
    const acknowledgeMore = async (): Promise<void> => {
      const wanted = rounds() + ROUNDS_PER_PHASE;
      await until(library, () => rounds() >= wanted || child.exitCode !== null, PHASE_TIMEOUT_MS);
      expect(child.exitCode, errors).toBeNull();
    };

    await acknowledgeMore();
    await cluster.end(leader, "SIGKILL");
    target = (leader + 1) % cluster.nodes.length;
    await acknowledgeMore();
    child.stdin.end();
    await closed;
    expect(child.exitCode, errors).toBe(0);
    expect(lines.at(-1)).toBe(`verified ${rounds()}`);
    report(`${library}: ${rounds()} rounds of writes verified`);
  },
);
