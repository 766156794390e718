import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { SETTING_FIELDS, SETTINGS } from "@ferrite/node/config";
import { memoryFacts } from "@ferrite/node/machine";
import { run } from "../../src/program.ts";
import { FakeWorld, type FakeNodeControl } from "../fixtures/fake-world.ts";

/** Keeps log lines out of the test output. */
const QUIET = ["--loglevel", "error"];

async function started(
  args: readonly string[],
  world = new FakeWorld(),
): Promise<{ world: FakeWorld; node: FakeNodeControl; code: Promise<number> }> {
  const code = run(["start", ...QUIET, ...args], world);
  const node = await Promise.race([
    world.node,
    code.then(() => Promise.reject(new Error(world.errors))),
  ]);
  return { world, node, code };
}

function fileWith(content: string): string {
  const directory = mkdtempSync(join(tmpdir(), "ferrite-start-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true, maxRetries: 10 }));
  const path = join(directory, "ferrite.conf");
  writeFileSync(path, content);
  return path;
}

describe("ferrite start: settings", () => {
  it("prefers flags to environment variables, and environment variables to the configuration file", async () => {
    const world = new FakeWorld();
    world.environment = { FERRITE_MAXCLIENTS: "20", FERRITE_TIMEOUT: "7" };
    const config = fileWith("maxclients 10\ntimeout 5\ntcp-keepalive 3\nport 7001\n");
    const { node, code } = await started(
      ["--config", config, "--maxclients=30", "--set", "port=7002"],
      world,
    );
    expect(node.config).toMatchObject({
      maxClients: 30,
      idleTimeoutSeconds: 7,
      tcpKeepaliveSeconds: 3,
      port: 7002,
    });
    world.fakeProcess.emit("SIGTERM");
    expect(await code).toBe(0);
  });

  it.each(["--semantic-cache-port", "--answers-port"])(
    "accepts %s as the flag for the semantic cache's port",
    async (flag) => {
      const { node, code } = await started([flag, "3000"]);
      expect(node.config.answersPort).toBe(3000);
      node.end(null);
      expect(await code).toBe(0);
    },
  );

  it("finds the configuration file through FERRITE_CONFIG", async () => {
    const world = new FakeWorld();
    world.environment = { FERRITE_CONFIG: fileWith("port 7001") };
    const { node, code } = await started([], world);
    expect(node.config.port).toBe(7001);
    node.end(null);
    expect(await code).toBe(0);
  });

  it("accepts the configuration file as an argument, like redis-server", async () => {
    const { node, code } = await started([fileWith("port 7001"), "--maxclients", "30"]);
    expect(node.config).toMatchObject({ port: 7001, maxClients: 30 });
    node.end(null);
    expect(await code).toBe(0);
  });

  it("limits a node of a development cluster to its share of the memory", async () => {
    const { node, code } = await started(["--local-nodes", "5"]);
    expect(node.config.maxMemoryBytes).toBe(0);
    expect(node.config.fallbackMaxMemoryBytes).toBeLessThan(memoryFacts(5).memoryShareBytes);
    node.end(null);
    expect(await code).toBe(0);
  });

  it("accepts common redis-server flags", async () => {
    const file = fileWith("port 7001");
    const line = "--save 60 1 --save 300 10 --appendonly yes --daemonize no --supervised systemd";
    const { node, code } = await started([
      file,
      ...line.split(" "),
      "--save",
      "",
      "--port",
      "7002",
    ]);
    expect(node.config.port).toBe(7002);
    node.end(null);
    expect(await code).toBe(0);
    const world = new FakeWorld();
    expect(await run(["start", "--save", "60", "1", file], world)).toBe(1);
    expect(world.errors).toContain("--save: save: takes pairs of numbers (seconds and changes)");
  });

  it("accepts --data-dir as an alias of --dir", async () => {
    const { node, code } = await started(["--data-dir", "elsewhere"]);
    expect(node.config.dataDir).toBe("/srv/elsewhere");
    node.end(null);
    await code;
  });

  it("has a flag for every setting, but shows only the common flags in the help", async () => {
    const world = new FakeWorld();
    expect(await run(["start", "--help"], world)).toBe(0);
    expect(world.output).toContain("--port <number>");
    expect(world.output).toContain("Examples:");
    expect(world.output).not.toContain("--log-segment-bytes");
    for (const field of SETTING_FIELDS) {
      const { name, defaultText } = SETTINGS[field];
      const { node, code } = await started([`--${name}=${defaultText}`]);
      node.end(null);
      expect([name, await code]).toEqual([name, 0]);
    }
  });
});

describe("ferrite start exits with 1 and prints a clear error message without a stack trace", () => {
  it.each<[string, string[], RegExp]>([
    [
      "peers without certificates",
      ["--peers", "n2=h:1"],
      /^ferrite: --peers: peers: are set.*missing: peer-tls-cert-file.*ferrite certs init/,
    ],
    [
      "a bad value",
      ["--port", "x"],
      /^ferrite: --port: port: argument couldn't be parsed into an integer \(got "x"\)$/,
    ],
    [
      "an unknown setting",
      ["--set", "prt=1"],
      /^ferrite: --set prt: unknown setting "prt" \(did you mean "port"\?\)$/,
    ],
    ["a setting without a value", ["--set", "port"], /It must be name=value/],
    ["an unknown flag", ["--prot", "1"], /unknown option '--prot'[^]*Did you mean --port/],
    [
      "a file that is not there",
      ["--config", "/nowhere/f.conf"],
      /^ferrite: \/nowhere\/f.conf: configuration file: .*does not exist/,
    ],
    ["too many arguments", ["a.conf", "b.conf"], /too many arguments/],
    ["two files", ["a.conf", "--config", "b.conf"], /given twice: a\.conf and --config/],
    [
      "an argument that is not a file",
      ["redis"],
      /^ferrite: redis: configuration file: .*does not exist/,
    ],
  ])("for %s", async (_name, args, message) => {
    const world = new FakeWorld();
    expect(await run(["start", ...args], world)).toBe(1);
    expect(world.errors).toMatch(message);
    expect(world.errors).not.toContain("    at ");
  });

  it("for each of several invalid settings in one run", async () => {
    const world = new FakeWorld();
    expect(await run(["start", "--port", "x", "--maxclients", "0"], world)).toBe(1);
    expect(world.complaints).toHaveLength(2);
  });

  it("for a misspelled setting in --set, and does not echo the value, which may be a secret", async () => {
    const world = new FakeWorld();
    expect(await run(["start", "--set", "requirpass=hush"], world)).toBe(1);
    expect(world.errors).not.toContain("hush");
  });

  it.each<[string, object, string]>([
    [
      "a port that is taken",
      { code: "EADDRINUSE", address: "127.0.0.1", port: 6379 },
      "127.0.0.1:6379 is already in use; stop the process that listens there or set another port",
    ],
    [
      "an HTTP port that is taken",
      { code: "EADDRINUSE", address: "127.0.0.1", port: 8080 },
      "127.0.0.1:8080 is already in use; stop the process that listens there or set another " +
        "http-port",
    ],
    [
      "a TLS port that is taken",
      { code: "EADDRINUSE", address: "127.0.0.1", port: 6380 },
      "127.0.0.1:6380 is already in use; stop the process that listens there or set another " +
        "tls-port",
    ],
    [
      "an address of another machine",
      { code: "EADDRNOTAVAIL", address: "192.0.2.1", port: 1 },
      "this machine has no address 192.0.2.1; check bind, tls-bind, peer-bind and http-bind",
    ],
    [
      "a privileged port",
      { code: "EACCES", address: "127.0.0.1", port: 80 },
      "this user may not listen on 127.0.0.1:80; set a port above 1023",
    ],
    [
      "a folder without permission",
      { code: "EACCES", path: "/srv/x" },
      "this user has no permission to access /srv/x; set another dir",
    ],
    ["any other error", {}, "boom"],
  ])("when the start fails with %s", async (_name, fields, message) => {
    const world = new FakeWorld();
    world.startError = Object.assign(new Error("boom"), fields);
    const tls = ["--tls-port", "6380", "--tls-cert-file", "x.crt", "--tls-key-file", "x.key"];
    expect(await run(["start", ...QUIET, ...tls], world)).toBe(1);
    expect(world.errors).toBe(`ferrite: ${message}`);
  });
});

describe("ferrite start: ports in use", () => {
  const taken = (setting: string, freePort: number | null): object => ({
    setting,
    text: `${setting} is in use by another program`,
    freePort,
  });

  async function refused(obstacles: readonly object[], ...args: string[]): Promise<string[]> {
    const world = new FakeWorld();
    world.startError = Object.assign(new Error(), { code: "CANNOT_LISTEN", obstacles });
    expect(await run(["start", ...args], world)).toBe(1);
    return world.complaints;
  }

  it("are reported with a suggested command that keeps the other flags and redacts secrets", async () => {
    const obstacles = [taken("port", 7002), taken("http-port", 8081)];
    const args = [...QUIET, "--port", "7001", "--dir", "a b", "--requirepass", "hush"];
    expect(await refused(obstacles, ...args)).toEqual([
      "ferrite: port is in use by another program",
      "ferrite: http-port is in use by another program",
      "ferrite: to start on free ports: ferrite start --dir 'a b' --requirepass ... --loglevel " +
        "error --port 7002 --http-port 8081",
    ]);
  });

  it("are reported without a suggested command if one of the ports, such as the peer port, cannot be changed", async () => {
    expect(await refused([taken("port", 7002), taken("peer-port", null)], ...QUIET)).toHaveLength(
      2,
    );
  });
});

describe("ferrite start: signals, exit status and terminal output", () => {
  it.each(["SIGTERM", "SIGINT", "SIGHUP"])(
    "%s stops the node, and the exit status is 0",
    async (signal) => {
      const { world, node, code } = await started([]);
      // SIGHUP stops the node only if the terminal has been closed. Otherwise it reloads the certificates.
      world.terminalGone = true;
      world.fakeProcess.emit(signal);
      expect(await code).toBe(0);
      expect(node.stops).toBe(1);
      expect(world.fakeProcess.listenerCount(signal)).toBe(0);
    },
  );

  it("(S33) every SIGHUP reloads the certificates and does not stop the node", async () => {
    const { world, node, code } = await started([]);
    // Wait one event loop tick, because the SIGHUP listener for reloads is installed only once the node is serving.
    await new Promise((resolve) => setImmediate(resolve));
    world.fakeProcess.emit("SIGHUP");
    node.reloadWork = Promise.reject(new Error("the disk is slow"));
    world.fakeProcess.emit("SIGHUP");
    world.fakeProcess.emit("SIGHUP");
    expect(node).toMatchObject({ reloads: 3, stops: 0 });
    world.fakeProcess.emit("SIGTERM");
    expect(await code).toBe(0);
    expect(world.fakeProcess.listenerCount("SIGHUP")).toBe(0);
  });

  it("a second signal exits the process immediately", async () => {
    const { world, node, code } = await started([]);
    const work = Promise.withResolvers<void>();
    node.stopWork = work.promise;
    world.fakeProcess.emit("SIGTERM");
    expect(() => world.fakeProcess.emit("SIGINT")).toThrow("would exit with 130");
    work.resolve();
    await code;
  });

  it("the exit status is 1 if a component does not close in time during shutdown", async () => {
    const { world, node, code } = await started([]);
    node.stopError = new Error("these components did not close in time: log");
    world.fakeProcess.emit("SIGTERM");
    expect(await code).toBe(1);
  });

  it("an immediate duplicate of a signal does not count as a second signal", async () => {
    const { world, node, code } = await started([]);
    world.fakeProcess.emit("SIGTERM");
    world.fakeProcess.emit("SIGTERM");
    expect(await code).toBe(0);
    expect(node.stops).toBe(1);
  });

  it("the exit status is 1 if the node stops with an error", async () => {
    const { node, code } = await started(["--loglevel", "error"]);
    node.end(new Error("the disk is gone"));
    expect(await code).toBe(1);
  });

  it("the node prints its listening addresses if the output is a terminal", async () => {
    const world = new FakeWorld();
    world.isTerminal = true;
    const { node, code } = await started(["--port", "7001"], world);
    node.end(null);
    await code;
    expect(world.output).toContain("Ferrite 9.8.7, node box");
    expect(world.output).toContain("redis-cli -p 7001");
    expect(world.output).toMatch(/tls +off/);
  });
});

describe("ferrite start under a supervising parent process", () => {
  it("reports progress and status, ignores Ctrl-C, and stops on request", async () => {
    const reading = Object.assign(new FakeWorld(), { startSteps: ["applying the log: 7 %", null] });
    const { world, node, code } = await started(["--supervised"], reading);
    const port = world.fakeProcess;
    if (port.listenerCount("message") === 0)
      await new Promise((resolve) => port.once("sent", resolve));
    expect(port.sent).toEqual([{ kind: "starting" }, { kind: "started" }]);
    port.emit("message", { kind: "askStatus" });
    expect(port.sent.at(-1)).toEqual({
      kind: "status",
      status: {
        nodeId: "id-1",
        role: "leader",
        term: 3,
        leaderId: "id-1",
        notReady: null,
        balance: null,
      },
    });
    node.notReady = "LOADING the entries committed before the start are not all applied yet";
    port.emit("message", { kind: "askStatus" });
    expect(port.sent.at(-1)).toMatchObject({ status: { notReady: node.notReady } });
    port.emit("message", "nonsense");
    port.emit("SIGINT");
    expect(node.stops).toBe(0);
    port.emit("message", { kind: "stop" });
    expect(await code).toBe(0);
    expect(port.disconnected).toBe(true);
  });

  it("stops when the parent disconnects", async () => {
    const { world, node, code } = await started(["--supervised"]);
    world.fakeProcess.emit("disconnect");
    expect(await code).toBe(0);
    expect(node.stops).toBe(1);
  });

  it("forwards its warnings to the parent", async () => {
    const { world, node, code } = await started([
      "--supervised",
      "--loglevel",
      "warn",
      "--log-format",
      "json",
      "--bind",
      "0.0.0.0",
      "--protected-mode",
      "no",
    ]);
    node.end(null);
    await code;
    expect(JSON.stringify(world.fakeProcess.sent)).toContain("without a password");
  });
});
