/** Of a node of a development cluster, above its port for clients. */
const HTTP_OFFSET = 1701;

export function httpPortOf(port: number): number {
  return port + HTTP_OFFSET;
}

/** `ferrite_answers_<name>` of the node with this port for clients. */
export async function answersMetric(port: number, name: string): Promise<number> {
  const metrics = await (await fetch(`http://127.0.0.1:${httpPortOf(port)}/metrics`)).text();
  return Number(new RegExp(`^ferrite_answers_${name} (\\S+)$`, "m").exec(metrics)?.[1]);
}
