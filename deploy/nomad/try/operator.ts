/** What the person does who runs the job: asks nodes, gets certificates from Vault, looks at what Nomad has started. */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ADDRESS } from "./machine.ts";
import type { Place, Services } from "./services.ts";
import type { Site } from "./site.ts";

export interface ClientFiles {
  /** Certificate and key. */
  readonly pem: string;
  readonly ca: string;
  readonly serial: string;
}

export class Operator {
  readonly #site: Site;
  readonly #services: Services;
  readonly #files: ClientFiles;

  private constructor(site: Site, services: Services, files: ClientFiles) {
    this.#site = site;
    this.#services = services;
    this.#files = files;
  }

  static async of(site: Site, services: Services): Promise<Operator> {
    return new Operator(site, services, await certificateOf(site, "admin"));
  }

  async ask(place: Place, ...words: readonly string[]): Promise<string> {
    return await askAs(this.#site, this.#files, place, ...words);
  }

  async askAll(...words: readonly string[]): Promise<string[]> {
    return await Promise.all(this.#services.places.map((place) => this.ask(place, ...words)));
  }

  /** The program `ferrite`, as it was installed for the nodes. */
  async ferrite(...words: readonly string[]): Promise<string> {
    const { folder } = this.#site;
    const { pem, ca } = this.#files;
    const where = ["--host", `rediss://${ADDRESS}:${this.#services.places[0].port}`];
    const tls = ["--cacert", ca, "--cert", pem, "--key", pem];
    const program = join(folder, "usr-local", "bin", "ferrite");
    return await this.#site.run(process.execPath, program, ...words, ...where, ...tls);
  }

  async voterCount(): Promise<number> {
    return (await this.ferrite("member", "list", "--json")).split('"voter"').length - 1;
  }

  /** Whether so many nodes are named to clients, and each serves them. */
  async areReady(count: number): Promise<boolean> {
    if (this.#services.places.length !== count) return false;
    // One that has just begun or ended refuses the connection.
    const pings = await this.askAll("PING").catch(() => []);
    return pings.length === count && pings.every((each) => each === "PONG");
  }

  /** Serial numbers of what the nodes show to clients. */
  async serials(): Promise<string[]> {
    const answers = await this.askAll("INFO", "certificates");
    return answers.map((info) => /tls_clients_serial:(\w+)/.exec(info)?.[1] ?? info);
  }

  /** The IDs of those that run and are not being stopped, by default in all groups. */
  async allocations(group?: string): Promise<string[]> {
    const output = await this.#site.run("nomad", "job", "allocs", "-json", "ferrite");
    const all = JSON.parse(output) as readonly Record<string, string>[];
    return all
      .filter((each) => each["ClientStatus"] === "running" && each["DesiredStatus"] === "run")
      .filter((each) => group === undefined || each["TaskGroup"] === group)
      .map((each) => each["ID"])
      .toSorted();
  }

  /** All that the nodes have written to their volumes. */
  dataFiles(): string[] {
    const volumes = join(this.#site.folder, "nomad", "host_volumes");
    return readdirSync(volumes, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
  }
}

/** redis-cli over mutual TLS. */
export async function askAs(
  site: Site,
  { pem, ca }: ClientFiles,
  { port }: Place,
  ...words: readonly string[]
): Promise<string> {
  const where = ["-h", ADDRESS, "-p", String(port)];
  const tls = ["--tls", "--cacert", ca, "--cert", pem, "--key", pem];
  return (await site.run("redis-cli", ...where, ...tls, ...words)).trim();
}

/** As a program or a person gets one. */
export async function certificateOf(site: Site, name: string, file = name): Promise<ClientFiles> {
  const path = `ferrite-pki/issue/client-${name}`;
  const answer = await site.run("vault", "write", "-format=json", path, `common_name=${name}`);
  const { data } = JSON.parse(answer) as { data: Record<string, string> };
  const pem = join(site.folder, `${file}.pem`);
  const ca = join(site.folder, "ca.pem");
  writeFileSync(pem, `${data["certificate"]}\n${data["private_key"]}\n`, { mode: 0o600 });
  writeFileSync(ca, `${data["issuing_ca"]}\n`);
  return { pem, ca, serial: data["serial_number"] };
}
