/** Applications that come from one address, as behind a balancer, of which not all have a right token. */
import { Agent, request } from "node:http";
import { afterEach, beforeEach, expect, it } from "vitest";
import { HTTP_LIMITS } from "../../../../src/server/http/limits.ts";
import { ApiFixture } from "./api-fixture.ts";

const TOKEN = "right-token-0123456789";
const OLD = "old-token-0123456789";

let room: ApiFixture;
let connections: Agent[];
beforeEach(async () => {
  room = await ApiFixture.open({ authToken: TOKEN });
  room.address = "203.0.113.7";
  connections = [];
});
afterEach(async () => {
  for (const agent of connections) agent.destroy();
  await room.close();
});

type Ask = (token: string) => Promise<readonly [status: number, "waited" | "at once"]>;

function connection(): Ask {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  connections.push(agent);
  return (token) => {
    const { length } = room.waits;
    const headers = { authorization: `Bearer ${token}` };
    return new Promise((resolve, reject) => {
      request({ host: "127.0.0.1", port: room.port, path: "/stats", agent, headers }, (answer) => {
        const way = room.waits.length > length ? "waited" : "at once";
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

it("one with an old token is slowed down, and nobody else", async () => {
  const stale = connection();
  for (let again = 0; again < 40; again++) await stale(OLD);
  expect(await stale(OLD)).toEqual([401, "waited"]);
  expect(await connection()(TOKEN)).toEqual([200, "at once"]);
});

it("a token that came before the node knew it is as any other from its first success on", async () => {
  const early = connection();
  for (let again = 0; again < 40; again++) await early(OLD);
  room.settings.authToken = OLD;
  expect(await early(OLD)).toEqual([200, "waited"]);
  expect(await connection()(OLD)).toEqual([200, "at once"]);
});

it("guesses hold up new connections, and none that has shown its token", async () => {
  const known = connection();
  await known(TOKEN);
  await guess(connection(), 30);
  expect(await known(TOKEN)).toEqual([200, "at once"]);
  expect(await connection()(TOKEN)).toEqual([200, "waited"]);
});

it("on a connection that is shared, the right token waits behind a guess like any other", async () => {
  const shared = connection();
  await shared(TOKEN);
  await guess(shared, 30);
  expect(await shared(TOKEN)).toEqual([200, "waited"]);
});

it("a token that is taken away ends for a connection that has shown it", async () => {
  const known = connection();
  await known(TOKEN);
  room.settings.authToken = "next-token-0123456789";
  expect(await known(TOKEN)).toEqual([401, "at once"]);
});

it.each([
  [HTTP_LIMITS.wrongTokensMax - 1, "at once"],
  [HTTP_LIMITS.wrongTokensMax, "waited"],
])("behind %d other wrong ones an old token is answered: %s", async (count, way) => {
  const ask = connection();
  await ask(OLD);
  await guess(ask, count);
  expect(await ask(OLD)).toEqual([401, way]);
});
