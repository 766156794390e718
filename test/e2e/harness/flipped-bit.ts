/**
 * Preloaded into a node (`NODE_OPTIONS=--import`), never imported. Once the file named by TEST_FLIP_FILE exists, one bit of the value
 * of "flip-me" is flipped in memory before the next keyspace walk (a state check). This simulates a bug or bad RAM without any hook in
 * the product.
 */
import { existsSync, rmSync } from "node:fs";
import { isMainThread } from "node:worker_threads";
import { Keyspace } from "@ferrite/storage";

const flipFile = process.env["TEST_FLIP_FILE"];
if (flipFile !== undefined && isMainThread) flipBefore(flipFile);

function flipBefore(file: string): void {
  const descriptor: PropertyDescriptor = Object.getOwnPropertyDescriptor(
    Keyspace.prototype,
    "beginSnapshot",
  )!;
  const begin = descriptor.value as (this: Keyspace) => ReturnType<Keyspace["beginSnapshot"]>;
  Keyspace.prototype.beginSnapshot = function flipped(this: Keyspace) {
    if (existsSync(file)) {
      rmSync(file);
      const key = Buffer.from("flip-me");
      const ref = this.find(key, 0, key.length, 0);
      this.valueBuffer(ref)[this.valueStart(ref)] ^= 1;
    }
    return begin.call(this);
  };
}
