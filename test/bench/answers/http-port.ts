/** The offset from a development node's RESP port to its HTTP port. */
const HTTP_OFFSET = 1701;

export function httpPortOf(port: number): number {
  return port + HTTP_OFFSET;
}

/** Reads the metric `ferrite_answers_<name>` of the node with this RESP port. */
export async function answersMetric(port: number, name: string): Promise<number> {
  const metrics = await (await fetch(`http://127.0.0.1:${httpPortOf(port)}/metrics`)).text();
  return Number(new RegExp(`^ferrite_answers_${name} (\\S+)$`, "m").exec(metrics)?.[1]);
}
