/**
 * Reproducible synthetic embeddings. Uniformly random vectors with 384 dimensions are all about equally far apart, so
 * these lie near a low-dimensional subspace, like sentence embeddings. Among 100,000, the nearest has a cosine of about
 * 0.75.
 */

const DIRECTIONS = 24;
/** The noise in each component, relative to its magnitude. */
const NOISE = 0.2;
const SEED = 0x5eed;

export interface Embeddings {
  readonly dimensions: number;
  readonly count: number;
  /** All vectors, concatenated. */
  readonly numbers: Float32Array;
}

export function embeddingAt({ dimensions, numbers }: Embeddings, index: number): Float32Array {
  return numbers.subarray(index * dimensions, (index + 1) * dimensions);
}

export function makeEmbeddings(dimensions: number, count: number): Embeddings {
  const random = randomNumbers(SEED);
  const directions = Float32Array.from({ length: DIRECTIONS * dimensions }, () =>
    nearNormal(random),
  );
  const numbers = new Float32Array(count * dimensions);
  const meaning = new Float32Array(DIRECTIONS);
  const noise = NOISE * Math.sqrt(DIRECTIONS);
  for (let start = 0; start < numbers.length; start += dimensions) {
    for (let at = 0; at < DIRECTIONS; at++) meaning[at] = nearNormal(random);
    let squares = 0;
    for (let dimension = 0; dimension < dimensions; dimension++) {
      let sum = (random() - 0.5) * noise;
      const row = dimension * DIRECTIONS;
      for (let at = 0; at < DIRECTIONS; at++) sum += meaning[at] * directions[row + at];
      numbers[start + dimension] = sum;
      squares += sum * sum;
    }
    const length = Math.sqrt(squares);
    for (let at = start; at < start + dimensions; at++) numbers[at] /= length;
  }
  return { dimensions, count, numbers };
}

/** Approximates a normal distribution by a sum of uniform values. */
function nearNormal(random: () => number): number {
  return random() + random() + random() + random() - 2;
}

/** Uniform in [0, 1) (mulberry32). */
function randomNumbers(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}
