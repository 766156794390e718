# Three nodes of Ferrite, with certificates and keys from Vault. What it needs and how it is run: docs/operating/nomad.md.

variable "count" {
  description = "Nodes that are started. Raise it to grow; docs/operating/nomad.md says how to shrink."
  type        = number
  default     = 3
}

variable "founders" {
  description = "Nodes that form the cluster. Leave it as it is once they have: later ones join."
  type        = number
  default     = 3
}

variable "datacenters" {
  type    = list(string)
  default = ["*"]
}

variable "port" {
  description = "Port for Redis clients, over TLS, on every machine. 0: whichever Nomad finds free, told by the service `ferrite`."
  type        = number
  default     = 6380
}

variable "one_node_per_machine" {
  description = "No two nodes on one machine. Only to try things out are there reasons for false."
  type        = bool
  default     = true
}

variable "command" {
  description = "The program, as tasks see it: Nomad shows them /usr of the machine."
  type        = string
  default     = "/usr/local/bin/ferrite"
}

variable "volume" {
  description = "Node 0 keeps its data on the volume of this name with [0] behind it, and so on."
  type        = string
  default     = "ferrite-data"
}

variable "vault_address" {
  description = "Where the nodes themselves reach Vault, for the key of their data. http:// only on the same machine."
  type        = string
  default     = "https://vault.service.consul:8200"
}

variable "vault_ca_file" {
  description = "The authority of Vault's own certificate, as tasks see it. Empty: one that Node.js knows."
  type        = string
  default     = ""
}

variable "certificate_ttl" {
  description = "How long certificates of nodes are good. A new one comes when about a tenth of it is left."
  type        = string
  default     = "72h"
}

variable "memory" {
  description = "MB for each node."
  type        = number
  default     = 1024
}

variable "maxmemory" {
  description = "For keys and values, such as 512mb: half of `memory` fits. With 0 they grow until Nomad ends the nodes, all at once."
  type        = string
  default     = "0"
}

job "ferrite" {
  datacenters = var.datacenters

  # One node after the other, and the next one only when clients are served by it again.
  update {
    max_parallel     = 1
    health_check     = "checks"
    min_healthy_time = "10s"
    healthy_deadline = "10m"
    # Longer than healthy_deadline.
    progress_deadline = "20m"
    # The version before, by the same way. Its data stay readable: docs/operating/upgrading.md.
    auto_revert = true
  }

  # The same when machines are drained.
  migrate {
    max_parallel     = 1
    health_check     = "checks"
    min_healthy_time = "10s"
    healthy_deadline = "10m"
  }

  group "ferrite" {
    count = var.count

    constraint {
      distinct_hosts = var.one_node_per_machine
    }

    # A node that is to stop leaves the services first. Clients have this long to go elsewhere.
    shutdown_delay = "5s"

    # A node is not given up, its data are on its volume: it is started again, less and less often.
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
      source    = var.volume
      per_alloc = true
      # Nomad plans a successor while the node before still runs, and refuses it a volume with a single writer. It is started when
      # the other has ended; a node locks its data besides.
      access_mode     = "single-node-multi-writer"
      attachment_mode = "file-system"
    }

    network {
      port "redis" {
        static = var.port
      }
      port "peer" {}
      port "gossip" {}
      port "http" {}
    }

    service {
      name     = "ferrite"
      provider = "nomad"
      port     = "redis"
      tags     = ["${NOMAD_ALLOC_INDEX}"]

      check {
        name     = "serves clients"
        type     = "http"
        port     = "http"
        path     = "/readyz"
        interval = "5s"
        timeout  = "2s"
      }
    }

    # Where nodes find each other, also before they are ready.
    service {
      name     = "ferrite-peer"
      provider = "nomad"
      port     = "peer"
    }

    service {
      name     = "ferrite-http"
      provider = "nomad"
      port     = "http"

      check {
        name     = "is alive"
        type     = "http"
        path     = "/livez"
        interval = "10s"
        timeout  = "5s"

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
        # It needs no right that its user does not have.
        cap_drop = ["all"]
      }

      resources {
        cpu    = 500
        memory = var.memory
      }

      # A stop takes 25 s at most, mostly half of one.
      kill_timeout = "30s"

      volume_mount {
        volume      = "data"
        destination = "/data"
      }

      # The token for Vault is written to secrets/vault_token and renewed there; the node reads it at each use.
      vault {
        role        = "ferrite-node"
        env         = false
        change_mode = "noop"
      }

      # Certificate and key from one answer of Vault, in one file. The node sees a new one by itself.
      template {
        destination = "${NOMAD_SECRETS_DIR}/node.pem"
        perms       = "0400"
        # nobody, who the task runs as.
        uid         = 65534
        change_mode = "noop"
        data        = <<-EOF
          {{ with pkiCert "ferrite-pki/issue/node" (env "NOMAD_ALLOC_INDEX" | printf "common_name=ferrite-%s") (env "NOMAD_IP_redis" | printf "ip_sans=%s") "ttl=${var.certificate_ttl}" }}
          {{ .Cert }}
          {{ .CA }}
          {{ .Key }}
          {{ end }}
        EOF
      }

      # Whom nodes and clients are believed by. With a second authority in the chain, both are.
      template {
        destination = "${NOMAD_SECRETS_DIR}/ca.pem"
        change_mode = "noop"
        data        = <<-EOF
          {{ with secret "ferrite-pki/cert/ca_chain" }}{{ .Data.ca_chain }}{{ end }}
        EOF
      }

      # What each authority has revoked.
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
          {{ range nomadService "ferrite-peer" }}
          {{ .Address }}:{{ .Port }}
          {{ end }}
        EOF
      }

      template {
        destination = "${NOMAD_TASK_DIR}/ferrite.conf"
        data        = <<-EOF
          node-name ferrite-{{ env "NOMAD_ALLOC_INDEX" }}
          dir /data
          maxmemory ${var.maxmemory}

          # Clients: over TLS only, known by their certificates.
          port 0
          tls-port {{ env "NOMAD_PORT_redis" }}
          tls-bind {{ env "NOMAD_IP_redis" }}
          client-announce {{ env "NOMAD_ADDR_redis" }}
          tls-cert-file {{ env "NOMAD_SECRETS_DIR" }}/node.pem
          tls-key-file {{ env "NOMAD_SECRETS_DIR" }}/node.pem
          tls-ca-cert-file {{ env "NOMAD_SECRETS_DIR" }}/ca.pem
          tls-crl-file {{ env "NOMAD_SECRETS_DIR" }}/crl.pem
          tls-auth-clients-user CN
          # The first users of a new cluster. Without a password: nobody is `admin` but by certificate.
          user default off
          user admin on ~* &* +@all

          # The other nodes.
          peer-bind {{ env "NOMAD_IP_peer" }}
          peer-port {{ env "NOMAD_PORT_peer" }}
          gossip-port {{ env "NOMAD_PORT_gossip" }}
          seeds-file {{ env "NOMAD_TASK_DIR" }}/seeds
          expected-members ${var.founders}
          member-join auto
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
  }
}
