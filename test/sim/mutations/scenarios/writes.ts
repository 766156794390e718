/** Scenarios in which a forwarded write is resent, times out or is overtaken. */
import { bringsEntries, messageOf } from "./message-of.ts";
import type { Scenario } from "./scenario.ts";

/** The next leader already has a forwarded write in its log and receives it again. */
const sentTwice: Scenario = {
  name: "sent-twice",
  about:
    "a leader dies after replicating a forwarded write, and the write's node resends it to the next leader",
  members: 3,
  play(stage) {
    const leader = stage.servingLeader();
    const [origin, third] = stage.others(leader);
    stage.write(origin);
    // The leader replicates the write but receives no acknowledgements.
    stage.network.rule((_from, to, payload) => {
      const isAnswer = messageOf(payload)?.kind === "appendResponse";
      return isAnswer && to === leader.member.id ? "drop" : "pass";
    });
    const before = third.replica!.core.lastIndex();
    const append = stage.client.write(origin);
    stage.until("the write in both logs", () => {
      return stage.others(leader).every((node) => node.replica!.core.lastIndex() > before);
    });
    stage.run(5);
    stage.kill(leader);
    stage.network.passAll();
    stage.until("the write's end", () => append.endMs !== Infinity, 20_000);
    stage.write(origin);
  },
};

/** A write times out at its origin and is committed afterwards. */
const givenUp: Scenario = {
  name: "given-up",
  about: "a forwarded write is in the leader's log, times out at its node, and is then committed",
  members: 3,
  limits: { timeoutMs: 400, resendAfterMs: 100_000 },
  play(stage) {
    const leader = stage.servingLeader();
    const [origin] = stage.others(leader);
    stage.write(origin);
    stage.network.rule((_from, _to, payload) => (bringsEntries(payload) ? "drop" : "pass"));
    const append = stage.client.write(origin);
    stage.until("the write's timeout", () => append.endMs !== Infinity, 5000);
    stage.run(stage.prng.between(1, 50));
    stage.network.passAll();
    stage.write(stage.servingLeader());
    stage.run(500);
  },
};

/** The second of two batches reaches the leader and the first does not. */
const overtaken: Scenario = {
  name: "overtaken",
  about: "the first of two forwarded batches is lost; it is resent, and no batch is skipped",
  members: 3,
  play(stage) {
    const old = stage.servingLeader();
    const [origin, third] = stage.others(old);
    stage.write(origin);
    // The new leader has appended no batch of that node yet, so only apply can detect the gap.
    old.replica!.core.transferLeadership(third.member.id);
    stage.until("a transfer", () => third.replica?.role() === "leader");
    stage.servingLeader([third]);
    stage.until(
      "learning of the new leader",
      () => origin.replica?.core.leader() === third.member.id,
    );
    stage.network.rule((_from, _to, payload) => (payload.kind === "forward" ? "drop" : "pass"));
    const first = stage.client.write(origin);
    stage.run(stage.prng.between(2, 20));
    stage.network.passAll();
    const second = stage.client.write(origin);
    stage.until("both writes", () => first.endMs !== Infinity && second.endMs !== Infinity, 5000);
  },
};

export const writeScenarios: readonly Scenario[] = [sentTwice, givenUp, overtaken];
