/**
 * Preload script (node --import) that redirects a member's outgoing connections, so that a test can put a proxy between
 * members. QUORATE_DETOURS names a JSON file that maps addresses to ports. The file is reread for each connection,
 * because membership changes.
 */
import { readFileSync } from 'node:fs';
import { Socket } from 'node:net';

const file = process.env.QUORATE_DETOURS ?? '';
const { connect } = Socket.prototype;

Socket.prototype.connect = function detour(...args) {
  // net.connect() passes its arguments as a single array that starts with the options.
  const options = Array.isArray(args[0]) ? args[0][0] : args[0];
  const port = options?.port === undefined ? undefined : detours()[`${options.host}:${options.port}`];
  if (port !== undefined) options.port = port;
  return connect.apply(this, args);
};

function detours() {
  return JSON.parse(readFileSync(file, 'utf8'));
}
