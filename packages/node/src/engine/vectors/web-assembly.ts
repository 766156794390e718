/** Types for the WebAssembly API used here, which TypeScript declares only for browsers. */

export const PAGE_BYTES = 65_536;

export interface PagedMemory {
  readonly buffer: ArrayBuffer;
  /** @throws RangeError if the memory cannot grow */
  grow(pages: number): number;
}

export interface WebAssemblyApi {
  validate(bytes: Uint8Array): boolean;
  readonly Memory: new (limits: { initial: number; maximum: number }) => PagedMemory;
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: unknown };
}

/** Undefined if Node.js runs without a JIT compiler. */
export const webAssembly: WebAssemblyApi | undefined = (
  globalThis as { readonly WebAssembly?: WebAssemblyApi }
).WebAssembly;

/** A stand-in for a WebAssembly memory that grows by copying. */
export class PlainMemory implements PagedMemory {
  buffer: ArrayBuffer;

  constructor(pages: number) {
    this.buffer = new ArrayBuffer(pages * PAGE_BYTES);
  }

  grow(pages: number): number {
    const before = this.buffer.byteLength;
    const grown = new Uint8Array(before + pages * PAGE_BYTES);
    grown.set(new Uint8Array(this.buffer));
    this.buffer = grown.buffer;
    return before / PAGE_BYTES;
  }
}
