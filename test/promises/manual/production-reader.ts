/** Runs the production setup with the installed package, on six servers in network namespaces (servers.sh). */
import type { Reader } from "./read-page.ts";

const SERVERS = '"$CHECKOUT/test/promises/manual/servers.sh"';

/**
 * A cluster client connects to every announced address, and Node.js checks each against the node's certificate. By default,
 * ioredis allows only one second for the handshake, the first login and the slot map.
 */
const VERIFYING_CLIENT = `node --input-type=module --eval '
  import { readFileSync as read } from "node:fs";
  import { createRequire } from "node:module";
  const { Cluster } = createRequire(process.env.CHECKOUT + "/test/")("ioredis");
  const tls = { ca: read("certs/ca.pem"), cert: read("certs/client-app/cert.pem"), key: read("certs/client-app/key.pem") };
  const redisOptions = { tls, username: "app", password: read("secrets/app.password", "utf8").trim() };
  const options = { redisOptions, scaleReads: "all", clusterRetryStrategy: null, slotsRefreshTimeout: 30_000 };
  const cluster = new Cluster([{ host: "10.1.0.2", port: 7380 }], options);
  await cluster.set("promoted", "yes");
  const values = await Promise.all(cluster.nodes("all").map((node) => node.get("greeting")));
  cluster.disconnect();
  console.log(values.join());
' | grep -x hello,hello,hello`;

function restorable(address: string, region: string): string {
  const backups = `/servers/${address}/var/lib/ferrite-backups/${region}/`;
  return `eventually 'ferrite backup verify ${backups} --key-file secrets/backup.key'`;
}

export const PRODUCTION: Reader = {
  needsPackage: true,
  has: `${SERVERS} create 10.{0,1}.0.{1,2,3}
    ln -sf "$INSTALLED" /usr/local/bin/ferrite
    [ -e /usr/local/bin/node ] || cp "$(command -v node)" /usr/local/bin/
    PATH=/usr/local/bin:$PATH
    eventually() {
      for _ in {1..100}; do eval "$1" && return; sleep 1; done
      tail -n 5 /servers/*/var/lib/*.log
      false
    }`,
  scenes: {
    "ferrite doctor --security --strict": {
      after: `${restorable("10.0.0.3", "main")} &&
        suggested=$(ferrite doctor --security --json | grep -oE 'ferrite backup verify /[^"]+' | sort -u) &&
        ssh root@10.0.0.3 "$suggested" | grep intact`,
    },
    "ferrite member add west1 west2 west3 --learner": {
      after: restorable("10.1.0.1", "west"),
    },
    'ssh root@10.1.0.1 runuser -u ferrite -- ferrite standby promote --config /etc/ferrite/ferrite.conf --yes-i-give-up-the-other-members "$CLUSTER_ID"':
      {
        before: `CLUSTER_ID=$(ferrite status | grep -oEm 1 '[0-9a-f]{8}-[0-9a-f-]{27}')
          ${SERVERS} crash 10.0.0.{1,2,3}
          sleep 3`,
        after: VERIFYING_CLIENT,
      },
    "scp -r west1 root@10.1.0.1: && ssh root@10.1.0.1 sh west1/install.sh": {
      after: `eventually 'openssl s_client -connect 10.1.0.1:6380 2>&1 | openssl x509 | cmp - certs/west1/cert.pem' &&
        ferrite doctor --security --strict --host west1 &&
        scp -r west2 root@10.1.0.1: && ssh root@10.1.0.1 sh west2/install.sh 2>&1 | grep 'another node or cluster'`,
    },
  },
};
