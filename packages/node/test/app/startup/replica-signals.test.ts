import { NodeFileSystem } from "@ferrite/storage";
import { expect, it } from "vitest";
import { createLogger } from "../../../src/platform/logging/logger.ts";
import {
  GIVE_BACK_LOG_INTERVAL_MS,
  ReplicaSignals,
} from "../../../src/app/startup/boot/replica-signals.ts";

it("warns of possibly lost elements once per cause and GIVE_BACK_LOG_INTERVAL_MS, with the number of suppressed warnings", () => {
  const lines: unknown[] = [];
  const destination = { write: (line: string) => void lines.push(JSON.parse(line)) };
  let nowMs = 0;
  const signals = new ReplicaSignals({
    logger: createLogger({ level: "warn", nodeName: "n1", destination }),
    fileSystem: new NodeFileSystem(),
    dataDirectory: "unused",
    monotonicMs: () => nowMs,
    onFailed: (error) => expect.unreachable(error.message),
  });
  for (let client = 0; client < 3000; client++) signals.requeueFailed("UNKNOWNOUTCOME");
  nowMs = GIVE_BACK_LOG_INTERVAL_MS - 1;
  signals.requeueFailed("UNKNOWNOUTCOME");
  signals.requeueFailed("WRONGTYPE");
  nowMs++;
  signals.requeueFailed("UNKNOWNOUTCOME");
  expect(lines).toMatchObject([
    { level: "warn", error: "UNKNOWNOUTCOME", suppressed: 0 },
    { level: "warn", error: "WRONGTYPE", suppressed: 0 },
    { level: "warn", error: "UNKNOWNOUTCOME", suppressed: 3000 },
  ]);
});
