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
    summary: "Does the process serve?",
    answers: { 200: "It does." },
  },
  {
    method: "GET",
    path: "/startupz",
    summary: "Is the start of this node over, as far as that is in its own hands?",
    answers: { 200: "Yes.", 503: "No, and how far it is." },
  },
  {
    method: "GET",
    path: "/startupz",
    summary: "Is its start over?",
    answers: { 200: "It is.", 503: "Not yet, and how far it is." },
  },
  {
    method: "GET",
    path: "/livez",
    summary: "Should it be started again?",
    answers: { 200: "No.", 503: "Yes: event loop or log do not answer." },
  },
  {
    method: "GET",
    path: "/readyz",
    summary: "Should it get clients? With ?verbose the checks are listed in any case.",
    answers: { 200: "Yes.", 503: "No, and why." },
  },
  {
    method: "GET",
    path: "/metrics",
    summary: "What does it do? For Prometheus.",
    answers: { 200: "Numbers." },
  },
];
