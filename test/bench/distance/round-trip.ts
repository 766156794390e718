/** Measures the round-trip time through a proxy like those between the servers. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { median } from "../statistics.ts";
import { DelayProxy, type Delay } from "./delay-proxy.ts";

const TRIPS = 31;

export async function roundTripMs(delay: Delay): Promise<number> {
  const echo = createServer({ noDelay: true }, (socket) => socket.pipe(socket));
  await once(echo.listen(0, "127.0.0.1"), "listening");
  const proxy = await DelayProxy.before((echo.address() as AddressInfo).port, delay);
  const socket = connect({ host: "127.0.0.1", port: proxy.port, noDelay: true });
  try {
    const times: number[] = [];
    for (let trip = 0; trip < TRIPS; trip++) {
      const sinceMs = performance.now();
      socket.write("x");
      await once(socket, "data");
      times.push(performance.now() - sinceMs);
    }
    return median(times);
  } finally {
    socket.destroy();
    await proxy.close();
    echo.close();
  }
}
