# Periodic backups of the cluster in ferrite.nomad.hcl: docs/operating/nomad.md#scheduled-backups.

variable "s3_url" {
  description = "Where backups are stored, such as s3://bucket/prefix/."
  type        = string

  # A local path would be deleted together with the allocation.
  validation {
    condition     = substr(var.s3_url, 0, 5) == "s3://" && substr(var.s3_url, -1, 1) == "/"
    error_message = "The URL must start with s3:// and end with a slash."
  }
}

variable "schedule" {
  description = "Cron expression, in UTC."
  type        = string
  default     = "0 */6 * * *"
}

variable "keep" {
  description = "Number of backups to keep."
  type        = number
  default     = 28
}

variable "allow_plaintext" {
  description = "Whether to write unencrypted backups if FERRITE_BACKUP_KEY is not set."
  type        = bool
  default     = false
}

variable "memory" {
  description = "Memory for the job, in MB. See docs/operating/backups.md#memory-and-temporary-files."
  type        = number
  default     = 1024
}

variable "datacenters" {
  type    = list(string)
  default = ["*"]
}

variable "command" {
  description = "Path of the program as seen by the task."
  type        = string
  default     = "/usr/local/bin/ferrite"
}

job "ferrite-backup" {
  type        = "batch"
  datacenters = var.datacenters

  periodic {
    crons            = [var.schedule]
    prohibit_overlap = true
  }

  group "backup" {
    # Retry in a new allocation, because the allocation's ID selects the node to contact.
    restart {
      attempts = 0
      mode     = "fail"
    }
    reschedule {
      attempts       = 5
      interval       = "24h"
      delay          = "30s"
      delay_function = "constant"
    }

    task "backup" {
      driver = "exec"
      user   = "nobody"

      config {
        command = var.command
        args = concat([
          "backup", var.s3_url,
          "--keep=${var.keep}",
          "--host=rediss://${NODE_ADDRESS}",
          "--cacert=${NOMAD_SECRETS_DIR}/ca.pem",
          "--cert=${NOMAD_SECRETS_DIR}/backup.pem",
          "--key=${NOMAD_SECRETS_DIR}/backup.pem",
        ], var.allow_plaintext ? ["--allow-plaintext"] : [])
        cap_drop = ["all"]
      }

      resources {
        cpu    = 200
        memory = var.memory
      }

      vault {
        role         = "ferrite-backup"
        env          = false
        disable_file = true
        change_mode  = "noop"
      }

      template {
        destination = "${NOMAD_SECRETS_DIR}/backup.pem"
        perms       = "0400"
        # The user nobody, which the task runs as.
        uid         = 65534
        change_mode = "noop"
        data        = <<-EOF
          {{ with pkiCert "ferrite-pki/issue/client-backup" "common_name=backup" "ttl=6h" }}
          {{ .Cert }}
          {{ .CA }}
          {{ .Key }}
          {{ end }}
        EOF
      }

      template {
        destination = "${NOMAD_SECRETS_DIR}/ca.pem"
        change_mode = "noop"
        data        = <<-EOF
          {{ with secret "ferrite-pki/cert/ca_chain" }}{{ .Data.ca_chain }}{{ end }}
        EOF
      }

      # The job's Nomad variable supplies FERRITE_BACKUP_KEY and the AWS_* settings.
      template {
        destination = "${NOMAD_SECRETS_DIR}/environment"
        perms       = "0400"
        env         = true
        change_mode = "noop"
        data        = <<-EOF
          {{ range nomadService 1 (env "NOMAD_ALLOC_ID") "ferrite" }}
          NODE_ADDRESS={{ .Address }}:{{ .Port }}
          {{ end }}
          {{ with nomadVar "nomad/jobs/ferrite-backup" }}{{ range .Tuples }}
          {{ .K }}={{ .V | toJSON }}
          {{ end }}{{ end }}
        EOF
      }
    }
  }
}
