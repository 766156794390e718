import type { SnapshotChunk, SnapshotMeta } from "@ferrite/raft";
import type { SnapshotSink, SnapshotStore } from "@ferrite/storage";
import { beforeEach, describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { encodeHeader } from "../../../src/engine/state-machine/snapshot-format.ts";
import { SnapshotInstaller } from "../../../src/cluster/replica/snapshots/snapshot-installer.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";

const TABLE = createCommandTable();
const ACCESS = accessPorts(TABLE);
const CONFIGURATION = { voters: [], votersOutgoing: [], learners: [], learnersNext: [] };

function newMachine(): StateMachine {
  return new StateMachine({
    commands: TABLE,
    sha1,
    hashSeed: 1,
    configuration: CONFIGURATION,
    members: [],
    access: ACCESS,
  });
}

/** Holds one snapshot in memory. Each operation completes only when the test runs it. */
class StepwiseStore implements SnapshotStore {
  readonly steps: (() => void)[] = [];
  failNextWrite = false;
  #bytes: Buffer = Buffer.alloc(0);

  latest(): SnapshotMeta | null {
    return null;
  }

  create(): SnapshotSink {
    const parts: Uint8Array[] = [];
    return {
      writtenBytes: 0,
      write: (bytes, onWritten) => {
        const error = this.failNextWrite ? new Error("no room") : null;
        this.failNextWrite = false;
        parts.push(bytes);
        this.steps.push(() => onWritten(error));
      },
      commit: (onDurable) => {
        this.#bytes = Buffer.concat(parts);
        this.steps.push(() => onDurable(null));
      },
      abort: () => undefined,
    };
  }

  read(
    _meta: SnapshotMeta,
    range: { readonly offsetBytes: number; readonly lengthBytes: number },
    onRead: (error: Error | null, bytes: Uint8Array) => void,
  ): void {
    const { offsetBytes, lengthBytes } = range;
    this.steps.push(() =>
      onRead(null, this.#bytes.subarray(offsetBytes, offsetBytes + lengthBytes)),
    );
  }

  prune(): void {
    throw new Error("the installer prunes nothing");
  }

  hold(): () => void {
    throw new Error("the installer holds nothing");
  }
}

const SOURCE = newMachine();
const BODY: Buffer = (() => {
  const parts = [encodeHeader(SOURCE.header())];
  const walk = SOURCE.keyspace.beginSnapshot();
  const bytes = {
    length: 0,
    append: (source: Uint8Array, start: number, end: number): void => {
      parts.push(Buffer.from(source.subarray(start, end)));
      bytes.length += end - start;
    },
  };
  while (!walk.step(bytes, { slots: 1024, bytes: 1024 })) continue;
  return Buffer.concat(parts);
})();

let store: StepwiseStore;
let reported: string[];
let installer: SnapshotInstaller;

function metaAt(index: number): SnapshotMeta {
  return { index, term: 1, configuration: CONFIGURATION, sizeBytes: BODY.length };
}

function chunk(index: number, range = { from: 0, to: BODY.length }): SnapshotChunk {
  return {
    kind: "snapshotChunk",
    from: "leader",
    to: "follower",
    term: 1,
    meta: metaAt(index),
    offsetBytes: range.from,
    lengthBytes: range.to - range.from,
    done: range.to === BODY.length,
    data: BODY.subarray(range.from, range.to),
  };
}

/** Runs `count` pending steps of the store, or all of them. */
function runSteps(count = Infinity): void {
  for (let step = 0; step < count; step++) {
    const next = store.steps.shift();
    if (next === undefined) return;
    next();
  }
}

beforeEach(() => {
  store = new StepwiseStore();
  reported = [];
  installer = new SnapshotInstaller(store, newMachine, {
    onStored: (meta, nextOffsetBytes) =>
      reported.push(`stored ${meta.index} to ${nextOffsetBytes}`),
    onDurable: () => undefined,
    onRestored: (meta, machine) =>
      reported.push(`restored ${meta.index} at ${machine.appliedIndex}`),
    onFailed: (meta, error) => reported.push(`failed ${meta.index}: ${error.message}`),
  });
});

describe("a received snapshot", () => {
  it("is restored into a state machine at the snapshot's index once it is complete and on disk", () => {
    installer.chunk(chunk(7, { from: 0, to: 5 }));
    installer.chunk(chunk(7, { from: 5, to: BODY.length }));
    runSteps();
    expect(reported).toEqual(["stored 7 to 5", "restored 7 at 7"]);
  });

  it("is not installed if the node stops during the restore", () => {
    installer.chunk(chunk(7));
    runSteps(2);
    installer.cancel();
    runSteps();
    expect(reported).toEqual([]);
  });

  it("is reported as failed if writing it fails, and is then received again from the start", () => {
    store.failNextWrite = true;
    installer.chunk(chunk(7, { from: 0, to: 5 }));
    runSteps();
    installer.chunk(chunk(7, { from: 5, to: BODY.length }));
    installer.chunk(chunk(7));
    runSteps();
    expect(reported).toEqual(["failed 7: no room", "stored 7 to 0", "restored 7 at 7"]);
  });

  it("is abandoned mid-transfer once the node has caught up to the snapshot's index through the Raft log", () => {
    installer.chunk(chunk(7, { from: 0, to: 5 }));
    installer.caughtUp(6);
    expect(installer.isReceiving).toBe(true);
    installer.caughtUp(7);
    expect(installer.isReceiving).toBe(false);
    runSteps();
    installer.chunk(chunk(9));
    runSteps();
    expect(reported).toEqual(["restored 9 at 9"]);
  });

  it("is not abandoned once its last chunk has arrived, because the Raft core is waiting for the installation", () => {
    installer.chunk(chunk(7));
    installer.caughtUp(9);
    expect(installer.isReceiving).toBe(true);
    runSteps();
    expect(reported).toEqual(["restored 7 at 7"]);
  });
});
