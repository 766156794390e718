/**
 * Where rows are copied to be scored, one memory for all spaces of a thread: the addresses of a process suffice for some 13,000
 * memories, and there may be a space for each of many tenants.
 */
import { ROWS_AT } from "./memory-map.ts";
import type { RowForm } from "./row-form.ts";
import { similarityKernel } from "./similarity-kernel.ts";
import { VectorMemory } from "./vector-memory.ts";
import { PAGE_BYTES } from "./web-assembly.ts";

/** Copied at once: still in the processor's nearer memories when it is scored. */
export const CHUNK_BYTES: number = 1024 * 1024;
/** It never grows, which would count as memory that was moved. */
const PAGES = Math.ceil((ROWS_AT + CHUNK_BYTES) / PAGE_BYTES);

let memory: VectorMemory | undefined;
/** Whose rows are there, all of them and unchanged. */
let holder: object | null = null;

/**
 * @param rows up to CHUNK_BYTES
 * @param owner has these rows only; null: it has more
 */
export function loadRows(form: RowForm, rows: Uint32Array, owner: object | null): VectorMemory {
  memory ??= new VectorMemory(similarityKernel(PAGES));
  if (owner !== null && owner === holder) return memory;
  memory.shape(form.blocks, form.words);
  memory.setRows(rows);
  holder = owner;
  return memory;
}

/** For an owner whose rows change. */
export function forgetRows(owner: object): void {
  if (owner === holder) holder = null;
}
