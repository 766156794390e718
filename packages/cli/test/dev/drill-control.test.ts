/**
 * Tests how `ferrite drill`, which injects failures, controls the nodes of `ferrite dev`, and what happens to those nodes when the
 * drill disconnects.
 */
import { connect } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { run } from "../../src/program.ts";
import { DevControl } from "../../src/drill/watched-cluster.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { gone, isAlive, nodePids, startDev, type Dev } from "./started-dev.ts";

async function control(dev: Dev): Promise<DevControl> {
  const found = await DevControl.connect(new FakeWorld(), dev.dataDirectory);
  onTestFinished(() => found[Symbol.dispose]());
  return found;
}

it("ferrite dev lets only one drill at a time control its nodes, and restarts a killed node when that drill disconnects", async () => {
  const dev = await startDev();
  await dev.printed("Ctrl-C stops all nodes.");
  const [, second] = nodePids(dev.dataDirectory);
  const [drill, other] = [await control(dev), await control(dev)];
  expect((await drill.describe()).map(({ name }) => name)).toEqual(["node1", "node2", "node3"]);
  await expect(drill.act("start", "node2")).rejects.toThrow("node2 is running");
  await expect(drill.act("wipe", "node2")).rejects.toThrow("node2 is running");
  await drill.act("kill", "node2");
  await gone(second);
  await expect(other.act("kill", "node1")).rejects.toThrow("another drill is in progress");
  expect((await other.describe()).map(({ isRunning }) => isRunning)).toEqual([true, false, true]);
  drill[Symbol.dispose]();
  await dev.printed("Drill: node2 is restarted");
  // The first drill has finished, so the next one may start.
  await vi.waitFor(() => other.act("pause", "node3"), { timeout: 60_000 });
  dev.process.kill("SIGINT");
  expect(await dev.exited).toBe(0);
  expect(nodePids(dev.dataDirectory).filter(isAlive)).toEqual([]);
});

it("ferrite dev keeps running when a drill kills its only node, and refuses invalid control requests", async () => {
  const dev = await startDev({}, ["--nodes", "1", "--no-tls"]);
  await dev.printed("Ctrl-C stops it.");
  const drill = await control(dev);
  await drill.act("kill", "node1");
  await drill.act("wipe", "node1");
  await drill.act("start", "node1");
  await expect(drill.act("kill", "node7")).rejects.toThrow("there is no node7");
  const socket = connect(`${dev.dataDirectory}/control`);
  onTestFinished(() => void socket.destroy());
  socket.write('GET / HTTP/1.1\n{"do":"describe"}\n');
  const replies = await new Promise<string>((resolve) => {
    let text = "";
    socket.on("data", (bytes: Buffer) => {
      text += bytes.toString();
      if (text.split("\n").length > 2) resolve(text);
    });
  });
  expect(replies).toMatch(
    /^\{"ok":false,"problem":"this version does not support the request"\}\n\{"ok":true/,
  );
  dev.process.kill("SIGINT");
  expect(await dev.exited).toBe(0);
});

it("ferrite dev keeps running when a drill disconnects without reading its reply", async () => {
  const dev = await startDev({}, ["--nodes", "1", "--no-tls"]);
  await dev.printed("Ctrl-C stops it.");
  const socket = connect(`${dev.dataDirectory}/control`);
  // Leaves the reply unread, so that closing the socket causes a connection reset in `ferrite dev`.
  socket.pause();
  socket.write('{"do":"kill","node":"node1"}\n');
  await dev.printed("Drill: node1 was killed");
  socket.destroy();
  await dev.printed("Drill: node1 is restarted");
  const next = await control(dev);
  expect((await next.describe()).map(({ isRunning }) => isRunning)).toEqual([true]);
  dev.process.kill("SIGINT");
  expect(await dev.exited).toBe(0);
});

it("a drill's request fails if `ferrite dev` is killed before it has read the request", async () => {
  const dev = await startDev({}, ["--nodes", "1", "--no-tls"]);
  await dev.printed("Ctrl-C stops it.");
  const drill = await control(dev);
  dev.process.kill("SIGSTOP");
  const pending = drill.describe();
  dev.process.kill("SIGKILL");
  await expect(pending).rejects.toThrow("`ferrite dev` has exited");
});

it("ferrite drill refuses to run on anything but a development cluster, and explains why", async () => {
  const world = new FakeWorld();
  expect(await run(["drill", "stop-all", "--data-dir", "/not/there"], world)).toBe(1);
  expect(world.errors).toBe(
    "ferrite: there is no development cluster in /not/there. A drill kills processes and " +
      "deletes data, so it only works on a cluster run by `ferrite dev`.",
  );
  const hosted = new FakeWorld();
  expect(await run(["drill", "stop-all", "--host", "10.0.0.1"], hosted)).toBe(1);
  expect(hosted.errors).toContain("unknown option '--host'");
});
