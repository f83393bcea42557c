/** Streams the lines of a file or of standard input, so the input can be of any size. */

import { createReadStream, statSync } from 'node:fs';
import { errorMessage } from '../../base/thrown.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { decoderFor, notValid } from '../../terminal/files/to-utf8.js';
import type { Terminal } from '../../terminal/terminal.js';

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const newLine = 10;

/**
 * Only LF, CRLF and CR end a line, because JSON strings may contain other Unicode line separators.
 * @param file a path, or `-` for standard input
 * @param given the input's encoding; a byte order mark overrides it
 * @throws CommandError if the input cannot be read, or is not valid in its encoding
 */
export function readLines(file: string, terminal: Terminal, given?: string): AsyncGenerator<string> {
  return linesOf(chunks(file, terminal), file, given);
}

/** Like `readLines`, for several passes. A pipe can be read only once, so its content is kept in memory. */
export async function rereadableLines(
  file: string,
  terminal: Terminal,
  given?: string,
): Promise<() => AsyncGenerator<string>> {
  if (file !== '-' && isRegularFile(file)) return () => readLines(file, terminal, given);
  const kept: Uint8Array[] = [];
  for await (const chunk of chunks(file, terminal)) kept.push(chunk);
  return () => linesOf(kept, file, given);
}

function isRegularFile(file: string): boolean {
  try {
    return statSync(file).isFile();
  } catch {
    return false;
  }
}

async function* linesOf(input: Chunks, file: string, given: string | undefined): AsyncGenerator<string> {
  const name = file === '-' ? 'standard input' : file;
  let decoder: ReturnType<typeof decoderFor> | undefined;
  let [number, unfinished] = [0, ''];
  const decode = (bytes: Uint8Array, stream: boolean) => {
    decoder ??= decoderFor(name, bytes, given);
    const text = decoder.decode(bytes, stream);
    if (text === undefined) throw notValid(`line ${number + 1} of ${name}`, decoder.encoding);
    return text;
  };
  for await (const piece of pieces(input)) {
    const lines = decode(piece, true).split('\n');
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop() ?? '';
    for (const line of lines.flatMap(splitAtCr)) {
      number++;
      yield line;
    }
  }
  unfinished += decode(new Uint8Array(), false);
  if (unfinished) yield* splitAtCr(unfinished);
}

function splitAtCr(text: string): string[] {
  return text.replace(/\r$/, '').split('\r');
}

async function* chunks(file: string, terminal: Terminal): AsyncGenerator<Uint8Array> {
  try {
    yield* file === '-' ? terminal.openInput() : createReadStream(file);
  } catch (error) {
    throw new CommandError(`${file} cannot be read: ${errorMessage(error)}`, CommandExit.USAGE);
  }
}

/** Cuts the input after each LF, so that an error can name its line. The first piece has all of a byte order mark. */
async function* pieces(input: Chunks): AsyncGenerator<Uint8Array> {
  let parts: Uint8Array[] = [];
  for await (const chunk of input) {
    let from = 0;
    for (let end = chunk.indexOf(newLine); end >= 0; end = chunk.indexOf(newLine, from)) {
      // In UTF-16LE, a zero byte completes the LF.
      end += chunk[end + 1] === 0 ? 2 : 1;
      yield Buffer.concat([...parts, chunk.subarray(from, end)]);
      [parts, from] = [[], end];
    }
    parts.push(chunk.subarray(from));
  }
  yield Buffer.concat(parts);
}
