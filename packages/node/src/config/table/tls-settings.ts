/** The settings of TLS for clients and HTTP. tls-files.ts selects the files for each port. */
import { optionalBindAddresses, listenPort } from "../kinds/network-kinds.ts";
import { MINUTE_MS, settingGroup, type ValuesOf } from "./setting.ts";
import {
  certificateUserMap,
  cipherList,
  ciphersuiteList,
  dayList,
  tlsProtocols,
} from "../kinds/tls-kinds.ts";
import { path, choice, integer, yesNo } from "../kinds/value-kinds.ts";

const DAY_SECONDS = 86_400;

/** The field of a client certificate that names its user. */
export type CertificateUserField = "off" | "CN" | "SAN-URI" | "SAN-DNS" | "SAN-EMAIL";

export const TLS_SETTINGS = settingGroup("tls", {
  tlsPort: {
    name: "tls-port",
    kind: listenPort("none", "no"),
    defaultText: "no",
    defaultMeaning: "6380 when tls-cert-file is set, else off",
    about: "TCP port for Redis clients over TLS.",
    common: true,
  },
  tlsBind: {
    name: "tls-bind",
    kind: optionalBindAddresses,
    defaultMeaning: "the same as bind, plus node-address if that is only loopback",
    about: "Addresses to listen on for Redis clients over TLS.",
  },
  tlsCertFile: {
    name: "tls-cert-file",
    kind: path,
    about:
      "Server certificate presented to clients (PEM), followed by any intermediate " +
      "certificates. The peer and HTTP ports also use it unless they have their own.",
    live: true,
    common: true,
    environmentAliases: ["TLS_CERT_FILE"],
  },
  tlsKeyFile: {
    name: "tls-key-file",
    kind: path,
    about: "Private key for tls-cert-file (PEM).",
    live: true,
    common: true,
    environmentAliases: ["TLS_KEY_FILE"],
  },
  tlsKeyPassphraseFile: {
    name: "tls-key-passphrase-file",
    kind: path,
    defaultMeaning: "the key is not encrypted",
    about: "A file whose first line is the passphrase of tls-key-file.",
    live: true,
  },
  tlsCaCertFile: {
    name: "tls-ca-cert-file",
    kind: path,
    about:
      "CA certificates for verifying clients (PEM). If this is set, clients must present a " +
      "certificate, unless tls-auth-clients says otherwise.",
    live: true,
    common: true,
    environmentAliases: ["TLS_CA_FILE"],
  },
  tlsCaCertDirectory: {
    name: "tls-ca-cert-dir",
    kind: path,
    about:
      "Directory of CA certificates in addition to tls-ca-cert-file; its .pem, .crt and .cer " +
      "files are read. Other content in those files is ignored with a warning.",
    live: true,
  },
  tlsAuthClients: {
    name: "tls-auth-clients",
    kind: choice(["yes", "no", "optional"]),
    defaultText: "yes",
    about:
      "Whether clients must present a certificate signed by a configured CA: yes, no (none is " +
      "requested), or optional (a certificate that is presented must be valid). If no CA is " +
      "configured, none is requested.",
    live: true,
    common: true,
  },
  tlsAuthClientsUser: {
    name: "tls-auth-clients-user",
    kind: choice(["off", "CN", "SAN-URI", "SAN-DNS", "SAN-EMAIL"], {
      cn: "CN",
      "san-uri": "SAN-URI",
      "san-dns": "SAN-DNS",
      "san-email": "SAN-EMAIL",
    }),
    defaultText: "off",
    about:
      "The field of a client certificate that names its user. The certificate must have exactly " +
      "one such name, and the user must exist; otherwise the client is rejected.",
    live: true,
    common: true,
  },
  tlsAuthClientsUserMap: {
    name: "tls-auth-clients-user-map",
    kind: certificateUserMap,
    defaultMeaning: "the name in the certificate is the user name",
    about:
      "Rules that map certificate names to users: `name=user`, or `prefix*=user` for all names " +
      "with that prefix. The first matching rule applies. A name that matches no rule is used " +
      "as the user name.",
    live: true,
  },
  tlsProtocols: {
    name: "tls-protocols",
    kind: tlsProtocols,
    defaultText: "TLSv1.2 TLSv1.3",
    about:
      "TLS versions for clients and HTTP. Versions before 1.2 are not supported. Peers use only " +
      "1.3.",
    live: true,
  },
  tlsCiphers: {
    name: "tls-ciphers",
    kind: cipherList,
    defaultMeaning: "ciphers with forward secrecy and authenticated encryption",
    about: "TLS 1.2 ciphers, in OpenSSL syntax.",
    live: true,
  },
  tlsCiphersuites: {
    name: "tls-ciphersuites",
    kind: ciphersuiteList,
    defaultMeaning: "all three supported TLS 1.3 suites",
    about: "TLS 1.3 cipher suites, in OpenSSL syntax.",
    live: true,
  },
  tlsPreferServerCiphers: {
    name: "tls-prefer-server-ciphers",
    kind: yesNo,
    defaultText: "no",
    about: "Whether the server's cipher order takes precedence over the client's.",
    live: true,
  },
  tlsSessionCaching: {
    name: "tls-session-caching",
    kind: yesNo,
    defaultText: "yes",
    about:
      "Whether clients can resume TLS sessions. Certificates are checked on every resumption, " +
      "and a change to the CAs or revocation lists invalidates all sessions.",
    live: true,
  },
  tlsSessionCacheTimeoutSeconds: {
    name: "tls-session-cache-timeout",
    kind: integer({ min: 1, max: DAY_SECONDS }),
    defaultText: "300",
    about: "Seconds for which a session can be resumed.",
    live: true,
  },
  tlsHandshakeTimeoutMs: {
    name: "tls-handshake-timeout-ms",
    kind: integer({ min: 100, max: 10 * MINUTE_MS }),
    defaultText: "10000",
    about: "Time within which a client must complete the TLS handshake before it is disconnected.",
    live: true,
  },
  requireTls: {
    name: "require-tls",
    kind: yesNo,
    defaultText: "no",
    about:
      "Whether the plaintext port rejects every command except PING, HELLO without AUTH, and " +
      "QUIT, which remain for health checks. The Unix socket is not affected.",
    live: true,
    common: true,
    alsoNamed: ["require_tls"],
  },
  tlsCrlFile: {
    name: "tls-crl-file",
    kind: path,
    defaultMeaning: "nothing is revoked",
    about:
      "Certificate revocation lists of the CAs (PEM or DER). Connections that use a newly " +
      "revoked certificate are closed within a second.",
    live: true,
  },
  tlsCrlStale: {
    name: "tls-crl-stale",
    kind: choice(["accept", "refuse"]),
    defaultText: "accept",
    about:
      "What happens when a revocation list is past its next update, or one of several CAs has " +
      "no list. accept: the existing list stays in use and an alarm is raised. refuse: " +
      "certificates from that CA are rejected until there is a current list. This also applies " +
      "to peers.",
    live: true,
  },
  tlsCloseExpired: {
    name: "tls-close-expired",
    kind: yesNo,
    defaultText: "yes",
    about:
      "Whether a connection is closed when its certificate expires. This also applies to peers.",
    live: true,
  },
  tlsReloadIntervalSeconds: {
    name: "tls-reload-interval",
    kind: integer({ min: 0, max: DAY_SECONDS }),
    defaultText: "60",
    about:
      "Seconds between checks of the certificate files, in case a change was not detected. With " +
      "0, they are reloaded only on a detected change, SIGHUP or CONFIG SET.",
    live: true,
  },
  tlsExpiryWarningDays: {
    name: "tls-expiry-warning-days",
    kind: dayList,
    defaultText: "30 7 1",
    about:
      "Days before a certificate expires at which a warning is logged. For short-lived, " +
      "automatically renewed certificates, where a value exceeds a tenth of the lifetime, the " +
      "warning comes when a twentieth is left.",
    live: true,
  },
  httpTls: {
    name: "http-tls",
    group: "observability",
    kind: yesNo,
    defaultText: "no",
    about:
      "Whether the HTTP port uses TLS, with tls-cert-file. It does not request client " +
      "certificates.",
  },
});

export type ClientTlsConfig = ValuesOf<typeof TLS_SETTINGS>;
