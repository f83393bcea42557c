/**
 * Tests, examples and benchmarks connect only to their own servers, so only their downloads get these variables:
 * - The proxy variables, because gRPC, curl and Python send even loopback traffic to a proxy.
 * - NODE_EXTRA_CA_CERTS, with which Node.js 20 parses all root certificates at startup. That nearly doubles the CPU time
 *   of a CLI command.
 */
const forDownloads = /^(?:(?:https?|grpc|all|no|no_grpc)_proxy|NODE_EXTRA_CA_CERTS)$/i;
const prefix = 'QUORATE_DOWNLOAD_';

/** Hides the variables from this process, and from those that it starts. */
export function setAsideDownloadVariables(env = process.env) {
  for (const name of Object.keys(env).filter((each) => forDownloads.test(each))) {
    env[prefix + name] = env[name];
    delete env[name];
  }
}

/** Returns the variables to add for a program that downloads, such as npm. */
export function downloadVariables(env = process.env) {
  const setAside = Object.entries(env).filter(([name]) => name.startsWith(prefix));
  return Object.fromEntries(setAside.map(([name, value]) => [name.slice(prefix.length), value]));
}
