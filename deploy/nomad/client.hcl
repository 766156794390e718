# Add this file to the configuration of every Nomad client that runs Ferrite, and restart the agent.
#
# By default, Nomad kills a task after 12 failed retries of a template. An outage of Vault or of the Nomad servers would then
# stop all nodes together. A job cannot override this limit; 0 removes it.
client {
  template {
    vault_retry {
      attempts = 0
    }
    nomad_retry {
      attempts = 0
    }
  }
}
