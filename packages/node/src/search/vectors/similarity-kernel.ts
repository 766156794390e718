/** A memory with the functions that score its rows, in WebAssembly or else in plain JavaScript. */
import { PlainSimilarities, type Similarities } from "./plain-similarity.ts";
import { SIMILARITY_MODULE } from "./similarity-module.ts";
import { type PagedMemory, PlainMemory, webAssembly } from "../../engine/vectors/web-assembly.ts";

/** 4 GB, the limit of 32-bit addresses. */
export const PAGES_MAX = 65_536;

export interface SimilarityKernel {
  readonly memory: PagedMemory;
  /** Call again after the memory has grown. */
  similarities(): Similarities;
}

/** `pages` is the initial size of the memory. */
export function similarityKernel(pages = 1): SimilarityKernel {
  return compiledKernel(pages) ?? plainKernel(pages);
}

export function plainKernel(pages = 1): SimilarityKernel {
  const memory = new PlainMemory(pages);
  return { memory, similarities: () => new PlainSimilarities(memory.buffer) };
}

/** Returns null without SIMD support, or if no address space is left for another memory. */
export function compiledKernel(pages = 1): SimilarityKernel | null {
  const module = compiledModule();
  const memory = module === null ? null : compiledMemory(pages);
  if (module === null || memory === null) return null;
  const { exports } = new webAssembly!.Instance(module, { vectors: { memory } });
  return { memory, similarities: () => exports as Similarities };
}

let compiled: object | null | undefined;

function compiledModule(): object | null {
  if (compiled === undefined) {
    const bytes = Uint8Array.from(atob(SIMILARITY_MODULE), (sign) => sign.charCodeAt(0));
    compiled = webAssembly?.validate(bytes) ? new webAssembly.Module(bytes) : null;
  }
  return compiled;
}

function compiledMemory(pages: number): PagedMemory | null {
  try {
    return new webAssembly!.Memory({ initial: pages, maximum: PAGES_MAX });
  } catch (error) {
    // Each memory reserves 10 GB of address space, so a process has room for about 13,000.
    if (error instanceof RangeError) return null;
    throw error;
  }
}
