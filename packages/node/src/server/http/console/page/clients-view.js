import { element, table } from "./elements.js";
import { age } from "./formats.js";

/** @typedef {{ id: number, address: string, name: string, user: string | null, tls: boolean, connected_seconds: number, idle_seconds: number, last_command: string, library: string }} Client */

const COLUMNS = [
  { title: "User" },
  { title: "Name" },
  { title: "Address" },
  { title: "Last command" },
  { title: "Connected", isNumber: true },
  { title: "Idle", isNumber: true },
];

/**
 * @param {{ total: number, clients: readonly Client[] }} answer
 * @returns {HTMLElement}
 */
export function clientsView({ total, clients }) {
  const rows = clients.map((client) => [
    client.user ?? element("em", {}, "not logged in"),
    client.name || client.library || "–",
    `${client.address}${client.tls ? " (TLS)" : ""}`,
    client.last_command === "NULL" ? "–" : client.last_command.replace("|", " "),
    age(client.connected_seconds),
    age(client.idle_seconds),
  ]);
  const view = element(
    "div",
    {},
    table({ label: "Clients", columns: COLUMNS, rows, empty: "No clients are connected." }),
  );
  if (total > clients.length) {
    view.append(element("p", { class: "note" }, `The newest ${clients.length} of ${total}.`));
  }
  return view;
}
