import { describe, expect, it } from "vitest";
import { CLUSTER_MODE, startTestServer } from "./support/test-server.ts";

const OTHER = {
  id: "0b000000-0000-4000-8000-00000000000b",
  name: "node-b",
  peerAddress: "10.0.0.2:16379",
  clientAddress: "10.0.0.2:6379",
  learner: false,
  isSelf: false,
  isLeader: false,
  connected: true,
  matchIndex: 9,
};
const OWN_TOOL_ID = "0a1b2c3d00004000800000000000000a00000000";

describe("ROLE", () => {
  it("lists the replicas on the leader, and names the leader on a follower, if a Sentinel port is configured", async () => {
    const test = await startTestServer();
    test.change({ sentinelPort: 26_379 });
    const client = await test.connect();
    test.replica.extraMembers = [OTHER];
    expect(await client.ask("ROLE")).toBe(
      "*3\r\n$6\r\nmaster\r\n:10\r\n*1\r\n*3\r\n$8\r\n10.0.0.2\r\n$4\r\n6379\r\n$1\r\n9\r\n",
    );
    test.replica.roleNow = "follower";
    expect(await client.ask("ROLE")).toBe(
      "*5\r\n$5\r\nslave\r\n$0\r\n\r\n:0\r\n$7\r\nconnect\r\n:10\r\n",
    );
    test.replica.extraMembers = [{ ...OTHER, isLeader: true }];
    expect(await client.ask("ROLE")).toBe(
      "*5\r\n$5\r\nslave\r\n$8\r\n10.0.0.2\r\n:6379\r\n$9\r\nconnected\r\n:10\r\n",
    );
  });
});

describe("Redis Cluster commands", () => {
  it("READONLY, READWRITE and ASKING, which cluster clients send routinely, reply OK", async () => {
    const client = await (await startTestServer(CLUSTER_MODE)).connect();
    for (const word of ["READONLY", "READWRITE", "ASKING"]) {
      expect(await client.ask(word)).toBe("+OK\r\n");
    }
  });

  it("name the alternative to a subcommand that only Redis has", async () => {
    const client = await (await startTestServer(CLUSTER_MODE)).connect();
    expect(await client.ask("cluster", "Meet", "h", "1")).toBe(
      "-ERR unknown subcommand 'Meet': members are changed by `FERRITE.MEMBER`, and leaders by `FERRITE.LEADER`\r\n",
    );
  });

  it("compute the same hash slots as Redis (CLUSTER KEYSLOT)", async () => {
    const client = await (await startTestServer(CLUSTER_MODE)).connect();
    // The expected slots were recorded from redis-server.
    const slots = {
      foo: 12182,
      "a{bc}d": 12685,
      "foo{}{bar}": 8363,
      "foo{{bar}}zap": 4015,
      "foo{bar}{zap}": 5061,
      "{user1000}.following": 3443,
      "": 0,
      "{": 4092,
      é: 10180,
      "}a{b}": 3300,
    };
    for (const [key, slot] of Object.entries(slots)) {
      expect(await client.ask("CLUSTER", "KEYSLOT", key), key).toBe(`:${slot}\r\n`);
    }
  });

  it("list the followers as the leader's replicas (CLUSTER REPLICAS)", async () => {
    const test = await startTestServer(CLUSTER_MODE);
    const client = await test.connect();
    test.replica.extraMembers = [OTHER];
    const line = await client.ask("CLUSTER", "REPLICAS", OWN_TOOL_ID);
    expect(line).toMatch(/^\*1\r\n\$\d+\r\n0b[0-9a-f]{38} 10\.0\.0\.2:6379@16379 slave 0a1b2c3d/);
    expect(await client.ask("CLUSTER", "SLAVES", "abc")).toBe("-ERR Unknown node abc\r\n");
    test.replica.roleNow = "follower";
    expect(await client.ask("CLUSTER", "SLAVES", OWN_TOOL_ID)).toBe(
      "-ERR The specified node is not a master\r\n",
    );
  });
});

describe("taking a snapshot with a command", () => {
  it("makes SAVE reply only when the snapshot is written or has failed, while other clients are still served", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const other = await test.connect();
    client.send("SAVE");
    while (test.replica.saving.length === 0) await other.ask("PING");
    expect(await other.ask("BGSAVE")).toBe("-ERR Background save already in progress\r\n");
    test.replica.saved();
    expect(await client.reply()).toBe("+OK\r\n");
    expect(await other.ask("BGSAVE", "SCHEDULE")).toBe("+Background saving started\r\n");
    test.replica.saved();
    client.send("SAVE");
    while (test.replica.saving.length === 0) await other.ask("PING");
    test.replica.saved("the snapshot could not be written: no room");
    expect(await client.reply()).toBe("-ERR the snapshot could not be written: no room\r\n");
    expect(await client.ask("LASTSAVE")).toBe(":1699999995\r\n");
  });
});

describe("informational commands", () => {
  it("LOLWUT draws its picture at the requested size, up to a limit", async () => {
    const client = await (await startTestServer()).connect();
    const picture = await client.ask("LOLWUT");
    expect(picture).toContain("Redis ver. 8.12.0\n");
    expect(picture).toMatch(/-S=+N-/);
    const small = await client.ask("LOLWUT", "VERSION", "5", "20", "5", "6");
    expect(small.split("\n")).toHaveLength(10);
    expect((await client.ask("LOLWUT", "2147483647", "2147483647", "-5")).length).toBeLessThan(
      25_000,
    );
  });

  it("MEMORY DOCTOR and MALLOC-STATS return a report", async () => {
    const client = await (await startTestServer()).connect();
    expect(await client.ask("MEMORY", "DOCTOR")).toMatch(/\n\r\n$/);
    expect(await client.ask("MEMORY", "MALLOC-STATS")).toMatch(/resident: [1-9]\d+\n/);
  });

  it("MODULE lists the built-in modules, and refuses to load a module", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    expect(await client.ask("MODULE", "LIST")).toMatch(
      /^\*3\r\n.*\nsearch\r\n.*\n:21005\r\n.*\nReJSON\r\n.*\nbf\r\n.*\n:20802\r\n/s,
    );
    const rest = "api=1,filters=0,usedby=[],using=[],options=[]\r\n";
    expect(await client.ask("INFO", "modules")).toContain(
      `# Modules\r\nmodule:name=search,ver=21005,${rest}module:name=ReJSON,ver=20803,${rest}` +
        `module:name=bf,ver=20802,${rest}`,
    );
    for (let time = 0; time < 3; time++) {
      expect(await client.ask("MODULE", "LOAD", "/x.so")).toBe(
        "-ERR Error loading the extension. Please check the server logs.\r\n",
      );
    }
    expect(test.warnings).toEqual(["MODULE LOAD was refused: modules are not supported"]);
    test.clock.time += 60_000;
    await client.ask("MODULE", "LOADEX", "/x.so");
    expect(test.warnings).toHaveLength(2);
    expect(await client.ask("MODULE", "UNLOAD", "x")).toBe(
      "-ERR Error unloading module: no such module with that name\r\n",
    );
  });

  it("SHUTDOWN is refused by a test server, which is not part of a node that could be stopped", async () => {
    const client = await (await startTestServer()).connect();
    expect(await client.ask("SHUTDOWN")).toBe("-ERR Errors trying to SHUTDOWN. Check logs.\r\n");
  });
});
