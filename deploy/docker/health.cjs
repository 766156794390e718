// @ts-check
/**
 * The health check of the container, which has no shell and no curl: `node health.cjs /readyz` exits with 0 when the node
 * answers 200, and else says what it answered. Run every few seconds, it loads nothing but a client.
 */
"use strict";
const { FERRITE_HTTP_PORT: port = "8080", FERRITE_HTTP_TLS: tls } = process.env;
const path = process.argv[2] ?? "/livez";
const { get } = /^(?:yes|true|1)$/i.test(tls ?? "") ? require("node:https") : require("node:http");

/** @param {string} text */
function unhealthy(text) {
  process.stdout.write(`${path}: ${text.trim()}\n`);
  process.exit(1);
}

// It talks to itself: that the certificate is made out to other names says nothing about its health.
const options = { host: "127.0.0.1", port, path, timeout: 19_000, rejectUnauthorized: false };
const request = get(options, (response) => {
  if (response.statusCode === 200) process.exit(0);
  let text = "";
  response.setEncoding("utf8");
  response.on("data", (/** @type {string} */ part) => (text += part));
  response.on("end", () => unhealthy(`${response.statusCode} ${text}`));
});
request.on("timeout", () => unhealthy("no answer within 19 s"));
request.on("error", (error) => unhealthy(error.message));
