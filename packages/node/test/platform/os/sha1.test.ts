import { expect, it } from "vitest";
import { sha1 } from "../../../src/platform/os/sha1.ts";

it("sha1 returns the digest by which Redis identifies a script, also for a slice of a buffer", () => {
  const script = Buffer.from("<return 1>").subarray(1, -1);
  expect(sha1(script).toString("hex")).toBe("e0e1f9fabfc9d4800c877a703b823ac0578ff8db");
});
