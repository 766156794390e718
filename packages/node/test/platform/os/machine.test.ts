/** Checks of ports and Unix socket paths, without side effects. */
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { listenProblem, mayLack, nextFreePort } from "../../../src/platform/os/listen-trial.ts";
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

describe("A trial bind that checks whether a port is available", () => {
  it("succeeds repeatedly on a free port", async () => {
    const port = await listening({ host: OWN_ADDRESS });
    await cleanups.pop()?.();
    for (let time = 0; time < 3; time++) {
      expect(await listenProblem(wanted(port, OWN_ADDRESS))).toBeNull();
    }
  });

  // Listens on OWN_ADDRESS, which no other process uses, instead of 127.0.0.1, where another process may hold a port that is free
  // on ::1.
  it.each([OWN_ADDRESS, "::1"])("reports which address is already in use: %s", async (host) => {
    const port = await listening({ host });
    const problem = await listenProblem(wanted(port, OWN_ADDRESS, "::1"));
    expect(problem).toMatchObject({ code: "EADDRINUSE", host, port });
    const free = await nextFreePort(wanted(port, host), new Set([port + 1]));
    expect(free).toBeGreaterThan(port + 1);
  });

  it("tolerates an unavailable address only if that address is optional", async () => {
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

describe("The path of a Unix socket", () => {
  it("is reported as free or as in use, depending on whether a server listens there", async () => {
    const path = join(folder(), "a socket");
    expect(await socketPathState(path)).toBe("free");
    await listening({ path });
    expect(await socketPathState(path)).toEqual({
      problem: "another program listens there already",
    });
  });
});
