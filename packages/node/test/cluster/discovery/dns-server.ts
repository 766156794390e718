/** A small DNS server on loopback. It serves a test's A, AAAA and SRV records, and records the queries. */
import { createSocket, type Socket } from "node:dgram";
import { isIPv6 } from "node:net";

const A = 1;
const AAAA = 28;
const SRV = 33;
const NAME_ERROR = 3;
/** A compression pointer to the name in the question section. */
const POINTER_TO_QUESTION = 0xc00c;

export interface ServiceRecord {
  readonly host: string;
  readonly port: number;
  readonly priority?: number;
}

export class DnsServer {
  readonly addresses = new Map<string, readonly string[]>();
  readonly services = new Map<string, readonly ServiceRecord[]>();
  /** Queries for these names get no response. */
  readonly silent = new Set<string>();
  /** The queries so far, such as "SRV name". */
  readonly asked: string[] = [];
  readonly #socket: Socket;

  static async start(): Promise<DnsServer> {
    const socket = createSocket("udp4");
    await new Promise<void>((resolve) => socket.bind(0, "127.0.0.1", resolve));
    return new DnsServer(socket);
  }

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("message", (query, from) => {
      const answer = this.#answer(query);
      if (answer !== null) socket.send(answer, from.port, from.address);
    });
  }

  /** address:port, as `seeds-dns-servers` takes it. */
  get address(): string {
    return `127.0.0.1:${this.#socket.address().port}`;
  }

  async close(): Promise<void> {
    await new Promise<void>((resolve) => this.#socket.close(resolve));
  }

  #answer(query: Buffer): Buffer | null {
    const { name, end } = readName(query, 12);
    const type = query.readUInt16BE(end);
    this.asked.push(`${{ [A]: "A", [AAAA]: "AAAA", [SRV]: "SRV" }[type] ?? type} ${name}`);
    if (this.silent.has(name)) return null;
    const records = type === SRV ? this.#services(name) : this.#addresses(name, type);
    const isKnown = this.addresses.has(name) || this.services.has(name);
    const header = Buffer.alloc(12);
    query.copy(header, 0, 0, 2);
    // Flags: response, recursion desired and available.
    header.writeUInt16BE(0x8180 | (isKnown ? 0 : NAME_ERROR), 2);
    header.writeUInt16BE(1, 4);
    header.writeUInt16BE(records.length, 6);
    return Buffer.concat([header, query.subarray(12, end + 4), ...records]);
  }

  #addresses(name: string, type: number): readonly Buffer[] {
    const addresses = (this.addresses.get(name) ?? []).filter(
      (address) => isIPv6(address) === (type === AAAA),
    );
    return addresses.map((address) =>
      recordOf(type, Buffer.from(type === A ? address.split(".").map(Number) : bytesOf(address))),
    );
  }

  #services(name: string): readonly Buffer[] {
    return (this.services.get(name) ?? []).map(({ host, port, priority = 0 }) => {
      const numbers = Buffer.alloc(6);
      numbers.writeUInt16BE(priority, 0);
      numbers.writeUInt16BE(port, 4);
      return recordOf(SRV, Buffer.concat([numbers, writeName(host)]));
    });
  }
}

function recordOf(type: number, data: Buffer): Buffer {
  const head = Buffer.alloc(12);
  head.writeUInt16BE(POINTER_TO_QUESTION, 0);
  head.writeUInt16BE(type, 2);
  head.writeUInt16BE(1, 4);
  head.writeUInt16BE(data.length, 10);
  return Buffer.concat([head, data]);
}

function readName(query: Buffer, start: number): { readonly name: string; readonly end: number } {
  const labels: string[] = [];
  let at = start;
  for (let length = query[at]; length !== 0; length = query[at]) {
    labels.push(query.toString("latin1", at + 1, at + 1 + length));
    at += 1 + length;
  }
  return { name: labels.join("."), end: at + 1 };
}

function writeName(name: string): Buffer {
  const labels = name.split(".").map((label) => Buffer.from(` ${label}`, "latin1"));
  // Each label starts with its length.
  for (const label of labels) label[0] = label.length - 1;
  return Buffer.concat([...labels, Buffer.alloc(1)]);
}

/** The bytes of an IPv6 address such as `::1`. */
function bytesOf(address: string): number[] {
  const [before, after] = address
    .split("::")
    .map((half) => half.split(":").filter((part) => part !== ""));
  const gap = Array.from({ length: 8 - before.length - (after ?? []).length }, () => "0");
  return [...before, ...gap, ...(after ?? [])].flatMap((part) => {
    const value = Number.parseInt(part, 16);
    return [value >> 8, value & 0xff];
  });
}
