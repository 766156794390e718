/** Adds the final disk contents to the trace, checks them for plaintext, and tests that bit flips are detected. */
import { crc32 } from "node:zlib";
import { undetectedCorruption } from "../invariants/corruption-is-detected.ts";
import { valuesInTheClear } from "../invariants/no-plaintext-on-disk.ts";
import type { Canary } from "./canary.ts";
import type { Prng } from "./prng.ts";
import type { SimNode } from "./sim-node.ts";
import type { Tracer } from "./tracer.ts";

export function checkDisks(
  nodes: readonly SimNode[],
  prng: Prng,
  canary: Canary,
  tracer: Tracer,
): readonly string[] {
  const problems: string[] = [];
  for (const { member, disk, atRest } of nodes) {
    for (const { path, bytes } of disk.files()) {
      tracer.line(`${member.name} ${path} ${crc32(bytes)}`);
    }
    if (atRest.isSealed) problems.push(...valuesInTheClear(member.name, disk));
  }
  if (problems.length > 0) return problems;
  const node = prng.pick(nodes);
  const stopped = {
    name: node.member.name,
    disk: node.disk,
    places: node.places,
    keys: canary.inTheClear ? null : node.atRest.keys(),
    randomBytes: node.atRest.randomBytes,
  };
  return undetectedCorruption(stopped, prng, canary.cutDamage);
}
