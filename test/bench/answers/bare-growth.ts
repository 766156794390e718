/**
 * `bare-growth.ts BYTES MS`: a baseline for event loop delays. It only touches new memory at a steady rate, and prints
 * its longest pause in ms. A virtual machine may have to request each page from its host.
 */
const STEP_BYTES = 4096;

const [sizeBytes, durationMs] = process.argv.slice(2).map(Number);
const memory = new Uint8Array(sizeBytes);
const beganMs = performance.now();
let longestMs = 0;
for (let at = 0, lastMs = beganMs; at < sizeBytes;) {
  if (at / sizeBytes <= (lastMs - beganMs) / durationMs) {
    memory[at] = 1;
    at += STEP_BYTES;
  }
  const nowMs = performance.now();
  longestMs = Math.max(longestMs, nowMs - lastMs);
  lastMs = nowMs;
}
console.log(longestMs.toFixed(1));
