import { describe, expect, it } from "vitest";
import { ProgressLine, progressText } from "../../src/terminal/progress-line.ts";
import { screenOf } from "../../src/terminal/screen.ts";

describe("The progress line", () => {
  const half = { doneBytes: 1_500_000, totalBytes: 3_000_000, note: "12 keys" };

  it("shows the bytes done and the rate, plus a bar and the remaining time if the total is known", () => {
    expect(progressText(half, 10_000)).toBe(
      "[##########..........]  50%  1.5 MB of 3.0 MB  150 KB/s  0:10 left  12 keys",
    );
    expect(progressText({ ...half, totalBytes: null }, 1000)).toBe("1.5 MB  1.5 MB/s  12 keys");
  });

  it("is drawn at most five times a second, fits the terminal width, and is erased only once if cleared twice", () => {
    const drawn: string[] = [];
    let nowMs = 0;
    const screen = { columns: 12, rows: 24, write: (text: string) => void drawn.push(text) };
    const line = new ProgressLine(screen, () => nowMs);
    for (; nowMs < 400; nowMs += 10) line.show(() => half);
    line.clear();
    line.clear();
    expect(drawn).toEqual(["\r\u001b[K[##########", "\r\u001b[K[##########", "\r\u001b[K"]);
  });

  it.each([
    [{ isTTY: false }, {}],
    [{ isTTY: true }, { TERM: "dumb" }],
  ])(
    "is not drawn if the output is not a terminal or is a dumb terminal (stream %j, environment %j)",
    (stream, environment) => {
      const write = (): void => expect.fail("something was written");
      const screen = screenOf({ ...stream, write }, environment);
      new ProgressLine(screen).show(() => half);
      expect(screen).toBeNull();
    },
  );
});
