/** As VINFO and VEMB call the ways in which vectors are kept. */
import type { Quantization } from "@ferrite/storage";

const NAMES: Readonly<Record<Quantization, string>> = { 0: "f32", 1: "int8", 2: "bin" };

export function quantizationName(quantization: Quantization): string {
  return NAMES[quantization];
}
