import type { LogWrite, LogWriter } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { FailStop } from "../../../src/app/startup/shutdown/fail-stop.ts";

const DEFECT = new Error("a broken invariant");

/** A replica that throws on every payload and records all other events. */
function faultyReplica(): { reported: string[]; events: Parameters<FailStop["events"]>[0] } {
  const reported: string[] = [];
  return {
    reported,
    events: {
      onPayload: () => {
        throw DEFECT;
      },
      onConnected: (peer) => reported.push(`connected ${peer}`),
      onDisconnected: (peer) => reported.push(`disconnected ${peer}`),
    },
  };
}

/** A fake Raft log writer that collects its completion callbacks in `answers`, so that the test decides when each write completes. */
function slowLog(): { answers: (() => void)[]; writer: LogWriter } {
  const answers: (() => void)[] = [];
  return {
    answers,
    writer: {
      submit: (_write: LogWrite, onDurable) => void answers.push(onDurable),
      reset: (_position, onDurable) => void answers.push(onDurable),
      keepVote: (_vote, onKept) => void answers.push(onKept),
      compact: () => undefined,
      close: (onClosed) => onClosed(),
    },
  };
}

describe("the FailStop guard around calls into the replica", () => {
  it("catches an exception instead of passing it to the caller, and reports the failure only once", () => {
    const failures: Error[] = [];
    const failStop = new FailStop((error) => failures.push(error));
    const { events } = faultyReplica();
    const guarded = failStop.events(events);
    const query = { kind: "appliedQuery", index: 1 } as const;
    guarded.onPayload("a", query, 0);
    guarded.onPayload("a", query, 0);
    expect(failures).toEqual([DEFECT]);
  });

  it("blocks all further calls from the network, timers and disk once one call has thrown", () => {
    const failStop = new FailStop(() => undefined);
    const { reported, events } = faultyReplica();
    const { answers, writer } = slowLog();
    const guarded = failStop.events(events);
    const log = failStop.log(writer);
    guarded.onConnected("a");
    log.submit({ hardState: null, entries: [] }, () => reported.push("durable"));
    log.reset({ index: 1, term: 1 }, () => reported.push("reset"));
    answers[0]();
    failStop.run(() => {
      throw "not even an Error";
    });
    answers[1]();
    guarded.onDisconnected("a", { refused: false });
    failStop.run(() => reported.push("tick"));
    expect(reported).toEqual(["connected a", "durable"]);
  });

  it("runs calls normally while none of them throws", () => {
    const failures: Error[] = [];
    const failStop = new FailStop((error) => failures.push(error));
    const calls: number[] = [];
    for (const call of [1, 2, 3]) failStop.run(() => calls.push(call));
    expect([calls, failures]).toEqual([[1, 2, 3], []]);
  });
});
