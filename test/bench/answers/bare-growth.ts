/**
 * `bare-growth.ts BYTES MS`: what the machine itself does to a loop. It writes into new memory at an even pace and does nothing else, and
 * prints its longest gap in ms. A virtual machine may have to ask its host for each page.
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
