import { describe, expect, it } from "vitest";
import { StallLogger } from "../../../src/app/startup/log-notices.ts";

function watched(): { lines: object[]; ring(lateMs: number, workedMs: number): void } {
  const lines: object[] = [];
  const clocks = { nowMs: 0, processorMs: 5000 };
  const stallLogger = new StallLogger({
    logger: { warn: (facts: unknown, text?: string) => void lines.push({ facts, text }) },
    electionTimeoutMs: 500,
    monotonicMs: () => clocks.nowMs,
    processorMs: () => clocks.processorMs,
  });
  return {
    lines,
    ring(lateMs, workedMs) {
      clocks.nowMs += 10 + lateMs;
      clocks.processorMs += workedMs;
      stallLogger.fired(lateMs);
    },
  };
}

describe("a node whose event loop stalls", () => {
  it("logs stalls of half an election timeout or more", () => {
    const node = watched();
    node.ring(249, 249);
    expect(node.lines).toEqual([]);
    node.ring(250, 240);
    expect(node.lines).toMatchObject([{ facts: { lateMs: 250, processorMs: 240, suppressed: 0 } }]);
    expect(JSON.stringify(node.lines)).toContain("on this node's own work");
  });

  it("blames the operating system if the process used little CPU time during the stall, even if the process was busy before the stall", () => {
    const node = watched();
    for (let tick = 0; tick < 100; tick++) node.ring(0, 10);
    node.ring(400, 10);
    expect(node.lines).toMatchObject([{ facts: { lateMs: 400, processorMs: 10 } }]);
    expect(JSON.stringify(node.lines)).toContain("the operating system did not run the process");
  });

  it("logs each cause of stalls at most once in ten seconds, with the number of suppressed warnings", () => {
    const node = watched();
    for (let count = 0; count < 11; count++) node.ring(1000, 1000);
    node.ring(1000, 0);
    expect(node.lines).toMatchObject([0, 9, 0].map((suppressed) => ({ facts: { suppressed } })));
  });
});
