/** The benchmark cannot continue: a server did not start or gave a wrong reply, or a program is missing. */
export class BenchError extends Error {
  readonly code = "ERR_FERRITE_BENCH";
}
