/** Tests how a batch of messages for other nodes is delayed briefly, so that publishers that are about to publish again can join it. */
import { expect, it } from "vitest";
import { Gathering, Outbox } from "../../../src/server/pubsub/outbox.ts";
import {
  GATHER_MESSAGES_MIN,
  GATHER_MS_MAX,
  GATHER_PAUSE_BATCHES,
} from "../../../src/server/pubsub/limits.ts";
import { readMessages } from "../../../src/server/pubsub/message-batch.ts";
import {
  PeerQuestions,
  relayWithoutPeers,
  type PubSubTransport,
} from "../../../src/server/pubsub/peer-questions.ts";

function started() {
  const timers: (() => void)[] = [];
  const test = {
    ended: 0,
    /** Lets GATHER_MS_MAX pass. */
    pass: () => {
      for (const run of timers.splice(0)) run();
    },
    gathering: new Gathering({
      after: (milliseconds, run) => {
        expect(milliseconds).toBe(GATHER_MS_MAX);
        timers.push(run);
      },
      ended: () => test.ended++,
    }),
  };
  return test;
}

it("a batch is not delayed if fewer than GATHER_MESSAGES_MIN messages are expected", () => {
  const { gathering } = started();
  gathering.begin(GATHER_MESSAGES_MIN - 1);
  expect(gathering.isOn).toBe(false);
  gathering.begin(GATHER_MESSAGES_MIN);
  expect(gathering.isOn).toBe(true);
});

it("a batch's delay ends exactly once, as soon as all expected messages have arrived", () => {
  const test = started();
  test.gathering.begin(10);
  test.gathering.reached(9);
  expect(test.ended).toBe(0);
  test.gathering.reached(10);
  test.gathering.reached(11);
  test.pass();
  expect(test.ended).toBe(1);
});

it("a batch's delay ends after GATHER_MS_MAX, and the next batches are not delayed if fewer than half of the expected messages arrived", () => {
  const test = started();
  const { gathering } = test;
  gathering.begin(10);
  gathering.reached(5);
  test.pass();
  expect(test.ended).toBe(1);
  gathering.begin(10);
  expect(gathering.isOn).toBe(true);
  gathering.reached(4);
  test.pass();
  expect(test.ended).toBe(2);
  for (let batch = 0; batch < GATHER_PAUSE_BATCHES; batch++) {
    gathering.begin(10);
    expect(gathering.isOn).toBe(false);
  }
  gathering.begin(10);
  expect(gathering.isOn).toBe(true);
});

it("publishers that got their replies together share the next batch, and the output to local subscribers is flushed when that batch is sent", () => {
  const turn: (() => void)[] = [];
  const batches: { requestId: number; count: number }[] = [];
  const post: PubSubTransport = {
    ...relayWithoutPeers(),
    peers: () => ["other"],
    soon: (run) => turn.push(run),
    send: (_to, { requestId, bytes }) =>
      batches.push({ requestId, count: readMessages(Buffer.from(bytes)).length }) > 0,
  };
  const questions = new PeerQuestions(post, () => 0);
  const outbox = new Outbox({
    post,
    questions,
    after: () => undefined,
    unconfirmed: () => undefined,
    origin: () => ({ nodeId: "own", before: [0, 0].map((count) => ({ count, ageMs: 0 })) }),
  });
  let replied = 0;
  const publish = (): void => {
    const message = { isShard: false, channel: Buffer.from("c"), message: Buffer.from("x") };
    outbox.add(message, 0, () => replied++);
  };
  const endTurn = (): void => {
    for (const run of turn.splice(0)) run();
  };
  const events: string[] = [];

  for (let count = 0; count < 10; count++) publish();
  expect(outbox.accompany(() => events.push("never"))).toBe(false);
  endTurn();
  expect(batches.map(({ count }) => count)).toEqual([10]);
  questions.answered("other", { kind: "receivers", requestId: 1, bytes: Buffer.alloc(0) });
  expect(replied).toBe(10);
  for (let count = 0; count < 9; count++) {
    publish();
    endTurn();
  }
  expect(outbox.accompany(() => events.push(`listeners, after ${batches.length}`))).toBe(true);
  endTurn();
  expect(batches).toHaveLength(1);
  publish();
  endTurn();
  expect(batches.map(({ count }) => count)).toEqual([10, 10]);
  expect(events).toEqual(["listeners, after 2"]);
});
