/** The RESP server: adds the listeners, the connections and the periodic checks to the state that the connections share. */
import { ConnectionHost, type HostOptions } from "./client/connection-host.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { everyInterval } from "../../platform/os/shared-wakes.ts";
import { ConnectedClients, type PartingLimits } from "./connection/connected-clients.ts";
import { AdmissionControl } from "./client/admission-control.ts";
import { Acceptor, type AcceptorOptions } from "./listeners/acceptor.ts";
import type { ClientView } from "../../security/client/client-view.ts";
import { usedMemoryBytes } from "../commands/server/memory/memory-figures.ts";
import type { UserAccount } from "../monitoring/user-accounts.ts";
import { memoryRefusal } from "./dispatch/refusals.ts";
import { serveKeyUsage } from "./dispatch/key-usage.ts";
import type { ListenAddress } from "./listeners/listeners.ts";

/** The interval for checking idle and closing clients, and for sampling rates. */
const HOUSEKEEPING_INTERVAL_MS = 250;

export class RespServer extends ConnectionHost {
  readonly connected: ConnectedClients = new ConnectedClients(this);
  readonly admissionControl: AdmissionControl = new AdmissionControl(this, this.connected.byId);
  readonly acceptor: Acceptor;
  #endHousekeeping: () => void = () => undefined;

  constructor(options: HostOptions & AcceptorOptions) {
    super(options);
    this.acceptor = new Acceptor(this, this.connected.byId, options);
    serveKeyUsage(this);
  }

  /** Starts listening and returns the addresses of the plaintext port. Throws a ServerError if a listener cannot open. */
  async start(): Promise<readonly ListenAddress[]> {
    const addresses = await this.acceptor.listeners.open(this.config());
    // As in Redis, the TLS port is reported if there is no plaintext port.
    this.tcpPort = [...addresses, ...this.acceptor.listeners.tlsAddresses].at(0)?.port ?? 0;
    this.#endHousekeeping = everyInterval(HOUSEKEEPING_INTERVAL_MS, () => this.runMaintenance());
    return addresses;
  }

  /** Stops accepting connections, finishes pending requests and closes all clients. */
  async stop(limits: PartingLimits = this.limits): Promise<void> {
    this.acceptor.listeners.close();
    this.#endHousekeeping();
    this.tracking.redirects.stop();
    await this.connected.end(limits);
  }

  override applyConfig(config: NodeConfig, changed: ReadonlySet<keyof NodeConfig>): void {
    super.applyConfig(config, changed);
    if (changed.has("protectedMode")) this.connected.review();
    this.acceptor.applyConfig(changed);
  }

  removed(connection: ClientView): void {
    this.connected.byId.delete(connection.id);
    this.admissionControl.left(connection.id);
    this.parted(connection);
  }

  /**
   * Sends the replies that applying has produced, one socket write per client. Call it after each slice of applied
   * entries.
   */
  flush(): void {
    this.sentinel.checkLeader();
    this.flushRound.end();
  }

  /** Runs the periodic checks. `start` schedules it every 250 ms. */
  runMaintenance(): void {
    this.statistics.sample(this.clock.nowMs());
    this.watch.runMaintenance();
    this.accounts.runMaintenance();
    this.peakMemoryBytes = Math.max(this.peakMemoryBytes, usedMemoryBytes(this));
    this.connected.closeOverdue();
    this.connected.checkPartition(this.readiness.isCutOff());
    this.sentinel.runMaintenance(HOUSEKEEPING_INTERVAL_MS);
    this.pubsub.runMaintenance();
    this.otherNodes.runMaintenance();
    this.tracking.runMaintenance();
    this.acceptor.tls?.runMaintenance();
  }

  get clientCount(): number {
    return this.connected.byId.size;
  }

  clients(): Iterable<ClientView> {
    return this.connected.present();
  }

  userAccounts(): readonly UserAccount[] {
    for (const connection of this.connected.byId.values()) connection.updateAccount();
    return this.accounts.all();
  }

  memoryRefusal(): string | null {
    return memoryRefusal(this);
  }

  clientById(id: number): ClientView | undefined {
    const client = this.connected.byId.get(id);
    return client?.hasParted === true ? undefined : client;
  }

  protected countOverTls(): number {
    return this.connected.byId.values().reduce((sum, { tls }) => sum + Number(tls !== null), 0);
  }

  protected closeSockets(): void {
    this.tracking.redirects.abandon();
    for (const client of this.connected.present()) if (!client.isOverHttp) client.close(false);
  }
}
