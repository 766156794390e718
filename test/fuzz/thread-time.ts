/** CPU time of this thread. Unlike wall-clock time, it gives limits that also hold on a busy machine. */
export function threadMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
