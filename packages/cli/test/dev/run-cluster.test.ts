import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { SIGNAL_ECHO_MS } from "../../src/stop-signal.ts";
import { freeBasePort, gone, isAlive, nodePids, startDev } from "./started-dev.ts";

describe("ferrite dev", () => {
  it("starts three nodes, prints the leader and example commands, and on Ctrl-C stops the leader last", async () => {
    const dev = await startDev();
    await dev.printed("Ctrl-C stops all nodes.");
    expect(dev.output()).toContain("3 nodes are up, node1 is the leader (term 5)");
    expect(dev.output()).toContain(`redis-cli -p ${dev.basePort + 100} get greeting`);
    expect(dev.output()).toMatch(
      new RegExp(
        `redis-cli --tls -p ${dev.basePort + 1} --cacert \\S+/certs/ca.crt --cert \\S+/client-dev.crt`,
      ),
    );
    const pids = nodePids(dev.dataDirectory);
    expect(pids).toHaveLength(3);
    // The fake node's startup warning ("only pretends") goes only to the log file. A warning after startup, triggered below, is
    // printed.
    expect(dev.output()).not.toContain("only pretends");
    process.kill(pids[1], "SIGUSR2");
    await dev.printed("node2 | warn something is odd");
    dev.process.kill("SIGINT");
    expect(await dev.exited).toBe(0);
    expect(dev.output()).toMatch(/Stopping all nodes, the leader last \.\.\.\nStopped\.\n$/);
    const stops = readFileSync(join(dev.dataDirectory, "stops"), "utf8").trim().split("\n");
    expect(stops.at(-1)).toBe("node1");
    expect(stops.toSorted()).toEqual(["node1", "node2", "node3"]);
    expect(pids.filter(isAlive)).toEqual([]);
  });

  it("announces the cluster only when every node is ready for clients", async () => {
    const dev = await startDev({ FAKE_NODE_LOADS: "node2" });
    await dev.printed("Ctrl-C stops all nodes.");
    expect(readFileSync(join(dev.dataDirectory, "asked"), "utf8")).toBe("1\n2\n3\n");
    dev.process.kill("SIGINT");
    expect(await dev.exited).toBe(0);
  });

  it("reports a crashed node with its last log lines and a restart command, and keeps the others running", async () => {
    const dev = await startDev();
    await dev.printed("Ctrl-C stops all nodes.");
    const [first, second, third] = nodePids(dev.dataDirectory);
    process.kill(second, "SIGKILL");
    await dev.printed("restart it with: ");
    expect(dev.output()).toContain(
      "node2 | exited with signal SIGKILL; the last lines of its log:",
    );
    expect(dev.output()).toContain("node2 |   warn this node only pretends");
    expect(dev.output()).toMatch(
      /restart it with: node \S*fake-ferrite\.ts start --config \S*node2\.conf/,
    );
    expect([first, third].map((pid) => isAlive(pid))).toEqual([true, true]);
    dev.process.kill("SIGTERM");
    expect(await dev.exited).toBe(0);
  });

  it("does not wait for removed members or suggest restarting them", async () => {
    const dev = await startDev({ FAKE_NODE_REMOVED: "node2,node3" });
    await dev.printed("Ctrl-C stops all nodes.");
    await dev.printed("node3 | exited with exit status 1");
    dev.process.kill("SIGTERM");
    expect(await dev.exited).toBe(0);
    expect(dev.output()).toContain("removed from the cluster");
    expect(dev.output()).not.toContain("restart it");
  });

  it("stops all nodes even if ferrite dev itself is killed with SIGKILL", async () => {
    const dev = await startDev();
    await dev.printed("Ctrl-C stops all nodes.");
    const pids = nodePids(dev.dataDirectory);
    dev.process.kill("SIGKILL");
    await Promise.all(pids.map(gone));
    const stops = readFileSync(join(dev.dataDirectory, "stops"), "utf8").trim().split("\n");
    expect(stops).toHaveLength(3);
  });

  it("kills hanging nodes when Ctrl-C is pressed a second time", async () => {
    const dev = await startDev({ FAKE_NODE_HANGS: "node1,node2,node3" });
    await dev.printed("Ctrl-C stops all nodes.");
    const pids = nodePids(dev.dataDirectory);
    dev.process.kill("SIGINT");
    await dev.printed("Stopping all nodes");
    // A second signal within SIGNAL_ECHO_MS would be treated as a duplicate of the first, so the test waits.
    await new Promise((resolve) => setTimeout(resolve, SIGNAL_ECHO_MS + 50));
    dev.process.kill("SIGINT");
    expect(await dev.exited).toBe(130);
    await Promise.all(pids.map(gone));
  });

  it("continues with two of three nodes when one cannot start, and prints the cause", async () => {
    const dev = await startDev({ FAKE_NODE_FAILS: "node3" });
    await dev.printed("Ctrl-C stops all nodes.");
    await dev.printed("restart it with: ");
    expect(dev.output()).toContain("node3 |   ferrite: segment 7 of node3 is damaged");
    expect(dev.output()).toContain("2 of 3 nodes are up");
    expect(dev.output()).toMatch(/node3\s+down/);
    dev.process.kill("SIGINT");
    expect(await dev.exited).toBe(0);
  });

  it("stops the running node and exits with code 1 when only one of three nodes can start", async () => {
    const dev = await startDev({ FAKE_NODE_FAILS: "node2,node3" });
    expect(await dev.exited).toBe(1);
    expect(dev.output()).toContain("ferrite: only 1 of 3 nodes are running");
    expect(nodePids(dev.dataDirectory).filter(isAlive)).toEqual([]);
  });

  it("reports a port in use before it starts any node", async () => {
    const holder = createServer();
    onTestFinished(() => void holder.close());
    const basePort = await freeBasePort();
    await new Promise<void>((resolve) => holder.listen(basePort + 100, "127.0.0.1", resolve));
    const dev = await startDev({}, ["--base-port", String(basePort)]);
    expect(await dev.exited).toBe(1);
    const taken = `port ${basePort + 100} (clients of node2) is in use by another program`;
    expect(dev.output()).toContain(`ferrite: ${taken}`);
    const line = new RegExp(`dev --base-port ${basePort + 1000} --data-dir ${dev.dataDirectory}\n`);
    expect(dev.output()).toMatch(line);
    expect(nodePids(dev.dataDirectory)).toEqual([]);
  });

  it("reports an invalid setting once, before it starts any node", async () => {
    const dev = await startDev({}, ["--set", "maxclients=none"]);
    expect(await dev.exited).toBe(1);
    expect(dev.output()).toBe(
      `ferrite: --set maxclients: maxclients: argument couldn't be parsed into an integer (got "none")\n`,
    );
  });

  it("accepts a setting such as http-tls, which is valid only once the certificates have been generated", async () => {
    const dev = await startDev({}, ["--nodes", "1", "--set", "http-tls=yes"]);
    await dev.printed("Ctrl-C stops it.");
    expect(dev.output()).toMatch(/curl --cacert \S+ca\.crt 'https:/);
    dev.process.kill("SIGINT");
    expect(await dev.exited).toBe(0);
  });

  it("creates no certificates for a single node without TLS", async () => {
    const dev = await startDev({}, ["--nodes", "1", "--no-tls"]);
    await dev.printed("Ctrl-C stops it.");
    expect(dev.output()).toContain("one node is up, node1 is the leader");
    expect(existsSync(join(dev.dataDirectory, "certs"))).toBe(false);
    dev.process.kill("SIGINT");
    expect(await dev.exited).toBe(0);
  });
});
