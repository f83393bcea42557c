/** The socket protocol of `quorate auth reset`. Each side sends one JSON object and closes. */
import { mkdtemp, rm, symlink } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';

const name = 'socket';
/** The socket path limit on macOS; Linux allows four more bytes. Longer paths are silently truncated. */
const maxPathBytes = 103;
const maxMessageLength = 131_072;

/**
 * The socket has its own private directory, because older data directories are world-readable and some systems ignore
 * the mode of a socket.
 */
export function resetDirectory(dataDirectory: string): string {
  return path.resolve(dataDirectory, 'reset');
}

/**
 * Calls `use` with a socket path that is short enough to bind or connect to. The path is valid only during the call.
 */
export async function withSocketPath<T>(dataDirectory: string, use: (socket: string) => Promise<T>): Promise<T> {
  const directory = resetDirectory(dataDirectory);
  const direct = path.join(directory, name);
  if (Buffer.byteLength(direct) <= maxPathBytes) return use(direct);
  const scratch = await mkdtemp(path.join(tmpdir(), 'quorate-'));
  try {
    const short = path.join(scratch, 'to', name);
    if (Buffer.byteLength(short) > maxPathBytes)
      throw new Error(`both ${directory} and TMPDIR are too long for a Unix socket path`);
    await symlink(directory, path.dirname(short));
    return await use(short);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Reads the peer's JSON object and returns its string fields. Returns {} if it is invalid, too long or truncated. */
export function readMessage(socket: Socket): Promise<Readonly<Record<string, string>>> {
  return new Promise((resolve) => {
    let text = '';
    socket.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
      if (text.length > maxMessageLength) socket.destroy();
    });
    socket.on('end', () => resolve(stringFields(text)));
    for (const event of ['error', 'close']) socket.on(event, () => resolve({}));
  });
}

function stringFields(json: string): Record<string, string> {
  try {
    return Object.fromEntries(
      Object.entries(JSON.parse(json)).filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
    );
  } catch {
    // The parse error is dropped because it could quote the password.
    return {};
  }
}
