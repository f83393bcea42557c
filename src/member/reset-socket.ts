/** What both ends know of the socket for `quorate auth reset`. Each side sends one JSON object and ends. */
import { mkdtemp, rm, symlink } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';

const name = 'socket';
/** Of macOS; Linux takes four more. A longer path is cut without a word. */
const mostPathBytes = 103;
const mostMessageLength = 131_072;

/** A folder of its own keeps others out: older data directories are open to all, and not every system heeds the mode of a socket. */
export function resetFolder(dataDirectory: string): string {
  return path.resolve(dataDirectory, 'reset');
}

/** Gives a path of the socket that is short enough to bind or connect to, while `use` runs. */
export async function withSocketPath<T>(dataDirectory: string, use: (socket: string) => Promise<T>): Promise<T> {
  const folder = resetFolder(dataDirectory);
  const direct = path.join(folder, name);
  if (Buffer.byteLength(direct) <= mostPathBytes) return use(direct);
  const scratch = await mkdtemp(path.join(tmpdir(), 'quorate-'));
  try {
    const short = path.join(scratch, 'to', name);
    if (Buffer.byteLength(short) > mostPathBytes)
      throw new Error(`both ${folder} and TMPDIR are too long for a socket`);
    await symlink(folder, path.dirname(short));
    return await use(short);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** The texts in what the other side has sent; none if that is no JSON, is too long or broke off. */
export function readMessage(socket: Socket): Promise<Readonly<Record<string, string>>> {
  return new Promise((resolve) => {
    let text = '';
    socket.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
      if (text.length > mostMessageLength) socket.destroy();
    });
    socket.on('end', () => resolve(textsIn(text)));
    for (const event of ['error', 'close']) socket.on(event, () => resolve({}));
  });
}

function textsIn(json: string): Record<string, string> {
  try {
    return Object.fromEntries(
      Object.entries(JSON.parse(json)).filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
    );
  } catch {
    // The parser's complaint would quote the password.
    return {};
  }
}
