/** What the document says of the routes that the listener answers by itself (probes.ts). */

export interface ProbeDocument {
  readonly method: "GET";
  readonly path: string;
  readonly summary: string;
  /** What its status codes mean. */
  readonly answers: Readonly<Record<number, string>>;
}

export const PROBES: readonly ProbeDocument[] = [
  {
    method: "GET",
    path: "/health",
    summary: "Check that the process serves HTTP",
    answers: { 200: "The process is running." },
  },
  {
    method: "GET",
    path: "/startupz",
    summary: "Check that this node has finished its own part of startup",
    answers: {
      200: "Startup is complete.",
      503: "Startup is in progress; the body shows its stage.",
    },
  },
  {
    method: "GET",
    path: "/livez",
    summary: "Check that the node is alive",
    answers: {
      200: "The node is alive.",
      503: "The event loop or the log worker does not respond; restart the node.",
    },
  },
  {
    method: "GET",
    path: "/readyz",
    summary: "Check that the node is ready for clients; ?verbose lists every check",
    answers: {
      200: "The node is ready.",
      503: "The node is not ready; the body gives the reason.",
    },
  },
  {
    method: "GET",
    path: "/metrics",
    summary: "Get Prometheus metrics",
    answers: { 200: "Metrics in the Prometheus text format." },
  },
];
