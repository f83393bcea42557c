/**
 * Distinguishes a retry from another request with the same request ID. The command cannot do that: many operations
 * share one command, and a member that recognizes a retry submits it without preparing it again.
 */
import { fnv1a } from '../../base/hash.js';

/**
 * The request fields, at any depth, that say what a write does and what it applies to. Content is left out, because
 * fingerprints are stored and must not help to guess a secret. So are preconditions, comments and wait times, which a
 * caller may refresh for a retry.
 *
 * Members of different versions compare fingerprints, so a field that a release already accepts must not be added or
 * removed.
 */
const identifyingFields = [
  // Targets
  ['namespace', 'key', 'prefix', 'pattern', 'source', 'target', 'service', 'id', 'name', 'scope', 'user', 'role'],
  // Messages that contain targets
  ['changes', 'documents', 'instance', 'settings', 'policy'],
  // Operations
  ['delete', 'toVersion', 'revision', 'replaces', 'status', 'move', 'paused', 'rotateSecret', 'all', 'grants'],
  // The operations of ChangeAuth. Enabling needs no entry: it is the only one left, and has no target.
  ['disable', 'addUser', 'deleteUser', 'setPassword', 'setSaslPassword', 'setPerson', 'grantRole', 'revokeRole'],
  ['addRole', 'deleteRole', 'addGrants', 'revokeGrants', 'addToken', 'revokeToken'],
].flat();

/**
 * Returns a 32-bit hash of a write's operation and targets, or 0 if the request has no ID. The result is the same
 * through gRPC and HTTP.
 * @param path the native RPC's path
 */
export function fingerprintOf(path: string, request: object): number {
  if (!('requestId' in request) || request.requestId === '') return 0;
  return fnv1a(`${path}${describe(request)}`) || 1;
}

function describe(value: unknown): string {
  if (value instanceof Uint8Array) return JSON.stringify(Buffer.from(value).toString('latin1'));
  if (Array.isArray(value)) return `[${value.map(describe).join()}]`;
  if (typeof value !== 'object') return JSON.stringify(value);
  const message = value as Readonly<Record<string, unknown>>;
  let text = '';
  for (const field of identifyingFields) {
    // Skip default values, so that a field added later does not change the fingerprints of requests without it.
    if (message[field]) text += `${field}:${describe(message[field])},`;
  }
  return `{${text}}`;
}
