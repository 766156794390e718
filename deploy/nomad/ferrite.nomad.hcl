# Three Ferrite nodes with certificates and keys from Vault. For requirements and usage, see docs/operating/nomad.md.
# The Nomad clients need client.hcl. Without it, an outage of Vault or of the Nomad servers stops every node.

variable "shards" {
  description = "Number of shards, each a task group. Above 1, clients need cluster mode. Run `ferrite shard remove` before you lower it."
  type        = number
  default     = 1

  validation {
    condition     = var.shards >= 1 && var.shards <= 256 && floor(var.shards) == var.shards
    error_message = "The number of shards must be a whole number from 1 to 256."
  }
}

variable "count" {
  description = "Number of nodes in each shard. Raise it to grow the cluster; docs/operating/nomad.md describes how to shrink it."
  type        = number
  default     = 3
}

variable "founders" {
  description = "Number of founding members. Do not change it once the cluster has formed; later nodes join."
  type        = number
  default     = 3
}

variable "region" {
  description = "The nodes' `region` setting, for a standby. It also fixes the peer ports. It does not select the Nomad region."
  type        = string
  default     = ""
}

variable "seeds" {
  description = "For each shard, the comma-separated peer addresses of its nodes in other regions. A shard with seeds never forms a cluster."
  type        = list(string)
  default     = []
}

variable "node_prefix" {
  description = "Start of the node names. Each region needs its own, such as ferrite-west. Do not change it later."
  type        = string
  default     = "ferrite"

  validation {
    condition     = var.node_prefix == "ferrite" || substr(var.node_prefix, 0, 8) == "ferrite-"
    error_message = "The prefix must start with ferrite-, because Vault issues certificates only for such names."
  }
}

variable "datacenters" {
  type    = list(string)
  default = ["*"]
}

variable "port" {
  description = "TLS port for Redis clients on every machine, plus the shard's ID. 0 lets Nomad pick a free port and publish it in the service `ferrite`."
  type        = number
  default     = 6380
}

variable "cluster_client_port" {
  description = "TLS port of the first shard for clients in Redis Cluster mode, usually 7380. They need it unless the cluster is sharded. 0 disables it."
  type        = number
  default     = 0
}

variable "announce_cluster_mode" {
  description = "Serve clients in Redis Cluster mode on `port` too, while they move to `cluster_client_port`."
  type        = bool
  default     = false
}

variable "sentinel_port" {
  description = "TLS port for Sentinel clients on every machine, usually 26380. 0 disables it, and so does sharding."
  type        = number
  default     = 0
}

variable "sentinel_master_name" {
  description = "Master name that Sentinel clients ask for."
  type        = string
  default     = "mymaster"
}

variable "one_node_per_machine" {
  description = "Place each node on a different machine. Set this to false only for experiments."
  type        = bool
  default     = true
}

variable "command" {
  description = "Path of the program as seen by the task. Nomad makes the host's /usr available to tasks."
  type        = string
  default     = "/usr/local/bin/ferrite"
}

variable "volume" {
  description = "Base name of the data volumes. Node 0 uses this name followed by [0], and node 0 of shard 1 this name followed by -s1[0]."
  type        = string
  default     = "ferrite-data"
}

variable "vault_address" {
  description = "Address at which the nodes reach Vault for encryption at rest. http:// is allowed only on the same machine."
  type        = string
  default     = "https://vault.service.consul:8200"
}

variable "vault_ca_file" {
  description = "CA certificate for verifying Vault, as seen by the task. If empty, the CAs that Node.js trusts are used."
  type        = string
  default     = ""
}

variable "certificate_ttl" {
  description = "Validity of node certificates. They are renewed when about a tenth of it is left."
  type        = string
  default     = "72h"
}

variable "memory" {
  description = "Memory for each node, in MB."
  type        = number
  default     = 1024
}

variable "maxmemory" {
  description = "Memory limit for keys, values and search indexes, such as 512mb. If empty, half of `memory`. With 0, data can grow until Nomad kills all nodes at once."
  type        = string
  default     = ""
}

variable "maxdisk" {
  description = "Quota for the values that move to disk at maxmemory, such as 20gb. If empty, all data stays in memory."
  type        = string
  default     = ""
}

locals {
  # The first shard has the names of an unsharded cluster, so raising `shards` keeps its allocations and volumes.
  suffixes = [for id in range(var.shards) : id == 0 ? "" : "-s${id}"]
  # A list that lacks a shard is an error, because that shard would form a cluster of its own.
  seeds = [for id in range(var.shards) : length(var.seeds) == 0 ? "" : var.seeds[id]]
}

job "ferrite" {
  datacenters = var.datacenters

  # Update one node at a time, and continue only when it serves clients again.
  update {
    max_parallel     = 1
    health_check     = "checks"
    min_healthy_time = "10s"
    healthy_deadline = "10m"
    # Longer than healthy_deadline.
    progress_deadline = "20m"
    # A failed update is rolled back the same way. The previous version can still read the data: docs/operating/upgrading.md.
    # With shards it is not, because the previous job may lack a shard that already owns slots.
    auto_revert = var.shards == 1
  }

  # Drain machines one node at a time too.
  migrate {
    max_parallel     = 1
    health_check     = "checks"
    min_healthy_time = "10s"
    healthy_deadline = "10m"
  }

  dynamic "group" {
    for_each = local.suffixes
    iterator = shard
    labels   = ["ferrite${shard.value}"]

    content {
      count = var.count

      constraint {
        distinct_hosts = var.one_node_per_machine
      }

      # A stopping node is deregistered first. Clients have this long to move to another node.
      shutdown_delay = "5s"

      # Keep restarting a failed node, with increasing delays, because its data is on its volume.
      restart {
        attempts = 3
        interval = "5m"
        delay    = "5s"
        mode     = "fail"
      }
      reschedule {
        delay          = "10s"
        delay_function = "exponential"
        max_delay      = "5m"
        unlimited      = true
      }

      volume "data" {
        type      = "host"
        source    = "${var.volume}${shard.value}"
        per_alloc = true
        # Nomad plans the replacement while the old allocation still runs, and would deny it a single-writer volume. The replacement
        # starts only after the old one has exited, and a node also locks its data directory.
        access_mode     = "single-node-multi-writer"
        attachment_mode = "file-system"
      }

      network {
        port "redis" {
          static = var.port == 0 ? 0 : var.port + shard.key
        }
        # With fixed peer ports, shards and regions find each other after a restart even while the Nomad servers are down.
        port "peer" {
          static = (var.shards == 1 && var.region == "") || var.port == 0 ? 0 : var.port + 10000 + shard.key
        }
        port "gossip" {}
        port "http" {}

        dynamic "port" {
          for_each = var.cluster_client_port == 0 || shard.key > 0 ? [] : [var.cluster_client_port]
          labels   = ["cluster"]
          content {
            static = port.value
          }
        }

        dynamic "port" {
          for_each = var.sentinel_port == 0 || var.shards > 1 ? [] : [var.sentinel_port]
          labels   = ["sentinel"]
          content {
            static = port.value
          }
        }
      }

      service {
        name     = "ferrite${shard.value}"
        provider = "nomad"
        port     = "redis"
        tags     = ["${NOMAD_ALLOC_INDEX}"]

        check {
          name     = "serves clients"
          type     = "http"
          port     = "http"
          path     = "/readyz"
          interval = "5s"
          timeout  = "10s"
        }
      }

      # Peer discovery, which includes nodes that are not ready yet.
      service {
        name     = "ferrite${shard.value}-peer"
        provider = "nomad"
        port     = "peer"
        tags     = var.shards == 1 ? null : ["${NOMAD_ALLOC_INDEX}"]
      }

      service {
        name     = "ferrite${shard.value}-http"
        provider = "nomad"
        port     = "http"

        check {
          name     = "is alive"
          type     = "http"
          path     = "/livez"
          interval = "10s"
          timeout  = "20s"

          check_restart {
            limit = 3
            grace = "5m"
          }
        }
      }

      task "ferrite" {
        driver = "exec"
        user   = "nobody"

        config {
          command = var.command
          args    = ["start", "${NOMAD_TASK_DIR}/ferrite.conf"]
          # The node needs no capabilities.
          cap_drop = ["all"]
        }

        resources {
          cpu    = 500
          memory = var.memory
        }

        # A shutdown takes at most 25 s, and usually half a second.
        kill_timeout = "30s"

        volume_mount {
          volume      = "data"
          destination = "/data"
        }

        # Nomad writes and renews the Vault token in secrets/vault_token; the node reads it at every use.
        vault {
          role        = "ferrite-node"
          env         = false
          change_mode = "noop"
        }

        # The certificate and key come from one Vault response and share one file. The node reloads it automatically.
        template {
          destination = "${NOMAD_SECRETS_DIR}/node.pem"
          perms       = "0400"
          # The user nobody, which the task runs as.
          uid         = 65534
          change_mode = "noop"
          data        = <<-EOF
            {{ with pkiCert "ferrite-pki/issue/node" (env "NOMAD_ALLOC_INDEX" | printf "common_name=${var.node_prefix}${shard.value}-%s") (env "NOMAD_IP_redis" | printf "ip_sans=%s") "ttl=${var.certificate_ttl}" }}
            {{ .Cert }}
            {{ .CA }}
            {{ .Key }}
            {{ end }}
          EOF
        }

        # The CAs for verifying nodes and clients. If the chain contains a second CA, both are trusted.
        template {
          destination = "${NOMAD_SECRETS_DIR}/ca.pem"
          change_mode = "noop"
          data        = <<-EOF
            {{ with secret "ferrite-pki/cert/ca_chain" }}{{ .Data.ca_chain }}{{ end }}
          EOF
        }

        # The revocation list of each CA.
        template {
          destination = "${NOMAD_SECRETS_DIR}/crl.pem"
          change_mode = "noop"
          data        = <<-EOF
            {{ range secrets "ferrite-pki/issuers" }}
            {{ with secret (printf "ferrite-pki/issuer/%s/crl" .) }}{{ .Data.crl }}{{ end }}
            {{ end }}
          EOF
        }

        template {
          destination = "${NOMAD_TASK_DIR}/seeds"
          change_mode = "noop"
          data        = <<-EOF
            {{ range nomadService "ferrite${shard.value}-peer" }}
            {{ .Address }}:{{ .Port }}
            {{ end }}
          EOF
        }

        # Where a further shard finds the first one. The node rereads this file, whereas a change in ferrite.conf restarts it.
        dynamic "template" {
          for_each = shard.key == 0 ? [] : [shard.key]
          content {
            destination = "${NOMAD_TASK_DIR}/first-shard"
            change_mode = "noop"
            data        = <<-EOF
              {{ range $node := nomadService "ferrite-peer" }}{{ range .Tags }}
              ${var.node_prefix}-{{ . }}={{ $node.Address }}:{{ $node.Port }}
              {{ end }}{{ end }}
            EOF
          }
        }

        # If Vault knows that this shard has formed, this file serves as the `founded-file`, so that new machines form no empty cluster.
        template {
          destination = "${NOMAD_TASK_DIR}/founded"
          env         = true
          change_mode = "noop"
          data        = <<-EOF
            {{ if secrets "ferrite-founded" | contains "${var.node_prefix}${shard.value}" }}
            FERRITE_FOUNDED_FILE={{ env "NOMAD_TASK_DIR" }}/founded
            {{ end }}
          EOF
        }

        # Keep the default change_mode here. If every template were "noop", a Nomad client that runs out of retries would leave
        # the node running but stop renewing its certificate and revocation lists.
        template {
          destination = "${NOMAD_TASK_DIR}/ferrite.conf"
          data        = <<-EOF
            node-name ${var.node_prefix}${shard.value}-{{ env "NOMAD_ALLOC_INDEX" }}${var.region == "" ? "" : "\nregion ${var.region}"}
            dir /data
            maxmemory ${var.maxmemory == "" ? format("%dmb", floor(var.memory / 2)) : var.maxmemory}
            ${var.maxdisk == "" ? "" : "maxdisk ${var.maxdisk}"}

            # Clients connect only over TLS and authenticate with certificates.
            port 0
            tls-port {{ env "NOMAD_PORT_redis" }}
            tls-bind {{ env "NOMAD_IP_redis" }}
            client-announce {{ env "NOMAD_ADDR_redis" }}
            tls-cert-file {{ env "NOMAD_SECRETS_DIR" }}/node.pem
            tls-key-file {{ env "NOMAD_SECRETS_DIR" }}/node.pem
            tls-ca-cert-file {{ env "NOMAD_SECRETS_DIR" }}/ca.pem
            tls-crl-file {{ env "NOMAD_SECRETS_DIR" }}/crl.pem
            tls-auth-clients-user CN
            ${var.cluster_client_port == 0 || shard.key > 0 ? "" : "cluster-client-tls-port ${var.cluster_client_port}"}
            ${var.announce_cluster_mode ? "announce-cluster-mode yes" : ""}
            ${var.sentinel_port == 0 || var.shards > 1 ? "" : "sentinel-tls-port ${var.sentinel_port}"}
            ${var.sentinel_port == 0 || var.shards > 1 ? "" : "sentinel-master-name ${var.sentinel_master_name}"}
            # `admin` has no password and can log in only with a certificate.
            user default off
            user admin on ~* &* +@all

            # Peer connections.
            peer-bind {{ env "NOMAD_IP_peer" }}
            peer-port {{ env "NOMAD_PORT_peer" }}
            gossip-port {{ env "NOMAD_PORT_gossip" }}
            seeds-file {{ env "NOMAD_TASK_DIR" }}/seeds
            ${local.seeds[shard.key] != "" ? "seeds ${local.seeds[shard.key]}" : "expected-members ${var.founders}"}
            founded-file {{ env "NOMAD_ALLOC_DIR" }}/data/founded
            member-join auto${shard.key > 0 ? "\nshard-id ${shard.key}\nfirst-shard-file {{ env \"NOMAD_TASK_DIR\" }}/first-shard" : var.shards > 1 ? "\nshards ${var.shards}" : ""}
            cluster-token {{ env "NOMAD_NAMESPACE" }}/{{ env "NOMAD_JOB_NAME" }}

            http-bind {{ env "NOMAD_IP_http" }}
            http-port {{ env "NOMAD_PORT_http" }}

            at-rest-encryption yes
            at-rest-vault-address ${var.vault_address}
            at-rest-vault-transit-key ferrite
            at-rest-vault-token-file {{ env "NOMAD_SECRETS_DIR" }}/vault_token
            at-rest-vault-ca-cert-file "${var.vault_ca_file}"
          EOF
        }
      }

      # Waits until the node is ready, records in Vault that its shard has formed, and exits.
      task "founded" {
        driver = "exec"
        user   = "nobody"

        lifecycle {
          hook = "poststart"
        }

        config {
          command  = "/usr/bin/env"
          args     = ["node", "${NOMAD_TASK_DIR}/record.mjs"]
          cap_drop = ["all"]
        }

        env {
          READY_URL           = "http://${NOMAD_ADDR_http}/readyz"
          RECORD_URL          = "${var.vault_address}/v1/ferrite-founded/${var.node_prefix}${shard.value}"
          NODE_EXTRA_CA_CERTS = var.vault_ca_file
        }

        resources {
          cpu    = 20
          memory = 96
        }

        vault {
          role        = "ferrite-founded"
          env         = false
          change_mode = "noop"
        }

        template {
          destination = "${NOMAD_TASK_DIR}/record.mjs"
          data        = <<-EOF
            import { readFileSync } from "node:fs";
            import { setTimeout as sleep } from "node:timers/promises";
            const { READY_URL, RECORD_URL, NOMAD_SECRETS_DIR } = process.env;
            for (;; await sleep(2000)) {
              // A node that is starting refuses the connection.
              if (!(await fetch(READY_URL).then(({ ok }) => ok, () => false))) continue;
              try {
                const headers = { "x-vault-token": readFileSync(NOMAD_SECRETS_DIR + "/vault_token", "utf8") };
                const response = await fetch(RECORD_URL, { method: "PUT", headers, body: '{"founded":"yes"}' });
                if (response.ok) break;
                throw new Error(await response.text());
              } catch (error) {
                console.error("cannot record that the cluster exists; trying again", error);
              }
            }
          EOF
        }
      }
    }
  }
}
