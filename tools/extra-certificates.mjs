/**
 * Node.js 20 parses all of its root certificates at startup if NODE_EXTRA_CA_CERTS is set, which nearly doubles the CPU
 * time of a CLI command. Tests connect only to loopback, so only their downloads need the variable.
 */

/** Hides the variable from the processes that this one starts. */
export function setAsideExtraCertificates(env = process.env) {
  if (env.NODE_EXTRA_CA_CERTS) env.QUORATE_DOWNLOAD_CA_CERTS = env.NODE_EXTRA_CA_CERTS;
  delete env.NODE_EXTRA_CA_CERTS;
}

/** Returns the variables to add for a Node.js program that downloads, such as npm. */
export function downloadVariables(env = process.env) {
  return env.QUORATE_DOWNLOAD_CA_CERTS ? { NODE_EXTRA_CA_CERTS: env.QUORATE_DOWNLOAD_CA_CERTS } : {};
}
