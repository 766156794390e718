/** Tests applications that share one address, as behind a load balancer, when some of them have a wrong token. */
import { Agent, request } from "node:http";
import { afterEach, beforeEach, expect, it } from "vitest";
import { HTTP_LIMITS } from "../../../../src/server/http/limits.ts";
import { ApiFixture } from "./api-fixture.ts";

const TOKEN = "right-token-0123456789";
const OLD = "old-token-0123456789";

let api: ApiFixture;
let connections: Agent[];
beforeEach(async () => {
  api = await ApiFixture.open({ authToken: TOKEN });
  api.address = "203.0.113.7";
  connections = [];
});
afterEach(async () => {
  for (const agent of connections) agent.destroy();
  await api.close();
});

type Ask = (token: string) => Promise<readonly [status: number, "waited" | "at once"]>;

function connection(): Ask {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  connections.push(agent);
  return (token) => {
    const { length } = api.waits;
    const headers = { authorization: `Bearer ${token}` };
    return new Promise((resolve, reject) => {
      request({ host: "127.0.0.1", port: api.port, path: "/stats", agent, headers }, (answer) => {
        const way = api.waits.length > length ? "waited" : "at once";
        answer.resume().on("end", () => resolve([answer.statusCode!, way]));
      })
        .on("error", reject)
        .end();
    });
  };
}

async function guess(ask: Ask, count: number): Promise<void> {
  for (let at = 0; at < count; at++) await ask(`guess-${at}`);
}

it("throttles a client with an outdated token, but not the other clients at its address", async () => {
  const stale = connection();
  for (let again = 0; again < 40; again++) await stale(OLD);
  expect(await stale(OLD)).toEqual([401, "waited"]);
  expect(await connection()(TOKEN)).toEqual([200, "at once"]);
});

it("when a throttled wrong token becomes the configured token, only its first successful use is still delayed", async () => {
  const early = connection();
  for (let again = 0; again < 40; again++) await early(OLD);
  api.settings.authToken = OLD;
  expect(await early(OLD)).toEqual([200, "waited"]);
  expect(await connection()(OLD)).toEqual([200, "at once"]);
});

it("wrong guesses delay new connections, but not connections that are already authenticated", async () => {
  const known = connection();
  await known(TOKEN);
  await guess(connection(), 30);
  expect(await known(TOKEN)).toEqual([200, "at once"]);
  expect(await connection()(TOKEN)).toEqual([200, "waited"]);
});

it("delays the right token on an authenticated connection after 30 wrong guesses on that connection", async () => {
  const shared = connection();
  await shared(TOKEN);
  await guess(shared, 30);
  expect(await shared(TOKEN)).toEqual([200, "waited"]);
});

it("rejects a revoked token on an authenticated connection", async () => {
  const known = connection();
  await known(TOKEN);
  api.settings.authToken = "next-token-0123456789";
  expect(await known(TOKEN)).toEqual([401, "at once"]);
});

it.each([
  [HTTP_LIMITS.wrongTokensMax - 1, "at once"],
  [HTTP_LIMITS.wrongTokensMax, "waited"],
])(
  "a client that sends an outdated token, then %d other wrong tokens, then the outdated token again gets a 401 response (timing: %s)",
  async (count, way) => {
    const ask = connection();
    await ask(OLD);
    await guess(ask, count);
    expect(await ask(OLD)).toEqual([401, way]);
  },
);
