/** Random vector set requests for every storage form. There are few elements, so that requests collide. */
import type { Prng } from "./prng.ts";

interface Form {
  readonly key: string;
  readonly dimensions: number;
  readonly options: readonly string[];
  readonly reduce?: string;
}

/** The dimensions lie around the thresholds of Redis's SIMD code. */
export const FORMS: readonly Form[] = [
  { key: "bytes", dimensions: 3, options: [] },
  { key: "long", dimensions: 131, options: ["Q8", "M", "8"] },
  { key: "floats", dimensions: 5, options: ["NOQUANT"] },
  { key: "long floats", dimensions: 41, options: ["NOQUANT"] },
  { key: "bits", dimensions: 70, options: ["BIN"] },
  { key: "reduced", dimensions: 6, options: ["NOQUANT"], reduce: "3" },
  { key: "widened", dimensions: 3, options: ["NOQUANT"], reduce: "7" },
];
export const ELEMENTS: readonly string[] = [
  "a",
  "b",
  "c",
  "",
  "\x00\xff",
  "element",
  "f".repeat(300),
];
const ATTRIBUTES = ['{"n":1}', '{"n":2,"s":"x"}', "none", '{"n":'];

export class VectorSetRequests {
  readonly #prng: Prng;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  next(): readonly (string | Buffer)[] {
    const prng = this.#prng;
    const form = prng.pick(FORMS);
    const { key } = form;
    const element = prng.pick(ELEMENTS);
    return prng.pick([
      () => this.#add(form, element),
      () => this.#add(form, element),
      () => this.#add(form, element),
      () => ["VREM", key, element],
      () => ["VSETATTR", key, element, prng.pick([...ATTRIBUTES, ""])],
      () => [prng.pick(["VGETATTR", "VISMEMBER", "VEMB"]), key, element],
      () => ["VEMB", prng.pick(["bytes", "long", "floats", "bits"]), element, "RAW"],
      () => [prng.pick(["VCARD", "VDIM", "TYPE"]), key],
      () => ["VRANGE", key, prng.pick(["-", "[b", "(b"]), prng.pick(["+", "[element", "(c"])],
      () => this.#search(form, ["ELE", element]),
      () => this.#search(form, this.#vector(form)),
    ])();
  }

  #add({ key, reduce, options, ...form }: Form, element: string): readonly (string | Buffer)[] {
    const prng = this.#prng;
    const reduction = reduce === undefined || prng.oneIn(40) ? [] : ["REDUCE", reduce];
    const attribute = prng.oneIn(2) ? [] : ["SETATTR", prng.pick(ATTRIBUTES)];
    const others = prng.oneIn(60) ? [prng.pick(["BIN", "CAS", "NONSENSE"])] : [];
    const vector = this.#vector({ key, options, ...form });
    return ["VADD", key, ...reduction, ...vector, element, ...options, ...attribute, ...others];
  }

  #search({ key }: Form, vector: readonly (string | Buffer)[]): readonly (string | Buffer)[] {
    const prng = this.#prng;
    const words = ["VSIM", key, ...vector, "TRUTH", "COUNT", "100", "WITHSCORES"];
    if (prng.oneIn(2)) words.push("WITHATTRIBS");
    if (prng.oneIn(4)) words.push("FILTER", ".n >= 1");
    return words;
  }

  #vector({ dimensions }: Form): readonly (string | Buffer)[] {
    const prng = this.#prng;
    const count = prng.oneIn(50) ? dimensions + 1 : dimensions;
    const scale = prng.pick([1, 1, 1e-6, 1e9]);
    const numbers = Array.from({ length: count }, () =>
      prng.oneIn(12) ? 0 : (prng.next() - 0.5) * scale,
    );
    if (prng.oneIn(2)) return ["VALUES", String(count), ...numbers.map(String)];
    return ["FP32", Buffer.from(Float32Array.from(numbers).buffer)];
  }
}
