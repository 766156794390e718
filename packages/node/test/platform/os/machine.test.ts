/** Finding the process that holds a port or socket, and test binds without side effects. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { listenProblem, mayLack, nextFreePort } from "../../../src/platform/os/listen-trial.ts";
import { describeHolder, portHolder, socketHolder } from "../../../src/platform/os/port-holder.ts";
import { socketPathState } from "../../../src/platform/os/socket-file.ts";

const OWN_ADDRESS = "127.77.1.1";

const cleanups: (() => unknown)[] = [];

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "ferrite-machine-"));
  cleanups.push(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

async function listening(at: { host: string } | { path: string }): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) =>
    server.listen("path" in at ? at : { port: 0, ...at }, resolve),
  );
  cleanups.push(() => server.close());
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

function wanted(port: number, ...hosts: string[]): Parameters<typeof listenProblem>[0] {
  return { port, hosts, optionalHosts: [], ipv6Only: true };
}

describe("A test bind", () => {
  it("succeeds repeatedly on a free port", async () => {
    const port = await listening({ host: OWN_ADDRESS });
    await cleanups.pop()?.();
    for (let time = 0; time < 3; time++) {
      expect(await listenProblem(wanted(port, OWN_ADDRESS))).toBeNull();
    }
  });

  // Uses an address that no other process uses: a port that is free on ::1 may be in use on 127.0.0.1.
  it.each([OWN_ADDRESS, "::1"])("reports the address in use: %s", async (host) => {
    const port = await listening({ host });
    const problem = await listenProblem(wanted(port, OWN_ADDRESS, "::1"));
    expect(problem).toMatchObject({ code: "EADDRINUSE", host, port });
    const free = await nextFreePort(wanted(port, host), new Set([port + 1]));
    expect(free).toBeGreaterThan(port + 1);
  });

  it("tolerates only optional addresses being unavailable", async () => {
    expect(mayLack("::1", "EADDRNOTAVAIL", false)).toBe(true);
    expect(mayLack("192.0.2.1", "EADDRNOTAVAIL", true)).toBe(true);
    expect(mayLack("::1", "EADDRINUSE", true)).toBe(false);
    expect(await listenProblem(wanted(1025, "192.0.2.1"))).toMatchObject({
      code: "EADDRNOTAVAIL",
      host: "192.0.2.1",
    });
  });

  it("finds no free port above 65535", async () => {
    expect(await nextFreePort(wanted(65_535, "127.0.0.1"), new Set())).toBeNull();
  });
});

describe("The process that holds a port", () => {
  it.each(["127.0.0.1", "::1", "0.0.0.0", "::"])("is found on %s", async (host) => {
    const port = await listening({ host });
    const asked = host.includes(":") ? "::1" : "127.0.0.1";
    expect(portHolder(asked, port)).toMatchObject({
      pid: process.pid,
      user: userInfo().username,
    });
  });

  it("is null for a free port", async () => {
    const port = await listening({ host: "127.0.0.1" });
    await cleanups.pop()?.();
    expect(portHolder("127.0.0.1", port)).toBeNull();
  });

  it("is described by its script, never by its arguments", async () => {
    const script = join(folder(), "shop.cjs");
    const code =
      "require('net').createServer().listen(0, function () { console.log(this.address().port) })";
    writeFileSync(script, code);
    const started: ChildProcess[] = [];
    cleanups.push(() => started.forEach((child) => child.kill("SIGKILL")));
    const portOf = async (...args: string[]): Promise<number> => {
      const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
      started.push(child);
      const [line] = (await once(child.stdout, "data")) as [Buffer];
      return Number(line.toString());
    };
    const scriptPort = await portOf("--no-warnings", script, "secret");
    expect(describeHolder(portHolder("127.0.0.1", scriptPort))).toBe(
      `process ${started[0]?.pid} (node ${script})`,
    );
    const codePort = await portOf("-e", code, "secret");
    expect(describeHolder(portHolder("127.0.0.1", codePort))).toBe(
      `process ${started[1]?.pid} (node)`,
    );
  });

  it("is described with as much detail as is known", () => {
    const unknown = { pid: null, program: null, user: null };
    expect(describeHolder(null)).toBe("another program");
    expect(describeHolder(unknown)).toBe("another program");
    expect(describeHolder({ ...unknown, user: "redis" })).toBe("a program of user redis");
    expect(describeHolder({ ...unknown, pid: 7 })).toBe("process 7");
  });
});

describe("The path of a Unix socket", () => {
  it("is reported as free, or with the process that listens on it", async () => {
    const path = join(folder(), "a socket");
    expect(await socketPathState(path)).toBe("free");
    await listening({ path });
    expect(socketHolder(path)).toMatchObject({ pid: process.pid });
    expect(await socketPathState(path)).toEqual({
      problem: expect.stringMatching(
        new RegExp(`^process ${process.pid} \\(node.*\\) listens there already$`),
      ) as string,
    });
  });
});
