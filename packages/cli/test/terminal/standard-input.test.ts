import { PassThrough } from "node:stream";
import { describe, expect, it } from "vitest";
import { standardInput } from "../../src/terminal/standard-input.ts";

/** A fake terminal that records its output and its switches to and from raw mode. */
class FakeTerminal extends PassThrough {
  readonly isTTY = true;
  readonly modes: boolean[] = [];
  shown = "";

  setRawMode(isRaw: boolean): void {
    this.modes.push(isRaw);
  }

  readonly screen = {
    write: (text: string): void => {
      this.shown += text;
    },
  };
}

function ask(terminal: FakeTerminal): Promise<string> {
  return standardInput(terminal, terminal.screen).readHidden("Password: ");
}

describe("a typed secret", () => {
  it.each([
    ["sesame\r", "sesame"],
    ["sesame\n", "sesame"],
    ["öäü€\r", "öäü€"],
    ["abc\x7f\x7fd\r", "ad"],
    ["a€\x08b\r", "ab"],
    ["\x7f\x7fa\r", "a"],
    ["wrong\x15right\r", "right"],
    ["abc\x04", "abc"],
    ["\r", ""],
  ])("entered as %j is read as %j", async (keys, expected) => {
    const terminal = new FakeTerminal();
    const pending = ask(terminal);
    for (const byte of Buffer.from(keys)) terminal.write(Buffer.from([byte]));
    expect(await pending).toBe(expected);
    expect(terminal.shown).toBe("Password: \n");
    expect(terminal.modes).toEqual([true, false]);
  });

  it("is read up to the first line ending when it is pasted in one piece", async () => {
    const terminal = new FakeTerminal();
    const pending = ask(terminal);
    terminal.write("sesame\rand more");
    expect(await pending).toBe("sesame");
  });

  it("can be prompted for twice in a row on the same terminal", async () => {
    const terminal = new FakeTerminal();
    const first = ask(terminal);
    terminal.write("one\r");
    expect(await first).toBe("one");
    const second = ask(terminal);
    terminal.write("two\r");
    expect(await second).toBe("two");
  });

  it.each([["\x03"], ["abc\x03"], ["\x04"]])(
    "is aborted by the keys %j, and the terminal leaves raw mode",
    async (keys) => {
      const terminal = new FakeTerminal();
      const pending = ask(terminal);
      terminal.write(keys);
      await expect(pending).rejects.toMatchObject({ code: "interrupted" });
      expect(terminal.modes).toEqual([true, false]);
    },
  );

  it("is aborted when the terminal closes", async () => {
    const terminal = new FakeTerminal();
    const pending = ask(terminal);
    terminal.end();
    await expect(pending).rejects.toMatchObject({ code: "interrupted" });
  });
});

describe("standard input", () => {
  it("is read to its end", async () => {
    const input = new PassThrough();
    const port = standardInput(input, { write: () => undefined });
    input.write("one ");
    input.end("two");
    expect(port.isTerminal).toBe(false);
    expect((await port.readAll()).toString()).toBe("one two");
  });
});
