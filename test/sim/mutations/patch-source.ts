/** Applies a mutation's patches to source text. A patch that does not match is an error and is never skipped. */
import type { Mutation, Patch } from "./mutation.ts";

export class PatchError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "PatchError";
  }
}

export function patchesByFile(mutation: Mutation): Map<string, Patch[]> {
  const byFile = new Map<string, Patch[]>();
  for (const patch of mutation.patches) {
    byFile.set(patch.file, [...(byFile.get(patch.file) ?? []), patch]);
  }
  return byFile;
}

/**
 * All patches are located in the original text, so their order does not matter. Throws `PatchError` if a text to
 * replace is missing, occurs more than once or overlaps another.
 */
export function patchSource(source: string, patches: readonly Patch[]): string {
  const places = patches
    .map((patch) => ({ patch, at: placeOf(source, patch) }))
    .toSorted((left, right) => left.at - right.at);
  let patched = "";
  let end = 0;
  for (const { patch, at } of places) {
    if (at < end) throw new PatchError(`${patch.file}: two patches overlap at "${patch.find}"`);
    patched += source.slice(end, at) + patch.replace;
    end = at + patch.find.length;
  }
  return patched + source.slice(end);
}

function placeOf(source: string, patch: Patch): number {
  const at = source.indexOf(patch.find);
  if (patch.find === "" || at < 0) {
    throw new PatchError(`${patch.file}: "${patch.find}" was not found`);
  }
  if (source.indexOf(patch.find, at + 1) >= 0) {
    throw new PatchError(`${patch.file}: "${patch.find}" occurs more than once`);
  }
  if (patch.replace === patch.find) {
    throw new PatchError(`${patch.file}: the patch for "${patch.find}" changes nothing`);
  }
  return at;
}
