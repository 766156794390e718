/** For each page of the manual, its prerequisites and the context that its commands need. */
import { PRODUCTION } from "./production-reader.ts";
import type { Reader, Scene } from "./read-page.ts";
import { undoReader } from "./undo-reader.ts";

const DEV_IS_UP = "Ctrl-C stops";
const NODE_IS_UP = "Ready to accept connections";

/**
 * Starts `ferrite dev` with the first node's data at a service's usual path. Other hosts' addresses also reach the
 * first node.
 */
const CLUSTER = `
begin '${DEV_IS_UP}' "ferrite dev --set bind=0.0.0.0 --set protected-mode=no --set audit-anchor-interval-ms=1000"
ln -s "$HOME/.ferrite/node1" /var/lib/ferrite`;

/** `join NAME PORT` starts a node as docs/operating/membership.md describes. It retries until it is invited. */
const JOIN = `
join() {
  ferrite certs node "$1" --ca-dir .ferrite/certs --out "$1-certs" && cat > "$1.conf" <<CONF &&
node-name $1
dir $1
port $2
http-port 0
peers node1=127.0.0.1:16379,node2=127.0.0.1:16479,node3=127.0.0.1:16579
peer-tls-cert-file $1-certs/$1.crt
peer-tls-key-file $1-certs/$1.key
peer-tls-ca-cert-file .ferrite/certs/ca.crt
CONF
  begin 'refuses this node' "ferrite start $1.conf"
}`;

const SENTINEL_LOOP = `for sentinel in sentinel-1 sentinel-2 sentinel-3; do
  redis-cli -h $sentinel -p 26379 sentinel remove mymaster
  redis-cli -h $sentinel -p 26379 sentinel monitor mymaster 10.0.0.11 6379 2
  redis-cli -h $sentinel -p 26379 -x sentinel set mymaster auth-pass < password-file   # if Ferrite has a password
done`;

/** `shard_node NAME PORT FLAGS` starts a node with a certificate from the CA of `ferrite dev`. */
const SHARD_NODE = `
shard_node() {
  local name=$1 port=$2
  ferrite certs node "$name" --ca-dir .ferrite/certs --out "$name-certs" || return
  ferrite start "\${@:3}" --node-name "$name" --dir "$name" --port "$port" --peer-port "1$port" --http-port 0 \\
    --peer-tls-cert-file "$PWD/$name-certs/$name.crt" --peer-tls-key-file "$PWD/$name-certs/$name.key" \\
    --peer-tls-ca-cert-file "$PWD/.ferrite/certs/ca.crt" > "$name.log" 2>&1 &
}
eventually() {
  for _ in {1..240}; do eval "$1" && return; sleep 0.5; done
  tail -n 5 ./*.log
  false
}`;

const SUITE: Scene = { notRun: "a suite itself, run by npm test or npm run test:long" };
const NO_VAULT: Scene = { notRun: "HashiCorp Vault is not on this machine" };
const NO_SYSTEMD: Scene = { notRun: "this machine does not run systemd" };
const NO_REGISTRY: Scene = { notRun: "there is no package registry on this machine" };
const NO_DOCKER = "there is no container engine on this machine";
const NO_KUBERNETES = "this machine has no Kubernetes cluster; deploy/kubernetes/try has one";
const PASSPHRASE = "made-up-test-passphrase";

/**
 * Waits with a linearizable read until a node has caught up, as it would have by the time a person types the next
 * command.
 */
function caughtUp(port: number): Scene {
  return { before: `printf 'ferrite.consistency linearizable\\ndbsize\\n' | redis-cli -p ${port}` };
}

/** Puts the page's program in this language into a file. */
function savedAs(language: string, file: string): string {
  return `sed -n '/^\`\`\`${language}$/,/^\`\`\`$/p' "$PAGE" | sed '1d;$d' > ${file}`;
}

export const READERS: Readonly<Record<string, Reader>> = {
  "README.md": {
    has: 'cd "$CHECKOUT"',
    scenes: {
      "npm start": { printsWhenBegun: DEV_IS_UP },
      "redis-cli -p 6579 get greeting": caughtUp(6579),
      "npm test": { notRun: "it runs this test" },
      "npm start -- --base-port 7379 --data-dir .ferrite-two": { printsWhenBegun: DEV_IS_UP },
      "npm run -s ferrite -- start --data-dir data --port 6779 --http-port 8780": {
        printsWhenBegun: NODE_IS_UP,
      },
    },
  },
  "docs/using/applications.md": { has: CLUSTER },
  "docs/using/sentinel.md": {
    scenes: { "ferrite dev --set sentinel-port=26379": { printsWhenBegun: DEV_IS_UP } },
  },
  "docs/operating/audit-log.md": {
    has: `${CLUSTER}
      ferrite user set alice on nopass +ping
      redis-cli --user alice --pass x --no-auth-warning acl deluser alice
      mkdir archive && cp -r /var/lib/ferrite/audit archive/n1`,
    scenes: {
      "ferrite audit tail --follow": { printsWhenBegun: "acl.setuser" },
      'ferrite audit verify archive/n1 --anchor "$(cat archive/n1.anchor)"': {
        before: `tail -1 archive/n1/*.jsonl | jq -r '"\\(.seq):\\(.hash)"' > archive/n1.anchor`,
      },
    },
  },
  "docs/operating/backups.md": {
    has: `${CLUSTER}${SHARD_NODE}`,
    scenes: {
      "ferrite backup /backups/shop/": {
        // The keys a and b belong to different shards.
        before: `kill -INT %1 && wait %1
          mkdir -p /backups/shop sharded && cd sharded
          begin '${DEV_IS_UP}' 'ferrite dev --shards 2 --nodes 1'
          redis-cli -c set a 1 && redis-cli -c set b 2`,
      },
      "ferrite restore /backups/shop/ --dir b1 --node-name b1 --shard-id 1": {
        after: `shard_node a1 7100
          shard_node b1 7200 --shard-id 1 --first-shard a1=127.0.0.1:17100
          eventually 'ferrite shard add 1 b1 --port 7100' &&
            eventually '[ "$(redis-cli -c -p 7100 get a)$(redis-cli -c -p 7100 get b)" = 12 ]'`,
      },
    },
  },
  "docs/operating/sharing.md": { has: CLUSTER },
  "docs/operating/undo.md": undoReader(DEV_IS_UP),
  "docs/operating/standby.md": {
    has: `begin '${DEV_IS_UP}' 'ferrite dev --set region=east'${SHARD_NODE}
      for n in 1 2 3; do shard_node west$n 710$n --region west --seeds 127.0.0.1:16379; done`,
    // On a busy machine, the new nodes are still starting.
    scenes: { "ferrite status": { before: "eventually 'ferrite status > /dev/null'" } },
  },
  "docs/operating/redis-replicas.md": {
    has: `begin '${NODE_IS_UP}' "ferrite start --data-dir $HOME/.ferrite/node1"
      printf '10.0.0.5 new-server\\n127.0.0.1 node1\\n' >> /etc/hosts
      begin 'Ready to accept' 'redis-server --bind 10.0.0.5 --protected-mode no'
      redis-cli set greeting hello${SHARD_NODE}`,
    scenes: {
      "ferrite import --from redis://new-server --compare": {
        before: "eventually 'redis-cli -h new-server get greeting | grep hello'",
      },
    },
  },
  "docs/operating/certificates.md": {
    has: "mkdir -p /etc/ferrite",
    scenes: {
      "ferrite certs init --out ./certs": { before: "rm -r certs" },
      "ferrite certs init --out /secure/ca --ca-passphrase-file ca.pass": {
        before: `mkdir /secure; (umask 77; echo ${PASSPHRASE} > ca.pass)`,
      },
      "ferrite certs node node1 --ca-dir /secure/ca --out ./certs": {
        before: "rm -r certs",
        answers: PASSPHRASE,
      },
      "ferrite certs gen node1 node2 node3 --discard-ca-key": { before: "rm -r certs" },
      "redis-cli --tls -p 6380 --cacert ca.pem --cert client-app/cert.pem --key client-app/key.pem":
        {
          // Start the page's node with the first command's certificates.
          before: `rm -r certs
            ferrite certs gen node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3 --client app --client ops --out ./certs
            cp -r certs /etc/ferrite/certs
            shown '# node1.conf' | grep -v require-tls > node1.conf
            echo 'tls-bind 0.0.0.0' >> node1.conf
            echo 'tls-auth-clients-user CN' >> node1.conf
            begin '${NODE_IS_UP}' 'ferrite start node1.conf'
            ferrite user set ops on nopass '~*' '&*' +@all
            cd certs`,
        },
      "ferrite certs renew node1 --out ./certs": { before: "cd .." },
      [`for node in node1 node2 node3; do
  scp certs/ca.crl "$node:/etc/ferrite/certs/ca.crl.new"
  ssh "$node" mv /etc/ferrite/certs/ca.crl.new /etc/ferrite/certs/ca.crl
done`]: {
        // All three hosts are this one.
        before: `scp() { cp "$1" "\${2#*:}"; }
          ssh() { "\${@:2}"; }`,
      },
      "ferrite certs show certs": {
        // This performs the last step of "Rotating the CA", and also deploys its files to the node.
        before: `cp new-ca/ca.crt certs/ca.pem
          ferrite certs crl --out new-ca && cp new-ca/ca.crl certs/ca.crl
          cp -r certs/* /etc/ferrite/certs
          app=(--cert certs/client-app/cert.pem --key certs/client-app/key.pem)
          until redis-cli --tls -p 6380 --cacert certs/ca.pem "\${app[@]}" ping; do sleep 0.2; done`,
      },
      "ferrite certs revoke 5f3a0c6b2d9e47f1a8b3c2d1e0f4a596 --out ./certs": {
        notRun: "the serial number is an example",
      },
    },
  },
  "docs/getting-started/migrating-from-redis.md": {
    // One node is enough. The old server listens on a separate address.
    has: `begin '${NODE_IS_UP}' "ferrite start --data-dir $HOME/.ferrite/node1"
      ln -s "$HOME/.ferrite/node1" /var/lib/ferrite
      echo '10.0.0.5 old-server new-server managed-service' >> /etc/hosts
      mkdir -p old /var/lib/redis && echo 'user default on nopass ~* &* +@all' > users.acl
      begin 'Ready to accept' 'redis-server --bind 10.0.0.5 --protected-mode no --aclfile users.acl'
      redis-cli -h old-server set greeting hello
      ssh() { bash -c "\${*:2}"; }`,
    scenes: {
      "ferrite import --from redis://old-server --follow": {
        printsWhenBegun: "all keys are copied",
      },
      "ferrite import --from redis://mymaster --from-sentinel redis://sentinel-1 --follow": {
        notRun: "it needs a Sentinel and an empty cluster, as in test/compat/migration",
      },
      "ferrite import --from redis://old-server --cutover-when switch-now": {
        before: "redis-cli flushall",
        printsWhenBegun: "until switch-now exists",
      },
      "ferrite import --from redis://managed-service --scan": { before: "redis-cli flushall" },
      "ferrite import --from redis://managed-service --scan --cutover-when switch-now": {
        before:
          "redis-cli flushall && redis-cli -h old-server config set notify-keyspace-events AE",
        printsWhenBegun: "until switch-now exists",
      },
      "ferrite import --from redis://old-server/2 --into-db 0 --follow": {
        before: "redis-cli flushall",
        printsWhenBegun: "all keys are copied",
      },
      "ferrite import dump.rdb --db 0 --db 1 --match 'shop:*' --match 'cart:*'": {
        before: "redis-cli -h old-server --rdb dump.rdb",
        after: "ferrite import --from redis://old-server",
      },
      [SENTINEL_LOOP]: {
        notRun: "it needs three Sentinels; test/compat/migration runs these steps",
      },
      "ferrite import /var/lib/redis/appendonlydir": {
        before: `redis-cli flushall && redis-cli -h old-server config set appendonly yes
          for _ in {1..240}; do [ -e appendonlydir/appendonly.aof.manifest ] && break; sleep 0.5; done
          cp -r appendonlydir /var/lib/redis`,
      },
      "ferrite import appendonly.aof": {
        before:
          "redis-cli flushall && cat appendonlydir/*.rdb appendonlydir/*.incr.aof > appendonly.aof",
      },
      "ssh old-server cat /var/lib/redis/dump.rdb | ferrite import -": {
        before: "cp dump.rdb /var/lib/redis",
      },
      "ferrite user import --from redis://old-server --keep-existing": {
        before: `redis-cli -h old-server acl setuser shop on '>shop-password' '~*' +get
          redis-cli acl setuser admin on '>admin-password' '~*' +@all
          redis-cli acl setuser backup on '>backup-password' +ferrite.backup
          redis-cli set kept yes && redis-cli acl list > users-before
          redis-cli -h old-server acl save`,
      },
      "ferrite user import users.acl --keep-existing": {
        after: `redis-cli acl list | grep -v '^user shop ' | diff - users-before &&
          REDISCLI_AUTH=shop-password redis-cli --user shop get kept | grep -x yes`,
      },
      "ferrite export dump.rdb --backup monday.backup": { before: "ferrite backup monday.backup" },
      "ferrite start redis.conf --data-dir /var/lib/ferrite": {
        before: `kill -INT %1 && wait %1
          rm /var/lib/ferrite && cp /etc/redis/redis.conf .`,
        printsWhenBegun: NODE_IS_UP,
      },
    },
  },
  "docs/operating/encryption-at-rest.md": {
    has: "mkdir /etc/ferrite",
    scenes: {
      "vault secrets enable transit": NO_VAULT,
      "vault write transit/keys/ferrite type=aes256-gcm96": NO_VAULT,
      [`vault policy write ferrite-at-rest - <<'POLICY'
path "transit/encrypt/ferrite" { capabilities = ["update"] }
path "transit/decrypt/ferrite" { capabilities = ["update"] }
POLICY`]: NO_VAULT,
      "vault token create -policy=ferrite-at-rest -period=24h -field=token > /etc/ferrite/vault-token":
        NO_VAULT,
    },
  },
  "docs/operating/troubleshooting.md": {
    has: `${CLUSTER}
      mkdir -p /etc/ferrite && cp .ferrite/node2.conf /etc/ferrite/ferrite.conf
      redis-cli acl setuser shop on nopass '~shop:*' +@read +@write`,
    scenes: {
      // The test cluster does not require authentication, so the security check fails.
      "ferrite doctor --security": { isRefused: true },
      "ferrite start --config .ferrite/node3.conf": {
        // Kill the node first, because the page is about a node that is down.
        before: `node3=$(cut -d ' ' -f 1 .ferrite/node3/lock) && kill -9 "$node3" &&
          while kill -0 "$node3" 2> /dev/null; do sleep 0.1; done`,
        printsWhenBegun: NODE_IS_UP,
      },
      "systemctl start ferrite": NO_SYSTEMD,
      "journalctl -u ferrite -n 20": NO_SYSTEMD,
      "ferrite user explain shop set prices:1 0": { isRefused: true },
    },
  },
  "docs/getting-started/quickstart.md": {
    has: 'cd "$CHECKOUT"',
    scenes: {
      "npm start": { printsWhenBegun: DEV_IS_UP },
      "redis-cli -p 6579 get greeting": caughtUp(6579),
      "ferrite status --port 6479": { isRefused: true },
      "ferrite start --data-dir restored --set node-name=restored --port 6779 --http-port 8780": {
        printsWhenBegun: NODE_IS_UP,
      },
    },
  },
  "docs/concepts/gossip.md": { has: CLUSTER },
  "docs/reference/http-api.md": { has: CLUSTER },
  "docs/getting-started/installing.md": {
    scenes: {
      "npm install ./ferrite-server-0.5.0.tgz": NO_REGISTRY,
      "npx ferrite dev": {
        // Create the link that an installation leaves for npx.
        before: `mkdir -p node_modules/.bin && ln -s "$(command -v ferrite)" node_modules/.bin`,
        printsWhenBegun: DEV_IS_UP,
      },
      "npm install git+https://git.example.org/ferrite.git": NO_REGISTRY,
      "ferrite completion fish > ~/.config/fish/completions/ferrite.fish": {
        before: "mkdir -p ~/.config/fish/completions",
      },
      "pnpm add --allow-build='!msgpackr-extract' --allow-build='ferrite-server@git+https://git.example.org/ferrite.git#<commit>' git+https://git.example.org/ferrite.git":
        NO_REGISTRY,
    },
  },
  "docs/operating/kubernetes.md": {
    lacks: { docker: NO_DOCKER, helm: NO_KUBERNETES, kubectl: NO_KUBERNETES },
    scenes: {
      [`for number in 0 1 2; do
  kubectl -n ferrite patch pvc "data-ferrite-$number" -p '{"spec":{"resources":{"requests":{"storage":"20Gi"}}}}'
done`]: { notRun: NO_KUBERNETES },
      [`kubectl -n ferrite exec ferrite-0 -- ferrite shard remove 2 &&
  kubectl -n ferrite delete statefulset,pvc -l app.kubernetes.io/name=ferrite-s2,app.kubernetes.io/instance=ferrite &&
  helm upgrade ferrite deploy/helm/ferrite --namespace ferrite --reuse-values --set shards=2`]: {
        // With a failing kubectl, the commands must delete nothing. deploy/kubernetes/try runs them against a real cluster.
        before: 'kubectl() { echo "$*" >> calls; false; }',
        isRefused: true,
        after: "! grep delete calls",
      },
    },
  },
  "docs/operating/membership.md": {
    has: `${CLUSTER}${JOIN}`,
    scenes: {
      "ferrite member add node4": { before: "join node4 6679" },
      // This command is refused, because the test's members are not named like pods.
      "ferrite member shrink 3": { isRefused: true },
      "ferrite member replace node2 --by node5": { before: "join node5 6779" },
      "ferrite member cancel": { before: "ferrite member add node6 --no-wait" },
    },
  },
  "docs/operating/sharding.md": {
    has: SHARD_NODE,
    scenes: {
      "ferrite dev --shards 2": { printsWhenBegun: DEV_IS_UP },
      "ferrite shard rebalance --dry-run": {
        // The page's settings, with this machine's addresses.
        before: `shown 'shard-id 2' | sed -E 's/10.0.0.([123]):16379/127.0.0.1:16@\\179/g; s/@1/3/; s/@2/4/; s/@3/5/' > shard.conf
          grep '^cluster-token' .ferrite/node1.conf >> shard.conf
          echo 'peers node7=127.0.0.1:17700,node8=127.0.0.1:17800,node9=127.0.0.1:17900' >> shard.conf
          for n in 7 8 9; do shard_node node$n 7\${n}00 --config shard.conf; done
          eventually 'ferrite shard list | grep "^2 *joined"'`,
      },
      "ferrite shard rebalance": { after: "ferrite shard list | grep '^2 *joined *546'" },
      "ferrite shard remove 1": {
        after: `ferrite shard list | grep -c 'joined *8192' | grep -x 2 &&
          redis-cli -c get greeting | grep -x hello`,
      },
    },
  },
  "docs/operating/tiering.md": {
    // The cluster is a cache that holds more than the page's `maxmemory`.
    has: `${CLUSTER}${SHARD_NODE}
      redis-cli config set maxmemory-policy allkeys-lru
      for n in {1..560}; do echo "setrange key:$n 1000000 x"; done | redis-cli > /dev/null`,
    scenes: {
      "redis-cli info tiering": {
        after: `eventually '(( $(redis-cli info memory | grep -oP "^used_memory:\\K[0-9]+") < 480 * 2 ** 20 ))' &&
          redis-cli info tiering | grep 'cold_keys:[1-9]' && redis-cli dbsize | grep -x 560`,
      },
    },
  },
  "docs/operating/monitoring.md": {
    has: CLUSTER,
    scenes: {
      "ferrite status --watch": { printsWhenBegun: "every 2 s" },
      "redis-cli monitor": { printsWhenBegun: "OK" },
    },
  },
  "docs/operating/nomad.md": {
    notRun: "Nomad and Vault are not on this machine; deploy/nomad/try does it with them",
  },
  "docs/concepts/testing.md": {
    scenes: {
      "pnpm sim --seeds 20000 --jobs 2": SUITE,
      "pnpm sim --seed 6 --trace": SUITE,
      "pnpm sim --seed 6 --shrink": SUITE,
      "pnpm sim --canary lose-vote": SUITE,
      "pnpm chaos --minutes 10": SUITE,
      "pnpm chaos --minutes 10 --nodes 5 --seed 7": SUITE,
      "pnpm chaos --faults partition,kill-leader": SUITE,
      "pnpm chaos --network namespaces": SUITE,
      "pnpm chaos --reads session": SUITE,
      "pnpm chaos --minutes 0.2 --canary lost-write": SUITE,
      "FERRITE_ROTATION_SECONDS=120 FERRITE_ROTATION_RATE=11000 pnpm security test/security/tls-rotation":
        SUITE,
    },
  },
  "docs/getting-started/production.md": PRODUCTION,
  "docs/operating/running.md": {
    lacks: { docker: NO_DOCKER },
    scenes: {
      "useradd --system ferrite": NO_SYSTEMD,
      "cp deploy/systemd/ferrite.service /etc/systemd/system/": NO_SYSTEMD,
      "systemctl enable --now ferrite": NO_SYSTEMD,
      "systemctl status ferrite": NO_SYSTEMD,
      "systemctl reload ferrite": NO_SYSTEMD,
    },
  },
  "docs/operating/upgrading.md": {
    has: CLUSTER,
    scenes: {
      "systemctl stop ferrite": NO_SYSTEMD,
      "npm install --global ./ferrite-server-0.5.0.tgz": NO_REGISTRY,
      "systemctl start ferrite": NO_SYSTEMD,
    },
  },
  "docs/using/semantic-cache.md": {
    has: CLUSTER,
    scenes: {
      "python3 answer.py": { before: savedAs("python", "answer.py") },
      "node --experimental-strip-types stream.mts": { before: savedAs("ts", "stream.mts") },
    },
  },
  "docs/using/search.md": { has: CLUSTER },
  "docs/using/aggregation.md": { has: CLUSTER },
  "docs/using/json.md": { has: CLUSTER },
  "docs/using/vector-sets.md": {
    has: CLUSTER,
    scenes: { "redis-cli -p 6479 vsim films ele Alien count 2 withscores": caughtUp(6479) },
  },
  "docs/operating/security.md": {
    has: CLUSTER,
    scenes: {
      // This section assumes that the default user is still enabled.
      "redis-cli client list": {
        before: "ferrite user set --user admin --login-password-file admin.secret default on",
      },
    },
  },
  "docs/operating/users.md": {
    has: `${CLUSTER}
      redis-cli acl setuser shop on '>pw' '~shop:*' +@read +@write -@dangerous`,
    lacks: { kubectl: NO_KUBERNETES, nomad: "Nomad is not on this machine" },
    scenes: {
      "ferrite user recover admin --config /etc/ferrite/ferrite.conf > admin.secret": {
        before: `mkdir -p /etc/ferrite && cp .ferrite/node2.conf /etc/ferrite/ferrite.conf
          redis-cli acl setuser default off`,
      },
      "redis-cli --user shop --askpass get shop:1": { answers: "pw" },
      "ferrite user explain shop set prices:1 0": { isRefused: true },
    },
  },
};
