import { expect, it } from "vitest";
import { CLOCK_OFFSET_MS_MAX } from "../../../src/cluster/replica/clocks/majority-clock.ts";
import { ClockNotice } from "../../../src/app/startup/log-notices.ts";

it("a node logs once that its clock is behind the cluster's time, once that its clock is ahead, and once that the two agree again", () => {
  const lines: unknown[] = [];
  const note = (...words: readonly unknown[]): void => void lines.push(words[1]);
  const notice = new ClockNotice({ warn: note, info: note });
  const far = CLOCK_OFFSET_MS_MAX + 1;
  for (const offsetMs of [0, CLOCK_OFFSET_MS_MAX, far, 2 * far, -far, 5, 0]) notice.look(offsetMs);
  expect(lines).toEqual([
    expect.stringMatching(/^the cluster's time is ahead/),
    expect.stringMatching(/^this node's clock is ahead/),
    expect.stringMatching(/agrees/),
  ]);
});
