/** Preloaded into a node (`NODE_OPTIONS=--import`). It emits SIGTERM when the second worker thread is created. */
let threads = 0;
process.on("worker", () => {
  if (++threads === 2) process.emit("SIGTERM", "SIGTERM");
});
