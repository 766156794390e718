/** Loaded into a node (`NODE_OPTIONS=--import`): it is told to stop when its first thread runs, and the second is started. */
let threads = 0;
process.on("worker", () => {
  if (++threads === 2) process.emit("SIGTERM", "SIGTERM");
});
