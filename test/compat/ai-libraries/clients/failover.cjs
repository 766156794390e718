/** Drives the scenarios of one Node.js library, as failover.py does for Python. */
const { createRequire } = require("node:module");
const { join } = require("node:path");
const { setTimeout: sleep } = require("node:timers/promises");

/** A plain `require` would find the repository's own node-redis, which is newer than these libraries support. */
const installed = createRequire(join(process.env.AI_LIBRARIES, "node/"));
const { createClient, SocketClosedUnexpectedlyError } = installed("redis");

const ROUNDS_MAX = 5000;

/** For a library that hides the errors of its writes. */
class NotAcknowledged extends Error {}

const isFailover = (error) =>
  error instanceof NotAcknowledged ||
  error instanceof SocketClosedUnexpectedlyError ||
  ["ECONNRESET", "EPIPE"].includes(error.code) ||
  /^(?:CLUSTERDOWN|UNKNOWNOUTCOME)/.test(error.message);

/**
 * A scenario is a function that takes a client and returns `write(n)`, `check(n)` and `exercise()`. This writes and checks until
 * standard input is closed. It then opens the scenarios again, checks every acknowledged write, and calls `exercise`.
 */
async function run(...scenarios) {
  const client = createClient({ url: new URL(process.env.REDIS_URL).href });
  client.on("error", (error) => {
    if (!isFailover(error)) throw error;
  });
  await client.connect();
  process.stdin.resume();
  const opened = [];
  for (const open of scenarios) opened.push({ open, scenario: await open(client), written: [] });
  let rounds = 0;
  for (let n = 0; n < ROUNDS_MAX && !process.stdin.readableEnded; n++) {
    try {
      for (const { scenario, written } of opened) {
        await scenario.write(n);
        written.push(n);
        await scenario.check(n);
      }
      rounds++;
      process.stdout.write("acknowledged\n");
    } catch (error) {
      if (!isFailover(error)) throw error;
    }
    await sleep(10);
  }
  for (const { open, written } of opened) {
    const reopened = await open(client);
    for (const n of written) await reopened.check(n);
    await reopened.exercise();
  }
  await client.quit();
  process.stdout.write(`verified ${rounds}\n`);
}

module.exports = { installed, NotAcknowledged, run };
