import { NodeFileSystem } from "@ferrite/storage";
import { expect, it } from "vitest";
import { createLogger } from "../../../src/platform/logging/logger.ts";
import {
  GIVE_BACK_LOG_INTERVAL_MS,
  ReplicaSignals,
} from "../../../src/app/startup/boot/replica-signals.ts";

it("a node that fails to push back elements popped for disconnected clients warns once per error in each GIVE_BACK_LOG_INTERVAL_MS, and counts the suppressed warnings", () => {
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
