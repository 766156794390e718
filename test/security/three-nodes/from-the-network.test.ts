/**
 * Tests how a node treats remote clients: protected mode (S24), password guessing (S14, S26), and connections that never
 * authenticate (S23). Local clients must always be able to connect.
 */
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { TestCluster, pause, report, until } from "../../e2e/harness/cluster.ts";
import { RespClient, RespError, type RespValue } from "../../e2e/harness/resp-client.ts";
import { ownAddress } from "./support/own-address.ts";
import { SilentClient } from "./support/silent-client.ts";

const address = ownAddress();
const NODES = [0, 1, 2];
/** The node that the remote clients connect to. */
const NODE = 1;
const WRONGPASS = "WRONGPASS invalid username-password pair or user is disabled.";
/** The number of failed logins that are not delayed: three that are always allowed, and the one that starts the throttling. */
const FREE_FAILURES = 4;
/** The delays that `auth-throttle` imposes on the login attempts after the first FREE_FAILURES. */
const DELAYS_MS = [100, 200, 400, 800];
/** The value of auth-throttle-max-delay-ms. */
const DELAY_MS_MAX = 10_000;
/** Timers may fire this much early. */
const CLOCK_SLACK_MS = 5;

let cluster: TestCluster;
let administrator: RespClient;
const open: { close(): void }[] = [];
const socketPath = (): string => join(cluster.directory, "node.sock");

beforeAll(async () => {
  if (address === null) return;
  cluster = await TestCluster.prepare({
    settings: {
      bind: `127.0.0.1 ${address}`,
      // Keeps hashing cheap, so that other clients can log in before the next guess is checked.
      "password-hash-iterations": "1000",
    },
  });
  for (const node of NODES) {
    cluster.spawn(node, node === NODE ? { unixsocket: socketPath() } : {});
  }
  await Promise.all(NODES.map((node) => cluster.ready(node)));
  administrator = await cluster.client(NODE);
});
afterEach(() => {
  for (const client of open.splice(0)) client.close();
});
afterAll(async () => {
  administrator?.close();
  await cluster?.close();
});

function kept<Client extends { close(): void }>(client: Client): Client {
  open.push(client);
  return client;
}

async function fromNetwork(): Promise<RespClient> {
  return kept(await RespClient.connect(cluster.nodes[NODE].port, address!));
}

async function silentFromNetwork(): Promise<SilentClient> {
  return kept(await SilentClient.connect(cluster.nodes[NODE].port, address!));
}

function errorText(reply: RespValue): string {
  return reply instanceof RespError ? reply.text : `no error: ${JSON.stringify(reply)}`;
}

async function ok(answer: Promise<RespValue>): Promise<void> {
  expect(await answer).toBe("OK");
}

async function auditLog(): Promise<string> {
  return JSON.stringify(await administrator.call("FERRITE.AUDIT", "RECENT", "200"));
}

/**
 * Checks that failed logins are delayed. The node counts each delay from the previous failure, whose reply may arrive late on a
 * busy machine. So this class sums the delays, and measures from just before the last undelayed guess was sent.
 */
class Guesses {
  readonly #startedAtMs = performance.now();
  #owedMs = 0;
  /**
   * Call this after each reply. Adds `delayMs` to the sum of delays, expects that at least this sum has elapsed, and returns the
   * elapsed time.
   */
  answeredAfter(delayMs: number): number {
    this.#owedMs += delayMs - CLOCK_SLACK_MS;
    const tookMs = performance.now() - this.#startedAtMs;
    expect(tookMs).toBeGreaterThanOrEqual(this.#owedMs);
    return tookMs;
  }
}
async function timed<Value>(work: () => Promise<Value>): Promise<{ value: Value; tookMs: number }> {
  const startedAtMs = performance.now();
  const value = await work();
  return { value, tookMs: performance.now() - startedAtMs };
}

describe.skipIf(address === null)("protected mode", () => {
  it("refuses remote clients while no user has a password, explains the remedy, and audits the refusal (S24, F68, F95)", async () => {
    const words = await (await silentFromNetwork()).readUntilClosed();
    expect(words).toMatch(/^-DENIED .*protected mode.*ACL SETUSER .*\r\n$/);
    await until("the event is audited", async () => (await auditLog()).includes("protected"));
  });

  it("serves local clients on loopback, all of 127/8 and the Unix socket (S24, F67, F71)", async () => {
    expect(await administrator.call("ACL", "WHOAMI")).toBe("default");
    const other = kept(
      await SilentClient.connect(cluster.nodes[NODE].port, "127.0.0.1", "127.9.8.7"),
    );
    await pause(100);
    expect(other.isClosed).toBe(false);
    const unix = kept(await RespClient.connectUnix(socketPath()));
    expect(await unix.call("ACL", "WHOAMI")).toBe("default");
    await ok(unix.call("SET", "over", "unix"));
  });

  it("is lifted once a user gets a password on any node, but remote clients cannot use the passwordless default user (S24, D7, F69, F73)", async () => {
    await ok(cluster.call(0, "ACL", "SETUSER", "alice", "on", ">alice-password", "~*", "+@all"));
    const client = await fromNetwork();
    expect(errorText(await client.call("GET", "over"))).toMatch(/^NOAUTH /);
    expect(errorText(await client.call("AUTH", "default", "anything"))).toBe(WRONGPASS);
    expect(errorText(await client.call("AUTH", "anything"))).toMatch(
      /^ERR AUTH <password> called without any password configured for the default user/,
    );
    expect(errorText(await client.call("GET", "over"))).toMatch(/^NOAUTH /);
    await ok(client.call("AUTH", "alice", "alice-password"));
    expect(await client.call("GET", "over")).toBe("unix");
    expect(await administrator.call("ACL", "WHOAMI")).toBe("default");
  });

  it("resumes when no enabled user has a password (F70)", async () => {
    await ok(cluster.call(2, "ACL", "SETUSER", "open", "on", "~*", "+@all"));
    await ok(cluster.call(2, "ACL", "SETUSER", "alice", "off"));
    expect(await (await silentFromNetwork()).readUntilClosed()).toMatch(/^-DENIED /);
    await ok(cluster.call(2, "ACL", "SETUSER", "alice", "on"));
    const client = await fromNetwork();
    await ok(client.call("AUTH", "alice", "alice-password"));
    expect(await cluster.call(2, "ACL", "DELUSER", "open")).toBe(1);
  });
});

describe.skipIf(address === null)("remote password guessing", () => {
  it("is delayed exponentially per user and address, also through HELLO, without delaying other clients (S26, F15)", async () => {
    const working = await fromNetwork();
    await ok(working.call("AUTH", "alice", "alice-password"));
    await ok(cluster.call(0, "ACL", "SETUSER", "bob", "on", ">bob-password", "~*", "+@all"));
    const guesser = await fromNetwork();
    let guesses = new Guesses();
    for (let failure = 0; failure < FREE_FAILURES; failure++) {
      guesses = new Guesses();
      expect(errorText(await guesser.call("AUTH", "alice", `guess ${failure}`))).toBe(WRONGPASS);
    }
    const replyTimes: number[] = [];
    for (const [at, delayMs] of DELAYS_MS.entries()) {
      const words =
        at % 2 === 0
          ? ["AUTH", "alice", `guess ${delayMs}`]
          : ["HELLO", "2", "AUTH", "alice", `guess ${delayMs}`];
      expect(errorText(await guesser.call(...words))).toBe(WRONGPASS);
      replyTimes.push(guesses.answeredAfter(delayMs));
    }
    report(
      `guesses after the free ones were answered after ${replyTimes.map(Math.round).join(", ")} ms`,
    );

    // While the next guess is delayed, existing connections, local logins and other users are served at once.
    const othersAreServed = async (): Promise<void> => {
      expect(await working.call("GET", "over")).toBe("unix");
      const local = kept(await cluster.client(NODE));
      await ok(local.call("AUTH", "alice", "alice-password"));
      const unix = kept(await RespClient.connectUnix(socketPath()));
      await ok(unix.call("AUTH", "alice", "alice-password"));
      const bob = await fromNetwork();
      await ok(bob.call("AUTH", "bob", "bob-password"));
      const facts = await cluster.info(NODE, "security");
      expect(Number(facts.get("auth_delayed_users"))).toBeGreaterThanOrEqual(1);
    };
    let delayMs = DELAYS_MS.at(-1)!;
    const state = { isOver: true };
    // If the delayed guess gets its reply before `othersAreServed` finishes, the machine may have stalled. Retry with the next
    // guess, which waits twice as long.
    while (state.isOver) {
      expect(delayMs, "other clients must not wait for the guesser").toBeLessThan(DELAY_MS_MAX);
      delayMs = Math.min(2 * delayMs, DELAY_MS_MAX);
      state.isOver = false;
      const waiting = guesser.call("AUTH", "alice", "the next guess");
      void waiting.then(() => (state.isOver = true));
      await othersAreServed();
      const { isOver } = state;
      expect(errorText(await waiting)).toBe(WRONGPASS);
      guesses.answeredAfter(delayMs);
      state.isOver = isOver;
    }
    const owner = await fromNetwork();
    const { value, tookMs } = await timed(() => owner.call("AUTH", "alice", "alice-password"));
    expect(value).toBe("OK");
    guesses.answeredAfter(Math.min(2 * delayMs, DELAY_MS_MAX));
    report(
      `the owner of the password, from the same address, waited ${Math.round(tookMs)} ms and was let in`,
    );
    const metrics = await fetch(`http://127.0.0.1:${cluster.nodes[NODE].httpPort}/metrics`);
    expect(await metrics.text()).toMatch(/auth\w*throttl|throttl\w*auth/i);
  });

  it("gets the same error and delays for an unknown or disabled user (S14, S26, F14)", async () => {
    await ok(
      cluster.call(0, "ACL", "SETUSER", "resting", "off", ">resting-password", "~*", "+@all"),
    );
    for (const name of ["nobody-of-that-name", "resting"]) {
      const guesser = await fromNetwork();
      let guesses = new Guesses();
      for (let failure = 0; failure < FREE_FAILURES; failure++) {
        guesses = new Guesses();
        expect(errorText(await guesser.call("AUTH", name, "resting-password"))).toBe(WRONGPASS);
      }
      for (const delayMs of DELAYS_MS.slice(0, 2)) {
        expect(errorText(await guesser.call("AUTH", name, "resting-password"))).toBe(WRONGPASS);
        guesses.answeredAfter(delayMs);
      }
    }
  });
});

describe.skipIf(address === null)("clients that never authenticate", () => {
  it("are refused beyond unauthenticated-clients-max, while local and authenticated clients are still served (S23)", async () => {
    const alice = await fromNetwork();
    await ok(alice.call("AUTH", "alice", "alice-password"));
    await ok(administrator.call("CONFIG", "SET", "unauthenticated-clients-max", "3"));
    const unauthenticated = [];
    for (let count = 0; count < 3; count++) unauthenticated.push(await silentFromNetwork());
    const beyond = await (await silentFromNetwork()).readUntilClosed();
    expect(beyond).toMatch(/^-ERR max number of clients that have not logged in reached\r\n$/);
    expect(await alice.call("GET", "over")).toBe("unix");
    const local = kept(await cluster.client(NODE));
    expect(await local.call("ACL", "WHOAMI")).toBe("default");
    expect(unauthenticated.map(({ isClosed }) => isClosed)).toEqual([false, false, false]);
    await until("the event is audited", async () => {
      return (await auditLog()).includes("unauthenticated-clients-max");
    });
    unauthenticated[0].close();
    await until("a connection slot is free again", async () => {
      const client = await silentFromNetwork();
      await pause(20);
      return !client.isClosed;
    });
    await ok(administrator.call("CONFIG", "SET", "unauthenticated-clients-max", "1000"));
  });

  it("are disconnected after auth-timeout-ms, while authenticated clients stay connected (S23)", async () => {
    const alice = await fromNetwork();
    await ok(alice.call("AUTH", "alice", "alice-password"));
    await ok(administrator.call("CONFIG", "SET", "auth-timeout-ms", "600"));
    const { tookMs } = await timed(async () => (await silentFromNetwork()).readUntilClosed());
    report(`a client that says nothing was closed after ${Math.round(tookMs)} ms`);
    expect(tookMs).toBeGreaterThanOrEqual(600 - CLOCK_SLACK_MS);
    // A client that sends commands without authenticating is disconnected too. Repeat until one command is refused, because on a
    // busy machine the timeout may pass before any is sent.
    let refused = 0;
    while (refused === 0) {
      const talking = await fromNetwork();
      while (talking.isOpen) {
        const reply = await talking.call("GET", "over").catch(() => null);
        if (reply !== null) {
          expect(errorText(reply)).toMatch(/^NOAUTH /);
          refused++;
        }
        await pause(20);
      }
    }
    expect(await alice.call("GET", "over")).toBe("unix");
    await until("the event is audited", async () => (await auditLog()).includes("auth-timeout-ms"));
    await ok(administrator.call("CONFIG", "SET", "auth-timeout-ms", "10000"));
  });
});
