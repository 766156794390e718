#!/usr/bin/env bash
# Prepares Vault for ferrite.nomad.hcl: a CA with one role for nodes and one for each client, the key for encryption at
# rest, the list of formed shards, and authentication for the job. It is safe to run again: existing objects are kept and policies are rewritten.
#
#   VAULT_ADDR=https://... VAULT_TOKEN=... NOMAD_JWKS_URL=https://nomad.example.org:4646/.well-known/jwks.json \
#     ./prepare-vault.sh admin shop
set -euo pipefail

usage() {
  cat <<'TEXT'
Usage: prepare-vault.sh CLIENT...

Each CLIENT is a Ferrite user name. The script creates a role `client-NAME` and a policy `ferrite-client-NAME` that can
issue certificates for that name only. The client `backup` also gets a login for ferrite-backup.nomad.hcl.

VAULT_ADDR, VAULT_TOKEN   as for the program `vault`; the token must be allowed to change mounts, policies and roles
NOMAD_JWKS_URL            where Vault finds Nomad's public keys. Default: $NOMAD_ADDR/.well-known/jwks.json
NOMAD_JWKS_CA_FILE        CA certificate for that URL, if it uses a private CA
NOMAD_NAMESPACE           the job's namespace. Default: default
AUTH_PATH                 the jwt_auth_backend_path of the Nomad agents. Each Nomad region needs its own. Default: jwt-nomad
MAX_TTL                   maximum validity of a certificate. Default: 720h
TEXT
}

case "${1:-}" in
  "" | -h | --help)
    usage
    [ $# -gt 0 ]
    exit
    ;;
esac

jwks_url=${NOMAD_JWKS_URL:-${NOMAD_ADDR:-http://127.0.0.1:4646}/.well-known/jwks.json}
namespace=${NOMAD_NAMESPACE:-default}
auth_path=${AUTH_PATH:-jwt-nomad}
max_ttl=${MAX_TTL:-720h}

for name in "$@"; do
  if [[ ! $name =~ ^[A-Za-z0-9][A-Za-z0-9._-]*$ || $name =~ ^ferrite-(.+-)?[0-9]+$ ]]; then
    echo "prepare-vault.sh: \"$name\" can not be the name of a client: letters, digits, . _ and -, and no name of a node" >&2
    exit 1
  fi
done

: "${VAULT_ADDR:?prepare-vault.sh: say where Vault is}"
command -v vault >/dev/null || { echo "prepare-vault.sh: the program vault is not on the PATH" >&2; exit 1; }

say() { printf '%s\n' "$*"; }

# mount KIND TYPE PATH: enables a secrets engine or an auth method unless it exists.
mount() {
  local kind=$1 type=$2 path=$3 there
  there=$(vault "$kind" list -format=json)
  if grep -q "\"$path/\"" <<<"$there"; then
    say "there     $kind $path"
  else
    vault "$kind" enable -path="$path" "$type" >/dev/null
    say "made      $kind $path ($type)"
  fi
}

# is_there list|read PATH. Any result other than yes or no aborts the script, so that a Vault outage never recreates anything.
is_there() {
  local answer
  if answer=$(vault "$1" "$2" 2>&1); then
    return 0
  elif [[ $answer != *"No value found"* ]]; then
    printf '%s\n' "$answer" >&2
    exit 1
  fi
  return 1
}

mount secrets pki ferrite-pki
vault secrets tune -max-lease-ttl=87600h ferrite-pki >/dev/null
if is_there list ferrite-pki/issuers; then
  say "there     the CA in ferrite-pki"
else
  vault write ferrite-pki/config/urls issuing_certificates="$VAULT_ADDR/v1/ferrite-pki/ca" \
    crl_distribution_points="$VAULT_ADDR/v1/ferrite-pki/crl" >/dev/null
  vault write ferrite-pki/root/generate/internal common_name=ferrite issuer_name=ferrite-1 \
    key_type=ec key_bits=256 ttl=87600h >/dev/null
  say "made      the CA in ferrite-pki, valid for ten years; its key never leaves Vault"
fi

# Vault re-signs the revocation list before it expires, even if it is empty. After a revocation: vault read ferrite-pki/crl/rotate
vault write ferrite-pki/config/crl expiry=72h auto_rebuild=true auto_rebuild_grace_period=24h enable_delta=false >/dev/null
say "set       ferrite-pki/config/crl"

# Nodes are both servers and clients of each other. Only node names are allowed, so that a node cannot impersonate a user.
vault write ferrite-pki/roles/node "allowed_domains=ferrite-*" allow_glob_domains=true allow_bare_domains=true \
  allow_ip_sans=true server_flag=true client_flag=true key_type=ec key_bits=256 max_ttl="$max_ttl" >/dev/null
say "set       ferrite-pki/roles/node, for ferrite-0, ferrite-1 ..."

mount secrets transit transit
if is_there read transit/keys/ferrite; then
  say "there     transit/keys/ferrite"
else
  vault write transit/keys/ferrite type=aes256-gcm96 >/dev/null
  say "made      transit/keys/ferrite, the key for encryption at rest: the data cannot be read without it"
fi

# The job lists each shard here once it has formed. It cannot remove one.
mount secrets kv ferrite-founded
vault policy write ferrite-founded - >/dev/null <<'POLICY'
path "ferrite-founded/*"          { capabilities = ["create", "update"] }
POLICY
say "set       policy ferrite-founded"

vault policy write ferrite-node - >/dev/null <<'POLICY'
path "ferrite-pki/issue/node"     { capabilities = ["update"] }
path "ferrite-pki/cert/ca_chain"  { capabilities = ["read"] }
path "ferrite-pki/issuers"        { capabilities = ["list"] }
path "ferrite-pki/issuer/+/crl"   { capabilities = ["read"] }
path "ferrite-founded/"           { capabilities = ["list"] }
path "transit/encrypt/ferrite"    { capabilities = ["update"] }
path "transit/decrypt/ferrite"    { capabilities = ["update"] }
POLICY
say "set       policy ferrite-node"

for name in "$@"; do
  # Client certificates are not valid for servers, so the peer port rejects them.
  vault write "ferrite-pki/roles/client-$name" allowed_domains="$name" allow_bare_domains=true allow_subdomains=false \
    allow_ip_sans=false server_flag=false client_flag=true key_type=ec key_bits=256 max_ttl="$max_ttl" >/dev/null
  vault policy write "ferrite-client-$name" - >/dev/null <<POLICY
path "ferrite-pki/issue/client-$name"  { capabilities = ["update"] }
path "ferrite-pki/cert/ca_chain"       { capabilities = ["read"] }
POLICY
  say "set       ferrite-pki/roles/client-$name and policy ferrite-client-$name"
done

mount auth jwt "$auth_path"
config=(jwks_url="$jwks_url" jwt_supported_algs=RS256,EdDSA default_role=ferrite-node)
if [ -n "${NOMAD_JWKS_CA_FILE:-}" ]; then
  config+=(jwks_ca_pem=@"$NOMAD_JWKS_CA_FILE")
fi
vault write "auth/$auth_path/config" "${config[@]}" >/dev/null
say "set       auth/$auth_path, with the keys at $jwks_url"

# task_role ROLE JOB TASK POLICY: lets one task of one job log in.
task_role() {
  vault write "auth/$auth_path/role/$1" - >/dev/null <<ROLE
{
  "role_type": "jwt",
  "bound_audiences": ["vault.io"],
  "bound_claims": { "nomad_namespace": "$namespace", "nomad_job_id": "$2", "nomad_task": "$3" },
  "user_claim": "/nomad_job_id",
  "user_claim_json_pointer": true,
  "token_type": "service",
  "token_policies": ["$4"],
  "token_period": "30m",
  "token_explicit_max_ttl": 0
}
ROLE
  say "set       auth/$auth_path/role/$1, for the task $3 of the job $2 in the namespace $namespace"
}

task_role ferrite-node ferrite ferrite ferrite-node
task_role ferrite-founded ferrite founded ferrite-founded
if [[ " $* " == *" backup "* ]]; then
  task_role ferrite-backup ferrite-backup backup ferrite-client-backup
fi
