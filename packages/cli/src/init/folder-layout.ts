/** The names in the folder of `ferrite init`, besides one folder for each machine. */
export const PLAN_FILE = "ferrite-cluster.json";
/** The CA of the client ports and the clients, with their certificates. `ferrite certs` uses this directory by default. */
export const CLIENT_AUTHORITY = "certs";
/** The CA that signs only the certificates with which nodes authenticate each other. */
export const PEER_AUTHORITY = "peer-certs";
export const SECRETS = "secrets";
/** In a founder's folder, once its cluster exists. See the setting `founded-file`. */
export const FOUNDED_FILE = "founded";

export function passwordFile(user: string): string {
  return `${SECRETS}/${user}.password`;
}
