import { expect, it } from "vitest";
import { derBlocks } from "../../../src/platform/tls/pem.ts";
import { octets, sequence } from "./der-maker.ts";

it.each(["", "\n", "\r\n", "\x1a"])(
  "derBlocks reads complete DER blocks that are followed by %j, regardless of a block's last byte",
  (trailer) => {
    for (let last = 0; last < 256; last++) {
      const block = sequence(octets(Buffer.of(last, last)));
      const file = Buffer.concat([block, Buffer.from(trailer)]);
      expect(derBlocks(file)?.map(({ der }) => der)).toEqual([block]);
      expect(derBlocks(Buffer.concat([file, file]))?.map(({ der }) => der)).toEqual([block, block]);
    }
  },
);

it("derBlocks rejects a file that is truncated, is empty or has trailing data", () => {
  const block = sequence(octets(Buffer.from("abc")));
  const followed = Buffer.concat([block, Buffer.from("\nx")]);
  for (const file of [block.subarray(0, -1), followed, Buffer.from("\n"), Buffer.alloc(0)]) {
    expect(derBlocks(file)).toBeNull();
  }
});
