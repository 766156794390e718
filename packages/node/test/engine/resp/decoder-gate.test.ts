import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import {
  Decoder,
  NEED_MORE,
  PROTOCOL_ERROR,
  DEFAULT_LIMITS,
  type RequestGate,
} from "../../../src/engine/resp/decoder.ts";

const LARGE = DEFAULT_LIMITS.uncheckedBytesMax;

/**
 * The check that the decoder runs on the first words of a large request. It refuses every command whose name begins with "x", and
 * records its calls.
 */
class NameGate implements RequestGate {
  readonly asked: string[] = [];

  evaluate(argv: Argv, argumentCount: number): string | null {
    const words = Array.from({ length: argv.count }, (_, index) => argv.latin1(index).slice(0, 8));
    this.asked.push(`${words.join(" ")} of ${argumentCount}`);
    return argv.count === 0 || words[0].startsWith("x") ? `no ${words[0] ?? "name"}` : null;
  }
}

function encode(...words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}

interface FeedResult {
  /** For each request in order: its command name if it was decoded, or its error if it was refused. */
  readonly answers: readonly string[];
  /** The most bytes that were buffered between two pieces. */
  readonly keptBytesMax: number;
  readonly error: string | null;
}

/** Feeds pieces as a connection does, moving the unconsumed bytes to a new buffer each time. */
function feed(decoder: Decoder, pieces: readonly string[]): FeedResult {
  const argv = new Argv();
  const answers: string[] = [];
  let pending = Buffer.alloc(0);
  let keptBytesMax = 0;
  let shift = 0;
  for (const piece of pieces) {
    shift = (shift + 7) % 31;
    const bytes = Buffer.from(piece, "latin1");
    const buffer = Buffer.concat([Buffer.alloc(shift, 0x2a), pending, bytes]);
    let from = shift;
    while (from < buffer.length) {
      const end = decoder.decode(buffer, from, buffer.length, argv);
      if (end === PROTOCOL_ERROR) return { answers, keptBytesMax, error: decoder.errorText };
      if (end === NEED_MORE) break;
      if (decoder.refusalText !== null) answers.push(decoder.refusalText);
      else if (argv.count > 0) answers.push(argv.latin1(0));
      from = end;
      argv.reset(Buffer.alloc(0));
    }
    pending = buffer.subarray(from);
    keptBytesMax = Math.max(keptBytesMax, pending.length);
  }
  return { answers, keptBytesMax, error: null };
}

function cut(text: string, sizes: readonly number[]): string[] {
  const pieces: string[] = [];
  let at = 0;
  for (let turn = 0; at < text.length; turn++) {
    const size = sizes[turn % sizes.length];
    pieces.push(text.slice(at, at + size));
    at += size;
  }
  return pieces;
}

function gated(): { decoder: Decoder; gate: NameGate } {
  const decoder = new Decoder();
  const gate = new NameGate();
  decoder.gate = gate;
  return { decoder, gate };
}

describe("A large request that is refused because of its command name (S20, S23)", () => {
  const value = "v".repeat(40 * LARGE);

  it("gets its error at once and is skipped without buffering, and the next request is decoded", () => {
    const { decoder, gate } = gated();
    const text = encode("ping") + encode("xset", "key", value, "ex") + encode("get", "key");
    const fed = feed(decoder, cut(text, [1_000]));
    expect(fed.answers).toEqual(["ping", "no xset", "get"]);
    expect(gate.asked).toEqual(["xset key of 4"]);
    expect(fed.keptBytesMax).toBeLessThan(1_000);
    expect(decoder.isSkipping).toBe(false);
  });

  it("is skipped however it is split, down to single bytes", () => {
    const small = "v".repeat(LARGE + 1);
    const text = encode("xset", "key", small, "", "ex") + encode("get", "key");
    for (const size of [1, 2, 3, 7, 64, 16_384, 16_400, text.length - 31]) {
      const { decoder } = gated();
      expect(feed(decoder, cut(text, [size])).answers).toEqual(["no xset", "get"]);
    }
  });

  it("and consists of many small arguments is refused as soon as its total size becomes large", () => {
    const { decoder } = gated();
    const words = Array.from({ length: 100_000 }, () => "abc");
    const fed = feed(decoder, cut(encode("xdel", ...words) + encode("ping"), [4_096]));
    expect(fed.answers).toEqual(["no xdel", "ping"]);
    expect(fed.keptBytesMax).toBeLessThan(LARGE + 4_096);
  });

  it("is refused before its name is known if the name alone is large", () => {
    const { decoder, gate } = gated();
    const text = encode("n".repeat(LARGE * 3)) + encode("ping");
    expect(feed(decoder, cut(text, [5_000])).answers).toEqual(["no name", "ping"]);
    expect(gate.asked).toEqual([" of 1"]);
  });

  it("still causes a protocol error if the skipped part is malformed or exceeds a limit", () => {
    const { decoder } = gated();
    const start = `*3\r\n$4\r\nxset\r\n$${LARGE}\r\n`;
    const pieces = [start, "v".repeat(LARGE), "\r\n$99999999999\r\n"];
    expect(feed(decoder, pieces)).toMatchObject({
      answers: ["no xset"],
      error: "ERR Protocol error: invalid bulk length",
    });
    const again = gated();
    const wrong = [start, "v".repeat(LARGE), "\r\nhello\r\n"];
    expect(feed(again.decoder, wrong).error).toBe("ERR Protocol error: expected '$', got 'h'");
  });
});

describe("The decoder's early check of the command name", () => {
  it("is not run for a small request, even if it arrives in many pieces", () => {
    const { decoder, gate } = gated();
    const text = encode("xset", "key", "v".repeat(LARGE - 100)) + encode("ping");
    expect(feed(decoder, cut(text, [10])).answers).toEqual(["xset", "ping"]);
    expect(gate.asked).toEqual([]);
  });

  it("is not run for a large request that arrives in one piece", () => {
    const { decoder, gate } = gated();
    expect(feed(decoder, [encode("xset", "key", "v".repeat(LARGE * 2))]).answers).toEqual(["xset"]);
    expect(gate.asked).toEqual([]);
  });

  it("is run only once for a large request that it accepts", () => {
    const { decoder, gate } = gated();
    const text = encode("set", "key", "v".repeat(LARGE * 4)) + encode("xset", "k", "v");
    expect(feed(decoder, cut(text, [1_000])).answers).toEqual(["set", "xset"]);
    expect(gate.asked).toEqual(["set key of 3"]);
  });

  it("refuses nothing if no check is configured", () => {
    const fed = feed(new Decoder(), cut(encode("xset", "key", "v".repeat(LARGE * 4)), [1_000]));
    expect(fed.answers).toEqual(["xset"]);
  });
});

it("However a byte stream is split, each of its requests is either decoded or refused exactly once, in order", async () => {
  const words = fc.array(fc.stringMatching(/^[a-z\r\n$*]{0,40}$/), { maxLength: 6 });
  const command = fc.tuple(fc.constantFrom("get", "xget", "set", "xset"), words);
  const stream = fc.array(command, { minLength: 1, maxLength: 8 });
  const sizes = fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(
      stream,
      sizes,
      fc.integer({ min: 8, max: 60 }),
      (commands, pieces, uncheckedBytes) => {
        const decoder = new Decoder({ ...DEFAULT_LIMITS, uncheckedBytesMax: uncheckedBytes });
        decoder.gate = new NameGate();
        const text = commands.map(([name, rest]) => encode(name, ...rest)).join("");
        const fed = feed(decoder, cut(text, pieces));
        expect(fed.error).toBeNull();
        const names = fed.answers.map((answer) => answer.replace("no ", ""));
        expect(names).toEqual(
          commands.map(([name], index) => (names[index] === "name" ? "name" : name)),
        );
        expect(decoder.isSkipping).toBe(false);
      },
    ),
    { numRuns: scaled(2_000) },
  );
});
