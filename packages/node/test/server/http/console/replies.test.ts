import { expect, it } from "vitest";
import { ReplyReader, type ReplyValue } from "../../../../src/engine/resp/reply-reader.ts";
import { replyText } from "../../../../src/server/http/console/reply-text.ts";

function read(text: string, keptBytesMax = 1000, pieceBytes = Infinity): readonly ReplyValue[] {
  const replies: ReplyValue[] = [];
  const reader = new ReplyReader(keptBytesMax, (reply) => replies.push(reply));
  const bytes = Buffer.from(text, "utf8");
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    reader.feed(bytes.subarray(at, Math.min(bytes.length, at + pieceBytes)));
  }
  return replies;
}

it.each([
  ["+OK\r\n", "OK"],
  ["-NOPERM no\r\n", "(error) NOPERM no"],
  [":42\r\n", "(integer) 42"],
  ["$-1\r\n", "(nil)"],
  ["_\r\n", "(nil)"],
  ["*0\r\n", "(empty array)"],
  ['$6\r\na"\n\\é\r\n', '"a\\"\\n\\\\é"'],
  ["*2\r\n$1\r\na\r\n*2\r\n:1\r\n:2\r\n", '1) "a"\n2) 1) (integer) 1\n   2) (integer) 2'],
  ["%1\r\n+role\r\n+master\r\n", "1# role => master"],
  ["=8\r\ntxt:a\r\nb\r\n", "a\nb"],
])("formats the reply %j as redis-cli does, however its bytes are fragmented", (sent, shown) => {
  for (const pieceBytes of [Infinity, 1, 3]) {
    const replies = read(`${sent}+next\r\n`, 1000, pieceBytes);
    expect(replies.map((reply) => replyText(reply, "get x"))).toEqual([shown, "next"]);
  }
});

it("shows the text of INFO unquoted", () => {
  const [reply] = read("$13\r\n# Raft\r\na:1\r\n\r\n");
  expect(replyText(reply, " info raft")).toBe("# Raft\na:1");
  expect(replyText(reply, "get x")).toBe('"# Raft\\r\\na:1\\r\\n"');
});

it("escapes invisible and bidirectional characters", () => {
  const [reply] = read("$9\r\n\u202eab\u0007\u200b\r\n");
  expect(replyText(reply, "get x")).toBe('"\\u{202e}ab\\x07\\u{200b}"');
});

it("truncates a long reply, and still reads the next one", () => {
  const long = read(`$5000\r\n${"x".repeat(5000)}\r\n:1\r\n`, 10, 100);
  expect(long.map((reply) => replyText(reply, "get x"))).toEqual([
    '"xxxxxxxxxx" ... (4990 more bytes, not shown here)',
    "(integer) 1",
  ]);
  const many = read(`*100\r\n${":7\r\n".repeat(100)}:1\r\n`, 16);
  expect(many.map((reply) => replyText(reply, "keys *"))).toEqual([
    "1) (integer) 7\n2) (integer) 7\n... (98 more elements, not shown here)",
    "(integer) 1",
  ]);
});
