/** Memory together with what computes similarities in it: by WebAssembly, or plainly where that is missing. */
import { PlainSimilarities, type Similarities } from "./plain-similarity.ts";
import { SIMILARITY_MODULE } from "./similarity-module.ts";
import { type PagedMemory, PlainMemory, webAssembly } from "./web-assembly.ts";

/** 4 GB: all that 32 bits can address. */
export const PAGES_MAX = 65_536;

export interface SimilarityKernel {
  readonly memory: PagedMemory;
  /** To be asked for again when the memory has grown. */
  similarities(): Similarities;
}

/** `pages`: of its memory at first. */
export function similarityKernel(pages = 1): SimilarityKernel {
  return compiledKernel(pages) ?? plainKernel(pages);
}

export function plainKernel(pages = 1): SimilarityKernel {
  const memory = new PlainMemory(pages);
  return { memory, similarities: () => new PlainSimilarities(memory.buffer) };
}

/** Null: the machine has no such instructions, or no addresses are left for another memory. */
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
    // Each takes 10 GB of addresses, whatever it holds, and a process has them for about 13,000.
    if (error instanceof RangeError) return null;
    throw error;
  }
}
